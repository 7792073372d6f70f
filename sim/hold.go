package sim

import "simulacrum/sim/env"

// startWait is the label of the wait from a task's creation to its first step.
const startWait = "start"

// waitPoint is one labelled wait of one kind of task.
type waitPoint struct{ task, wait string }

// OnWait adds a function that is called when a task is about to continue after a wait, passes a
// yield seam, or starts. The point is named "TASK/WAIT". The function may call HoldTask, or kill the
// process.
func (s *Sim) OnWait(fn func(p *Proc, point string)) {
	earlier := s.onWait
	if earlier == nil {
		s.onWait, s.waitNames = fn, map[waitPoint]string{}
		return
	}
	s.onWait = func(p *Proc, point string) {
		if earlier(p, point); p.alive {
			fn(p, point)
		}
	}
}

// Hold delays one task while the rest of its process runs.
type Hold struct {
	task    *Task
	stopped bool // the task has come to a wait and stays there
	ended   bool
}

// HoldTask delays the running task until the hold is healed. The task stops where it could have been
// descheduled anyway: at the wait that OnWait is reporting, or else at its next wait or yield seam.
// HoldTask returns nil in a callback, and for a task that is held already.
func (s *Sim) HoldTask() *Hold {
	t := s.current
	if t == nil || t.hold != nil {
		return nil
	}
	t.hold = &Hold{task: t}
	return t.hold
}

// InTask reports whether a task is running, as opposed to a callback.
func (s *Sim) InTask() bool { return s.current != nil }

// Unwinding reports whether the running task belongs to a dead process. Its deferred functions then
// see the state in the middle of a step.
func (s *Sim) Unwinding() bool { return s.current != nil && !s.current.proc.alive }

// Count returns 1 if the task was delayed, and otherwise 0.
func (h *Hold) Count() int64 {
	if h.stopped {
		return 1
	}
	return 0
}

// Heal lets the task continue.
func (h *Hold) Heal() {
	if h.ended {
		return
	}
	t := h.task
	h.ended, t.hold = true, nil
	if h.stopped && t.proc.alive {
		_, sl := t.proc.sim.add(0, kindFunc, "hold ends", t.proc)
		sl.fn, sl.task = t.resume, t
	}
}

// passWait reports a wait point, and stops there if the task is held. Wake-ups that arrive meanwhile
// are kept for the next wait.
func (t *Task) passWait(label string) {
	s := t.proc.sim
	if s.onWait != nil && t.proc.alive {
		key := waitPoint{t.label, label}
		name, ok := s.waitNames[key]
		if !ok {
			name = t.label + "/" + label
			s.waitNames[key] = name
		}
		if s.onWait(t.proc, name); !t.proc.alive {
			panic(unwinding)
		}
	}
	if t.hold == nil || !t.proc.alive {
		return
	}
	t.hold.stopped = true
	if s.Recording() {
		s.Remark("task %q is held at %q", t.label, label)
	}
	t.co.yield(struct{}{})
	if t.dead {
		panic(unwinding)
	}
}

// Range returns the range that the running task or callback works on, or 0: see env.SetRange.
func (s *Sim) Range() int64 {
	if s.current != nil {
		return s.current.rangeID
	}
	return s.rangeID
}

var _ env.Hooks = (*Proc)(nil)

// SetRange implements env.Hooks.
func (p *Proc) SetRange(id int64) (previous int64) {
	at := &p.sim.rangeID
	if t := p.sim.current; t != nil {
		at = &t.rangeID
	}
	previous, *at = *at, id
	return previous
}
