package checker

import (
	"cmp"
	"slices"

	"simulacrum/checker/history"
)

// Window is a time [From, To) in virtual ns.
type Window struct {
	From int64 `json:"from_ns"`
	To   int64 `json:"to_ns"`
}

// Length returns the duration of the window in ns.
func (w Window) Length() int64 { return w.To - w.From }

// Ending is how a wait ended.
type Ending uint8

// The endings of a wait.
const (
	Unanswered Ending = iota // by an error, a time-out or the end of the run
	Continued                // by the answer to one statement of a longer operation
	Served                   // by the success of the operation
)

// Wait is a time in which a client waited for one answer.
type Wait struct {
	Window
	Ending Ending
	Op     *history.Op
}

// Answered reports whether an operation got the answer that it asked for, if only that its condition is false.
func Answered(op *history.Op) bool {
	return op.Outcome == history.OK || op.Err == history.ConditionFailed
}

// FirstAnswer returns when a request of the workload was first answered to one of the clients that
// include accepts, or history.Never. A nil include accepts all.
func FirstAnswer(h *history.History, include func(client string) bool) int64 {
	first := int64(history.Never)
	for i := 0; i < len(h.Ops) && h.Ops[i].Call < first; i++ {
		if op := &h.Ops[i]; op.Purpose == history.ForWorkload && Answered(op) && (include == nil || include(op.Client)) {
			first = min(first, op.Return)
		}
	}
	return first
}

// patience is the longest pause, in ns, after which a client that retries counts as having waited all along.
const patience = 1e9

// Waits calls visit with the waits of each operation, in the order of the history. An operation has
// several if its statements were answered one by one. end is when the run ended.
func Waits(h *history.History, end int64, visit func(op *history.Op, waits []Wait)) {
	nextCall, following := make([]int64, len(h.Ops)), map[string]int64{}
	for i := len(h.Ops) - 1; i >= 0; i-- {
		if op := &h.Ops[i]; op.Err != history.Undone {
			nextCall[i], following[op.Client] = following[op.Client], op.Call
		}
	}
	var waits []Wait
	for i := range h.Ops {
		op := &h.Ops[i]
		if op.Err == history.Undone {
			continue
		}
		waits = appendAnswers(waits[:0], op)
		last := &waits[len(waits)-1]
		switch {
		case Answered(op):
			last.Ending = Served
		case op.Return == history.Never && nextCall[i] > op.Call: // the client crashed, and it is not known when
			last.To = last.From
		case op.Return == history.Never:
			last.To = max(end, last.From)
		case nextCall[i] > op.Return && nextCall[i]-op.Return <= patience:
			last.To = nextCall[i]
		}
		visit(op, waits)
	}
}

// appendAnswers appends the waits of an operation. The last one is Unanswered, and ends with the operation.
func appendAnswers(waits []Wait, op *history.Op) []Wait {
	from := op.Intended()
	for b := range op.AllBreaks {
		if b.From > from {
			waits = append(waits, Wait{Window{from, b.From}, Continued, op})
		}
		from = b.To
	}
	return append(waits, Wait{Window{from, op.Return}, Unanswered, op})
}

// WaitsForKeys calls visit for each key of an operation that has the given waits. Only the keys whose
// actions got no answer are blamed for a failure. A failed scan is blamed on none, since one lock can stop it.
func WaitsForKeys(op *history.Op, waits []Wait, visit func(key string, w Wait)) {
	last, answered := waits[len(waits)-1], answeredActions(op)
	for i := range op.Actions {
		a := &op.Actions[i]
		w, keys := last, keysOf(a)
		if op.Return != history.Never && (Answered(op) || i < answered || !a.Result.IsNone()) {
			w.Ending, w.To = Served, cmp.Or(a.Answered, op.Return)
			if len(op.Actions) > 1 || len(keys) > 1 { // it may have waited for another key
				w.From = w.To
			}
		}
		if w.Ending == Served || len(keys) == 1 {
			for _, key := range keys {
				visit(key, w)
			}
		}
	}
}

