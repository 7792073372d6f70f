package sqltext

import (
	"reflect"
	"slices"
	"strings"

	"simulacrum/db/sql/builtins"
	"simulacrum/db/sql/catalog"
	"simulacrum/db/sql/internal/build"
	"simulacrum/db/sql/parser"
	"simulacrum/db/sql/schema/internal/lookup"
	"simulacrum/db/sql/sqlstate"
	"simulacrum/db/sql/tree"
	"simulacrum/db/sql/types"
)

// QualifyTables adds the database and schema to the table names of a query, so that it means the
// same in every session.
func QualifyTables(c *lookup.Catalog, q *tree.Select) {
	ctes := map[string]bool{}
	Walk(reflect.ValueOf(q), func(n any) {
		if w, ok := n.(*tree.CTE); ok {
			ctes[w.Name] = true
		}
	})
	Walk(reflect.ValueOf(q), func(n any) {
		r, ok := n.(*tree.TableRef)
		if !ok || r.Name.ID != 0 || r.Name.Schema == "" && ctes[r.Name.Table] {
			return
		}
		if t, err := c.Table(r.Name); err == nil {
			if r.Alias.Name == "" {
				r.Alias.Name = t.Name
			}
			full := c.FullName(t)
			r.Name.Catalog = full.Catalog
			r.Name.Schema = full.Schema
		}
	})
}

// WithoutDatabase returns the query of a view with the database removed from the names of its
// tables, so that a dump can be restored into another database.
func WithoutDatabase(query, database string) string {
	q, err := ParseSelect(query)
	if err != nil {
		return query
	}
	Walk(reflect.ValueOf(q), func(n any) {
		if r, ok := n.(*tree.TableRef); ok && r.Name.Catalog == database {
			r.Name.Catalog = ""
		}
	})
	return tree.String(q)
}

// Dequalify removes the table's name from the columns of an expression for its descriptor. It fails for
// another table, and for a column that a job is adding or dropping: writes can see that column, so
// compiling the expression would not notice.
func Dequalify(cat *lookup.Catalog, t *catalog.Table, x tree.Expr) error {
	var err error
	Walk(reflect.ValueOf(x), func(n any) {
		c, ok := n.(*tree.ColumnRef)
		if !ok || len(c.Parts) == 1 || err != nil {
			return
		}
		full := cat.FullName(t)
		own := []string{full.Catalog, full.Schema, t.Name}
		given := c.Parts[:len(c.Parts)-1]
		if len(given) == 2 && given[0] == full.Catalog { // CockroachDB's older database.table
			given = []string{full.Catalog, full.Schema, given[1]}
		}
		if len(given) > len(own) || !slices.Equal(own[len(own)-len(given):], given) {
			err = sqlstate.New(sqlstate.UndefinedTable, "missing FROM-clause entry for table %q", given[len(given)-1]).At(c.Position())
			return
		}
		c.Parts = c.Parts[len(c.Parts)-1:]
	})
	for _, name := range ColumnNames(x) {
		inFlux := func(c catalog.Column) bool { return c.Name == name && c.State != catalog.Public }
		if err == nil && t.ColumnNamed(name) == nil && slices.ContainsFunc(t.Columns, inFlux) {
			err = sqlstate.New(sqlstate.UndefinedColumn, "column %q does not exist", name)
		}
	}
	return err
}

// RewriteCalls returns a stored text in which rename has replaced the name of each called function.
func RewriteCalls(text string, rename func(name []string) []string) string {
	// Most texts have no call, and need not be parsed.
	if !strings.Contains(text, "(") {
		return text
	}
	root := ParseStored(text)
	changed := false
	tree.Walk(root, func(n tree.Node) {
		if f, ok := n.(*tree.Func); ok {
			name := rename(f.Name)
			changed = changed || !slices.Equal(name, f.Name)
			f.Name = name
		}
	})
	if !changed {
		return text
	}
	return tree.String(root)
}

// QualifyRoutines adds the schema to the calls of user-defined functions in a stored text. A name that
// a built-in function also has stays as it is.
func QualifyRoutines(c *lookup.Catalog, text string) string {
	if len(c.Snapshot.Overloads) == 0 {
		return text
	}
	return RewriteCalls(text, func(name []string) []string {
		if all := c.RoutinesNamed(tree.TableName{Table: name[0]}); len(name) == 1 && len(all) > 0 && (!build.IsBuiltin(name[0]) || builtins.YieldsToRoutine(name[0])) {
			return []string{c.RoutineName(all[0]).Schema, name[0]}
		}
		return name
	})
}

// QualifyBody adds schemas to the names of the tables and functions in a standard body.
func QualifyBody(c *lookup.Catalog, text string, db catalog.ID) (string, error) {
	body, err := parser.ParseStandardBody(QualifyTypes(c, QualifyRoutines(c, text), true))
	if err != nil {
		return "", err
	}
	var ctes []string
	tree.Walk(body, func(n tree.Node) {
		if cte, ok := n.(*tree.CTE); ok {
			ctes = append(ctes, cte.Name)
		}
	})
	for _, n := range TableNamesIn(body) {
		if t, err := c.Table(*n); err == nil && t.Database == db && n.Schema == "" && !slices.Contains(ctes, n.Table) {
			n.Schema = c.FullName(t).Schema
		}
	}
	return tree.String(body), nil
}

// RewriteTypes returns a stored text in which rename has replaced the name of the type of each cast.
func RewriteTypes(text string, rename func(name []string) []string) string {
	if !strings.Contains(text, "::") && !strings.Contains(text, "CAST(") {
		return text
	}
	root := ParseStored(text)
	changed := false
	tree.Walk(root, func(n tree.Node) {
		if t, ok := n.(*tree.TypeName); ok && types.Named(t.Name[len(t.Name)-1]) == nil {
			name := rename(t.Name)
			changed = changed || !slices.Equal(name, t.Name)
			t.Name = name
		}
	})
	if !changed {
		return text
	}
	return tree.String(root)
}

// QualifyTypes adds the schema to the names of composite types and domains in a stored text. The enums
// of a table's own columns are found without one, so they get it only if enums is set.
func QualifyTypes(c *lookup.Catalog, text string, enums bool) string {
	return RewriteTypes(text, func(name []string) []string {
		if u, err := c.Type("", name[0]); err == nil && len(name) == 1 && (enums || !u.IsEnum()) {
			return []string{c.TypeName(u).Schema, u.Name}
		}
		return name
	})
}

// IsNameOf reports whether a name in a stored text means a type. A name without a schema does so if
// owner, the table or view that has the text, uses the type in a column or in its query. owner may be nil.
func IsNameOf(c *lookup.Catalog, u *catalog.UserType, name []string, owner *catalog.Table) bool {
	switch {
	case name[len(name)-1] != u.Name:
		return false
	case len(name) > 1:
		return name[len(name)-2] == c.TypeName(u).Schema
	case owner == nil:
		return false
	}
	return owner.Schema == u.Schema || owner.View != nil && slices.Contains(owner.View.DependsOn, u.ID) ||
		slices.ContainsFunc(owner.Columns, func(col catalog.Column) bool { return col.Type.UserID() == uint64(u.ID) })
}

// NamesType reports whether a stored text has a cast to a type. owner is as for IsNameOf.
func NamesType(c *lookup.Catalog, text string, u *catalog.UserType, owner *catalog.Table) (found bool) {
	if strings.Contains(text, tree.Quote(u.Name)) {
		RewriteTypes(text, func(name []string) []string {
			found = found || IsNameOf(c, u, name, owner)
			return name
		})
	}
	return found
}
