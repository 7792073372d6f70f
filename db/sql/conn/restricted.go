package conn

import (
	"fmt"
	"slices"
	"strings"

	"simulacrum/db/sql/catalog"
	"simulacrum/db/sql/plan"
	"simulacrum/db/sql/schema"
	"simulacrum/db/sql/sqlstate"
	"simulacrum/db/sql/tree"
)

// restrictTo calls fn with another user as the current one. That user's functions must leave nothing
// behind that would later run as the session's user.
func (g guard) restrictTo(user string, fn func() error) error {
	pending, path := len(g.txn.triggers.firings), g.vars.Schema.SearchPath
	outer := g.routines.restricted
	g.routines.restricted = true
	defer func() { g.routines.restricted = outer }()
	defer g.vars.RunAs(user)()
	if err := fn(); err != nil {
		return err
	}
	if len(g.txn.triggers.firings) > pending || !slices.Equal(path, g.vars.Schema.SearchPath) {
		return errRestricted("defer a trigger or change the search path")
	}
	return nil
}

func errRestricted(action string) error {
	return sqlstate.New(sqlstate.InsufficientPrivilege, "cannot %s within security-restricted operation", action)
}

// indexFunctions are the functions in the indexes of a table that a schema change reads or writes. They
// run as the table's owner, who could otherwise have code run by an admin who maintains the table.
// Other functions of the same query, as in a default or in USING, run as the current user.
type indexFunctions struct {
	owner string
	ids   []catalog.ID
	// all is set if the functions are not known.
	all bool
	// depth is the nesting of routines at which the query runs.
	depth int
}

// indexOwner returns the user as which a call must run, or "" for the current one.
func (rs *routineState) indexOwner(function catalog.ID) string {
	for _, f := range rs.indexed {
		if f.depth == rs.depth && (f.all || slices.Contains(f.ids, function)) {
			return f.owner
		}
	}
	return ""
}

// indexFunctions returns the functions that run as another user during an internal statement.
func (r *runner) indexFunctions(tables []plan.TableAccess) (found []indexFunctions) {
	user := r.c.vars.Schema.User
	for _, a := range tables {
		t := a.Table
		if t.Owner == user || !schema.AccessOf(r.cat.As(user)).Maintains(t) {
			continue
		}
		list := indexExpressions(t)
		if list == nil {
			continue
		}
		f := indexFunctions{owner: t.Owner, all: true, depth: r.c.routines.depth}
		// The query fails if an expression uses a column that is being added or dropped.
		s, err := r.parse(fmt.Sprintf("SELECT %s FROM [%d AS %s]", strings.Join(list, ", "), t.ID, tree.Quote(t.Name)))
		if err == nil && r.c.resolve(r.cat.As(schema.Root), s) == nil {
			f.ids = s.Prepared.Dependencies()
			f.all = false
		}
		found = append(found, f)
	}
	return found
}

// indexExpressions returns the expressions that are computed for the index entries of a table.
func indexExpressions(t *catalog.Table) (list []string) {
	for _, x := range t.Indexes {
		if x.Predicate != "" {
			list = append(list, x.Predicate)
		}
	}
	for _, c := range t.Columns {
		if c.Virtual {
			list = append(list, c.Computed)
		}
	}
	return list
}
