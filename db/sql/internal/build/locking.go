package build

import (
	"slices"
	"strings"

	"simulacrum/db/sql/plan"
	"simulacrum/db/sql/sqlstate"
	"simulacrum/db/sql/tree"
)

// checkLocking fails if FOR UPDATE OF and its like name something that is not in FROM.
func (f *fromer) checkLocking() {
	for _, l := range f.locking {
		for _, of := range l.Of {
			switch {
			case of.Schema != "":
				f.b.failf(of.Position(), sqlstate.SyntaxError, "FOR %s must specify unqualified relation names", l.Strength)
			case f.names[of.Table] == nil:
				f.b.failf(of.Position(), sqlstate.UndefinedTable, "relation %q in FOR %s clause not found in FROM clause", of.Table, l.Strength)
			}
		}
	}
}

// lockingOf are the locking clauses that concern the item of FROM with a name, without their OF.
func (f *fromer) lockingOf(name string) (out []*tree.Locking) {
	for _, l := range f.locking {
		if len(l.Of) == 0 || slices.ContainsFunc(l.Of, func(t *tree.TableName) bool { return t.Table == name }) {
			all := *l
			all.Of = nil
			out = append(out, &all)
		}
	}
	return out
}

// combined is what several locking clauses ask for together.
func combined(clauses []*tree.Locking) (out plan.Locking) {
	for _, l := range clauses {
		strength := uint8(1)
		if strings.HasSuffix(l.Strength, "UPDATE") {
			strength = 2
		}
		out.Strength = max(out.Strength, strength)
		out.NoWait, out.SkipLocked = out.NoWait || l.NoWait, out.SkipLocked || l.SkipLocked
	}
	return out
}

// locked is a subquery or view with the locking clauses of the query that has it in its FROM: they are for the tables that it reads.
func locked(s *tree.Select, clauses []*tree.Locking) *tree.Select {
	if _, values := s.Body.(*tree.Values); values || len(clauses) == 0 {
		return s
	}
	c := *s
	c.Locking = slices.Concat(s.Locking, clauses)
	return &c
}

// lockable fails if a query has a locking clause, and its rows are not those of tables.
func (c *core) lockable(e *tree.SelectCore, s *tree.Select) {
	what := ""
	switch {
	case len(s.Locking) == 0:
	case e.Distinct || len(e.DistinctOn) > 0:
		what = "DISTINCT clause"
	case len(e.GroupBy) > 0:
		what = "GROUP BY clause"
	case e.Having != nil:
		what = "HAVING clause"
	case c.grouping:
		what = "aggregate functions"
	case len(c.windows) > 0:
		what = "window functions"
	case len(c.sets) > 0:
		what = "set-returning functions in the target list"
	}
	if what != "" {
		c.b.failf(s.Position(), sqlstate.FeatureNotSupported, "FOR %s is not allowed with %s", s.Locking[0].Strength, what)
	}
}
