package replaydb

import (
	"slices"
	"time"

	"simulacrum/cluster"
	"simulacrum/db/sql/catalog"
	"simulacrum/db/sql/jobs"
	"simulacrum/db/sql/lease"
	"simulacrum/db/sql/schema"
	"simulacrum/sim"
	"simulacrum/sim/env"
	"simulacrum/workloads/driver"
)

var _ jobs.Stepper = (*Database)(nil)

// HoldJobs makes each schema change job call hold before each step. Call it before the nodes start.
func (d *Database) HoldJobs(hold func(t env.Task, step string)) { d.hold = hold }

// HoldsJobs implements jobs.Stepper.
func (d *Database) HoldsJobs() bool { return d.hold != nil }

// BeforeStep implements jobs.Stepper.
func (d *Database) BeforeStep(t env.Task, j *schema.Job, table *catalog.Table) {
	d.backfill = nil
	if d.hold(t, describeStep(j, table)); j.Fills() {
		d.backfill = t
	}
}

// DelayBackfills calls delay at each wait within a step that rewrites rows, and holds the job there for
// the time that it returns. It needs HoldJobs.
func (d *Database) DelayBackfills(delay func() time.Duration) {
	d.sim.OnWait(func(p *sim.Proc, _ string) {
		if d.backfill == nil || p.Current() != d.backfill {
			return
		}
		if length := delay(); length > 0 {
			if hold := d.sim.HoldTask(); hold != nil {
				d.sim.Schedule(length, "backfill continues", hold.Heal)
			}
		}
	})
}

// LeaseWait returns a time within which a descriptor lease certainly expires, and whether the client's
// time-out is longer.
func (d *Database) LeaseWait(c *driver.Client) (wait time.Duration, ok bool) {
	knobs := lease.Knobs()
	i := slices.IndexFunc(knobs, func(k *env.Knob) bool { return k.Name == "sql.lease" })
	wait = 2 * env.Duration(c.KV.(*cluster.SQLSession).Env(), knobs[i])
	return wait, wait < d.timeout
}

// describeStep returns the direction of a job, the lowest state of its columns and indexes, and the
// progress of its backfill.
func describeStep(j *schema.Job, t *catalog.Table) string {
	text := "adding"
	if j.Failure != nil {
		text = "reverting"
	} else if j.Back {
		text = "removing"
	}
	if slices.ContainsFunc(t.Indexes, func(x catalog.Index) bool { return x.Job == j.ID && x.State == catalog.DeleteOnly }) ||
		slices.ContainsFunc(t.Columns, func(c catalog.Column) bool { return c.Job == j.ID && c.State == catalog.DeleteOnly }) {
		text += ", delete-only"
	} else {
		text += ", write-only"
	}
	switch {
	case j.Emptied:
		return text + ", emptied"
	case j.Empties:
		return text + ", emptying"
	case j.Back:
		return text
	case j.Valid:
		return text + ", validated"
	case j.Filled:
		return text + ", filled"
	case j.Resume != nil:
		return text + ", filling"
	}
	return text
}
