package checker

import (
	"fmt"

	"simulacrum/checker/history"
)

// Unserved asks whether within the windows, in which the system has no excuse, a key was
// asked for in vain for longer than the bound (ns): requests for it that began there followed each other,
// by whomever, with no more than a quarter of the bound between them, and none was served.
// A window that is shorter than the bound says nothing, and a request that is not made
// again after it failed says no more than that it failed. See Demand for what counts as served.
func Unserved(d *Demand, x Excuses, bound int64) Verdict {
	v := Verdict{Check: "unserved", Valid: OK}
	longest, late := int64(0), 0
	var total, stretches int64
	for _, w := range x.Windows {
		if w.To-w.From >= bound {
			total += w.To - w.From
		}
	}
	for _, key := range d.keys {
		told := false
		for _, s := range d.unexcused(key, x.Windows, bound) {
			stretches++
			longest = max(longest, s.To-s.From)
			if s.To-s.From > bound && !told {
				told = true
				if late++; late == 1 {
					v.Since, v.WrongOps = s.From, d.slowest(key, s)
				}
				if len(v.Details) < maxDetails {
					v.Details = append(v.Details, fmt.Sprintf("No request for key %s succeeded from %s to %s.", key, history.Clock(s.From), history.Clock(s.To)))
				}
			}
		}
	}
	v.Counts = []Count{{"seconds without an excuse", total / 1e9}, {"stretches", stretches}, {"keys unserved", int64(late)}, {"longest (ms)", longest / 1e6}}
	seconds := float64(bound) / 1e9
	v.Unjudged = late == 0 && (total == 0 || stretches == 0)
	switch {
	case late > 0:
		v.Valid, v.Summary = Violation, fmt.Sprintf("%s unavailable for longer than %.1f s while every range had a quorum", plural(late, "key"), seconds)
	case total == 0 && x.Why != "":
		v.Summary = fmt.Sprintf("faults left no period of %.1f s in which progress was required (%s)", seconds, x.Why)
	case total == 0:
		v.Summary = fmt.Sprintf("clients ran for less than %.1f s", seconds)
	case stretches == 0:
		v.Summary = fmt.Sprintf("in the %d s in which progress was required, no key was requested early enough to wait for %.1f s", total/1e9, seconds)
	default:
		v.Summary = fmt.Sprintf("while every range had a quorum, for %d s, no key was unavailable for longer than %.3f s", total/1e9, float64(longest)/1e9)
	}
	return v
}

// unexcused lists the stretches in which a key was asked for in vain, of those that begin in a
// window which goes on for the whole bound.
func (d *Demand) unexcused(key string, windows []Window, bound int64) []Window {
	var all []Window
	for _, w := range windows {
		if w.To-w.From < bound {
			continue
		}
		for _, s := range d.inVain(key, w, bound/4) {
			if s.From+bound <= w.To {
				all = append(all, s)
			}
		}
	}
	return all
}
