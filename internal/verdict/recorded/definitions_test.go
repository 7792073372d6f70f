package recorded

import (
	"slices"
	"strings"

	"simulacrum/checker/history"
)

// This file defines each consistency model a second time, as a condition on relations between
// transactions, and decides it by trying every set of committed transactions and every order of
// their commits. It shares no code with the checkers.

// relation is a set of pairs of up to 32 nodes, one row of bits for each.
type relation [32]uint32

func (a *relation) add(i, j int)      { a[i] |= 1 << j }
func (a *relation) has(i, j int) bool { return a[i]>>j&1 == 1 }

func union(all ...relation) (out relation) {
	for _, r := range all {
		for i := range r {
			out[i] |= r[i]
		}
	}
	return out
}

func compose(a, b relation) (out relation) {
	for i := range a {
		for j := 0; a[i]>>j != 0; j++ {
			if a.has(i, j) {
				out[i] |= b[j]
			}
		}
	}
	return out
}

func closure(a relation) relation {
	for {
		next := union(a, compose(a, a))
		if next == a {
			return a
		}
		a = next
	}
}

func acyclic(a relation) bool {
	a = closure(a)
	for i := range a {
		if a.has(i, i) {
			return false
		}
	}
	return true
}

// externalRead is a read of other transactions' writes.
type externalRead struct {
	txn, step    int
	key          string
	sawOwn       bool
	seen, missed []int // the writers that it observed, and those of later versions
}

// execution is a history with a choice of committed transactions and their order.
type execution struct {
	h     *history.History
	order []int
	reads []externalRead
	// missesOwn: a transaction read a key that it had written, and did not see that write.
	missesOwn                         bool
	commit, ww, wr, rw, session, time relation
}

func writesOf(actions []history.Action, key string) (all []int64) {
	for _, a := range actions {
		if n, ok := a.Arg.Int(); ok && a.Key == key {
			all = append(all, n)
		}
	}
	return all
}

// newExecution returns nil if some read returned no committed version.
func newExecution(h *history.History, order []int, lists bool) *execution {
	x := &execution{h: h, order: order}
	for i, a := range order {
		for j, b := range order {
			if i < j {
				x.commit.add(a, b)
				if slices.ContainsFunc(h.Ops[a].Actions, func(w history.Action) bool { return w.F.Writes() && x.writes(b, w.Key) }) {
					x.ww.add(a, b)
				}
			}
			if h.Ops[a].End() < h.Ops[b].Call {
				if x.time.add(a, b); h.Ops[a].Client == h.Ops[b].Client {
					x.session.add(a, b)
				}
			}
		}
		for step, action := range h.Ops[a].Actions {
			if !action.Result.IsNone() && !x.addRead(a, step, lists) {
				return nil
			}
		}
	}
	return x
}

func (x *execution) writes(t int, key string) bool { return writesOf(x.h.Ops[t].Actions, key) != nil }

func (x *execution) isUpdate(t int) bool { return x.writes(t, "x") || x.writes(t, "y") }

func (x *execution) addRead(t, step int, lists bool) bool {
	a := x.h.Ops[t].Actions[step]
	got, own := elementsOf(a.Result), writesOf(x.h.Ops[t].Actions[:step], a.Key)
	sawOwn := false
	switch {
	case own == nil:
	case !lists && slices.Equal(got, own[len(own)-1:]):
		return true
	case lists && len(got) >= len(own) && slices.Equal(got[len(got)-len(own):], own):
		got, sawOwn = got[:len(got)-len(own)], true
	default:
		x.missesOwn = true
	}
	writers := slices.DeleteFunc(slices.Clone(x.order), func(w int) bool { return !x.writes(w, a.Key) })
	var version []int64
	n := 0
	for ; !slices.Equal(version, got); n++ {
		if n == len(writers) {
			return false
		}
		if version = append(version, writesOf(x.h.Ops[writers[n]].Actions, a.Key)...); !lists {
			version = version[len(version)-1:]
		}
	}
	r := externalRead{txn: t, step: step, key: a.Key, sawOwn: sawOwn, seen: writers[:n]}
	if !lists && n > 0 {
		r.seen = writers[n-1 : n]
	}
	for _, w := range r.seen {
		x.wr.add(w, t)
	}
	for _, w := range writers[n:] {
		if w != t {
			r.missed = append(r.missed, w)
			x.rw.add(t, w)
		}
	}
	x.reads = append(x.reads, r)
	return !slices.Contains(r.seen, t)
}

// sees reports whether no read misses a writer that is visible to it.
func (x *execution) sees(visible func(r *externalRead) relation) bool {
	for i := range x.reads {
		r := &x.reads[i]
		if v := visible(r); slices.ContainsFunc(r.missed, func(w int) bool { return v.has(w, r.txn) }) {
			return false
		}
	}
	return true
}

