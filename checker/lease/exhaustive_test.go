package lease

import (
	"math/rand/v2"
	"slices"
	"testing"
	"time"

	"simulacrum/checker/history"
	"simulacrum/checker/internal/bruteforce"
	"simulacrum/internal/host/soak"
)

// reference is the state of one lease in a correct store. It shares no code with Check.
type reference struct {
	drift          int64
	now            int64
	created, ended bool
	promisedUntil  int64
	keys           []int64 // sorted
}

// explains reports whether some order of the operations gives their results. It also tries every
// moment for the expiry, and for the creation, since a history need not record the grant.
func (s reference) explains(ops []history.Op) bool {
	if slices.ContainsFunc(ops, func(op history.Op) bool { return op.End() < s.now }) {
		return false
	}
	if !slices.ContainsFunc(ops, func(op history.Op) bool { return op.Outcome == history.OK }) {
		return true
	}
	for i, op := range ops {
		if next, fits := s.apply(op); fits && next.explains(slices.Concat(ops[:i], ops[i+1:])) {
			return true
		}
	}
	switch {
	case s.ended:
		return false
	case s.created:
		return reference{now: max(s.now, s.promisedUntil), ended: true}.explains(ops)
	}
	s.created = true
	return s.explains(ops)
}

// apply returns the state after an operation, and whether the operation has that state's result.
func (s reference) apply(op history.Op) (reference, bool) {
	s.now = max(s.now, op.Call)
	a := op.Actions[0]
	switch {
	case a.F == history.Read:
		return s, slices.Equal(a.Result.List(), s.keys)
	case a.F == history.Delete:
		return reference{now: s.now, ended: true}, true
	case a.Result.IsAbsent():
		return s, !s.created
	case a.F == history.Add:
		s.keys = slices.Concat(s.keys, a.Arg.List()[1:])
		slices.Sort(s.keys)
	default:
		millis, _ := a.Result.Int()
		s.promisedUntil = max(s.promisedUntil, op.Call+millis*1e6*1e6/(1e6+s.drift))
	}
	return s, s.created
}

// outlivesTTL reports whether the last read finds a key after every renewal and its grace ran out.
func outlivesTTL(ops []history.Op, grace time.Duration) bool {
	var lastRead history.Op
	var renewedAt, longest int64
	for _, op := range ops {
		a := op.Actions[0]
		if a.F == history.Read && op.Outcome == history.OK && op.Call >= lastRead.Call {
			lastRead = op
		}
		if a.F == history.Write && !a.Result.IsAbsent() {
			millis, _ := a.Result.Int()
			longest = max(longest, millis*1e6)
			renewedAt = max(renewedAt, op.Return)
		}
	}
	return longest > 0 && lastRead.Call > renewedAt+longest+int64(grace) && len(lastRead.Actions[0].Result.List()) > 0
}

// In the generated histories, key k belongs to the lease k % smallLeases.
const smallLeases = 2

// opsOfLease returns the operations on a lease that did not fail. Reads keep only its keys.
func opsOfLease(h *history.History, id int64) (ops []history.Op) {
	isForeign := func(key int64) bool { return key%smallLeases != id }
	for _, op := range h.Ops {
		a := op.Actions[0]
		concerns := a.Arg.Equal(history.Int(id)) || a.F == history.Add && a.Arg.List()[0] == id
		if a.F == history.Read {
			a.Result = history.List(slices.DeleteFunc(slices.Sorted(slices.Values(a.Result.List())), isForeign)...)
			concerns = op.Outcome == history.OK
		}
		if concerns && op.Outcome != history.Fail {
			op.Actions = []history.Action{a}
			ops = append(ops, op)
		}
	}
	return ops
}

// smallHistory returns a few operations with random times and plausible results.
func smallHistory(r *rand.Rand) *history.History {
	h := &history.History{}
	var attached []int64
	span := 2 + r.Int64N(8)
	for i := range 2 + r.Int64N(7) {
		op := history.Op{ID: int(i), Client: "c", Call: (i + r.Int64N(span)) * 1e9}
		op.Return = op.Call + r.Int64N(span)*1e9
		op.Outcome = []history.Outcome{history.Fail, history.Info, history.Info, history.OK}[min(3, r.IntN(12))]
		id := r.Int64N(8) / 7 // most operations meet on lease 0
		a := history.Action{F: history.Delete, Arg: history.Int(id)}
		switch n := r.Int64N(8) + i; { // attachments come early, and reads late
		case n < 5:
			attached = append(attached, smallLeases*i+id)
			a = history.Action{F: history.Add, Arg: history.List(id, smallLeases*i+id)}
		case n < 7:
			a.F = history.Write
			a.Result = history.Int(2000 * (1 + r.Int64N(2)))
		case n > 7:
			found := slices.DeleteFunc(slices.Clone(attached), func(int64) bool { return r.IntN(3) == 0 })
			if r.IntN(30) == 0 {
				found = append(found, r.Int64N(8))
			}
			a = history.Action{F: history.Read, Result: history.List(found...)}
		}
		if op.Outcome != history.OK {
			a.Result = history.Value{}
		} else if a.F != history.Read && r.IntN(8) == 0 {
			a.Result = history.NoKey()
		}
		op.Actions = []history.Action{a}
		h.Ops = append(h.Ops, op)
	}
	return h
}

// Check finds a violation exactly if a brute-force search cannot explain some lease.
func TestExhaustive(t *testing.T) {
	bruteforce.Compare(t, soak.Size(2000, 200_000), func(r *rand.Rand) (bruteforce.Case, error) {
		h := smallHistory(r)
		o := Options{Drift: r.Int64N(2) * 1e6, Grace: time.Second}
		valid := true
		for id := range int64(smallLeases) {
			ops := opsOfLease(h, id)
			valid = valid && reference{drift: o.Drift}.explains(ops) && !outlivesTTL(ops, o.Grace)
		}
		vs, err := Check(h, o)
		return bruteforce.Case{History: h, Valid: valid, Verdicts: vs}, err
	})
}
