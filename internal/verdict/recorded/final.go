package recorded

import (
	"cmp"
	"fmt"
	"math"
	"slices"

	"simulacrum/checker"
	"simulacrum/checker/history"
	"simulacrum/internal/verdict/plant"
)

// A read that is marked :final? true says that the system has had time to converge. The rules for
// such reads are the same in all models of sets and counters.

// ending holds the operations on one key.
type ending struct {
	key    string
	writes []keyAction // without failed ones
	reads  []keyAction
	// quietFrom is the time of the last call or acknowledgment of a write.
	quietFrom int64
}

type keyAction struct {
	*history.Op
	*history.Action
}

func endingsOf(h *history.History) (all []*ending) {
	byKey := map[string]*ending{}
	for i := range h.Ops {
		op := &h.Ops[i]
		for j := range op.Actions {
			a := &op.Actions[j]
			e := byKey[a.Key]
			if e == nil {
				e = &ending{key: a.Key, quietFrom: math.MinInt64}
				byKey[a.Key] = e
				all = append(all, e)
			}
			if a.F.Writes() && op.Outcome != history.Fail {
				e.writes = append(e.writes, keyAction{op, a})
				e.quietFrom = max(e.quietFrom, op.Call)
				if op.Outcome == history.OK {
					e.quietFrom = max(e.quietFrom, op.Return)
				}
			} else if a.F == history.Read && !op.Stale && !writes(op) {
				e.reads = append(e.reads, keyAction{op, a})
			}
		}
	}
	return all
}

func (e *ending) followsWrites(r keyAction) bool { return r.Call > e.quietFrom }

func (r keyAction) isFinal() bool { return r.Kind == history.FinalRead }

// withFinalReads returns a check that also judges the final reads.
func withFinalReads(judge func(*history.History, Options) []checker.Verdict, sets bool) func(*history.History, Options) []checker.Verdict {
	return func(h *history.History, o Options) []checker.Verdict {
		return append(judge(h, o), judgeFinalReads(h, sets)...)
	}
}

// judgeFinalReads checks that each final read of a set has every element that was acknowledged
// before it, and that the final reads of a key agree. It returns nil if there is no such read.
func judgeFinalReads(h *history.History, sets bool) []checker.Verdict {
	var wrong, undecided []checker.Finding
	if !slices.ContainsFunc(h.Ops, func(op history.Op) bool { return op.Kind == history.FinalRead }) {
		return nil
	}
	reads := 0
	for _, e := range endingsOf(h) {
		var settled []keyAction
		for _, r := range e.reads {
			if !r.isFinal() || r.Outcome != history.OK {
				continue
			}
			reads++
			if sets {
				wrong = append(wrong, e.missingFrom(r)...)
			}
			if e.followsWrites(r) {
				settled = append(settled, r)
			}
		}
		for i := 1; i < len(settled); i++ {
			first, second := settled[i-1], settled[i]
			if slices.Equal(first.content(sets), second.content(sets)) {
				continue
			}
			f := finding(e.key, "two final reads disagree.", second.Op, first.Op)
			if first.Return < second.Call && !e.mayBecome(first, second, sets) {
				wrong = append(wrong, f)
			} else {
				undecided = append(undecided, f)
			}
		}
	}
	if reads == 0 || !sets && len(wrong)+len(undecided) == 0 {
		return nil
	}
	out := conclude(checker.Verdict{Check: "final-reads"}, wrong, "every acknowledged element is in "+checker.Plural(reads, "final read"), "", true)
	if len(wrong) == 0 && len(undecided) > 0 {
		out[0].Report(undecided)
		out[0].Valid, out[0].Summary = checker.Unknown, "final reads disagree, and only a late write of unknown outcome could explain that; wait longer before them"
	}
	return out
}

// content returns the sorted elements of a set, or the value of a counter.
func (r keyAction) content(set bool) []int64 {
	if set {
		return slices.Sorted(slices.Values(r.Result.List()))
	}
	n, _ := r.Result.Int()
	return []int64{n}
}

func (e *ending) missingFrom(r keyAction) (fs []checker.Finding) {
	found := r.content(true)
	for _, w := range e.writes {
		n, _ := w.Arg.Int()
		if _, has := slices.BinarySearch(found, n); !has && w.End() < r.Call {
			fs = append(fs, finding(e.key, fmt.Sprintf("%d is missing from a final read.", n), r.Op, w.Op))
		}
	}
	return fs
}

