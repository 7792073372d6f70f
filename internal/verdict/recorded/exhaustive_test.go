package recorded

import (
	"fmt"
	"math/rand/v2"
	"os"
	"slices"
	"strconv"
	"strings"
	"testing"

	"simulacrum/checker"
	"simulacrum/checker/history"
	"simulacrum/internal/host/soak"
)

// A machine is what a model promises, written down a second time: the state after an
// operation, and whether the operation fits. States are texts, so that they compare.
type machine func(state string, op *history.Op) (next string, ok bool)

// linearizable tries every order that keeps real time, with and without each operation of
// unknown outcome.
func linearizable(m machine, ops []*history.Op, state string) bool {
	if !slices.ContainsFunc(ops, func(op *history.Op) bool { return op.Outcome == history.OK }) {
		return true
	}
	for i, op := range ops {
		if op.Outcome == history.Fail || slices.ContainsFunc(ops, func(o *history.Op) bool { return o.Outcome == history.OK && o.Return < op.Call }) {
			continue
		}
		if next, ok := m(state, op); ok && linearizable(m, slices.Delete(slices.Clone(ops), i, i+1), next) {
			return true
		}
	}
	return false
}

// texts are values by key, as a state.
func textsOf(state string) map[string]string {
	all := map[string]string{}
	for _, part := range strings.Split(state, ";") {
		if k, v, ok := strings.Cut(part, "="); ok {
			all[k] = v
		}
	}
	return all
}

func stateOf(all map[string]string) string {
	var parts []string
	for k, v := range all {
		if v != "" {
			parts = append(parts, k+"="+v)
		}
	}
	slices.Sort(parts)
	return strings.Join(parts, ";")
}

func textOf(v history.Value) string {
	if v.IsAbsent() || v.IsNone() {
		return ""
	}
	return strings.Trim(v.String(), "[]")
}

// store is the machine of registers, locks, lists and queues.
func store(state string, op *history.Op) (string, bool) {
	at := textsOf(state)
	for _, a := range op.Actions {
		now := at[a.Key]
		switch a.F {
		case history.Read:
			if op.Outcome == history.OK && textOf(a.Result) != now {
				return "", false
			}
		case history.Write:
			at[a.Key] = textOf(a.Arg)
		case history.CAS:
			if textOf(a.Expect) != now {
				return "", false
			}
			at[a.Key] = textOf(a.Arg)
		case history.Append:
			at[a.Key] = strings.TrimSpace(now + " " + textOf(a.Arg))
		case history.Dequeue:
			first, rest, _ := strings.Cut(now, " ")
			if op.Outcome == history.OK && textOf(a.Result) != first {
				return "", false
			}
			at[a.Key] = rest
		}
	}
	return stateOf(at), true
}

// searched judges by exhaustive search.
func searched(h *history.History) bool {
	var ops []*history.Op
	for i := range h.Ops {
		ops = append(ops, &h.Ops[i])
	}
	return linearizable(store, ops, "")
}

// forall and exists are how the other models are defined: by reads and additions.
func reads(h *history.History) (all []*history.Op) {
	for i := range h.Ops {
		if op := &h.Ops[i]; op.Outcome == history.OK && op.Actions[0].F == history.Read {
			all = append(all, op)
		}
	}
	return all
}

func adds(h *history.History) (all []*history.Op) {
	for i := range h.Ops {
		if op := &h.Ops[i]; op.Outcome != history.Fail && op.Actions[0].F.Writes() && op.Actions[0].F != history.Dequeue {
			all = append(all, op)
		}
	}
	return all
}

// choices calls f with every choice of additions that a read can have seen: all that must,
// and some of those that may.
func choices(h *history.History, r *history.Op, f func(chosen []*history.Op) bool) bool {
	var must, may []*history.Op
	for _, a := range adds(h) {
		switch {
		case a.Outcome == history.OK && a.Return < r.Call:
			must = append(must, a)
		case a.Call <= r.Return:
			may = append(may, a)
		}
	}
	for set := range 1 << len(may) {
		chosen := slices.Clone(must)
		for i, a := range may {
			if set>>i&1 == 1 {
				chosen = append(chosen, a)
			}
		}
		if f(chosen) {
			return true
		}
	}
	return false
}

