package explain

import (
	"slices"

	"simulacrum/checker/history"
	"simulacrum/sim"
	"simulacrum/sim/env"
	"simulacrum/simtest/harness"
)

// workLog records when each event ran, and which events worked for each operation: those that sent
// a message, waited or reached a probe on its behalf. It does not change the run.
type workLog struct {
	sim     *sim.Sim    // nil once the run has ended
	times   []sim.Time  // of event i+1
	errands []*opErrand // by operation id
}

// opErrand is the sim.Errand of one operation.
type opErrand struct {
	log    *workLog
	done   bool
	events []uint64 // in which work was done for the operation
	// system is the errand that the system under test began for the operation, or nil. outer is the
	// errand to restore when the operation ends.
	system, outer sim.Errand
}

// Sent implements sim.Errand.
func (e *opErrand) Sent(from, to string) {
	e.noteEvent()
	if e.system != nil {
		e.system.Sent(from, to)
	}
}

// Waits implements sim.Errand.
func (e *opErrand) Waits(label string) {
	e.noteEvent()
	if e.system != nil {
		e.system.Waits(label)
	}
}

func (e *opErrand) noteEvent() {
	if e.done || e.log.sim == nil {
		return
	}
	if n, event := len(e.events), e.log.sim.Events(); n == 0 || e.events[n-1] != event {
		e.events = append(e.events, event)
	}
}

// observe attaches a log to a run that has not executed an event yet.
func observe(r *harness.Run) *workLog {
	l := &workLog{sim: r.Sim}
	r.AfterEvent = func() bool {
		for uint64(len(l.times)) < r.Sim.Events() {
			l.times = append(l.times, r.Sim.Now())
		}
		return false
	}
	told := r.Recorder.Told
	r.Recorder.Told = func(what string, op *history.Op) {
		outer := r.Sim.Errand()
		told(what, op)
		if op.ID < len(l.errands) {
			e := l.errands[op.ID]
			e.noteEvent()
			e.done = true
			r.Sim.Begin(e.outer)
			return
		}
		e := &opErrand{log: l, outer: outer}
		if own := r.Sim.Errand(); own != outer {
			e.system = own
		}
		l.errands = append(l.errands, e)
		e.noteEvent()
		r.Sim.Begin(e)
	}
	r.Sim.OnProbe(func(*sim.Proc, env.Probe, int64) {
		if e, ok := r.Sim.Errand().(*opErrand); ok {
			e.noteEvent()
		}
	})
	return l
}

// timeOf returns the time of an event, or of the last one if the run had fewer.
func (l *workLog) timeOf(event uint64) sim.Time {
	if len(l.times) == 0 {
		return 0
	}
	return l.times[min(max(event, 1), uint64(len(l.times)))-1]
}

// lastEventBy returns the last event that ran at or before a time.
func (l *workLog) lastEventBy(at sim.Time) uint64 {
	n, _ := slices.BinarySearch(l.times, at+1)
	return uint64(n)
}
