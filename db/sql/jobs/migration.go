package jobs

import (
	"simulacrum/db/sql/schema"
	"simulacrum/db/sql/sqlstate"
	"simulacrum/db/version"
	"simulacrum/sim/env"
)

// Rare points of a finalization.
const (
	probeFenced    env.Probe = "sql: all members fenced, no migration yet"
	probeMigrating env.Probe = "sql: step of a migration committed"
	probeActivated env.Probe = "sql: version active on all members, not yet in the setting"
)

// UpgradeProbes lists the probes that only a finalization reaches.
func UpgradeProbes() []env.Probe { return []env.Probe{probeFenced, probeMigrating, probeActivated} }

// Members reaches all nodes that have not been decommissioned.
type Members interface {
	// Verify returns an error unless the builds of all members support v. It changes nothing.
	Verify(t env.Task, v version.Version) error
	// Activate returns nil once v is durable and active on all members, including those that join meanwhile.
	Activate(t env.Task, v version.Version) error
}

// Finalize takes the cluster from one version to a later release, through each release in between.
// It may be repeated after any failure, and on several nodes at once. Once it has created a job, the
// job continues without it. interrupted is as for Wait.
func (r *Registry) Finalize(t env.Task, from, to version.Version, interrupted func() error) error {
	for v := from.Next(); v <= to; v = v.Next() {
		// The fence verifies too. Doing so first means that a premature attempt prevents no rollback.
		err := r.cfg.Members.Verify(t, to)
		if err == nil {
			err = r.cfg.Members.Activate(t, v.Fence())
		}
		if t.Err() != nil {
			return t.Err()
		} else if err != nil {
			return sqlstate.New(sqlstate.ObjectNotInPrerequisiteState, "cannot finalize version %s: %v", to, err)
		}
		r.cfg.Env.Probe(probeFenced)
		if err := r.cfg.NewSession().RunStep(t, func(e *schema.Editor) error { return e.BeginMigration(v, r.cfg.Holder) }); err != nil {
			return err
		}
		r.Start(schema.MigrationID(v)) // it stops at once if another node holds the job
		r.Watch()
		if err := r.Wait(t, schema.MigrationID(v), interrupted); err != nil {
			return err
		}
	}
	return nil
}

// afterMigrationStep activates the version and ends the job, once all records are migrated. The
// activation is outside of any transaction, since a dead member blocks it.
func (r *Registry) afterMigrationStep(t env.Task, s Session, job *schema.Job) error {
	r.cfg.Env.Probe(probeMigrating)
	if !job.Filled || job.Status.Ended() {
		return nil
	}
	if err := r.cfg.Members.Activate(t, job.MigratesTo()); err != nil {
		return err
	}
	r.cfg.Env.Probe(probeActivated)
	return s.RunStep(t, func(e *schema.Editor) error { return e.EndMigration(job.ID, r.cfg.Holder) })
}
