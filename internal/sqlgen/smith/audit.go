package smith

import (
	"cmp"
	"slices"
	"strings"
)

// Assertion is a query whose result is known if a table is consistent.
type Assertion struct {
	// Subject names the index or constraint.
	Subject string
	SQL     string
	// Reference is a query that must return the same rows as SQL.
	Reference string
	// Distinct requires that no row is repeated. The caller checks this, because an optimizer that
	// trusts the constraint would remove a GROUP BY. Without Reference and Distinct, SQL must
	// return no rows.
	Distinct bool
}

// Audit returns assertions that every index of t agrees with its primary index, and that the rows
// satisfy the constraints of t and the foreign keys that reference t.
func (g *Generator) Audit(t *Table) []Assertion {
	g.begin()
	var out []Assertion
	for _, x := range t.Indexes {
		out = append(out, g.auditIndex(t, x)...)
	}
	primary := " FROM " + t.FullName() + "@primary AS x"
	for _, x := range t.uniqueIndexes() {
		key := each(x.Columns, func(k IndexColumn) string { return keyRef(k, "x").sql })
		where := " WHERE num_nulls(" + commas(key) + ") = 0 AND " + x.predicate()
		out = append(out, Assertion{Subject: "unique key (" + KeyList(x.Columns) + ")", SQL: "SELECT " + commas(key) + primary + where, Distinct: true})
	}
	// The optimizer may assume that constraints hold, so the conditions hide behind function calls.
	broken := each(t.Checks, func(c *Check) string { return "concat(" + c.Expr.in("x").sql + "::TEXT) = 'false'" })
	for _, c := range t.Columns {
		if c.NotNull {
			broken = append(broken, "num_nulls(x."+c.Name+") = 1")
		}
		if !c.Computed.IsZero() && !c.Virtual {
			broken = append(broken, "x."+c.Name+" IS DISTINCT FROM CAST("+c.Computed.in("x").sql+" AS "+c.Type.SQL()+")")
		}
	}
	if len(broken) > 0 {
		out = append(out, Assertion{Subject: "CHECK, NOT NULL or computed column", SQL: "SELECT *" + primary + " WHERE " + strings.Join(broken, " OR ")})
	}
	for _, child := range g.Schema.BaseTables() {
		for _, f := range child.ForeignKeys {
			if child == t || f.Parent == t {
				out = append(out, auditForeignKey(child, f))
			}
		}
	}
	return out
}

// predicate returns the predicate of a partial index over the alias x, or "true".
func (x *Index) predicate() string {
	return cmp.Or(x.Where.in("x").sql, "true")
}

func (g *Generator) auditIndex(t *Table, x *Index) []Assertion {
	through := func(list []string, where string) Assertion {
		query := func(index string) string {
			return "SELECT " + commas(list) + " FROM " + t.FullName() + "@" + index + " AS x WHERE " + where
		}
		return Assertion{Subject: "index " + x.Name, SQL: query(x.Name), Reference: query("primary")}
	}
	all := ColumnNames(t.Columns)
	if x.Inverted {
		return repeat(3, func() Assertion {
			return through(all, x.predicate()+" AND "+g.typedCondition(keyRef(x.Columns[0], "x")))
		})
	}
	if g.chance(20) {
		return []Assertion{through(all, x.predicate())}
	}
	// An index join would hide stale values, so this reads only what the index stores.
	stored := each(slices.Concat(x.Columns, t.PrimaryKey), func(k IndexColumn) string { return keyRef(k, "x").sql })
	return []Assertion{through(append(stored, ColumnNames(x.Storing)...), x.predicate())}
}

func auditForeignKey(child *Table, f *ForeignKey) Assertion {
	columns := ColumnList(f.Columns)
	where := "num_nulls(" + columns + ") = 0"
	if f.MatchFull {
		where = "num_nonnulls(" + columns + ") > 0"
	}
	parents := ColumnList(f.ParentColumns)
	return Assertion{Subject: "foreign key " + f.Name, SQL: "SELECT " + columns + " FROM " + child.FullName() + "@primary WHERE " + where +
		" EXCEPT SELECT " + parents + " FROM " + f.Parent.FullName() + "@primary WHERE num_nulls(" + parents + ") = 0"}
}