func countsOnce(h *history.History) bool {
	return !slices.ContainsFunc(reads(h), func(r *history.Op) bool {
		n, _ := r.Actions[0].Result.Int()
		return !choices(h, r, func(chosen []*history.Op) bool {
			sum := int64(0)
			for _, a := range chosen {
				by, _ := a.Actions[0].Arg.Int()
				sum += by
			}
			return sum == n
		})
	})
}

func argOf(op *history.Op) int64 {
	n, _ := op.Actions[0].Arg.Int()
	return n
}

func has(r *history.Op, n int64) bool { return slices.Contains(r.Actions[0].Result.List(), n) }

// noPhantoms: every read found only what was added by then, each once.
func noPhantoms(h *history.History) bool {
	for _, r := range reads(h) {
		list := r.Actions[0].Result.List()
		for i, n := range list {
			if slices.Contains(list[:i], n) || !slices.ContainsFunc(adds(h), func(a *history.Op) bool { return argOf(a) == n && a.Call <= r.Return }) {
				return false
			}
		}
	}
	return true
}

func setHolds(h *history.History) bool {
	rs := reads(h)
	if len(rs) == 0 || !noPhantoms(h) {
		return len(rs) == 0
	}
	last := slices.MaxFunc(rs, func(a, b *history.Op) int { return int(a.Call - b.Call) })
	for _, r := range rs {
		followsAdds := !slices.ContainsFunc(adds(h), func(a *history.Op) bool { return a.Outcome == history.OK && a.Return >= r.Call })
		isFinal := r == last || followsAdds && r.Return >= last.Call
		if isFinal && slices.ContainsFunc(adds(h), func(a *history.Op) bool { return a.End() < r.Call && !has(r, argOf(a)) }) {
			return false
		}
	}
	return true
}

func setFullHolds(h *history.History) bool {
	if !noPhantoms(h) {
		return false
	}
	rs := reads(h)
	for _, a := range adds(h) {
		n := argOf(a)
		for _, r := range rs {
			known := a.Outcome == history.OK && a.Return < r.Call || slices.ContainsFunc(rs, func(s *history.Op) bool { return has(s, n) && s.Return < r.Call })
			if known && !has(r, n) && !slices.ContainsFunc(rs, func(s *history.Op) bool { return has(s, n) && s.Call > r.Call }) {
				return false
			}
		}
	}
	return true
}

func commentsHold(h *history.History) bool {
	for _, r := range reads(h) {
		for _, a := range adds(h) {
			for _, b := range adds(h) {
				if a.Outcome == history.OK && a.Return < b.Call && has(r, argOf(b)) && !has(r, argOf(a)) {
					return false
				}
			}
		}
	}
	return true
}

func idsDiffer(h *history.History) bool {
	rs := reads(h)
	for i, r := range rs {
		for _, s := range rs[:i] {
			if r.Actions[0].Result.Equal(s.Actions[0].Result) {
				return false
			}
		}
	}
	return true
}

// allComeOut: each element put in came out, if need be by a dequeue of unknown outcome, and
// nothing came out that nobody put in.
func allComeOut(h *history.History) bool {
	out, spare := []int64{}, 0
	for i := range h.Ops {
		if op := &h.Ops[i]; op.Actions[0].F == history.Dequeue && op.Outcome == history.OK {
			out = append(out, elementsOf(op.Actions[0].Result)...)
		} else if op.Actions[0].F == history.Dequeue && op.Outcome == history.Info {
			spare++
		}
	}
	in := adds(h)
	for _, n := range out {
		if !slices.ContainsFunc(h.Ops, func(o history.Op) bool { return o.Actions[0].F == history.Append && argOf(&o) == n }) {
			return false
		}
	}
	for _, a := range in {
		if i := slices.Index(out, argOf(a)); i >= 0 {
			out = slices.Delete(out, i, i+1)
		} else if a.Outcome == history.OK {
			spare--
		}
	}
	return spare >= 0
}

