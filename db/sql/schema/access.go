package schema

import (
	"fmt"
	"slices"
	"strings"

	"simulacrum/db/kv"
	"simulacrum/db/sql/catalog"
	"simulacrum/db/sql/schema/internal/lookup"
	"simulacrum/db/sql/schema/internal/privileges"
	"simulacrum/db/sql/schema/internal/records"
	"simulacrum/db/sql/sqlstate"
	"simulacrum/db/sql/tree"
	"simulacrum/sim/env"
)

// Access decides what the user of a catalog's session may do and see.
type Access struct{ c *Catalog }

// AccessOf returns the Access of a catalog.
func AccessOf(c *Catalog) Access { return Access{c} }

// CheckDeclared fails for a kind of statement that does not declare the privileges that it needs.
func CheckDeclared(s tree.Statement) error { return privileges.CheckDeclared(s) }

// Check makes the checks that precede a statement, such as USAGE on the schemas that it names.
func (a Access) Check(s tree.Statement) error { return privileges.Check(&a.c.view, s) }

// ActsFor reports whether the user has all privileges of a role without SET ROLE.
func (a Access) ActsFor(role string) bool { return a.user().ActsFor(role) }

// Maintains reports whether the user owns a table, or a table of which it is a partition. A user who
// has only CockroachDB's CREATE on it does not, and must not get the owner's privileges.
func (a Access) Maintains(t *catalog.Table) bool {
	owns := func(t *catalog.Table) bool { return a.user().Owns(&t.Header) }
	return owns(t) || slices.ContainsFunc(a.c.Hierarchy().Ancestors(t), owns)
}

// Administers reports whether the user has ADMIN OPTION on a role.
func (a Access) Administers(role string) bool { return a.user().Administers(role) }

func (a Access) user() lookup.Principal { return a.c.view.Principal(a.c.view.Session.User) }

// CheckConnect fails if a database exists, and the user lacks CONNECT on it.
func (a Access) CheckConnect(database string) error {
	if db, err := a.c.view.Database(database); err == nil {
		return a.c.view.CheckPrivilege(&db.Header, catalog.Connect, "database")
	}
	return nil
}

// ConnectionLimit returns how many sessions a role may have, or -1 if there is no limit.
func (a Access) ConnectionLimit(role string) int {
	if r := a.c.view.Role(role); r != nil && !a.c.IsAdmin(role) {
		return r.ConnectionLimit()
	}
	return -1
}

// HasPolicies reports whether row-level security applies to the user on a table.
func (a Access) HasPolicies(t *catalog.Table) bool {
	_, enforced, _ := a.c.PoliciesOf(t) // the error only says that it does
	return enforced
}

// CheckReadAll fails unless the user may read all rows and columns of a table. Its stored keys,
// range boundaries and statistics contain their values.
func (a Access) CheckReadAll(t *catalog.Table) error {
	if err := a.c.Check(t, catalog.Select); err != nil {
		return err
	}
	if a.HasPolicies(t) {
		return sqlstate.New(sqlstate.InsufficientPrivilege, "permission denied: row-level security applies to table %q", t.Name)
	}
	return a.Check(&tree.Show{Table: &tree.TableName{ID: uint64(t.ID)}})
}

// Redact removes from the detail of an error the values that the user may not read, as PostgreSQL does.
func (a Access) Redact(e *sqlstate.Error) {
	row := e.Row
	e.Row = nil // a caller with other privileges must not decide again
	if row == nil || a.c.IsAdmin(a.c.view.Session.User) {
		return
	}
	full := e.Detail
	e.Detail = row.Redacted
	t, err := a.c.TableByID(catalog.ID(row.Table))
	if err != nil || a.HasPolicies(t) {
		return
	}
	readable := func(name string) bool {
		c := t.ColumnNamed(name)
		return c != nil && a.c.MayUseColumn(t, c.ID, catalog.Select)
	}
	if row.Values == nil {
		hidden := row.Columns == nil || slices.ContainsFunc(row.Columns, func(name string) bool { return !readable(name) })
		if !hidden || a.c.Check(t, catalog.Select) == nil {
			e.Detail = full
		}
		return
	}
	var names, values []string
	for i, name := range row.Columns {
		if readable(name) || slices.Contains(row.Written, name) {
			names = append(names, name)
			values = append(values, row.Values[i])
		}
	}
	if len(names) == len(row.Columns) && a.c.Check(t, catalog.Select) == nil {
		e.Detail = full
	} else if names != nil {
		e.Detail = fmt.Sprintf("Failing row contains (%s) = (%s).", strings.Join(names, ", "), strings.Join(values, ", "))
	}
}

// UsePresentRules makes the catalog of a historical transaction use the present roles, grants and
// policies. With a descriptor lease it sends no request, so that follower reads stay local.
func (a Access) UsePresentRules(t env.Task, db *kv.DB) error {
	c := a.c
	now, err := c.cache.present(t, db)
	if err != nil || now.Version <= c.opened.Version {
		return err
	}
	if c.view.Present == nil || c.view.Present.Source.Version < now.Version {
		c.view.Present = lookup.NewPresent(c.opened, now)
	}
	c.view.Snapshot = c.view.Present.Merged
	return nil
}

// HasNewerRules reports whether the catalog has the rules of a later version than its own. Its
// plans are then valid for neither version.
func (a Access) HasNewerRules() bool { return a.c.view.Present != nil }

// present returns the descriptors that a new transaction would use.
func (c *Cache) present(t env.Task, db *kv.DB) (snap *records.Snapshot, err error) {
	if c.Online() {
		if l := c.currentLease(c.online.Clock.Now()); l != nil {
			defer l.End()
			return l.Descriptors, nil
		}
	}
	err = db.Txn(t, func(tx *kv.TxnHandle) (err error) {
		snap, err = c.read(t, tx)
		return err
	})
	return snap, err
}

// KnowsAdmin reports whether a role is an admin in the newest descriptors that the node has seen.
func (c *Cache) KnowsAdmin(role string) bool {
	return role == Root || c.newest != nil && (&lookup.Catalog{Snapshot: c.newest}).IsAdmin(role)
}
