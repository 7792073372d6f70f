package schema

import (
	"errors"
	"slices"

	"simulacrum/db/kv"
	"simulacrum/db/rules"
	"simulacrum/db/sql/catalog"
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

// Errors that say how a statement has to be run.
var (
	// ErrWhole says that a statement can not be a job.
	ErrWhole = errors.New("the change is made in one transaction")
	// ErrAlone says that no other node may have a lease when the change is committed: lease.Claim sees to that.
	ErrAlone = errors.New("the change needs all leases on descriptors to be given back")
)

// Begin has the next statement make the first step of a job, which Finish writes down if more are to follow.
func (e *Editor) Begin(j *Job) { e.job = j }

// StartsJob reports whether Begin was given a job.
func (e *Editor) StartsJob() bool { return e.job != nil }

// Alone says that no node has a lease on descriptors.
func (e *Editor) Alone() { e.alone = true }

// safe fails if the statement's changes could meet transactions with descriptors that are too old for them.
func (e *Editor) safe() error {
	if !e.cache.Online() || e.alone {
		return nil
	}
	oldest := int64(0)
	for _, id := range e.log.Objects {
		if e.opened.objects[id] == nil {
			continue
		}
		if e.job == nil || e.swaps {
			return ErrAlone
		}
		oldest = max(oldest, e.opened.changed[id])
	}
	for _, r := range e.log.Roles {
		if e.opened.roles[r] != nil {
			return ErrAlone
		}
	}
	return e.noneBelow(oldest)
}

// noneBelow fails if it is not known that no node uses descriptors of an older version of the catalog: Cache.Await finds out. The transaction
// does not read the leases itself, since nodes renew them after each change, and it would begin anew with each.
func (e *Editor) noneBelow(version int64) error {
	if s := e.cache.settled; version == 0 || e.alone || version <= s.version && s.at.LessEq(e.tx.ReadTimestamp()) {
		return nil
	}
	if e.cache.Online() {
		e.cache.online.Env.Probe(rules.SchemaStepWaits)
	}
	return &InUse{version}
}

// element is a part of a table that a job adds or drops.
type element struct {
	state *catalog.State
	valid *bool // nil: it has no rows to agree with
	job   *int64
	// checked: it is a constraint, and rows may break it.
	checked bool
}

// elements are those of a job.
func elements(t *catalog.Table, job int64) []element {
	return slices.DeleteFunc(changing(t), func(x element) bool { return *x.job != job })
}

// changing are all elements that jobs add or drop.
func changing(t *catalog.Table) []element {
	var all []element
	add := func(x element) {
		if *x.job != 0 {
			all = append(all, x)
		}
	}
	for i := range t.Columns {
		add(element{&t.Columns[i].State, nil, &t.Columns[i].Job, false})
	}
	for i := range t.Indexes {
		x := &t.Indexes[i]
		add(element{&x.State, &x.Backfilled, &x.Job, x.Unique && x.HasImplicitRegion() && !x.Copy}) // its keys are unique only within a region
	}
	for i := range t.Checks {
		add(element{&t.Checks[i].State, &t.Checks[i].Valid, &t.Checks[i].Job, true})
	}
	for i := range t.Uniques {
		add(element{&t.Uniques[i].State, &t.Uniques[i].Valid, &t.Uniques[i].Job, true})
	}
	for i := range t.ForeignKeys {
		add(element{&t.ForeignKeys[i].State, &t.ForeignKeys[i].Valid, &t.ForeignKeys[i].Job, true})
	}
	return all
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
	case garbageJob:
		return j, e.clean(j)
	case migrationJob:
		return j, e.migrate(j)
	}
	if r, ok := e.run.(interface{ EvaluateAs(user string) }); ok {
		r.EvaluateAs(j.User)
	}
	if s, ok := e.run.(SettingsRunner); ok {
		if err := s.ApplySettings(j.Settings); err != nil {
			return j, err
		}
	}
	t, err := e.TableByID(j.Tables[0])
	if err != nil || len(elements(t, id)) == 0 { // another statement has dropped what the job is about
		if j.Failure == nil && !j.Back {
			j.Fail(sqlstate.New(sqlstate.ObjectNotInPrerequisiteState, "what the schema change was to make has been dropped"))
		}
		e.end(j)
		return j, nil
	}
	if t, err = e.modifyTable(t); err != nil {
		return j, err
	}
	if j.AddsForeignKey && !j.Back && !slices.ContainsFunc(t.ForeignKeys, func(f catalog.ForeignKey) bool { return f.Job == id }) {
		// Only the key's index is left, and publishing that would report a constraint that was never validated.
		j.Fail(sqlstate.New(sqlstate.ObjectNotInPrerequisiteState, "the foreign key was dropped while it was being added"))
	}
	if j.Back {
		return j, e.retreat(t, j)
	}
	return j, e.advance(t, j)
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
		if err := write(j.write()); err != nil {
			return err
		}
	} else if j != nil && o != nil && slices.ContainsFunc(j.Tables, func(id catalog.ID) bool { return len(elements(e.snap.objects[id].Table, j.ID)) > 0 }) {
		j.Status, j.Created = JobRunning, e.now()
		if err := write(j.begin(e.tx.ReadTimestamp().Add(beatsLast), o.Name)); err != nil {
			return err
		}
		e.Jobs = append(e.Jobs, j.ID)
	}
	if len(e.Garbage) == 0 || o == nil {
		return nil
	}
	return write(e.discard())
}

