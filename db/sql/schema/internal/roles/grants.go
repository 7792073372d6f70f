package roles

import (
	"cmp"
	"slices"
	"strings"

	"simulacrum/db/sql/catalog"
	"simulacrum/db/sql/schema/internal/ddl"
	"simulacrum/db/sql/schema/internal/lookup"
	"simulacrum/db/sql/schema/internal/records"
	"simulacrum/db/sql/sqlstate"
	"simulacrum/db/sql/tree"
)

// This file has privileges on columns, and default privileges.

// grantees resolves the roles after TO or FROM.
func grantees(c *lookup.Catalog, names []string) (roles []string, err error) {
	for _, r := range names {
		r = c.ResolveRole(r)
		if r != "public" && c.Role(r) == nil {
			return nil, sqlstate.New(sqlstate.UndefinedObject, "user or role %s does not exist", r)
		}
		roles = append(roles, r)
	}
	return roles, nil
}

// privilegesWithin is PrivilegesOf for a kind of object that has only the valid privileges.
func privilegesWithin(names []string, valid catalog.Privileges, kind string) (catalog.Privileges, error) {
	if kind == "FUNCTIONS" && slices.Equal(slices.Compact(slices.Clone(names)), []string{"EXECUTE"}) {
		return catalog.Execute, nil
	}
	p, err := lookup.PrivilegesOf(names)
	if err != nil || p != catalog.All && (p&^valid != 0 || kind == "FUNCTIONS") {
		return 0, sqlstate.New(invalidGrantOperation, "invalid privilege type %s for %s", strings.Join(names, ", "), strings.ToLower(kind))
	}
	return p & valid, nil
}

// grantOnColumns applies GRANT or REVOKE to the columns of t, which is nil for other objects. Revoking
// the privileges ofTable also revokes them on each column.
func grantOnColumns(e *ddl.Statement, t *catalog.Table, ofTable catalog.Privileges, s *tree.Grant) error {
	if t == nil || t.Sequence != nil {
		if s.Columns != nil {
			return sqlstate.New(invalidGrantOperation, "column privileges are only valid for relations")
		}
		return nil
	}
	for _, c := range t.Columns {
		if s.Revoke && t.ColumnGrants[c.ID] != nil {
			if err := grantOnColumn(e.Catalog, t, c.ID, ofTable&columnPrivileges, s); err != nil {
				return err
			}
		}
	}
	for _, list := range s.Columns {
		p, err := privilegesWithin([]string{list.Privilege}, columnPrivileges, "COLUMNS")
		if err != nil {
			return err
		}
		for _, name := range list.Columns {
			c := t.ColumnNamed(name)
			if c == nil {
				return sqlstate.New(sqlstate.UndefinedColumn, "column %q of relation %q does not exist", name, t.Name)
			}
			if err := grantOnColumn(e.Catalog, t, c.ID, p, s); err != nil {
				return err
			}
		}
	}
	return nil
}

const columnPrivileges = catalog.Select | catalog.Insert | catalog.Update | catalog.References

func grantOnColumn(c *lookup.Catalog, t *catalog.Table, id catalog.ColumnID, p catalog.Privileges, s *tree.Grant) error {
	change, err := newACLChange(c, lookup.ColumnHeader(t, id), p, s)
	if err != nil {
		return err
	}
	h := catalog.Header{Owner: t.Owner, Grants: t.ColumnGrants[id]}
	if err := change.apply(&h, p); err != nil {
		return err
	}
	if t.ColumnGrants == nil {
		t.ColumnGrants = map[catalog.ColumnID][]catalog.Grant{}
	}
	t.ColumnGrants[id] = h.Grants
	if len(h.Grants) == 0 {
		delete(t.ColumnGrants, id)
	}
	return nil
}

// defaultablePrivileges has the privileges of each kind of object in ALTER DEFAULT PRIVILEGES.
var defaultablePrivileges = map[string]catalog.Privileges{
	"TABLES":    catalog.RowAccess | catalog.Truncate | catalog.References | catalog.Trigger,
	"SEQUENCES": catalog.Usage | catalog.Select | catalog.Update,
	"FUNCTIONS": catalog.Execute, "TYPES": catalog.Usage, "SCHEMAS": catalog.Usage | catalog.Create,
}

