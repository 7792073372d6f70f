package sim

import (
	"time"

	"simulacrum/sim/env"
)

// SharedCore is one core on which several machines take turns, like the processes of one computer.
// A machine keeps it while it has events, at most for a time slice. The zero value is ready to use.
type SharedCore struct {
	owner *Machine
	since Time
}

// timeSlice is about that of Linux's scheduler.
const timeSlice = 3 * time.Millisecond

// freeAt returns the earliest time at which the machine may be able to run an event.
func (m *Machine) freeAt() Time {
	c := m.cfg.Shared
	if c == nil || c.owner == nil || c.owner == m {
		return m.busyUntil
	}
	o, now := c.owner, m.sim.now
	if o.ready != 0 && now.Sub(c.since) < timeSlice {
		return max(m.busyUntil, o.busyUntil, now+1)
	}
	return max(m.busyUntil, o.busyUntil)
}

// takeCore charges a context switch, unless the machine has been running on its shared core until now.
func (m *Machine) takeCore() {
	if c := m.cfg.Shared; c.owner != m || m.busyUntil < m.sim.now {
		c.owner, c.since = m, m.sim.now
		m.charge(env.ClassSwitch, 1)
	}
}

// BusySince returns when the processor was last idle.
func (m *Machine) BusySince() Time {
	if m.busyUntil < m.sim.now {
		return m.sim.now
	}
	return m.busySince
}