// mayBecome reports whether late writes can change the first read's result towards the second's.
func (e *ending) mayBecome(first, second keyAction, set bool) bool {
	from, to := first.content(set), second.content(set)
	if set {
		return !slices.ContainsFunc(from, func(n int64) bool {
			_, kept := slices.BinarySearch(to, n)
			return !kept
		})
	}
	return slices.ContainsFunc(e.writes, func(w keyAction) bool {
		by, _ := w.Arg.Int()
		return w.Outcome == history.Info && cmp.Compare(by, 0) == cmp.Compare(to[0], from[0])
	})
}

// requireFinalReads makes a pass unknown if all final reads of a key failed, and remarks if some did.
// If unmarked is set, every read that follows the writes is final in a history without marks.
func requireFinalReads(h *history.History, v *checker.Verdict, unmarked bool) {
	failed := 0
	for _, e := range endingsOf(h) {
		isFinal := keyAction.isFinal
		if unmarked && !slices.ContainsFunc(e.reads, isFinal) {
			isFinal = e.followsWrites
		}
		final := slices.DeleteFunc(e.reads, func(r keyAction) bool { return !isFinal(r) })
		attempts := len(final)
		failures := slices.DeleteFunc(final, func(r keyAction) bool { return r.Outcome == history.OK })
		failed += len(failures)
		if attempts == 0 || len(failures) < attempts {
			continue
		}
		summary := "no final read succeeded"
		if s := v.Sensitivity; s != nil && s.ReadBack+s.Unread > 0 {
			summary += fmt.Sprintf(", and other reads cover %d of %d acknowledged writes", s.ReadBack, s.ReadBack+s.Unread)
		}
		plant.Withdraw(v, checker.Unknown, summary+"; retry the final reads until they succeed")
		v.Report([]checker.Finding{finding(e.key, "this final read has no result.", failures[0].Op)})
		return
	}
	if failed > 0 {
		v.Remarks.Add(checker.Detail, checker.Plural(failed, "final read")+" failed")
	}
}

// requireConvergence makes a pass unknown if no read is marked as final, and some client ends with a
// read that follows all writes but lacks one. Its node may be late, or may never get that message.
func requireConvergence(h *history.History, v *checker.Verdict) {
	for _, e := range endingsOf(h) {
		if slices.ContainsFunc(e.reads, keyAction.isFinal) {
			continue
		}
		readsLater := map[string]bool{}
		for _, r := range slices.Backward(e.reads) {
			isLast := !readsLater[r.Client]
			readsLater[r.Client] = true
			if !isLast || r.Outcome != history.OK || !e.followsWrites(r) {
				continue
			}
			if missing := e.missingFrom(r); len(missing) > 0 {
				plant.Withdraw(v, checker.Unknown, "the last read of "+r.Client+" lacks "+checker.Plural(len(missing), "message")+
					"; end the test with a read on each node, and mark it :final? true")
				v.Report(missing)
				return
			}
		}
	}
}

// judgeDecrease checks the last read of a counter that only grows, if it follows all writes. The bounds
// allow it to lack an increment of unknown outcome, even if an earlier read had it. That is
// a violation once the system has converged, and otherwise unjudged.
func judgeDecrease(h *history.History, v *checker.Verdict) {
	isDecrement := func(w keyAction) bool {
		by, _ := w.Arg.Int()
		return by < 0
	}
	for _, e := range endingsOf(h) {
		reads := slices.DeleteFunc(e.reads, func(r keyAction) bool { return r.Outcome != history.OK })
		if len(reads) == 0 || slices.ContainsFunc(e.writes, isDecrement) {
			continue
		}
		last := reads[len(reads)-1]
		// judgeFinalReads compares the final reads with each other.
		higher := slices.IndexFunc(reads, func(r keyAction) bool {
			return !r.isFinal() && r.Return < last.Call && r.content(false)[0] > last.content(false)[0]
		})
		if higher < 0 || !e.followsWrites(last) {
			continue
		}
		fell := fmt.Sprintf("the counter fell from %s to %s without a decrement", reads[higher].Result, last.Result)
		if last.isFinal() {
			*v = conclude(*v, []checker.Finding{finding(e.key, fell+".", last.Op, reads[higher].Op)}, "", "", true)[0]
			return
		}
		v.Remarks.Add(checker.UnsettledRead, fell)
	}
}
