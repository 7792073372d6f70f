package smith

import (
	"slices"
	"strings"
)

// maxWork bounds the row combinations that a statement visits when every join is a nested loop.
const maxWork = 12000

// ref is a value that expressions can refer to: a column, a grouping key or an aggregate.
type ref struct {
	term
	// column is the table column behind the value, if any. It supplies likely values.
	column *Column
	// local is set if subqueries cannot refer to the value.
	local bool
}

// scope describes the rows over which an expression is evaluated.
type scope struct {
	refs   []ref
	outer  []ref // of the enclosing queries
	tables []tableUse
	// keys are sort keys that order any two distinguishable rows.
	keys []string
	// unique is set if no two rows agree on keys.
	unique bool
	rows   int // an estimate
	loops  int // how often the enclosing queries evaluate this one
	// flat forbids subqueries.
	flat bool
}

// tableUse is a table or view in a FROM clause.
type tableUse struct {
	*Table
	alias string
}

func emptyScope() *scope { return &scope{rows: 1, loops: 1, unique: true} }

// nested returns the scope in which a subquery of sc starts.
func (sc *scope) nested() *scope {
	visible := filter(sc.refs, func(r ref) bool { return !r.local })
	return &scope{outer: slices.Concat(visible, sc.outer), rows: 1, loops: sc.loops * max(sc.rows, 1), unique: true}
}

// own returns sc without subqueries and outer columns, as aggregates and grouping keys need it.
func (sc *scope) own() *scope {
	own := *sc
	own.outer, own.flat = nil, true
	return &own
}

func (g *Generator) allowsSubquery(sc *scope) bool {
	return g.Has(Subqueries) && !sc.flat && sc.loops*max(sc.rows, 1)*20 <= maxWork
}

// column returns a random reference of type t.
func (g *Generator) column(t Type, sc *scope) (ref, bool) {
	refs := sc.refs
	if len(sc.outer) > 0 && (len(refs) == 0 || g.chance(15)) {
		refs = sc.outer
	}
	return pickWhere(g, refs, func(r ref) bool { return r.typ == t })
}

// anyRef returns a random reference, or a constant if the scope has none.
func (g *Generator) anyRef(sc *scope) ref {
	if len(sc.refs) == 0 {
		t := g.Type().base()
		return ref{term: term{g.Literal(t) + "::" + t.SQL(), t}}
	}
	return pick(g, sc.refs)
}

// likelyType returns the type of a value in scope, or sometimes any type.
func (g *Generator) likelyType(sc *scope) Type {
	switch {
	case g.stmt.probing && g.chance(80):
		return pick(g, g.catalog.types)
	case len(sc.refs) > 0 && g.chance(85):
		return pick(g, sc.refs).typ
	}
	return g.Type().base()
}

// anyExpr returns an expression of any type that can be sorted and grouped.
func (g *Generator) anyExpr(sc *scope, depth int) term {
	if len(sc.refs) > 0 && (depth <= 0 || g.chance(50)) {
		return pick(g, sc.refs).term
	}
	if depth > 0 && g.use(Functions, 40) {
		// Choosing the function first reaches those whose result type no column has.
		if f := pick(g, g.catalog.byKind[scalarFunction]); g.callable(f) && (!f.varies || g.vary(20)) {
			return asSortable(g.call(f, g.bind(f, sc), sc, depth-1))
		}
	}
	t := g.likelyType(sc)
	return term{g.expr(t, sc, depth), t}
}

// isUnordered reports whether the type or its elements have no equality and no order.
func (t Type) isUnordered() bool { return t.element().is("point", "box") }

// asSortable casts x to text if its type has no order.
func asSortable(x term) term {
	if x.typ.isUnordered() {
		return term{"(" + x.sql + ")::TEXT", textType}
	}
	return x
}

// expr returns an expression of type t, which has no modifier.
func (g *Generator) expr(t Type, sc *scope, depth int) string {
	sql := g.bareExpr(t, sc, depth)
	if depth <= 0 {
		return sql
	}
	return g.withUnreachableArm(sql, sc)
}

// bareExpr is like expr, but puts no unreachable arm around the whole expression.
func (g *Generator) bareExpr(t Type, sc *scope, depth int) string {
	if depth <= 0 || g.chance(25) {
		return g.leaf(t, sc)
	}
	switch n := g.Rand.IntN(100); {
	case t == boolType && n < 60:
		return g.condition(sc, depth-1)
	case n < 10:
		return g.caseExpr(t, sc, depth-1)
	case n < 20 && g.Has(Casts):
		return g.castExpr(t, sc, depth-1)
	case n < 28 && g.allowsSubquery(sc) && !t.isUnordered(): // its aggregate may sort
		return g.scalarSubquery(t, sc, depth-1)
	}
	if f, bound := g.functionReturning(t, sc); f != nil {
		return g.call(f, bound, sc, depth-1).sql
	}
	return g.leaf(t, sc)
}

