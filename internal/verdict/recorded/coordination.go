package recorded

import (
	"simulacrum/checker"
	"simulacrum/checker/history"
	"simulacrum/checker/lease"
	"simulacrum/checker/watch"
)

// judgeWatches checks streams of changes. Only a watcher that still waits at the end owes a delivery.
// A run must have one, but a recorded history need not, so there that check is merely not judged.
func judgeWatches(h *history.History, _ Options) []checker.Verdict {
	vs, err := watch.Check(h, watch.Options{Grace: watch.DefaultGrace})
	for i := range vs {
		if v := &vs[i]; v.Check == "watch-delivery" && v.Valid == checker.Vacuous {
			v.Valid, v.Unjudged, v.Summary = checker.OK, true, "no watcher waited for the last "+watch.DefaultGrace.String()+" of the history"
		}
	}
	return undecided("watch", vs, err)
}

// countWatched records the changes that a watcher received as the writes that were read back.
func countWatched(h *history.History, verdicts []checker.Verdict) {
	for _, v := range verdicts {
		if s := v.Sensitivity; s != nil {
			s.ReadBack, s.Unread = watch.CountReceived(h)
			s.WhyUnread = "no watcher received them; watch all written keys until the end"
			return
		}
	}
}

func judgeLeases(h *history.History, _ Options) []checker.Verdict {
	vs, err := lease.Check(h, lease.Options{Drift: lease.DefaultDrift, Grace: lease.DefaultGrace})
	return undecided("lease", vs, err)
}

// undecided adds the error of a model that could not read a history to its verdicts.
func undecided(model string, vs []checker.Verdict, err error) []checker.Verdict {
	if err != nil {
		return append(vs, checker.Verdict{Check: model, Valid: checker.Unknown, Summary: err.Error()})
	}
	return vs
}