// exhaustive are the models with their second definitions, and the operations of their
// histories: what they do, to how many keys, with how many values.
var exhaustive = []struct {
	model        string
	does         []history.F
	keys, values int
	steps        int // of one operation, at most
	holds        func(*history.History) bool
}{
	{"register", []history.F{history.Read, history.Write}, 2, 3, 1, searched},
	{"cas-register", []history.F{history.Read, history.Write, history.CAS}, 1, 3, 1, searched},
	{"etcd-register", []history.F{history.Read, history.Write}, 1, 3, 1, searched},
	{"kv", []history.F{history.Read, history.Append}, 2, 9, 1, searched},
	{"multi-register", []history.F{history.Read, history.Write}, 3, 2, 3, searched},
	{"mutex", []history.F{history.CAS}, 1, 1, 1, searched},
	{"fifo-queue", []history.F{history.Append, history.Dequeue}, 1, 9, 1, searched},
	{"counter", []history.F{history.Read, history.Increment}, 1, 5, 1, countsOnce},
	{"set", []history.F{history.Read, history.Add}, 1, 9, 1, setHolds},
	{"set-full", []history.F{history.Read, history.Add}, 1, 9, 1, setFullHolds},
	{"comments", []history.F{history.Read, history.Write}, 1, 9, 1, allOf(commentsHold, unlessOnlyReads(readsWereWritten))},
	{"unique-ids", []history.F{history.Read}, 1, 9, 1, idsDiffer},
	{"total-queue", []history.F{history.Append, history.Dequeue}, 1, 9, 1, allOf(allComeOut, readsWereWritten)},
}

// small makes a history of a few operations of three clients. What they find is what an
// object would have answered at some moment of each, and sometimes something else.
func small(r *rand.Rand, does []history.F, keys, values, steps int, model string) *history.History {
	h := &history.History{}
	var at [3]int64
	broken := r.IntN(2) == 0
	state := map[string]history.Value{}
	for i := range 2 + r.IntN(5) {
		c := r.IntN(3)
		op := history.Op{Client: fmt.Sprintf("c%d", c), Call: at[c] + 1 + r.Int64N(6), Outcome: history.OK}
		op.Return = op.Call + r.Int64N(12)
		at[c] = op.Return
		switch r.IntN(8) {
		case 0:
			op.Outcome = history.Info
		case 1:
			op.Outcome, op.Err = history.Fail, "refused"
		}
		for range 1 + r.IntN(steps) {
			a := history.Action{F: does[r.IntN(len(does))], Key: strconv.Itoa(r.IntN(keys))}
			one := history.Int(1 + r.Int64N(int64(values)))
			now := state[a.Key]
			if now.IsNone() {
				now = history.NoKey()
			}
			if values == 9 { // each value is written once
				one = history.Int(int64(i + 1))
			}
			next := now
			switch a.F {
			case history.Read:
				if a.Result = now; values == 9 && model != "unique-ids" {
					a.Result = history.List(now.List()...)
				}
				if model == "counter" {
					n, _ := now.Int()
					a.Result = history.Int(n)
				}
				if broken && r.IntN(3) == 0 {
					a.Result = other(r, a.Result, one, i)
				}
				if model == "unique-ids" {
					a.Result = history.Int(r.Int64N(40))
				}
			case history.Write:
				if a.Arg, next = one, one; model == "comments" {
					next = history.List(append(slices.Clone(now.List()), int64(i+1))...)
				}
			case history.CAS:
				a.Expect, a.Arg = now, one
				if model == "mutex" && !now.IsAbsent() {
					a.Arg = history.NoKey()
				}
				if broken && r.IntN(3) == 0 {
					a.Expect, a.Arg = a.Arg, a.Expect
				}
				next = a.Arg
			case history.Increment:
				n, _ := now.Int()
				by, _ := one.Int()
				a.Arg, next = one, history.Int(n+by)
			case history.Append, history.Add:
				a.Arg, next = one, history.List(append(slices.Clone(now.List()), int64(i+1))...)
			case history.Dequeue:
				a.Result = history.NoKey()
				if list := now.List(); len(list) > 0 {
					a.Result, next = history.Int(list[0]), history.List(list[1:]...)
				}
				if broken && r.IntN(3) == 0 {
					a.Result = one
				}
			}
			if op.Outcome == history.OK || op.Outcome == history.Info && r.IntN(2) == 0 {
				state[a.Key] = next
			}
			if op.Outcome != history.OK {
				a.Result = history.Value{}
			}
			op.Actions = append(op.Actions, a)
		}
		h.Ops = append(h.Ops, op)
	}
	if strings.HasPrefix(model, "set") { // whose last read is one
		for i := range h.Ops {
			h.Ops[i].Call, h.Ops[i].Return = 8*h.Ops[i].Call+int64(i), 8*h.Ops[i].Return+int64(i)
		}
	}
	slices.SortStableFunc(h.Ops, func(a, b history.Op) int { return int(a.Call - b.Call) })
	for i := range h.Ops {
		h.Ops[i].ID = i
	}
	return h
}