// leaf returns a column or a constant of type t.
func (g *Generator) leaf(t Type, sc *scope) string {
	if r, ok := g.column(t, sc); ok && g.chance(80) {
		return r.sql
	}
	if t.family() != otherFamily && len(sc.refs) > 0 && g.chance(50) {
		if r := pick(g, sc.refs); r.typ != t && (r.typ.family() == t.family() || t == textType) {
			return r.sql + "::" + t.SQL()
		}
	}
	if t == boolType { // a bare true or false is not allowed in ORDER BY and GROUP BY
		return g.oneOf("true", "false", "true", "false", "NULL") + "::BOOL"
	}
	return g.constant(t)
}

func (g *Generator) caseExpr(t Type, sc *scope, depth int) string {
	sql, when := "CASE", func() string { return g.condition(sc, depth) }
	if g.chance(30) {
		r := g.anyRef(sc)
		sql, when = "CASE "+r.sql, func() string { return g.likelyValue(r) }
	}
	for range g.between(1, 2) {
		sql += " WHEN " + when() + " THEN " + g.expr(t, sc, depth)
	}
	if g.chance(75) {
		sql += " ELSE " + g.expr(t, sc, depth)
	}
	return "(" + sql + " END)"
}

// castExpr returns a cast to t.
func (g *Generator) castExpr(t Type, sc *scope, depth int) string {
	target := t
	if m := modifiers[t.Name]; m != nil && g.chance(40) {
		target.Modifier = pick(g, m)
	}
	var operand string
	switch casts := g.catalog.castsTo[t.element()]; {
	case t == textType || t.is("varchar"):
		operand = g.anyExpr(sc, depth).sql
	case len(casts) > 0 && g.chance(75):
		from := pick(g, casts).from
		from.Array = t.Array
		if from.element().family() != textFamily && (g.stmt.probing || from.Name != "jsonb") {
			operand = g.expr(from, sc, depth)
			break
		}
		fallthrough
	default: // through the text format, which must round-trip
		operand = g.expr(t, sc, depth) + "::TEXT"
	}
	if target.Modifier != "" || g.chance(30) {
		return "CAST(" + operand + " AS " + target.SQL() + ")"
	}
	return operand + "::" + target.SQL()
}

// functionReturning returns a deterministic function or operator that can return t, and the type
// that its polymorphic parameters then have. It returns nil if it finds none.
func (g *Generator) functionReturning(t Type, sc *scope) (*function, Type) {
	candidates := g.catalog.byResult[t]
	if len(candidates) == 0 || g.chance(20) {
		candidates = g.catalog.byResult[Type{Name: "anyelement", Array: t.Array}]
	}
	for range 4 {
		f := pick(g, candidates)
		if !g.callable(f) || f.format == "" && !f.result.polymorphic() && !g.Has(Functions) {
			continue
		}
		if f.result.polymorphic() {
			// A signature does not show whether the function compares its arguments, as greatest does.
			if t.isUnordered() {
				continue
			}
			if slices.Contains(f.params, Type{Name: "anyenum"}) && (t.Enum == nil || t.Enum.Incomplete && f.listsLabels()) {
				continue
			}
			return f, t.element()
		}
		return f, g.bind(f, sc)
	}
	return nil, Type{}
}

// listsLabels reports whether the result of f depends on labels of an enum that are not its arguments.
func (f *function) listsLabels() bool {
	return f.name == "enum_first" || f.name == "enum_last" || f.name == "enum_range"
}

// callable reports whether the generator can supply the arguments of f and use its result.
func (g *Generator) callable(f *function) bool {
	if f.kind != setFunction && f.result.is("record", "void") {
		return false
	}
	return len(g.Schema.Enums) > 0 || !slices.Contains(f.params, Type{Name: "anyenum"})
}

// bind chooses the type of the polymorphic parameters of f.
func (g *Generator) bind(f *function, sc *scope) Type {
	if f.name == "width_bucket" { // its thresholds must be sorted, so arguments supplies integers
		return intType
	}
	if slices.Contains(f.params, Type{Name: "anyenum"}) {
		return Type{Enum: pick(g, g.Schema.Enums)}
	}
	return g.likelyType(sc).element()
}

// resolve returns the type that a parameter or result of type t has in a call.
func resolve(t, bound Type) Type {
	if !t.polymorphic() {
		return t
	}
	bound.Array = t.Array
	return bound
}

