package sqltext

import (
	"fmt"
	"strings"

	"simulacrum/db/sql/catalog"
	"simulacrum/db/sql/schema/internal/records"
)

// OfDomain returns the stored expressions of a domain, and nil for other types.
func OfDomain(u *catalog.UserType) (all []*string) {
	if u.Domain == nil {
		return nil
	}
	for i := range u.Domain.Checks {
		all = append(all, &u.Domain.Checks[i].Expr)
	}
	return append(all, &u.Domain.Default)
}

// OfPartitioning returns the stored expressions of t's partition key and bound.
func OfPartitioning(t *catalog.Table, from string) (all []Text) {
	for i := 0; t.PartitionKey != nil && i < len(t.PartitionKey.Exprs); i++ {
		all = append(all, Text{&t.PartitionKey.Exprs[i], "SELECT ", from})
	}
	if t.Bound == nil {
		return all
	}
	key := t.Bound.Key.Exprs
	for i := range key {
		all = append(all, Text{&key[i], "SELECT ", from})
	}
	for _, values := range [][]string{t.Bound.In, t.Bound.From, t.Bound.To} {
		for i, v := range values {
			if strings.HasSuffix(v, "'") {
				all = append(all, Text{&values[i], "SELECT (" + key[i%len(key)] + ") = ", from})
			}
		}
	}
	return all
}

// Text is an expression or a view's query, as a descriptor keeps it.
type Text struct {
	Text *string
	// Before and after make a query of it.
	Before, After string
}

// OfTable returns the stored expressions and queries of a table. Some may be empty.
func OfTable(t *catalog.Table) []Text {
	from := fmt.Sprintf(" FROM [%d AS t]", t.ID)
	all := OfPartitioning(t, from)
	for i := range t.Columns {
		if c := &t.Columns[i]; c.Default+c.Computed+c.OnUpdate != "" {
			after := ") AS " + typeText(c.Type) + ")" + from
			all = append(all, Text{&c.Default, "SELECT CAST((", after}, Text{&c.Computed, "SELECT CAST((", after}, Text{&c.OnUpdate, "SELECT CAST((", after})
		}
	}
	for i := range t.Checks {
		all = append(all, Text{&t.Checks[i].Expr, "SELECT ", from})
	}
	for i := range t.Indexes {
		all = append(all, Text{&t.Indexes[i].Predicate, "SELECT ", from})
	}
	for i := range t.Uniques {
		all = append(all, Text{&t.Uniques[i].Predicate, "SELECT ", from})
	}
	for i := range t.Triggers {
		all = append(all, Text{&t.Triggers[i].When, ConditionQuery(t), ""})
	}
	for _, v := range t.Queries() {
		all = append(all, Text{Text: &v.Query})
	}
	return all
}

// OfRoutine returns the stored texts of a routine whose names were resolved at creation.
func OfRoutine(r *catalog.Routine) (all []*string) {
	if r.Derived != nil {
		all = append(all, &r.Derived.Function, &r.Derived.Final)
	}
	if r.Standard {
		all = append(all, &r.Body)
	}
	for i := range r.Params {
		all = append(all, &r.Params[i].Default)
	}
	return all
}

// ConditionQuery returns the start of a query in which a WHEN condition can be compiled.
func ConditionQuery(t *catalog.Table) string {
	return fmt.Sprintf("SELECT 1 FROM [%d AS old], [%[1]d AS new] WHERE ", t.ID)
}

// OfObject returns the stored texts of a table, routine or type.
func OfObject(o *records.Object) (all []*string) {
	switch {
	case o.Routine != nil:
		return OfRoutine(o.Routine)
	case o.Enum != nil:
		return OfDomain(o.Enum)
	case o.Table != nil:
		for _, s := range OfTable(o.Table) {
			all = append(all, s.Text)
		}
	}
	return all
}