// Fail has a job go back because of an error.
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

// end sets what became of a job.
func (e *Editor) end(j *Job) {
	j.Ended = e.now()
	switch {
	case j.Failure == nil:
		j.Status = JobSucceeded
	case j.Failure.Code == sqlstate.QueryCanceled:
		j.Status = JobCanceled
	default:
		j.Status = JobFailed
	}
}

func (e *Editor) now() int64 { return e.tx.ReadTimestamp().Wall / 1000 }

// advance runs the next step of a job that adds elements: a state change, a backfill or a validation.
func (e *Editor) advance(t *catalog.Table, j *Job) error {
	all := elements(t, j.ID)
	if slices.ContainsFunc(all, func(x element) bool { return *x.state == catalog.DeleteOnly }) {
		for _, x := range all {
			*x.state = catalog.WriteOnly
		}
		return e.saveTable(t)
	}
	if !j.Filled {
		return e.fillSome(t, j)
	}
	if i := slices.IndexFunc(t.Columns, func(c catalog.Column) bool { return c.Job == j.ID && c.Backfilling }); i >= 0 {
		// This takes a version of its own. Otherwise a node with the previous descriptor would replace
		// a NULL that a client has written to the public column.
		t.Columns[i].Backfilling = false
		return e.saveTable(t)
	}
	if !j.Valid && slices.ContainsFunc(all, func(x element) bool { return x.checked }) {
		return e.validateAll(t, j)
	}
	if j.Replace != nil {
		return e.replace(t, j)
	}
	for _, x := range all {
		if *x.state, *x.job = catalog.Public, 0; x.valid != nil {
			*x.valid = true
		}
	}
	e.end(j)
	return e.saveTable(t)
}

// retreat takes what a job has made, or drops, one state back. Writers that still maintain an index meet others that only delete from it,
// and those meet others that do not know it; no other code does.
func (e *Editor) retreat(t *catalog.Table, j *Job) error {
	mine := func(job int64) bool { return job == j.ID }
	t.Checks = slices.DeleteFunc(t.Checks, func(c catalog.Check) bool { return mine(c.Job) })
	t.Uniques = slices.DeleteFunc(t.Uniques, func(u catalog.Unique) bool { return mine(u.Job) })
	for i := 0; i < len(t.ForeignKeys); i++ {
		if mine(t.ForeignKeys[i].Job) {
			if err := e.dropForeignKey(t, t.ForeignKeys[i].ID); err != nil {
				return err
			}
			i--
		}
	}
	left := false
	for i := 0; i < len(t.Indexes); i++ {
		x := &t.Indexes[i]
		switch {
		case !mine(x.Job):
		case x.State > catalog.DeleteOnly:
			x.State, left = x.State-1, true
		default:
			if err := e.removeIndex(t, i, false); err != nil {
				return err
			}
			i--
		}
	}
	if !left && slices.ContainsFunc(t.Columns, func(c catalog.Column) bool { return mine(c.Job) && !c.Virtual }) && !j.Emptied {
		if j.Empties {
			return e.emptySome(t, j)
		}
		for i := range t.Columns { // no writer gives them values from here on
			if c := &t.Columns[i]; mine(c.Job) {
				c.State = catalog.DeleteOnly
			}
		}
		j.Empties, j.Resume, left = true, nil, true
	}
	if !left {
		t.Columns = slices.DeleteFunc(t.Columns, func(c catalog.Column) bool { return mine(c.Job) })
		e.end(j)
	}
	return e.saveTable(t)
}
