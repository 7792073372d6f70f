package sim

// Errand is what somebody wants done: an operation of a client, say. What is done for it is
// told it, wherever in the simulation that is. It must not act on the simulation.
//
// What follows from an event is done for the same errand: the events that it schedules, the
// tasks that it starts, and those that it wakes, if they have no errand of their own. Who does
// something for several at once (writes what has come together, sends a batch) does it for the
// one that made him begin.
type Errand interface {
	// Sent is told each message from one endpoint to another, when it is handed to the network.
	Sent(from, to string)
	// Waits is told what a task waits for.
	Waits(label string)
}

// Errand is what the present event is done for; nil: nothing in particular.
func (s *Sim) Errand() Errand { return s.errand }

// Begin has the rest of the present event, and whatever its task does from now on, be done
// for e. It changes nothing else: the trace does not know of errands.
func (s *Sim) Begin(e Errand) {
	s.errand = e
	if s.current != nil {
		s.current.errand = e
	}
}

// take makes the errand of an event the present one.
func (s *Sim) take(sl *slot) {
	s.errand = sl.errand
	if sl.task != nil && sl.task.errand != nil && (s.spans == nil || !s.spans.Finished(sl.task.errand)) {
		s.errand = sl.task.errand
	}
}