func (x *execution) seesAll(visible relation) bool {
	return x.sees(func(*externalRead) relation { return visible })
}

// observed is wr restricted to some reads.
func (x *execution) observed(include func(*externalRead) bool) (wr relation) {
	for i := range x.reads {
		for _, w := range x.reads[i].seen {
			if include(&x.reads[i]) {
				wr.add(w, x.reads[i].txn)
			}
		}
	}
	return wr
}

func (x *execution) observedAt(key string) relation {
	return x.observed(func(r *externalRead) bool { return r.key == key })
}

// soFar returns the dependencies that lead to a read or to an earlier action of its transaction.
func (x *execution) soFar(r *externalRead, withWrites bool) relation {
	into := x.observed(func(s *externalRead) bool { return s.txn == r.txn && s.step <= r.step })
	for _, a := range x.h.Ops[r.txn].Actions[:r.step] {
		for _, w := range x.order {
			if withWrites && a.F.Writes() && x.writes(w, a.Key) && x.commit.has(w, r.txn) {
				into.add(w, r.txn)
			}
		}
	}
	return into
}

// among restricts a relation to some transactions.
func (x *execution) among(r relation, include func(int) bool) (out relation) {
	for _, a := range x.order {
		for _, b := range x.order {
			if r.has(a, b) && include(a) && include(b) {
				out.add(a, b)
			}
		}
	}
	return out
}

func (x *execution) noLostUpdate() bool {
	return !slices.ContainsFunc(x.reads, func(r externalRead) bool {
		return x.writes(r.txn, r.key) && slices.ContainsFunc(r.missed, func(w int) bool { return x.commit.has(w, r.txn) })
	})
}

// timeOf returns the order in time that a model keeps, and the model without it.
func (x *execution) timeOf(model string) (relation, string) {
	switch {
	case model == "linearizable", model == "strict-serializable":
		return x.time, "serializable"
	case model == "sequential", model == "session-serializable":
		return x.session, "serializable"
	case strings.HasPrefix(model, "strong-session-"):
		return x.session, strings.TrimPrefix(model, "strong-session-")
	case strings.HasPrefix(model, "strong-"):
		return x.time, strings.TrimPrefix(model, "strong-")
	}
	return relation{}, model
}

// satisfies reports whether this execution satisfies a model that includes read committed.
func (x *execution) satisfies(model string) bool {
	time, model := x.timeOf(model)
	dependencies := union(x.ww, x.wr, time)
	if !acyclic(union(x.commit, dependencies)) {
		return false
	}
	if x.missesOwn && !slices.Contains([]string{"read-committed", "monotonic-reads", "monotonic-writes", "writes-follow-reads"}, model) {
		return false
	}
	switch model {
	case "read-committed":
		return true
	case "serializable", "repeatable-read":
		return acyclic(union(dependencies, x.rw))
	case "snapshot-isolation":
		return acyclic(union(dependencies, compose(dependencies, x.rw)))
	case "prefix":
		return acyclic(union(dependencies, compose(x.wr, x.rw)))
	case "consistent-view", "forward-consistent-view", "parallel-snapshot-isolation":
		return x.seesAll(closure(dependencies))
	case "update-serializable":
		return !slices.ContainsFunc(x.order, func(reader int) bool {
			return !acyclic(x.among(union(dependencies, x.rw), func(t int) bool { return t == reader || x.isUpdate(t) }))
		})
	case "monotonic-view":
		return x.sees(func(r *externalRead) relation {
			return union(x.soFar(r, true), compose(closure(dependencies), x.soFar(r, true)))
		})
	case "monotonic-snapshot-read":
		return x.sees(func(r *externalRead) relation { return union(x.soFar(r, true), compose(x.commit, x.soFar(r, true))) })
	case "monotonic-atomic-view":
		return x.sees(func(r *externalRead) relation { return x.soFar(r, false) })
	case "cursor-stability":
		return x.noLostUpdate()
	case "read-atomic":
		return x.seesAll(union(x.wr, time))
	case "rola":
		return x.seesAll(x.wr) && x.noLostUpdate()
	case "causal-cerone":
		return x.seesAll(closure(x.wr))
	}
	return x.satisfiesInSessions(model)
}

