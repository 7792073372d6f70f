package checker

import (
	"fmt"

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

// String is the wait beside what it might be.
func (w Wait) String() string {
	return fmt.Sprintf("%s of %.1f s", seconds(w.Took), float64(w.Allowed)/1e9)
}

func seconds(ns int64) string { return fmt.Sprintf("%.3f s", float64(ns)/1e9) }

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
