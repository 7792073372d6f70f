package world

import (
	"time"

	"simulacrum/nemesis"
	"simulacrum/sim/disk"
	"simulacrum/sim/env"
	"simulacrum/sim/network"
)

// Alive implements nemesis.Target.
func (ms *Machines) Alive(name string) bool { return ms.Machine(name).Proc() != nil }

// Crash implements nemesis.Target.
func (ms *Machines) Crash(name string) bool {
	m := ms.Machine(name)
	if m.Proc() == nil {
		return false
	}
	m.Kill(crashed)
	return true
}

// PowerLoss implements nemesis.Target. The hosts leave the network before the first process dies,
// so that no connection is reset.
func (ms *Machines) PowerLoss(nodes []string) int {
	ms.net.PowerOff(nodes...)
	alive := 0
	for _, name := range nodes {
		m := ms.Machine(name)
		if m.Proc() != nil {
			alive++
			m.Kill(noPower)
		}
		for _, d := range m.Disks() {
			d.PowerLoss()
			if loss := d.LastLoss(); len(loss.Files) > 0 {
				ms.losses = append(ms.losses, loss)
			}
		}
	}
	return alive
}

// PowerLosses returns the power losses so far that discarded something, in order.
func (ms *Machines) PowerLosses() []disk.Loss { return ms.losses }

// Pause implements nemesis.Target. Pausing a machine whose process is down freezes the next
// incarnation, which does not count as an effect yet.
func (ms *Machines) Pause(name string) bool {
	m := ms.Machine(name)
	if m.pausedByFault {
		return false
	}
	m.pausedByFault = true
	m.Pause()
	return m.Proc() != nil
}

// Resume implements nemesis.Target.
func (ms *Machines) Resume(name string) bool {
	m := ms.Machine(name)
	if !m.pausedByFault {
		return false
	}
	m.pausedByFault = false
	m.Resume()
	return true
}

// SetSpeed implements nemesis.Target.
func (ms *Machines) SetSpeed(name string, factor int64) {
	ms.Machine(name).SetSpeed(max(1, factor), 1)
}

// LongestBusy implements nemesis.Target.
func (ms *Machines) LongestBusy(name string) time.Duration { return ms.Machine(name).LongestBusy() }

// ClockOffset implements nemesis.Target.
func (ms *Machines) ClockOffset(name string) time.Duration {
	return ms.Machine(name).Clock().Offset()
}

// StepClock implements nemesis.Target.
func (ms *Machines) StepClock(name string, by time.Duration) { ms.Machine(name).Clock().Step(by) }

// DriftClock implements nemesis.Target.
func (ms *Machines) DriftClock(name string, ppm int64) nemesis.Effect {
	c := ms.Machine(name).Clock()
	c.Drift(ppm)
	c.DriftMono(ppm)
	return &once{n: 1, heal: func() {
		c.Drift(0)
		c.DriftMono(0)
	}}
}

// FreezeClock implements nemesis.Target.
func (ms *Machines) FreezeClock(name string) nemesis.Effect {
	c := ms.Machine(name).Clock()
	c.Freeze()
	return &once{n: 1, heal: c.Unfreeze}
}

// Cut implements nemesis.Target.
func (ms *Machines) Cut(from, to []string, mode nemesis.CutMode) nemesis.Effect {
	if mode == nemesis.Hold {
		return ms.net.Cut(from, to, network.Hold)
	}
	return ms.net.Cut(from, to, network.Drop)
}

// Degrade implements nemesis.Target.
func (ms *Machines) Degrade(from, to []string, f nemesis.LinkFault) nemesis.Effect {
	return ms.net.Degrade(from, to, network.LinkFault(f))
}

// Reset implements nemesis.Target.
func (ms *Machines) Reset(a, b []string) int64 { return ms.net.Reset(a, b) }

// OnProbe implements nemesis.Target.
func (ms *Machines) OnProbe(fn func(name string, p env.Probe)) { ms.onProbe = fn }

// once is an effect whose count is known, and which heals once.
type once struct {
	n    int64
	heal func()
}

// Heal implements nemesis.Effect.
func (o *once) Heal() {
	if o.heal != nil {
		o.heal()
		o.heal = nil
	}
}

// Count implements nemesis.Effect.
func (o *once) Count() int64 { return o.n }