func (x *execution) satisfiesInSessions(model string) bool {
	switch model {
	case "no-stale-reads":
		return acyclic(union(x.commit, x.rw, x.session, x.keyedTime()))
	case "causal":
		return acyclic(union(x.commit, x.session)) && x.seesAll(closure(union(x.wr, x.session)))
	case "read-your-writes":
		return x.seesAll(x.session)
	case "monotonic-reads":
		// A session may have observed a write that the reader makes only later.
		if slices.ContainsFunc(x.reads, func(r externalRead) bool {
			again := compose(x.observedAt(r.key), x.session)
			return !r.sawOwn && again.has(r.txn, r.txn)
		}) {
			return false
		}
		return x.sees(func(r *externalRead) relation {
			earlier := x.observed(func(s *externalRead) bool { return s.txn == r.txn && s.key == r.key && s.step < r.step })
			return union(earlier, compose(x.observedAt(r.key), x.session))
		})
	case "monotonic-writes":
		return acyclic(union(x.commit, x.among(x.session, x.isUpdate))) && x.seesAll(compose(x.session, x.wr))
	case "pram":
		return x.satisfies("read-your-writes") && x.satisfies("monotonic-reads") && x.satisfies("monotonic-writes") &&
			x.seesAll(compose(compose(x.session, x.wr), x.session))
	case "writes-follow-reads":
		return acyclic(union(x.commit, x.among(compose(x.wr, x.session), x.isUpdate))) && x.sees(func(r *externalRead) relation {
			at := x.observedAt(r.key)
			return compose(union(at, compose(at, x.session)), x.wr)
		})
	}
	panic("no definition of " + model)
}

// keyedTime is real time between transactions that share a key which one of them writes. A read
// also shows that its writer had committed when the reader ended.
func (x *execution) keyedTime() (time relation) {
	touches := func(t int, key string) bool {
		return slices.ContainsFunc(x.h.Ops[t].Actions, func(a history.Action) bool { return a.Key == key && (a.F.Writes() || !a.Result.IsNone()) })
	}
	for _, key := range []string{"x", "y"} {
		seenBefore := compose(x.observedAt(key), x.time)
		for _, a := range x.order {
			for _, b := range x.order {
				if touches(a, key) && touches(b, key) && (x.writes(a, key) || x.writes(b, key)) && (x.time.has(a, b) || seenBefore.has(a, b)) {
					time.add(a, b)
				}
			}
		}
	}
	return time
}

// eachCommitOrder calls visit for each order of each set of transactions that may have committed.
func eachCommitOrder(h *history.History, order []int, visit func(order []int)) {
	complete := true
	for t := range h.Ops {
		if h.Ops[t].Outcome != history.Fail && !slices.Contains(order, t) {
			complete = complete && h.Ops[t].Outcome != history.OK
			eachCommitOrder(h, append(slices.Clone(order), t), visit)
		}
	}
	if complete {
		visit(order)
	}
}

// writesInOrder reports whether a commit order explains the order of writes that reads show, as
// read uncommitted requires: that of the elements of lists, and, on a register, that of a
// transaction's own writes and the write that it read between them.
func writesInOrder(h *history.History, order []int, model string, lists bool) bool {
	x := &execution{h: h, order: order}
	writer := map[int64]int{}
	for i, a := range order {
		for j, b := range order {
			if i < j {
				x.commit.add(a, b)
			}
			if h.Ops[a].End() < h.Ops[b].Call {
				if x.time.add(a, b); h.Ops[a].Client == h.Ops[b].Client {
					x.session.add(a, b)
				}
			}
		}
		for _, n := range slices.Concat(writesOf(h.Ops[a].Actions, "x"), writesOf(h.Ops[a].Actions, "y")) {
			writer[n] = a
		}
	}
	shown, _ := x.timeOf(model)
	for _, t := range order {
		for step, a := range h.Ops[t].Actions {
			got, before, after := elementsOf(a.Result), writesOf(h.Ops[t].Actions[:step], a.Key), writesOf(h.Ops[t].Actions[step:], a.Key)
			if slices.ContainsFunc(got, func(n int64) bool { _, ok := writer[n]; return !ok || slices.Contains(after, n) }) {
				return false
			}
			if lists && !x.isPrefix(a.Key, got, before) {
				return false
			}
			if !lists && got != nil && writer[got[0]] != t {
				if before != nil && model == "read-uncommitted" {
					shown.add(t, writer[got[0]])
				}
				if after != nil {
					shown.add(writer[got[0]], t)
				}
			}
		}
	}
	return acyclic(union(x.commit, shown))
}

// isPrefix reports whether a list, less the reader's own appends at its end, is a prefix of all
// appends to a key in commit order.
func (x *execution) isPrefix(key string, got, own []int64) bool {
	if n := len(got) - len(own); n >= 0 && slices.Equal(got[n:], own) {
		got = got[:n]
	}
	var all []int64
	for _, t := range x.order {
		all = append(all, writesOf(x.h.Ops[t].Actions, key)...)
	}
	return len(got) <= len(all) && slices.Equal(all[:len(got)], got)
}
