package harness

import (
	"cmp"
	"slices"
	"time"

	"simulacrum/checker/history"
	"simulacrum/internal/verdict/report"
	"simulacrum/sim"
	"simulacrum/simtest/internal/timeline"
)

// Lead is the chain of causes from the event in which an operation was called to the event in which
// it was answered. The chain may pass through the work of others, such as the release of a lock.
type Lead struct {
	Op     int // id
	Answer uint64
	Events []sim.Event
}

const (
	// maxWindow is the number of events that a repeated run records at once. The chain of an
	// operation that took longer starts in its middle.
	maxWindow = 1 << 17
	// deliveryGrace is how long a repeated run continues after its window, to find out whether the
	// messages in flight arrive.
	deliveryGrace = time.Second
)

// subject is an operation or a single event whose causes are recorded.
type subject struct {
	// Op is report.NoOp for an event. Answer is that event, or 0 for an operation without an answer.
	Lead
	client   string // of the operation
	from, to uint64 // the window of events, [from, to)
	// messages were delivered in the chain of causes, or sent for the operation within the window.
	messages []sim.Message
	// timeline, if not nil, listens to the repetition that records the subject.
	timeline *timeline.Recorder
}

// Leads repeats the run with recording and returns the leads of the given operations, in their
// order. It omits operations without an answer. Operations that are close together share one
// repetition. Leads returns an error if the run diverges, and nothing if it is unrepeatable.
func (o *Outcome) Leads(ops []int) ([]Lead, error) {
	subjects := slices.DeleteFunc(o.operationSubjects(ops), func(s *subject) bool { return s.Answer == 0 })
	if err := o.record(subjects); err != nil || o.Setup.Unrepeatable {
		return nil, err
	}
	var leads []Lead
	for _, s := range subjects {
		leads = append(leads, s.Lead)
	}
	return leads, nil
}

// operationSubjects returns the subjects of those operations whose events are known. The window of
// an answered operation ends with its answer; that of any other begins with its call.
func (o *Outcome) operationSubjects(ops []int) []*subject {
	var subjects []*subject
	for _, id := range ops {
		if id < 0 || id >= min(len(o.Moments), len(o.History.Ops)) {
			continue
		}
		switch m := o.Moments[id]; {
		case m.Answer > 0:
			s := eventSubject(m.Answer)
			s.Op, s.client, s.from = id, o.History.Ops[id].Client, max(s.from, m.Call)
			subjects = append(subjects, s)
		case m.Call > 0:
			subjects = append(subjects, &subject{Lead: Lead{Op: id}, client: o.History.Ops[id].Client, from: m.Call, to: min(m.Call+maxWindow/8, o.Events+1)})
		}
	}
	return subjects
}

func eventSubject(event uint64) *subject {
	return &subject{Lead: Lead{Op: report.NoOp, Answer: event}, from: event + 1 - min(event, maxWindow), to: event + 1}
}

// record fills in the events and messages of the subjects, with as few repetitions as maxWindow
// allows. It does nothing if the run is unrepeatable.
func (o *Outcome) record(subjects []*subject) error {
	todo := slices.Clone(subjects)
	slices.SortStableFunc(todo, func(a, b *subject) int { return cmp.Compare(a.to, b.to) })
	for len(todo) > 0 && !o.Setup.Unrepeatable {
		from, n := todo[0].from, 1
		for ; n < len(todo) && todo[n].to-min(from, todo[n].from) <= maxWindow; n++ {
			from = min(from, todo[n].from)
		}
		if err := o.recordWindow(todo[:n], from, todo[n-1].to); err != nil {
			return err
		}
		todo = todo[n:]
	}
	return nil
}