// other is a result that is likely wrong.
func other(r *rand.Rand, v, one history.Value, i int) history.Value {
	if v.Kind() != history.ListKind {
		return one
	}
	list := slices.Clone(v.List())
	if len(list) > 0 && r.IntN(2) == 0 {
		return history.List(slices.Delete(list, 0, 1)...)
	}
	return history.List(append(list, int64(1+r.IntN(i+2)))...)
}

// Each model agrees with an exhaustive search, on valid and on broken histories: no ok that
// is false, and no violation. SIMULACRUM_EXHAUSTIVE says how many histories each gets.
func TestExhaustive(t *testing.T) {
	count, err := strconv.Atoi(os.Getenv("SIMULACRUM_EXHAUSTIVE"))
	if err != nil {
		count = soak.Size(300, 3000)
	}
	for _, x := range exhaustive {
		t.Run(x.model, func(t *testing.T) {
			compare(t, count, x.model, x.holds, func(r *rand.Rand) *history.History { return small(r, x.does, x.keys, x.values, x.steps, x.model) })
		})
	}
	for _, x := range ordered {
		t.Run(x.model, func(t *testing.T) { compare(t, count, x.model, x.holds, x.random) })
	}
}

// compare judges count random histories by a model and by its second definition.
func compare(t *testing.T, count int, model string, holds func(*history.History) bool, random func(*rand.Rand) *history.History) {
	m, err := Find(model)
	if err != nil {
		t.Fatal(err)
	}
	good, bad, open := 0, 0, 0
	for seed := range uint64(count) {
		h := random(rand.New(rand.NewPCG(seed, 1)))
		vs, err := m.Judge(h, Options{Partial: true})
		if err != nil {
			t.Fatal(err)
		}
		got, want := checker.Worst(vs...), holds(h)
		if want {
			good++
		} else {
			bad++
		}
		// Any client may release the lock in these histories.
		handsOver := want && strings.Contains(vs[0].Summary, "another held")
		// They need not end with a drain either.
		undrained := strings.Contains(vs[0].Summary, "no dequeue began after")
		if got == checker.Unknown && !handsOver && !undrained {
			open++
		}
		missedPlanted := strings.Contains(vs[0].Summary, "also passes with")
		if missedPlanted || got == checker.Violation && want || (got == checker.OK || got == checker.Vacuous) && !want {
			text := ""
			for i := range h.Ops {
				text += h.Ops[i].String() + "\n"
			}
			t.Fatalf("seed %d: the model says %v, and an exhaustive search %v\n%s%v", seed, got, want, text, vs)
		}
	}
	t.Logf("%d valid, %d broken, %d unknown", good, bad, open)
	if good < count/10 || bad < count/40 || open > count/10 {
		t.Errorf("%d valid, %d broken, %d unknown of %d histories: too few to mean anything", good, bad, open, count)
	}
}
