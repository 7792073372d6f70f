package schema

import (
	"slices"

	"simulacrum/db/sql/catalog"
	"simulacrum/db/sql/exec"
	"simulacrum/db/sql/schema/internal/validate"
	"simulacrum/db/sql/tree"
	"simulacrum/sim/env"
)

// CheckDeferred fails if a constraint whose check was postponed is still violated. It must
// succeed before the transaction commits.
func (c *Catalog) CheckDeferred(task env.Task, run Runner, d *exec.DeferredChecks) error {
	c.t = task
	e := &Editor{Catalog: c, run: run}
	for _, v := range d.Violations {
		if err := validate.Recheck(e.statement(), v); err != nil {
			return err
		}
	}
	return nil
}

// SetConstraints adds the modes of SET CONSTRAINTS to d. The caller checks the constraints that
// become immediate.
func (c *Catalog) SetConstraints(task env.Task, d *exec.DeferredChecks, s *tree.SetConstraints) error {
	c.t = task
	var modes []exec.ConstraintMode
	if s.Names == nil {
		modes = []exec.ConstraintMode{{Deferred: s.Deferred}}
	}
	for _, n := range s.Names {
		found, err := validate.ConstraintModes(&c.view, n, s.Deferred)
		if err != nil {
			return err
		}
		modes = append(modes, found...)
	}
	d.Modes = append(d.Modes, modes...)
	return nil
}

// CheckDeferredLocking is CheckDeferred for a cluster with weak transactions, where a read alone
// does not prove that a constraint still holds at commit.
func (c *Catalog) CheckDeferredLocking(task env.Task, run CheckRunners, d *exec.DeferredChecks) error {
	c.t = task
	for _, v := range d.Violations {
		t, err := c.TableByID(v.Key.Table)
		i := -1
		if err == nil && !t.Dropped {
			i = slices.IndexFunc(t.ForeignKeys, func(f catalog.ForeignKey) bool { return f.ID == v.Key.Constraint })
		}
		if i < 0 {
			err = validate.Recheck((&Editor{Catalog: c, run: run.Unique}).statement(), v)
		} else {
			err = validate.LockParents(&c.view, run, t, &t.ForeignKeys[i], v.Rows)
		}
		if err != nil {
			return err
		}
	}
	return nil
}
