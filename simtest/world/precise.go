package world

import (
	"simulacrum/nemesis"
	"simulacrum/sim"
	"simulacrum/sim/env"
)

var _ nemesis.Scheduler = (*Machines)(nil)

// OnWait implements nemesis.Scheduler.
func (ms *Machines) OnWait(fn func(name, point string)) {
	ms.sim.OnWait(func(p *sim.Proc, point string) { fn(p.Name(), point) })
}

// Running implements nemesis.Scheduler.
func (ms *Machines) Running() (rangeID int64, inTask bool) { return ms.sim.Range(), ms.sim.InTask() }

// HoldTask implements nemesis.Scheduler.
func (ms *Machines) HoldTask() nemesis.Effect {
	if ms.holdGoroutine != nil {
		return ms.holdGoroutine()
	}
	if h := ms.sim.HoldTask(); h != nil {
		return h
	}
	return &once{}
}

// Buggify implements nemesis.Scheduler.
func (ms *Machines) Buggify(name string, path env.Probe, rate int64) nemesis.Effect {
	return ms.Machine(name).Buggify(path, rate)
}

// Intercept implements nemesis.Scheduler.
func (ms *Machines) Intercept(name string, kind env.Probe, mode nemesis.CutMode) nemesis.Effect {
	return ms.Machine(name).Intercept(kind, mode == nemesis.Hold)
}
