package sim

// Span is a period in which a task waited on behalf of an errand.
type Span struct {
	Errand   Errand
	Machine  string
	Task     *Task
	Name     string // of the task
	Label    string // of the wait
	From, To Time
}

// SpanObserver receives spans. It must not act on the simulation.
type SpanObserver interface {
	// Waited is called when a task resumes.
	Waited(Span)
	// Finished reports whether an errand is over. A task that has outlived its errand, such as
	// that of a connection, then works for the errand of the event that wakes it.
	Finished(Errand) bool
}

// ObserveSpans sets the observer of spans. The trace does not change.
func (s *Sim) ObserveSpans(o SpanObserver) { s.spans = o }

// reportWait passes the wait that has just ended to the observer.
func (t *Task) reportWait() {
	s := t.proc.sim
	s.spans.Waited(Span{Errand: t.parkedFor, Machine: t.proc.machine.name, Task: t, Name: t.label, Label: t.waiting, From: t.parkedAt, To: s.now})
}
