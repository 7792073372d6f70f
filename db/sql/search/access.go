package search

import (
	"reflect"
	"slices"

	"simulacrum/db/sql/catalog"
	"simulacrum/db/sql/internal/memo"
	"simulacrum/db/sql/internal/scalar"
	"simulacrum/db/sql/plan"
)

// Access describes one way in which a plan reads a table. Each field has one of the values in
// AccessAxes. Tests of the optimizer count which combinations they have executed.
type Access struct {
	Operator string
	Index    string
	// Condition is the form of one conjunct of the filter on the table.
	Condition string
	// Placeholder is "open" if the filter has a placeholder, and "bound" if values have replaced
	// those of the statement.
	Placeholder string
	Locality    string
}

// The operators of an Access. A lookup join also has one for its kind.
const (
	fullScan      = "full scan"
	spanScan      = "span scan"
	reverseScan   = "reverse scan"
	limitedScan   = "limited scan"
	homeFirstScan = "home-first scan"
	indexJoin     = "index join"
	multiLookup   = "multi-value lookup"
	homeLookup    = "home-first lookup"
)

func lookupOperator(k plan.JoinKind) string { return k.String() + " lookup" }

// indexKinds classifies indexes. An index may be of several kinds.
var indexKinds = []struct {
	name    string
	matches func(t *catalog.Table, x *catalog.Index) bool
}{
	{"primary", func(t *catalog.Table, x *catalog.Index) bool { return x.ID == t.Primary().ID }},
	{"secondary", func(_ *catalog.Table, x *catalog.Index) bool { return !x.Unique && !x.Inverted }},
	{"unique", func(t *catalog.Table, x *catalog.Index) bool { return x.Unique && x.ID != t.Primary().ID }},
	{"partial", func(_ *catalog.Table, x *catalog.Index) bool { return x.Predicate != "" }},
	{"expression", func(t *catalog.Table, x *catalog.Index) bool {
		return slices.ContainsFunc(x.Columns, func(c catalog.IndexColumn) bool { return t.Column(c.Column).Virtual })
	}},
	{"inverted", func(_ *catalog.Table, x *catalog.Index) bool { return x.Inverted }},
}

// conditionTypes has a value of each type of expression that can be a conjunct, except for Compare.
var conditionTypes = []scalar.Expr{
	&scalar.Var{}, &scalar.Placeholder{}, &scalar.Or{}, &scalar.Not{}, &scalar.IsNull{}, &scalar.In{}, &scalar.Quantified{},
	&scalar.Call{}, &scalar.Cast{}, &scalar.Case{}, &scalar.Coalesce{}, &scalar.Field{}, &scalar.Subscript{}, &scalar.Subquery{},
}

// conditionForm returns the operator of a comparison, and otherwise the name of the expression's type.
func conditionForm(e scalar.Expr) string {
	if c, ok := e.(*scalar.Compare); ok {
		return c.Op.String()
	}
	return reflect.TypeOf(e).Elem().Name()
}

// appendForms appends the form of each conjunct of e that is not a constant.
func appendForms(forms []string, e scalar.Expr) []string {
	switch e := e.(type) {
	case *scalar.Const:
	case *scalar.And:
		for _, arg := range e.Args {
			forms = appendForms(forms, arg)
		}
	default:
		forms = append(forms, conditionForm(e))
	}
	return forms
}

// AccessAxes returns the values that each field of an Access can have, in the order of the fields.
func AccessAxes() (operators, indexes, conditions, placeholders, localities []string) {
	operators = []string{fullScan, spanScan, reverseScan, limitedScan, homeFirstScan, indexJoin, multiLookup, homeLookup}
	for k := plan.Inner; k <= plan.Anti; k++ {
		if k != plan.Right && k != plan.Full {
			operators = append(operators, lookupOperator(k))
		}
	}
	for _, kind := range indexKinds {
		indexes = append(indexes, kind.name)
	}
	conditions = []string{"none"}
	for op := scalar.EQ; op <= scalar.IsDistinctFrom; op++ {
		conditions = append(conditions, op.String())
	}
	for _, e := range conditionTypes {
		conditions = append(conditions, conditionForm(e))
	}
	return operators, indexes, conditions, []string{"none", "open", "bound"}, []string{"none", "TABLE", "ROW", "GLOBAL"}
}

// accesses returns how an offer reads tables with its own operators, apart from those of its inputs.
func (r *recorder) accesses(x *offer, conditions memo.Conds) (out []Access) {
	add := func(t *catalog.Table, ix *catalog.Index, operators ...string) {
		out = r.appendAccesses(out, t, ix, operators, conditions)
	}
	var walk func(n plan.Node, above []string)
	walk = func(n plan.Node, above []string) {
		if slices.ContainsFunc(x.inputs, func(k key) bool { return r.o.best[k].node == n }) {
			return
		}
		switch n := n.(type) {
		case *plan.Scan:
			add(n.Table, n.Index, append(scanOperators(n, len(conditions) > 0), above...)...)
		case *plan.HomeFirst:
			walk(n.Home, append(slices.Clip(above), homeFirstScan))
		case *plan.IndexJoin:
			walk(n.Input, append(slices.Clip(above), indexJoin))
		case *plan.LookupJoin:
			if _, ok := x.member.(*memo.Join); ok {
				add(n.Table, n.Index, lookupOperators(n)...)
				walk(n.Input, nil)
			}
		case *plan.Filter, *plan.Project, *plan.Sort, *plan.Limit:
			walk(n.Inputs()[0], nil)
		}
	}
	switch x.member.(type) {
	case *memo.Scan, *memo.Select, *memo.Join, *memo.Limit:
		walk(x.node, nil)
	}
	return out
}

func scanOperators(n *plan.Scan, filtered bool) (out []string) {
	if n.Spans == nil {
		out = append(out, fullScan)
	} else if filtered {
		out = append(out, spanScan)
	}
	if n.Reverse {
		out = append(out, reverseScan)
	}
	if n.Limit > 0 {
		out = append(out, limitedScan)
	}
	return out
}

func lookupOperators(n *plan.LookupJoin) []string {
	out := []string{lookupOperator(n.Kind)}
	if len(n.Each) > 0 {
		out = append(out, multiLookup)
	}
	if n.HomeFirst {
		out = append(out, homeLookup)
	}
	return out
}

// appendAccesses appends an Access for each operator, kind of the index and form of a condition.
func (r *recorder) appendAccesses(out []Access, t *catalog.Table, ix *catalog.Index, operators []string, conditions memo.Conds) []Access {
	a, forms := Access{Placeholder: "none", Locality: "none"}, []string(nil)
	if r.bound {
		a.Placeholder = "bound"
	}
	if t.Locality != nil {
		a.Locality = t.Locality.Kind
	}
	for _, c := range conditions {
		forms = appendForms(forms, c.X)
		scalar.Walk(c.X, func(e scalar.Expr) bool {
			if _, ok := e.(*scalar.Placeholder); ok {
				a.Placeholder = "open"
			}
			return true
		})
	}
	if len(conditions) == 0 {
		forms = []string{"none"}
	}
	for _, kind := range indexKinds {
		// Without conditions, the predicate of a partial index is always true.
		if !kind.matches(t, ix) || kind.name == "partial" && len(conditions) == 0 {
			continue
		}
		a.Index = kind.name
		for _, a.Operator = range operators {
			for _, a.Condition = range forms {
				out = append(out, a)
			}
		}
	}
	return out
}
