package schema

import (
	"slices"

	"simulacrum/db/kv"
	"simulacrum/db/sql/catalog"
	"simulacrum/db/sql/schema/internal/records"
	"simulacrum/db/sql/schema/internal/steps"
	"simulacrum/db/sql/schema/internal/tabledesc"
	"simulacrum/db/sql/sqlstate"
	"simulacrum/db/sql/tree"
)

// Stepwise reports whether a statement that is a transaction of its own can be a job: it concerns rows that are there, and
// clients go on to write meanwhile. ErrWhole may still come of it. What changes descriptors alone is one transaction.
func Stepwise(s tree.Statement) bool {
	switch s := s.(type) {
	case *tree.CreateIndex:
		return true
	case *tree.Drop:
		return s.Kind == "INDEX" && len(s.Names) == 1 && s.Behavior != "CASCADE"
	case *tree.AlterTable:
		if len(s.Commands) != 1 {
			return false
		}
		switch c := s.Commands[0].(type) {
		case *tree.AddColumn:
			return len(c.Column.Constraints) == 0
		case *tree.DropColumn:
			return c.Behavior != "CASCADE"
		case *tree.AlterColumn:
			return c.Action == "TYPE"
		case *tree.AddConstraint, *tree.AlterPrimaryKey, *tree.SetLocality:
			return true
		}
	}
	return false
}

// Alters reports whether a statement most likely changes descriptors that others use.
func Alters(s tree.Statement) bool {
	switch s := s.(type) {
	case *tree.CreateRoutine:
		return s.Replace
	case *tree.CreateTable:
		return s.Parents != nil
	case *tree.CreateDatabase, *tree.CreateSchema, *tree.CreateView, *tree.CreateSequence, *tree.CreateType, *tree.CreateComposite, *tree.CreateDomain,
		*tree.CreateRole:
		return false
	}
	return true
}

// Begin makes the next statement the first step of a job. Finish stores the job if more steps
// follow.
func (e *Editor) Begin(j *Job) { e.job = j }

// StartsJob reports whether Begin was given a job.
func (e *Editor) StartsJob() bool { return e.job != nil }

// Alone records that no node holds a descriptor lease.
func (e *Editor) Alone() { e.alone = true }

// safe fails if the statement's changes could meet transactions with descriptors that are too old for them.
func (e *Editor) safe() error {
	if !e.cache.Online() || e.alone {
		return nil
	}
	oldest := int64(0)
	for _, id := range e.log.Objects {
		// No lease covers a descriptor that this transaction has created.
		if e.opened.Objects[id] == nil {
			continue
		}
		// Only the state changes of a job are compatible with the previous version.
		if e.job == nil || e.swaps {
			return ErrAlone
		}
		oldest = max(oldest, e.opened.Changed[id])
	}
	for _, r := range e.log.Roles {
		if e.opened.Roles[r] != nil {
			return ErrAlone
		}
	}
	return e.writer().CheckNoOlderLease(oldest)
}

// Continue reads the record of a job and runs its next step, which Finish ends. It returns *InUse if
// nodes still lease older descriptors. The caller passes errors in the data, such as a duplicate, to Fail.
func (e *Editor) Continue(id int64, holder string) (*Job, error) {
	j, err := ReadJob(e.t, e.tx, id)
	if err != nil {
		return nil, err
	}
	if j == nil || j.Status.Ended() || j.Status == JobPaused || j.Holder != holder {
		return j, ErrNotHeld
	}
	e.job = j
	switch j.Kind {
	case records.GarbageJob:
		return j, clean(e, j)
	case records.MigrationJob:
		return j, migrate(e, j)
	}
	// Expressions must mean what they did in the session that started the job.
	if r, ok := e.run.(interface{ EvaluateAs(user string) }); ok {
		r.EvaluateAs(j.User)
	}
	if s, ok := e.run.(SettingsRunner); ok {
		if err := s.ApplySettings(j.Settings); err != nil {
			return j, err
		}
	}
	t, err := e.TableByID(j.Tables[0])
	if err != nil || len(tabledesc.ElementsOf(t, id)) == 0 { // another statement has dropped what the job is about
		if j.Failure == nil && !j.Back {
			j.Fail(sqlstate.New(sqlstate.ObjectNotInPrerequisiteState, "what the schema change was to make has been dropped"))
		}
		steps.End(e.statement(), j)
		return j, nil
	}
	if t, err = e.statement().ModifyTable(t); err != nil {
		return j, err
	}
	if j.AddsForeignKey && !j.Back && !slices.ContainsFunc(t.ForeignKeys, func(f catalog.ForeignKey) bool { return f.Job == id }) {
		// Only the key's index is left, and publishing that would report a constraint that was never validated.
		j.Fail(sqlstate.New(sqlstate.ObjectNotInPrerequisiteState, "the foreign key was dropped while it was being added"))
	}
	if j.Back {
		return j, steps.Retreat(e.statement(), t, j)
	}
	return j, steps.Advance(e.statement(), t, j)
}

// writeJobs writes the records of the job that the statement has begun or continued, and of one that deletes its garbage.
// Without leases, migrations are the only jobs.
func (e *Editor) writeJobs() error {
	o := e.cache.online
	write := func(all []kv.Request, err error) error {
		e.values = append(e.values, all...)
		return err
	}
	if j := e.job; j != nil && j.Holder != "" {
		if err := write(records.JobWrites(j)); err != nil {
			return err
		}
	} else if j != nil && o != nil && slices.ContainsFunc(j.Tables, func(id catalog.ID) bool {
		return len(tabledesc.ElementsOf(e.view.Snapshot.Objects[id].Table, j.ID)) > 0
	}) {
		j.Status = JobRunning
		j.Created = records.Now(e.tx)
		if err := write(records.HoldJob(j, e.tx.ReadTimestamp().Add(records.BeatsLast), o.Name)); err != nil {
			return err
		}
		e.Jobs = append(e.Jobs, j.ID)
	}
	if len(e.Garbage) == 0 || o == nil {
		return nil
	}
	return write(discard(e))
}

// Fail makes a job revert because of an error.
func (e *Editor) Fail(id int64, holder string, cause error) error {
	j, err := ReadJob(e.t, e.tx, id)
	if err != nil {
		return err
	}
	if j == nil || j.Status.Ended() || j.Status == JobPaused || j.Holder != holder {
		return ErrNotHeld
	}
	j.Fail(cause)
	e.job = j
	return nil
}