// call returns a call of a scalar or set-returning function.
func (g *Generator) call(f *function, bound Type, sc *scope, depth int) term {
	args := each(g.arguments(f, bound, sc, depth), func(x term) string { return x.sql })
	sql := f.name + "(" + commas(args) + ")"
	switch {
	case f.format != "":
		sql = substitute(f.format, args)
	case f.name == "extract" || f.name == "extract_duration":
		field, _, _ := strings.Cut(args[0], "::")
		if !strings.HasPrefix(field, "'") {
			field = "'hour'"
		}
		sql = f.name + "(" + field + " FROM " + args[1] + ")"
	case len(args) == 0 && slices.Contains(keywordFunctions, f.name):
		sql = "(" + f.name + ")"
	case f.name == "position" || f.name == "normalize": // their syntax has no commas
		sql = `"` + f.name + `"(` + commas(args) + ")"
	}
	return f.returned(sql, bound)
}

// keywordFunctions are called without parentheses.
var keywordFunctions = []string{"current_catalog", "current_date", "current_role", "current_time", "current_timestamp",
	"current_user", "localtime", "localtimestamp", "session_user", "user"}

// returned returns the term for the call sql of f.
func (f *function) returned(sql string, bound Type) term {
	t := resolve(f.result, bound)
	if f.castResult && f.kind != setFunction {
		sql = "(" + sql + ")::" + t.SQL()
	}
	return term{sql, t}
}

// arguments returns the arguments for a call of f.
func (g *Generator) arguments(f *function, bound Type, sc *scope, depth int) []term {
	if lists, ok := argumentLists[f.name]; ok && len(f.params) == 2 && (!g.stmt.probing || g.chance(85)) {
		return each(g.matchingArguments(f.name, lists), func(s string) term { return term{literal(s, textType), textType} })
	}
	params, hints := f.params, hintsFor(f)
	if f.variadic {
		params = slices.Concat(params, slices.Repeat(params[len(params)-1:], g.between(0, 2)))
	}
	if strings.HasSuffix(f.name, "_build_object") {
		params, hints = slices.Repeat(params[:1], 2*g.between(1, 2)), []string{"!key", "_", "!key", "_"}
	}
	args := make([]term, len(params))
	for i, p := range params {
		var ok bool
		if args[i], ok = g.hintedArgument(hints, i, p); ok {
			continue
		}
		if f.varies && g.chance(80) {
			if args[i], ok = g.objectArgument(f, i); ok {
				continue
			}
		}
		switch {
		case f.name == "width_bucket" && p.Array:
			args[i] = term{literal("{0,2,2,7}", intType.array()), intType.array()}
		case p.is("record"):
			args[i] = term{"ROW(" + g.anyExpr(sc, depth).sql + ", " + g.anyExpr(sc, 0).sql + ")", p}
		case p.is("any"):
			args[i] = g.anyExpr(sc, depth)
		case p.is("anynonarray") && !f.result.polymorphic():
			t := g.likelyType(sc).element()
			args[i] = term{g.expr(t, sc, depth), t}
		default:
			t := resolve(p, bound)
			args[i] = term{g.expr(t, sc, depth), t}
		}
	}
	return args
}

// Expression returns a query that applies one function, operator or cast to constants. Its
// arguments favor edge values and unusual input, so it fails more often than other statements.
func (g *Generator) Expression() Statement {
	g.begin()
	g.stmt.probing = true
	sc := emptyScope()
	sc.flat = true
	t := pick(g, g.catalog.types)
	t.Array = g.chance(12)
	var sql string
	switch n := g.Rand.IntN(100); {
	case n < 14:
		if m := modifiers[t.Name]; m != nil && g.chance(25) {
			t.Modifier = pick(g, m)
		}
		sql = literal(g.unusualText(t), t)
	case n < 22:
		sql = g.castExpr(t, sc, 0)
	case n < 28:
		sql = g.constant(t) + " " + pick(g, comparisons) + " " + g.constant(g.relatedType(t))
	case n < 33:
		sql = g.setFunctionCall(sc).sql
	default:
		// Functions that parse a pattern or a template have the most branches.
		parsing := g.chance(25)
		f := pick(g, g.catalog.byKind[scalarFunction])
		for tries := 0; !g.callable(f) || parsing && tries < 200 && !f.parsesText() || f.varies && !g.vary(100); tries++ {
			f = pick(g, g.catalog.byKind[scalarFunction])
		}
		sql = g.call(f, g.bind(f, sc), sc, 0).sql
	}
	s := g.finish("SELECT " + sql)
	s.ExactErrors = !strings.Contains(sql, "NULL") // a plan may fold a strict function of NULL first
	return s
}
