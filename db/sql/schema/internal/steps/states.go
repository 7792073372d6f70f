package steps

import (
	"slices"

	"simulacrum/db/sql/catalog"
	"simulacrum/db/sql/schema/internal/constraints"
	"simulacrum/db/sql/schema/internal/ddl"
	"simulacrum/db/sql/schema/internal/indexes"
	"simulacrum/db/sql/schema/internal/records"
	"simulacrum/db/sql/schema/internal/tabledesc"
	"simulacrum/db/sql/sqlstate"
)

// End sets the final status of a job, and its time.
func End(e *ddl.Statement, j *records.Job) {
	j.Ended = records.Now(e.Txn)
	switch {
	case j.Failure == nil:
		j.Status = records.JobSucceeded
	case j.Failure.Code == sqlstate.QueryCanceled:
		j.Status = records.JobCanceled
	default:
		j.Status = records.JobFailed
	}
}

// Advance runs the next step of a job that adds elements: a state change, a backfill or a validation.
func Advance(e *ddl.Statement, t *catalog.Table, j *records.Job) error {
	all := tabledesc.ElementsOf(t, j.ID)
	if slices.ContainsFunc(all, func(x tabledesc.Element) bool { return *x.State == catalog.DeleteOnly }) {
		for _, x := range all {
			*x.State = catalog.WriteOnly
		}
		return e.SaveTable(t)
	}
	if !j.Filled {
		return fillSome(e, t, j)
	}
	if i := slices.IndexFunc(t.Columns, func(c catalog.Column) bool { return c.Job == j.ID && c.Backfilling }); i >= 0 {
		// This takes a version of its own. Otherwise a node with the previous descriptor would replace
		// a NULL that a client has written to the public column.
		t.Columns[i].Backfilling = false
		return e.SaveTable(t)
	}
	if !j.Valid && slices.ContainsFunc(all, func(x tabledesc.Element) bool { return x.Checked }) {
		return validateAll(e, t, j)
	}
	if j.Replace != nil {
		return replace(e, t, j)
	}
	for _, x := range all {
		*x.State = catalog.Public
		*x.Job = 0
		if x.Valid != nil {
			*x.Valid = true
		}
	}
	End(e, j)
	return e.SaveTable(t)
}

// Retreat runs the next step of a job that drops elements or reverts. An index goes from write-only
// to delete-only before it is removed, so that nodes are never more than one state apart.
func Retreat(e *ddl.Statement, t *catalog.Table, j *records.Job) error {
	mine := func(job int64) bool { return job == j.ID }
	// Constraints store no data, so they need no intermediate state.
	t.Checks = slices.DeleteFunc(t.Checks, func(c catalog.Check) bool { return mine(c.Job) })
	t.Uniques = slices.DeleteFunc(t.Uniques, func(u catalog.Unique) bool { return mine(u.Job) })
	for i := 0; i < len(t.ForeignKeys); i++ {
		if mine(t.ForeignKeys[i].Job) {
			if err := constraints.DropForeignKey(e, t, t.ForeignKeys[i].ID); err != nil {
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
			x.State--
			left = true
		default:
			if err := indexes.Remove(e, t, i, false); err != nil {
				return err
			}
			i--
		}
	}
	// Columns wait until the job's indexes are gone, because deleting an entry needs their values.
	if !left && slices.ContainsFunc(t.Columns, func(c catalog.Column) bool { return mine(c.Job) && !c.Virtual }) && !j.Emptied {
		if j.Empties {
			return emptySome(e, t, j)
		}
		for i := range t.Columns { // no writer gives them values from here on
			if c := &t.Columns[i]; mine(c.Job) {
				c.State = catalog.DeleteOnly
			}
		}
		j.Empties = true
		// Clearing starts at the first row, wherever a backfill has stopped.
		j.Resume = nil
		left = true
	}
	if !left {
		t.Columns = slices.DeleteFunc(t.Columns, func(c catalog.Column) bool { return mine(c.Job) })
		End(e, j)
	}
	return e.SaveTable(t)
}
