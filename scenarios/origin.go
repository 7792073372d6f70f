package scenarios

import (
	"slices"
	"time"

	"simulacrum/scenarios/internal/scripts"
	"simulacrum/simtest/spec"
	"simulacrum/workloads/driver"
)

// Scripts implements spec.ScriptLister.
func (c *section) Scripts() (all []spec.Script) {
	p := c.Workload.Pgbench
	if p == nil {
		return nil
	}
	if p.Schema != "" {
		all = append(all, spec.Script{Name: p.Schema, Text: (*string)(&p.SchemaText)})
	}
	for i := range p.Scripts {
		all = append(all, spec.Script{Name: p.Scripts[i].File, Text: (*string)(&p.Scripts[i].Text)})
	}
	return all
}

// ReplaysSession implements spec.SessionReplayer.
func (c *section) ReplaysSession() bool { return c.Outside != "" }

// UnpinWorkload removes the schedule of scripts, so that each seed of a kept run draws its own.
func (c *section) UnpinWorkload() {
	if c.Workload.Pgbench != nil {
		c.Workload.Pgbench.Schedule = nil
	}
}

// AlignWorkload sets one seed for all runs in a schedule of one script, and reports whether there is such
// a schedule. They then choose the same rows, whatever the seed and however the script is edited.
func (c *section) AlignWorkload() bool {
	if !c.startsAgree(func(a, b driver.ScriptStart) bool { return a.Script == b.Script }) {
		return false
	}
	c.setScriptSeeds(1)
	return true
}

// ReseedWorkload replaces the seed of a schedule whose runs all have the same one.
func (c *section) ReseedWorkload(seed uint64) {
	if c.startsAgree(func(a, b driver.ScriptStart) bool { return a.Seed == b.Seed }) {
		c.setScriptSeeds(int64(uint32(seed)))
	}
}

// startsAgree reports whether the schedule has several runs, which are all alike.
func (c *section) startsAgree(alike func(a, b driver.ScriptStart) bool) bool {
	p := c.Workload.Pgbench.params()
	return p != nil && len(p.Schedule) > 1 && len(slices.CompactFunc(p.Schedule, alike)) == 1
}

func (c *section) setScriptSeeds(seed int64) {
	starts := c.Workload.Pgbench.params().Schedule
	for i := range starts {
		starts[i].Seed = seed
	}
	c.Workload.Pgbench.Schedule = scripts.FormatSchedule(starts)
}

// RetimeWorkload replaces each time in the schedule of scripts by the result of moved.
func (c *section) RetimeWorkload(moved func(time.Duration) time.Duration) {
	p := c.Workload.Pgbench.params()
	if p == nil || len(p.Schedule) == 0 {
		return
	}
	for i := range p.Schedule {
		p.Schedule[i].At = moved(p.Schedule[i].At)
	}
	c.Workload.Pgbench.Schedule = scripts.FormatSchedule(p.Schedule)
}