// AlterDefaultPrivileges runs ALTER DEFAULT PRIVILEGES.
func AlterDefaultPrivileges(e *ddl.Statement, s *tree.AlterDefaultPrivileges) error {
	grant := *s.Grant
	if grant.Columns != nil || grant.On == "SCHEMAS" && s.Schemas != nil {
		return sqlstate.New(invalidGrantOperation, "default privileges cannot be set for columns, or for schemas IN SCHEMA")
	}
	p, privilegeErr := privilegesWithin(grant.Privileges, defaultablePrivileges[grant.On], grant.On)
	creators, creatorErr := grantees(e.Catalog, s.Roles)
	to, granteeErr := grantees(e.Catalog, grant.To)
	db, err := e.Catalog.Database("")
	if err := cmp.Or(privilegeErr, creatorErr, granteeErr, err); err != nil {
		return err
	}
	grant.To = to
	if creators == nil {
		creators = []string{e.Session.User}
	}
	// Without IN SCHEMA the list has only 0, which stands for the whole database.
	schemas := make([]catalog.ID, max(len(s.Schemas), 1))
	for i, name := range s.Schemas {
		in, err := e.Catalog.Schema(db, name)
		if err != nil {
			return err
		}
		schemas[i] = in.ID
	}
	o, err := e.Writer.Modify(db.ID)
	if err != nil {
		return err
	}
	for _, role := range creators {
		if !e.Catalog.IsAdmin(e.Session.User) && !e.Catalog.IsMember(e.Session.User, role) {
			return sqlstate.New(sqlstate.InsufficientPrivilege, "must be member of role %q", role)
		}
		for _, in := range schemas {
			d, at := ddl.DefaultGrants(o.Database, role, in, grant.On)
			if at >= 0 {
				o.Database.DefaultGrants = slices.Delete(o.Database.DefaultGrants, at, at+1)
			}
			// With the entry removed, this returns the built-in grants. Only a difference from them is stored.
			builtin, _ := ddl.DefaultGrants(o.Database, role, in, grant.On)
			change, h := aclChange{Grant: &grant, c: e.Catalog}, catalog.Header{Owner: role, Grants: d.Grants}
			if in == 0 { // the defaults of a schema can only add privileges
				change.ofOwner = defaultablePrivileges[grant.On]
			}
			if err := change.apply(&h, p); err != nil {
				return err
			}
			d.Grants = h.Grants
			if !slices.Equal(d.Grants, builtin.Grants) {
				o.Database.DefaultGrants = append(o.Database.DefaultGrants, d)
			}
		}
	}
	return e.Writer.Save(o)
}

// namesRole reports whether a descriptor prevents a role from being dropped.
func namesRole(c *lookup.Catalog, o *records.Object, role string) bool {
	grantsTo := func(list []catalog.Grant) bool {
		return slices.ContainsFunc(list, func(g catalog.Grant) bool { return g.Grantee() == role || strings.HasSuffix(g.Role, "/"+role) })
	}
	switch h := o.Header(); {
	case h.Owner == role || grantsTo(h.Grants):
		return true
	case o.Table != nil:
		return slices.ContainsFunc(o.Table.Columns, func(col catalog.Column) bool { return grantsTo(o.Table.ColumnGrants[col.ID]) }) ||
			slices.ContainsFunc(o.Table.Policies, func(p catalog.Policy) bool { return slices.Contains(p.Roles, role) })
	}
	return o.Database != nil && slices.ContainsFunc(c.DefaultGrants(o.Database), func(d catalog.DefaultGrants) bool { return d.Role == role || grantsTo(d.Grants) })
}

func grantsOnRoutines(s *tree.Grant) bool {
	return s.Routines != nil || s.On == "ALL FUNCTIONS IN SCHEMA" || s.On == "ALL PROCEDURES IN SCHEMA" || s.On == "ALL ROUTINES IN SCHEMA"
}

// grantOnRoutines runs GRANT and REVOKE of EXECUTE.
func grantOnRoutines(e *ddl.Statement, s *tree.Grant) error {
	for _, p := range s.Privileges {
		if p != "EXECUTE" && p != "ALL" {
			return sqlstate.New(invalidGrantOperation, "invalid privilege type %s for function", p)
		}
	}
	all, err := grantedRoutines(e.Catalog, s)
	if err != nil {
		return err
	}
	for _, r := range all {
		if err := grantOn(e, r.ID, catalog.Execute, s); err != nil {
			return err
		}
	}
	return nil
}

func grantedRoutines(c *lookup.Catalog, s *tree.Grant) (all []*catalog.Routine, err error) {
	for _, ref := range s.Routines {
		r, err := c.FindRoutine("ROUTINE", ref)
		if err != nil || r.Derived == nil { // ON FUNCTION includes aggregates
			r, err = c.FindRoutine(s.On, ref)
		}
		if err != nil {
			return nil, err
		}
		all = append(all, r)
	}
	for _, n := range s.Names {
		db, err := c.Database(n.Schema)
		if err != nil {
			return nil, err
		}
		in, err := c.Schema(db, n.Table)
		if err != nil {
			return nil, err
		}
		for _, r := range c.Routines(db.ID) {
			if r.Schema == in.ID && (strings.Contains(s.On, "ROUTINES") || strings.Contains(s.On, "PROCEDURES") == r.Procedure) {
				all = append(all, r)
			}
		}
	}
	return all, nil
}
