package harness

import (
	"cmp"
	"slices"

	"simulacrum/sim"
)

// Lead is the chain of causes from the event in which an operation was called to the event in which
// it was answered. The chain may pass through the work of others, such as the release of a lock.
type Lead struct {
	Op     int // id
	Answer uint64
	Events []sim.Event
}

// maxWindow is the number of events that a repeated run records at once. The chain of an operation
// that took longer starts in its middle.
const maxWindow = 1 << 17

// Leads repeats the run with recording and returns the leads of the given operations, in their
// order. It omits operations without an answer. Operations that are close together share one
// repetition. Leads returns an error if the run diverges, and nothing if it is unrepeatable.
func (o *Outcome) Leads(ops []int) ([]Lead, error) {
	var wanted []Lead
	if o.Setup.Unrepeatable {
		return nil, nil
	}
	for _, id := range ops {
		if id >= 0 && id < len(o.Moments) && o.Moments[id].Answer > 0 {
			wanted = append(wanted, Lead{Op: id, Answer: o.Moments[id].Answer})
		}
	}
	todo := make([]*Lead, len(wanted))
	for i := range wanted {
		todo[i] = &wanted[i]
	}
	slices.SortFunc(todo, func(a, b *Lead) int { return cmp.Compare(a.Answer, b.Answer) })
	for len(todo) > 0 {
		from, to := o.windowOf(todo[0])
		n := 1
		for ; n < len(todo); n++ {
			f, t := o.windowOf(todo[n])
			f = min(f, from)
			if t-f > maxWindow {
				break
			}
			from, to = f, t
		}
		if err := o.recordLeads(todo[:n], from, to); err != nil {
			return nil, err
		}
		todo = todo[n:]
	}
	return wanted, nil
}

// windowOf returns the range of an operation's events, limited to the last maxWindow.
func (o *Outcome) windowOf(l *Lead) (from, to uint64) {
	to = l.Answer + 1
	from = o.Moments[l.Op].Call
	if to-from > maxWindow {
		from = to - maxWindow
	}
	return from, to
}

// recordLeads repeats the run to the end of a window of events, and fills in the leads within it.
func (o *Outcome) recordLeads(leads []*Lead, from, to uint64) error {
	opt := o.Options
	opt.Record, opt.RecordFrom, opt.RecordTo = true, from, to
	last := leads[len(leads)-1]
	if end := sim.Time(o.History.Ops[last.Op].Return) + 1; opt.Until == 0 || end < opt.Until {
		opt.Until = end
	}
	r, err := o.Repeat(opt, nil)
	if err != nil {
		return err
	}
	all := r.Sim.Recorded()
	for _, l := range leads {
		first, _ := o.windowOf(l)
		l.Events = slices.DeleteFunc(r.Sim.Why(l.Answer), func(e sim.Event) bool { return e.Number < first })
		// A chain that goes back to the call of another operation does not include this one's call.
		if len(l.Events) > 0 && l.Events[0].Number > first && first >= all[0].Number {
			l.Events = slices.Insert(l.Events, 0, all[first-all[0].Number])
		}
	}
	return nil
}
