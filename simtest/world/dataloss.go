package world

import (
	"slices"
	"time"
)

// DataLoss is data that a system cannot recover, because faults destroyed the disks that it was on.
type DataLoss struct {
	At    time.Duration
	Event uint64
	// Data names what was stored there, such as tables.
	Data []string
	// Why names the replicas that were destroyed.
	Why string
}

// LossReporter is a nemesis.Target that knows when faults have destroyed its data.
type LossReporter interface {
	// DataLosses returns the losses so far, in order.
	DataLosses() []DataLoss
}

// DataLosses implements LossReporter. A world does not know where its programs keep their data, so it
// reports only the loss of all disks. Smaller losses are for the system's own checks to find.
func (w *World) DataLosses() []DataLoss { return w.dataLosses }

// DestroyDisk implements nemesis.Target.
func (w *World) DestroyDisk(name string) (spared string) {
	if spared = w.LoseDisk(name); spared != "" {
		return spared
	}
	hasCopy := func(e *endpoint) bool { return e.machine.Disk != nil && e.joined && !e.left && !e.wiped }
	if len(w.dataLosses) == 0 && !slices.ContainsFunc(w.all, hasCopy) {
		w.dataLosses = []DataLoss{{
			At: time.Duration(w.sim.Now()), Event: w.sim.Events(), Data: []string{"all data"}, Why: "the disks of all nodes were destroyed",
		}}
	}
	return ""
}

// DestroyDisk implements nemesis.Target.
func (c *combined) DestroyDisk(name string) (spared string) { return c.owner(name).DestroyDisk(name) }

// DataLosses implements LossReporter. The application's data is in the backend.
func (c *combined) DataLosses() []DataLoss {
	if backend, ok := c.Target.(LossReporter); ok {
		return backend.DataLosses()
	}
	return nil
}
