package build

import (
	"cmp"
	"slices"

	"simulacrum/db/sql/catalog"
	"simulacrum/db/sql/internal/memo"
	"simulacrum/db/sql/internal/scalar"
	"simulacrum/db/sql/plan"
	"simulacrum/db/sql/sqlstate"
	"simulacrum/db/sql/tree"
	"simulacrum/db/sql/types"
)

// This file enforces privileges on columns and row-level security.

// reader returns the catalog of the role whose privileges and policies apply: in a view, its owner.
func (b *Builder) reader() catalog.Reader {
	if cat, ok := b.cat.(catalog.SecurityReader); ok && b.role != "" {
		return cat.ForRole(b.role)
	}
	return b.cat
}

// enterStored prepares the builder for the query of a view or policy, which sees none of the
// statement's names, has its own dialect, and runs as role. The role "" is the current user.
func (b *Builder) enterStored(v *catalog.View, role string) (leave func()) {
	ctes, outer := b.ctes, b.role
	b.ctes, b.role, b.views = nil, role, append(b.views, v)
	leaveDialect := b.enterDialect(tree.DefaultDialect(v.Postgres), false)
	return func() {
		leaveDialect()
		b.ctes, b.role, b.views = ctes, outer, b.views[:len(b.views)-1]
	}
}

// roleOf returns the role as which a view uses its tables, for enterStored.
func roleOf(view *catalog.Table) string {
	if view.View.Invoker {
		return ""
	}
	return cmp.Or(view.Owner, "root")
}

// columnAccess checks the columns that a statement uses. It is nil if the role has its privileges on
// the whole table.
type columnAccess struct {
	b   *Builder
	cat catalog.SecurityReader
	t   *catalog.Table
}

// authorize fails unless the role has each privilege on the table, or on one of its columns.
func (b *Builder) authorize(t *catalog.Table, need catalog.Privileges, pos int) *columnAccess {
	err := b.reader().Check(t, need)
	if err == nil {
		return nil
	}
	cat, ok := b.reader().(catalog.SecurityReader)
	for p := catalog.Select; ok && p <= catalog.Delete; p <<= 1 {
		ok = need&p == 0 || slices.ContainsFunc(t.Columns, func(c catalog.Column) bool { return cat.MayUseColumn(t, c.ID, p) })
	}
	if !ok || len(t.ColumnGrants) == 0 {
		b.fail(sqlstate.As(err).At(pos))
		return nil
	}
	return &columnAccess{b, cat, t}
}

// authorizeOwner checks the privileges with which a foreign key reads a table, and locks or changes
// its rows. As in PostgreSQL they are those of the table's owner, who may have given some up. In its
// dialect they include USAGE on the table's schema.
func (b *Builder) authorizeOwner(t *catalog.Table, need catalog.Privileges) {
	cat, ok := b.cat.(catalog.SecurityReader)
	if !ok || cmp.Or(t.Owner, "root") == "root" {
		return
	}
	var err error
	if t.OwnerRevoked() != 0 {
		err = cat.ForRole(t.Owner).Check(t, need|catalog.Select)
	}
	if err == nil && b.cfg.Settings.Postgres {
		err = cat.ForRole(t.Owner).Check(t, catalog.Usage)
	}
	if err != nil {
		b.failf(0, sqlstate.InsufficientPrivilege, "cannot enforce a foreign key: %v", err)
	}
}

func (a *columnAccess) check(name string, p catalog.Privileges) {
	if a == nil {
		return
	}
	if c := a.t.ColumnNamed(name); c != nil && !a.cat.MayUseColumn(a.t, c.ID, p) {
		a.b.failf(0, sqlstate.InsufficientPrivilege, "permission denied for column %s of table %s", name, a.t.Name)
	}
}

// guard makes each read of a column of q check the privilege SELECT, and returns q.
func (a *columnAccess) guard(q *query) *query {
	for i := 0; a != nil && i < len(q.cols); i++ {
		name := q.cols[i].name
		q.cols[i].onRead = func(tree.Node) { a.check(name, catalog.Select) }
	}
	return q
}

// rowSecurity has the policies of a table for one role. It is nil if the role may use all rows.
type rowSecurity struct {
	b        *Builder
	t        *catalog.Table
	role     string
	policies []catalog.Policy
}

func (b *Builder) rowSecurity(t *catalog.Table) *rowSecurity {
	if !t.RowSecurity {
		return nil
	}
	cat, ok := b.reader().(catalog.SecurityReader)
	if !ok {
		return nil
	}
	policies, enforced, err := cat.PoliciesOf(t)
	if b.fail(err); !enforced {
		return nil
	}
	return &rowSecurity{b, t, b.role, policies}
}