// answeredActions returns how many of the first actions of a failed transaction were certainly answered:
// all up to the last result. If no action follows that, the commit failed, which any write can have caused.
func answeredActions(op *history.Op) int {
	n := len(op.Actions)
	for n > 0 && op.Actions[n-1].Result.IsNone() {
		n--
	}
	if n == len(op.Actions) {
		return 0
	}
	return n
}

// keysOf returns the keys that an action asks for.
func keysOf(a *history.Action) []string {
	if a.F != history.Scan {
		return []string{a.Key}
	}
	var all []string
	for _, row := range a.Arg.Rows() {
		all = append(all, row.Key)
	}
	return all
}

// Service is the waits of one group of requests, such as the writes through one gateway.
type Service struct {
	Waits []Wait
	// Interval is the usual time between two successes of one client, in ns. If it is 0, any success ends
	// an outage. Otherwise an outage lasts until successes exceed half of those that the waiting clients miss.
	Interval int64
}

// Outage is a time in which the clients of a service waited, and got too few answers.
type Outage struct {
	Window
	// Parts are the times in which some client was waiting, in order.
	Parts []Window
	// Successes counts the requests that were served meanwhile.
	Successes int
}

// Waited returns the total length of the parts.
func (o *Outage) Waited() (sum int64) {
	for _, part := range o.Parts {
		sum += part.Length()
	}
	return sum
}

// Count returns the number of waits with an ending.
func (s *Service) Count(ending Ending) (n int) {
	for _, w := range s.Waits {
		if w.Ending == ending {
			n++
		}
	}
	return n
}

// waitEdge is the start or the end of a wait.
type waitEdge struct {
	at    int64
	wait  *Wait
	begin bool
}

// Outages returns the outages in which clients waited for at least shortest ns. Waits of up to gap ns
// apart form one part.
func (s *Service) Outages(shortest, gap int64) (all []Outage) {
	var edges []waitEdge
	for i := range s.Waits {
		w := &s.Waits[i]
		if w.Length() > 0 {
			edges = append(edges, waitEdge{w.From, w, true})
		}
		edges = append(edges, waitEdge{w.To, w, false})
	}
	slices.SortStableFunc(edges, func(a, b waitEdge) int { return cmp.Compare(a.at, b.at) })
	var o Outage
	var previous, waiting int64
	var missed int64 // the time that clients have waited, less what the successes have made up for
	finish := func() {
		if len(o.Parts) > 0 && o.Waited() >= shortest {
			o.Window = Window{o.Parts[0].From, o.Parts[len(o.Parts)-1].To}
			all = append(all, o)
			o.Parts = nil
		}
		o, missed = Outage{Parts: o.Parts[:0]}, 0
	}
	for _, e := range edges {
		if waiting > 0 && e.at > previous {
			if n := len(o.Parts); n > 0 && previous-o.Parts[n-1].To <= gap {
				o.Parts[n-1].To = e.at
			} else {
				o.Parts = append(o.Parts, Window{previous, e.at})
			}
			// The limit lets an outage end within a second of full service, however long it was.
			missed = min(missed+waiting*(e.at-previous), 2*s.Interval+waiting*patience)
		}
		previous = e.at
		switch {
		case e.begin:
			waiting++
		case e.wait.Length() > 0:
			waiting--
		}
		if !e.begin && e.wait.Ending == Served {
			if missed -= 2 * s.Interval; missed <= 0 || s.Interval == 0 {
				finish()
			} else if waiting > 0 {
				o.Successes++
			}
		}
	}
	finish()
	return all
}

// Longest returns the longest wait that overlaps a window.
func (s *Service) Longest(w Window) (longest Wait) {
	for _, x := range s.Waits {
		if x.From < w.To && x.To > w.From && x.Length() > longest.Length() {
			longest = x
		}
	}
	return longest
}

// Services are services by name.
type Services map[string]*Service

// Add adds waits to the named service.
func (all Services) Add(name string, waits ...Wait) {
	if all[name] == nil {
		all[name] = &Service{}
	}
	all[name].Waits = append(all[name].Waits, waits...)
}