// recordWindow repeats the run to the end of a window of events, and fills in the subjects in it.
func (o *Outcome) recordWindow(subjects []*subject, from, to uint64) error {
	opt := o.Options
	opt.Record, opt.RecordFrom, opt.RecordTo = true, from, to
	opt.OnLog = nil
	var listener *timeline.Recorder
	if i := slices.IndexFunc(subjects, func(s *subject) bool { return s.timeline != nil }); i >= 0 {
		listener = subjects[i].timeline
		opt.OnLog = listener.Log
	}
	r, err := o.repeat(opt, func(r *Run) {
		tagOperations(r)
		if listener != nil {
			listener.Attach(r.Sim, func() string { return o.clientOf(r.Sim.Errand()) })
			if n, ok := r.Deployment.(Narrator); ok {
				listener.Readable = n.Narrate(listener.Step)
			}
			if o.Setup.NarrateChanges != nil {
				o.Setup.NarrateChanges(r, listener.Step)
			}
		}
		var end sim.Time
		r.AfterEvent = func() bool {
			if listener != nil {
				listener.AfterEvent()
			}
			if r.Sim.Events() < to {
				end = r.Sim.Now().Add(deliveryGrace)
			}
			return r.Sim.Now() > end
		}
	})
	if err != nil {
		return err
	}
	for _, s := range subjects {
		if s.timeline == nil {
			s.collect(r.Sim)
		}
	}
	return nil
}

// collect takes the subject's events and messages from a recorded simulation.
func (s *subject) collect(recorded *sim.Sim) {
	s.Events = s.chain(recorded)
	// A chain that goes back to the call of another operation does not include this one's call.
	if s.Op != report.NoOp && (len(s.Events) == 0 || s.Events[0].Number > s.from) {
		all := recorded.Recorded()
		if i, found := searchEvent(all, s.from); found {
			s.Events = slices.Insert(s.Events, 0, all[i])
		}
	}
	for _, m := range recorded.RecordedMessages() {
		if s.from <= m.Sent && m.Sent < s.to && (s.owns(m) || s.inChain(m.Received)) {
			s.messages = append(s.messages, m)
		}
	}
}

// chain returns the causes of the subject's answer within its window. An outside program is not
// simulated, so the recorded cause of its input is arbitrary: the chain continues from there with
// the last response that the program had received.
func (s *subject) chain(recorded *sim.Sim) (events []sim.Event) {
	for last := s.Answer; last >= s.from && last > 0; {
		part := slices.DeleteFunc(recorded.Why(last), func(e sim.Event) bool { return e.Number < s.from })
		input := len(part) - 1
		for input >= 0 && part[input].Label != OutsideInput {
			input--
		}
		events = slices.Concat(part[max(input, 0):], events)
		if input < 0 {
			break
		}
		last = 0
		for _, m := range recorded.RecordedMessages() {
			if s.owns(m) && m.To == events[len(events)-1].Machine && m.Received < events[0].Number {
				last = max(last, m.Received)
			}
		}
	}
	return events
}

// owns reports whether a message was sent for the subject's operation.
func (s *subject) owns(m sim.Message) bool {
	return m.Errand == operationErrand(s.Op) || m.Errand == ClientErrand(s.client)
}

// inChain reports whether an event is among the subject's causes.
func (s *subject) inChain(event uint64) bool {
	_, found := searchEvent(s.Events, event)
	return found
}

func searchEvent(events []sim.Event, number uint64) (index int, found bool) {
	return slices.BinarySearchFunc(events, number, func(e sim.Event, n uint64) int { return cmp.Compare(e.Number, n) })
}

// OutsideInput is the label of events that deliver input from a program outside the simulation.
const OutsideInput = "outside"

// ClientErrand names the outside client for which an event is executed, as its operations do in the
// history. Those operations are known only after the run, so they cannot be errands themselves.
type ClientErrand string

// Sent implements sim.Errand.
func (ClientErrand) Sent(from, to string) {}

// Waits implements sim.Errand.
func (ClientErrand) Waits(label string) {}

// operationErrand is the id of the operation for which an event is executed.
type operationErrand int

// Sent implements sim.Errand.
func (operationErrand) Sent(from, to string) {}

// Waits implements sim.Errand.
func (operationErrand) Waits(label string) {}

// tagOperations makes each operation the errand of all that follows from its call. It overrides the
// system's own errands, which is harmless in a run that is not judged.
func tagOperations(r *Run) {
	told := r.Recorder.Told
	r.Recorder.Told = func(what string, op *history.Op) {
		told(what, op)
		if op.Return == history.Never {
			r.Sim.Begin(operationErrand(op.ID))
		} else {
			r.Sim.Begin(nil)
		}
	}
}