// allows returns the condition under which all of the commands may use a row. isNew selects WITH
// CHECK instead of USING.
func (s *rowSecurity) allows(commands catalog.Privileges, row []column, isNew bool) scalar.Expr {
	all := &scalar.And{Args: []scalar.Expr{memo.True()}}
	for command := catalog.Select; command <= catalog.Delete; command <<= 1 {
		if commands&command == 0 {
			continue
		}
		permitted := &scalar.Or{Args: []scalar.Expr{memo.False()}}
		for _, p := range s.policies {
			condition := p.Using
			if isNew && command != catalog.Select {
				condition = cmp.Or(p.Check, p.Using)
			}
			switch {
			case p.Commands&command == 0 || condition == nil:
			case p.Restrictive:
				all.Args = append(all.Args, s.condition(condition, row))
			default:
				permitted.Args = append(permitted.Args, s.condition(condition, row))
			}
		}
		all.Args = append(all.Args, permitted)
	}
	return all
}

func (s *rowSecurity) condition(v *catalog.View, row []column) scalar.Expr {
	b := s.b
	if slices.Contains(b.views, v) {
		b.failf(0, sqlstate.InvalidObjectDefinition, "infinite recursion detected in policy for relation %q", s.t.Name)
		return memo.False()
	}
	defer b.enterStored(v, s.role)()
	b.policyDepth++
	defer func() { b.policyDepth-- }()
	b.lastTable = s.t
	core, ref := SimpleQuery(v)
	if core == nil {
		b.failf(0, sqlstate.Internal, "the policy %q cannot be read", v.Query)
		return memo.False()
	}
	return b.pinned(b.boolean(&place{s: b.scopeOf(s.t, ref, row), clause: "policy expressions"}, core.Where, "POLICY"))
}

// filter removes the rows of rel that the commands may not use, behind a barrier. lock rechecks
// them, and may be nil.
func (s *rowSecurity) filter(rel memo.Rel, commands catalog.Privileges, row []column, lock *plan.LockRows) memo.Rel {
	if s == nil || s.b.err != nil {
		return rel
	}
	return s.b.f.Barrier(s.b.f.Select(rel, recheck(lock, s.b.f.Conds(s.allows(commands, row, false)))))
}

// checkPolicies makes the statement fail for each row that a command may not use. exempt is true
// for the rows that need no check.
func (m *mutator) checkPolicies(command catalog.Privileges, vals []scalar.Col, isNew bool, exempt scalar.Expr) {
	if m.policies == nil || m.tree != nil { // the members check their rows, after their triggers
		return
	}
	name := m.policies.t.Name
	m.require(m.policies.allows(command|m.reads, m.row(vals), isNew), exempt, func() error {
		return sqlstate.New(sqlstate.InsufficientPrivilege, "new row violates row-level security policy for table %q", name)
	})
}

// require makes the statement fail unless holds or exempt is true for each row.
func (m *mutator) require(holds, exempt scalar.Expr, violation func() error) {
	b := m.b
	if b.err != nil {
		return
	}
	check := &scalar.Case{Whens: []scalar.When{{Cond: exempt, Then: memo.True()}, {Cond: holds, Then: memo.True()}}, Typ: types.BoolType,
		Else: raise(types.BoolType, nil, func([]types.Datum) error { return violation() })}
	// As a part of the filter, the check could see rows that WHERE removes later.
	passed := b.extend(&m.rel, "check", b.f.Expr(check))
	m.rel = b.f.Select(m.rel, b.f.Conds(b.m.Var(passed)))
}

// hidesRows reports whether policies or security-barrier views can hide rows of the table.
func (m *mutator) hidesRows() bool {
	return m.policies != nil || slices.ContainsFunc(m.views, func(l viewLayer) bool { return l.view.View.Barrier })
}

// checkConflicting makes an upsert fail if it has found a hidden row. It must precede all
// expressions of the statement over that row. filters has the WHERE clause of each view.
func (m *mutator) checkConflicting(filters []scalar.Expr) {
	if !m.hidesRows() || m.b.err != nil {
		return
	}
	fresh := &scalar.IsNull{X: m.b.m.Var(m.spec.Canary)}
	m.checkPolicies(catalog.Update, m.spec.Old, false, fresh)
	m.rel = m.b.f.Barrier(m.rel)
	outermost := slices.IndexFunc(m.views, func(l viewLayer) bool { return l.view.View.Barrier })
	for i := len(m.views) - 1; outermost >= 0 && i >= outermost; i-- {
		name := m.views[i].view.Name
		m.require(filters[i], fresh, func() error {
			return sqlstate.New(sqlstate.InsufficientPrivilege, "the conflicting row is not visible in view %q", name)
		})
		m.rel = m.b.f.Barrier(m.rel)
	}
}
