package alter

import (
	"cmp"
	"fmt"
	"strings"

	"simulacrum/internal/base/lists"
	"simulacrum/internal/sqlgen/smith"
	"simulacrum/internal/sqlgen/sqlname"
)

// auditConstraints checks that the rows of t satisfy each constraint that the catalog calls valid. The
// reference enforces constraints with the same code, so it would accept the same invalid write.
func (g *Generator) auditConstraints(t *smith.Table, run QueryFunc) {
	var names, counts []string
	count := func(name, format string, args ...any) {
		if sql := fmt.Sprintf(format, args...); !dependsOnTimeZone(sql) {
			names, counts = append(names, sqlname.Literal(name)), append(counts, sql)
		}
	}
	for _, x := range lists.Filter(g.namedIndexes(t), func(x *smith.Index) bool { return x.Unique }) {
		// A concatenation is NULL if a part is, and the optimizer cannot infer that it is unique.
		key := strings.Join(lists.Map(x.Columns, func(k smith.IndexColumn) string {
			if k.Column != nil {
				return "quote_literal(" + k.Column.Name + "::TEXT)"
			}
			return "quote_literal((" + k.Expr.String() + ")::TEXT)"
		}), " || ")
		count(x.Name, "count(%s) - count(DISTINCT %[1]s)", "CASE WHEN "+cmp.Or(x.Where.String(), "true")+" THEN "+key+" END")
	}
	for _, k := range t.Checks {
		count(k.Name, "count(CASE WHEN NOT %s THEN 1 END)", k.Expr)
	}
	for _, f := range t.ForeignKeys {
		var present, equal []string
		for i, c := range f.Columns {
			present = append(present, "c."+c.Name+" IS NOT NULL")
			equal = append(equal, "c."+c.Name+" = p."+f.ParentColumns[i].Name)
		}
		count(f.Name, "(SELECT count(*) FROM %s AS c WHERE %s AND NOT EXISTS (SELECT 1 FROM %s AS p WHERE %s))",
			t.FullName(), strings.Join(present, " AND "), f.Parent.FullName(), strings.Join(equal, " AND "))
	}
	if len(counts) == 0 {
		return
	}
	for _, violations := range run(query("SELECT %s, count(*) FROM %s", strings.Join(counts, ", "), t.FullName())) {
		for i, name := range names {
			if violations[i] == "0" {
				continue
			}
			// The model does not know which constraints are NOT VALID, or were dropped by a CASCADE.
			s := query("SELECT 'rows violate ' || conname FROM pg_constraint WHERE conname = %s AND convalidated"+
				" UNION SELECT 'rows violate ' || relname FROM pg_class WHERE relname = %[1]s", name)
			s.Reference = "SELECT '' WHERE false"
			run(s)
		}
	}
}
