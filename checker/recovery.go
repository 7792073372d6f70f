package checker

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"simulacrum/checker/history"
)

// Loss is a moment at which part of the system was taken away.
type Loss struct {
	// Name says what: "power-loss region:us-east".
	Name string
	// What it took: "node", "nodes", "rack", "zone" or "region".
	What string
	At   int64 // virtual ns
	// Bound is how long requests may wait on account of it, in ns.
	Bound int64
	// Lasts is how much later than At it may be complete, in ns: a node that is drained first
	// hands over what it can.
	Lasts int64
	// Restored is when no copy that was lost with it was lacking any more, history.Never if that
	// was not before the end; 0 if none lacked.
	Restored int64
}

// Recovered is what a loss cost.
type Recovered struct {
	Loss
	// Served is how long the worst key was asked for in vain, in ns, by requests that began
	// within the bound after the loss.
	Served int64
	Key    string // that key, or part of the keys; "" if nobody asked for any
	// Excused says why that wait was not held against the bound; "" if it was.
	Excused string
	// Judged is the longest wait that was: of those that were too long, if there are any.
	Judged Wait
	// Late says that a key was asked for in vain for longer than the bound allows.
	Late bool
	// Unjudged says why the bound was not held against the loss; "" if it was.
	Unjudged string
}

// Wait is a time for which a key was asked for in vain, in ns.
type Wait struct {
	Key  string // "" if there was none
	Took int64
	// Allowed is the bound of the loss, and more if another came before that was over.
	Allowed int64
}

// Recoveries measures, for each loss, how long keys were asked for in vain after it, and holds
// that against its bound. A loss that comes before the bound of another is over begins it
// anew: who took over may be gone. Nothing is judged while the system has an excuse, nor when
// something else went wrong at the time: then what is measured is no price of the loss.
//
// Deprecated: runs judge each range at each gateway. Use the Recoveries of their results.
func Recoveries(d *Demand, x Excuses, losses []Loss, others []Window) []Recovered {
	var all []Recovered
	for _, l := range losses {
		r := Recovered{Loss: l}
		r.Unjudged = excuse(Window{l.At, until(l.At, l.Lasts+l.Bound, losses)}, x, others)
		for _, key := range d.keys {
			if served := d.served[key]; len(served) == 0 || served[0] > l.At {
				continue // nobody had used it: what its first use takes is no price of the loss
			}
			for _, s := range d.inVain(key, Window{l.At, history.Never}, l.Bound/4) {
				if s.From > l.At+l.Lasts+l.Bound {
					break
				}
				end := until(s.From, l.Bound, losses)
				w := Wait{key, s.To - s.From, end - s.From}
				excused := cmp.Or(r.Unjudged, excuse(Window{s.From, end}, x, others))
				if w.Took > r.Served || r.Key == "" {
					r.Served, r.Key, r.Excused = w.Took, key, excused
				}
				if excused == "" {
					r.judge(w)
				}
			}
		}
		all = append(all, r)
	}
	return all
}

// judge holds a wait against its bound.
func (r *Recovered) judge(w Wait) {
	if r.Judged.Key == "" || w.late() && !r.Late || w.late() == r.Late && w.Took > r.Judged.Took {
		r.Judged = w
	}
	r.Late = r.Late || w.late()
}

func (w Wait) late() bool { return w.Took > w.Allowed }

// String is the wait beside what it might be.
func (w Wait) String() string {
	return fmt.Sprintf("%s of %.1f s", seconds(w.Took), float64(w.Allowed)/1e9)
}

func seconds(ns int64) string { return fmt.Sprintf("%.3f s", float64(ns)/1e9) }

// excuse says why what happened in a window says nothing about a loss; "" if it does.
func excuse(in Window, x Excuses, others []Window) string {
	switch {
	case slices.ContainsFunc(others, func(w Window) bool { return w.From < in.To && in.From < w.To }):
		return "another fault was active at the time"
	case !slices.ContainsFunc(x.Windows, func(w Window) bool { return w.From <= in.From && in.To <= w.To }):
		return "progress was not required then, or the run ended too soon"
	}
	return ""
}

