package world

import (
	"simulacrum/nemesis"
	"simulacrum/sim/env"
)

// Reasons for which nemesis ends a process.
const (
	crashed = "crashed by nemesis"
	noPower = "power lost"
	stopped = "stopped"
	retired = "decommissioned"
)

// ByNemesis reports that a process ended because a fault asked for it, by what World.Deaths tells of it.
func ByNemesis(death string) bool {
	for _, why := range []string{crashed, noPower, stopped, retired} {
		if len(death) >= len(why) && death[len(death)-len(why):] == why {
			return true
		}
	}
	return false
}

// Topology implements nemesis.Target.
func (w *World) Topology() nemesis.Topology { return w.cfg.Topology }

// Stop implements nemesis.Target.
func (w *World) Stop(name string) bool {
	e := w.endpoint(name)
	if w.cfg.Stop == nil || e.machine.Disk == nil {
		return e.machine.StopProcess("stop", nil)
	}
	x := e.env
	return e.machine.StopProcess("stop", func(t env.Task) { w.cfg.Stop(t, x) })
}

// Drain implements nemesis.Target: what a node has to hand over is for its program's Stop.
func (w *World) Drain(name string) bool { return w.Stop(name) }

// SetVersion implements nemesis.Target.
func (w *World) SetVersion(name string, version int) bool {
	e := w.endpoint(name)
	next := version - 1
	if version == 0 {
		next = e.version + 1
	}
	if next == e.version || next >= e.machine.Place.Versions {
		return false
	}
	e.version = next
	return true
}

// Start implements nemesis.Target.
func (w *World) Start(name string) bool {
	e := w.endpoint(name)
	if e.machine.Proc() != nil || !e.joined || e.left {
		return false
	}
	w.start(e)
	return true
}

// Join implements nemesis.Target.
func (w *World) Join(name string) bool {
	e := w.endpoint(name)
	if e.joined {
		return false
	}
	e.joined = true
	return true
}

// LoseDisk implements nemesis.Target. It empties all disks of a member, and never spares one.
func (w *World) LoseDisk(name string) (spared string) {
	e := w.endpoint(name)
	if !e.joined || e.left {
		return name + " is not a member of the system"
	}
	w.PowerLoss([]string{name})
	for _, d := range e.machine.Disks() {
		d.LoseAll().Heal()
	}
	e.wiped = true
	return ""
}

// Decommission implements nemesis.Target: the node is stopped, and stays down.
func (w *World) Decommission(name string) nemesis.Effect {
	e := w.endpoint(name)
	if !e.joined || e.left {
		return &once{}
	}
	e.left = true
	if !w.Stop(name) && e.machine.Proc() != nil {
		e.machine.Kill(retired)
	}
	return &once{n: 1}
}

// Configure implements nemesis.Target. There is nothing to configure.
func (w *World) Configure(nemesis.Wish) nemesis.Effect { return &once{} }

// Replicas implements nemesis.Target. There are no ranges.
func (w *World) Replicas(string) []string { return nil }

// Leases implements nemesis.Target.
func (w *World) Leases(string) []string { return nil }

// Range implements nemesis.Target.
func (w *World) Range(string, nemesis.RangeFault) nemesis.Effect { return &once{} }
