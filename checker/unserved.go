package checker

import (
	"fmt"

	"simulacrum/checker/history"
)

// Unserved checks that no key is unavailable for longer than the bound (ns) within the windows of x.
// A key is unavailable while requests for it follow each other within a quarter of the bound and none
// is served (see Demand). A window that is shorter than the bound is not judged, nor is a key during a
// hold that may block it.
func Unserved(d *Demand, x Excuses, bound int64) Verdict {
	v := Verdict{Check: "unserved", Valid: OK}
	longest, late := int64(0), 0
	var total, stretches int64
	for _, w := range x.Windows {
		if w.To-w.From >= bound {
			total += w.To - w.From
		}
	}
	held := d.heldPeriods(x.Holds)
	for _, key := range d.keys {
		told := false
		ofKey := Excuses{Windows: x.Windows}
		for _, period := range held[key] {
			ofKey.Excuse(period)
		}
		for _, s := range d.unexcused(key, ofKey.Windows, bound) {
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
	case stretches == 0 && len(held) > 0:
		v.Summary = fmt.Sprintf("no wait of %.1f s could be judged", seconds)
	case stretches == 0:
		v.Summary = fmt.Sprintf("in the %d s in which progress was required, no key was requested early enough to wait for %.1f s", total/1e9, seconds)
	default:
		v.Summary = fmt.Sprintf("while every range had a quorum, for %d s, no key was unavailable for longer than %.3f s", total/1e9, float64(longest)/1e9)
	}
	if late == 0 && len(held) > 0 {
		v.Summary += fmt.Sprintf("; %s not judged while a slow transaction may have held locks", plural(len(held), "key"))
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