// until is when a request must be served that was made at a time, after a loss with this
// bound: others before then put it off.
func until(at, bound int64, losses []Loss) int64 {
	end := at + bound
	for _, l := range losses { // in order of time
		if at < l.At+l.Bound && l.At < end {
			end = max(end, l.At+l.Bound)
		}
	}
	return end
}

// Recovery sums up what losses cost, and fails if any cost more than its bound.
//
// Deprecated: use the verdict "recovery" of a run.
func Recovery(rs []Recovered) Verdict {
	v := Verdict{Check: "recovery", Valid: OK}
	if len(rs) == 0 {
		v.Unjudged, v.Summary = true, "no node was lost"
		return v
	}
	var kinds, reasons []string
	worst, bounds := map[string]int64{}, map[string]int64{} // looked up only
	slowest, excused, judged, late := &rs[0], &rs[0], 0, 0
	for i := range rs {
		r := &rs[i]
		v.Details = append(v.Details, r.String())
		if !slices.Contains(kinds, r.What) {
			kinds = append(kinds, r.What)
		}
		worst[r.What], bounds[r.What] = max(worst[r.What], r.Served), r.Bound
		if r.Judged.Key != "" {
			judged++
		} else if why := cmp.Or(r.Unjudged, r.Excused, "no client sent a request"); !slices.Contains(reasons, why) {
			reasons = append(reasons, why)
		}
		if r.Late {
			late++
		}
		if r.Late && !slowest.Late || r.Late == slowest.Late && r.Judged.Took > slowest.Judged.Took {
			slowest = r
		}
		if r.Excused != "" && (excused.Excused == "" || r.Served > excused.Served) {
			excused = r
		}
	}
	slices.Sort(kinds)
	v.Counts = []Count{{"losses", int64(len(rs))}, {"held against their bounds", int64(judged)}, {"late", int64(late)}}
	var allowed []string
	for _, what := range kinds {
		v.Counts = append(v.Counts, Count{"slowest after loss of a " + what + " (ms)", worst[what] / 1e6})
		allowed = append(allowed, fmt.Sprintf("%s %.1f s", what, float64(bounds[what])/1e9))
	}
	waited := fmt.Sprintf("after %s of nodes the longest wait was ", plural(len(rs), "removal"))
	switch {
	case late > 0:
		v.Valid = Violation
		w := slowest.Judged
		v.Summary = fmt.Sprintf("after %s, requests for %s failed for %s; the bound is %.1f s", slowest.Name, w.Key, seconds(w.Took), float64(w.Allowed)/1e9)
	case judged == 0:
		v.Unjudged = true
		v.Summary = fmt.Sprintf("no bound applies to %s, because %s; the longest wait was %s, after %s",
			plural(len(rs), "removal")+" of nodes", strings.Join(reasons, ", or "), seconds(excused.Served), excused.Name)
	default:
		v.Summary = fmt.Sprintf("%s%s, after %s; %d checked against the bounds %s", waited, slowest.Judged, slowest.Name, judged, strings.Join(allowed, ", "))
		if excused.Excused != "" && excused.Served > slowest.Judged.Took {
			v.Summary += fmt.Sprintf("; not judged: %s after %s (%s)", seconds(excused.Served), excused.Name, excused.Excused)
		}
	}
	return v
}

// String is a sentence for a person.
func (r *Recovered) String() string {
	text := fmt.Sprintf("%s at %s: ", r.Name, history.Clock(r.At))
	switch {
	case r.Key == "":
		text += "no client sent a request"
	case r.Excused == "":
		text += fmt.Sprintf("requests for %s waited longest, %s", r.Judged.Key, r.Judged)
	default:
		text += fmt.Sprintf("requests for %s waited longest, %s (not judged: %s)", r.Key, seconds(r.Served), r.Excused)
		if r.Judged.Key != "" {
			text += fmt.Sprintf("; the longest that was checked was for %s, %s", r.Judged.Key, r.Judged)
		}
	}
	if r.Late {
		text += ", which exceeds the bound"
	}
	switch r.Restored {
	case 0:
	case history.Never:
		text += "; its replicas were not restored before the run ended"
	default:
		text += fmt.Sprintf("; its replicas were restored after %.1f s", float64(r.Restored-r.At)/1e9)
	}
	return text + "."
}
