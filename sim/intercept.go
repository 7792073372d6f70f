package sim

import (
	"slices"

	"simulacrum/sim/env"
)

// Interception takes the messages of one kind away from a machine until it is healed.
type Interception struct {
	machine *Machine
	kind    env.Probe
	hold    bool
	rangeID int64 // 0: all
	held    []heldMessage
	count   int64
}

type heldMessage struct {
	proc    *Proc
	deliver func()
}

// Intercept makes env.Intercepts return true for the kind. With hold, the messages are delivered in
// any order when the interception is healed, if their process is still alive. Otherwise they are
// dropped.
func (m *Machine) Intercept(kind env.Probe, hold bool) *Interception {
	i := &Interception{machine: m, kind: kind, hold: hold}
	m.intercepted = append(m.intercepted, i)
	return i
}

// OnlyRange restricts the interception to the calls of env.Intercepts by code that works on a range. Of
// several interceptions of one kind on a machine, only the oldest applies.
func (i *Interception) OnlyRange(id int64) *Interception {
	i.rangeID = id
	return i
}

// Count returns the number of messages that were held or dropped.
func (i *Interception) Count() int64 { return i.count }

// Heal ends the interception.
func (i *Interception) Heal() {
	i.machine.intercepted = slices.DeleteFunc(i.machine.intercepted, func(o *Interception) bool { return o == i })
	for _, m := range i.held {
		m.proc.Schedule(0, "held message", m.deliver)
	}
	i.held = nil
}

func (m *Machine) interception(kind env.Probe) *Interception {
	for _, i := range m.intercepted {
		if i.kind == kind {
			return i
		}
	}
	return nil
}

// Intercepts implements env.Hooks.
func (p *Proc) Intercepts(kind env.Probe) bool {
	i := p.machine.interception(kind)
	return i != nil && (i.rangeID == 0 || i.rangeID == p.sim.Range())
}

// Postpone implements env.Hooks.
func (p *Proc) Postpone(kind env.Probe, deliver func()) {
	i := p.machine.interception(kind)
	if i.count++; i.hold {
		i.held = append(i.held, heldMessage{p, deliver})
	}
	p.Probe(kind)
}
