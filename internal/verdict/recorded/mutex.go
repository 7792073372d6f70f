package recorded

import (
	"slices"

	"simulacrum/checker"
	"simulacrum/checker/history"
	"simulacrum/internal/verdict/plant"
)

// judgeMutex checks that acquires and releases alternate. That implies mutual exclusion only if each
// release is the holder's. Some locks may be handed over, so another release is unknown.
func judgeMutex(h *history.History, o Options) []checker.Verdict {
	verdicts := judgeKV(h, o)
	if verdicts[0].Valid != checker.OK || o.Incomplete {
		return verdicts
	}
	if release := foreignRelease(h); release != nil {
		plant.Withdraw(&verdicts[0], checker.Unknown, "a client released a lock that another held; if the lock allows that, use -model cas-register")
		verdicts[0].Report([]checker.Finding{finding(release.Actions[0].Key, "this client had not acquired the lock.", release)})
	}
	return verdicts
}

// foreignRelease returns a successful release by a client that cannot have held the lock, or nil.
func foreignRelease(h *history.History) *history.Op {
	type claim struct{ client, lock string }
	mayHold := map[claim]bool{}
	// Jepsen renames a client after an unknown outcome, so a client that first appears later
	// may have inherited the lock.
	firstCall, orphaned := map[string]int64{}, map[string][]int64{}
	for i := range h.Ops {
		op := &h.Ops[i]
		if _, known := firstCall[op.Client]; !known {
			firstCall[op.Client] = op.Call
		}
		for _, a := range op.Actions {
			c := claim{op.Client, a.Key}
			switch {
			case op.Outcome == history.Fail:
			case op.Outcome == history.Info:
				mayHold[c] = mayHold[c] || !a.Arg.IsAbsent()
				orphaned[a.Key] = append(orphaned[a.Key], op.Call)
			case !a.Arg.IsAbsent():
				mayHold[c] = true
			case mayHold[c]:
				mayHold[c] = false
			default:
				if times := orphaned[a.Key]; len(times) == 0 || times[0] > firstCall[op.Client] {
					return op
				}
				orphaned[a.Key] = slices.Delete(orphaned[a.Key], 0, 1)
			}
		}
	}
	return nil
}

// requireContention makes a pass vacuous if a lock that grants every request would have the same
// history. A short example gets only a warning.
func requireContention(h *history.History, v *checker.Verdict) {
	if isContended(h) {
		return
	}
	const gap = "no client tried to acquire a lock while another held it"
	v.Sensitivity = nil
	if len(h.Ops) <= maxExample {
		v.Remarks.Add(checker.NotReached, gap)
		return
	}
	plant.Withdraw(v, checker.Vacuous, "nothing to check: "+gap+"; hold the locks longer, or add clients")
}

// isContended reports whether an acquire overlaps another client's acquire, hold or release.
func isContended(h *history.History) bool {
	type use struct {
		client string
		holds  bool
		until  int64
	}
	// Without contention, only one client uses a lock at a time.
	last := map[string]use{}
	for i := range h.Ops {
		op := &h.Ops[i]
		for _, a := range op.Actions {
			u, used := last[a.Key]
			acquires, isBusy := !a.Arg.IsAbsent(), used && (u.holds || u.until >= op.Call)
			if acquires && isBusy && u.client != op.Client {
				return true
			}
			if op.Outcome != history.Fail {
				last[a.Key] = use{op.Client, acquires, op.End()}
			} else if acquires && !isBusy {
				last[a.Key] = use{op.Client, false, op.Return}
			}
		}
	}
	return false
}
