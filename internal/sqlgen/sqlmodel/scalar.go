package sqlmodel

import (
	"cmp"
	"fmt"
	"math"
	"slices"
	"strings"
)

// expr is a scalar expression. eval reads the values that bind has given to the columns.
type expr struct {
	sql  string
	typ  *sqlType
	eval func() value
	// inexact is set if the database may return an equal value that prints differently.
	inexact bool
	// cell holds the current value if the expression is a column.
	cell *value
}

func newColumn(name string, t *sqlType) expr {
	cell := new(value)
	return expr{sql: name, typ: t, cell: cell, eval: func() value { return *cell }}
}

// inexact returns e for use after an operator that may choose any of several equal values.
func inexact(e expr) expr {
	e.inexact = e.typ.hasSpellings()
	return e
}

func evalAll(list []expr) row        { return each(list, func(e expr) value { return e.eval() }) }
func sqlList(list []expr) string     { return commas(each(list, func(e expr) string { return e.sql })) }
func typesOf(list []expr) []*sqlType { return each(list, func(e expr) *sqlType { return e.typ }) }

func containsExpr(list []expr, e expr) bool {
	return slices.ContainsFunc(list, func(other expr) bool { return other.sql == e.sql })
}

// call returns an expression that applies f to the values of its arguments.
func call(t *sqlType, format string, f func(row) value, args ...expr) expr {
	sql := fmt.Sprintf(format, each(args, func(e expr) any { return e.sql })...)
	return inexact(expr{sql: sql, typ: t, eval: func() value { return f(evalAll(args)) }})
}

// strict is like call, but the result is NULL if an argument is.
func strict(t *sqlType, format string, f func(row) value, args ...expr) expr {
	return call(t, format, func(v row) value {
		if hasNull(v) {
			return value{}
		}
		return f(v)
	}, args...)
}

// scope is what an expression can refer to.
type scope struct {
	// terms are columns and indexed expressions, and outer are those of enclosing queries.
	terms, outer []expr
	indexes      []index
	// subqueries is the depth to which subqueries may be nested.
	subqueries int
	// commonTables read the enclosing common table expressions.
	commonTables []source
}

func (s scope) with(other scope) scope {
	s.terms, s.indexes = slices.Concat(s.terms, other.terms), slices.Concat(s.indexes, other.indexes)
	return s
}

// nested returns the scope in which a subquery of s starts.
func (s scope) nested() scope {
	return scope{outer: slices.Concat(s.terms, s.outer), subqueries: s.subqueries - 1, commonTables: s.commonTables}
}

func ofType(list []expr, t *sqlType) []expr {
	return filter(list, func(e expr) bool { return e.typ == t })
}

// literal returns a constant. Those with quotes and a cast can later become placeholders.
func (g *Generator) literal(t *sqlType, v value) expr {
	sql := quote(v.s) + "::" + t.name
	if v.isNull() {
		sql = "NULL::" + t.name
	} else if (t == intType || t == boolType) && v.n >= 0 && g.chance(50) {
		sql = v.s
	}
	if t == collatedType {
		sql = "(" + sql + ")"
	}
	return expr{sql: sql, typ: t, eval: func() value { return v }}
}

// untyped often removes the cast from a NULL. The caller must supply a context that determines its type.
func (g *Generator) untyped(e expr) expr {
	if e.sql == "NULL::"+e.typ.name && g.chance(50) {
		e.sql = "NULL"
	}
	return e
}

// value usually returns one of the few values of a type that this schema favours.
func (g *Generator) value(t *sqlType, nullPercent int) value {
	switch {
	case g.chance(nullPercent):
		return value{}
	case g.chance(25) && (g.focus != onConstants || g.chance(30)) || len(t.values) < 3:
		return pick(g, t.values)
	case g.common[t] == nil:
		first := g.rng.IntN(len(t.values) - 1)
		g.common[t] = []value{t.values[first], t.values[first+1], pick(g, t.values)}
		if g.focus == onConstants { // whole rows should often be equal
			g.common[t] = some(g, g.common[t], 2)
		}
	}
	return pick(g, g.common[t])
}

// constant returns a literal, which may be NULL. Repeated ones give bounds that touch and rows that are equal.
func (g *Generator) constant(t *sqlType) expr {
	if g.chance(g.repeatPercent) && len(ofType(g.constants, t)) > 0 {
		return pick(g, ofType(g.constants, t))
	}
	e := g.literal(t, g.value(t, g.nullPercent/3+g.moreNullsPercent))
	if g.repeatPercent > 0 {
		g.constants = append(g.constants, e)
	}
	return e
}

// term returns a column or indexed expression of a type, or a constant if there is none.
func (g *Generator) term(s scope, t *sqlType) expr {
	terms := ofType(s.terms, t)
	if len(terms) == 0 || g.chance(25) {
		terms = append(terms, ofType(s.outer, t)...)
	}
	if len(terms) == 0 {
		return g.constant(t)
	}
	return pick(g, terms)
}

func (g *Generator) operand(s scope, t *sqlType) expr {
	if g.chance(60) {
		return g.constant(t)
	}
	return g.term(s, t)
}

// typeIn usually returns the type of a term.
func (g *Generator) typeIn(s scope) *sqlType {
	if len(s.terms) == 0 || g.chance(5) {
		return pick(g, g.types)
	}
	return pick(g, s.terms).typ
}

// scalar usually returns a term, and otherwise a computation.
func (g *Generator) scalar(s scope, t *sqlType) expr {
	if g.chance(78) {
		return g.term(s, t)
	}
	return g.computation(s, t)
}

// exactScalar returns an expression whose values can be stored, because their text is known.
func (g *Generator) exactScalar(s scope, t *sqlType) expr {
	if e := oneOf(g, g.scalar, g.computation, g.operand)(s, t); !e.inexact {
		return e
	}
	return g.constant(t)
}

// computation returns a function call, an operation, a conditional or a subquery of type t.
func (g *Generator) computation(s scope, t *sqlType) expr {
	if g.chance(20) || g.focus == onFunctions && g.chance(25) {
		if e, ok := g.functionCall(s, t); ok {
			return e
		}
	}
	switch {
	case s.subqueries > 0 && g.chance(10):
		return g.scalarSubquery(s, t)
	case g.chance(35):
	case t == boolType:
		return g.condition(s)
	case t.isNumeric():
		return g.arithmetic(s, t)
	case t == textType:
		return g.textFunction(s)
	}
	return g.conditional(s, t)
}

func choose(condition, then, otherwise value) value {
	if condition.isTrue() {
		return then
	}
	return otherwise
}

func nonNull(r row) row { return filter(r, func(v value) bool { return !v.isNull() }) }

// extreme returns the largest value that is not NULL if sign is 1, and the smallest if it is -1.
func extreme(values row, sign int) (best value) {
	for _, v := range nonNull(values) {
		if best.isNull() || compare(v, best) == sign {
			best = v
		}
	}
	return best
}

func coalesce(a, b expr) expr {
	return call(a.typ, "coalesce(%s, %s)", func(v row) value { return cmp.Or(v...) }, a, b)
}

// conditional returns an expression that selects one of its arguments.
func (g *Generator) conditional(s scope, t *sqlType) (e expr) {
	args := shuffled(g, []expr{g.scalar(s, t), g.untyped(g.operand(s, t))})
	a, b := args[0], args[1]
	switch g.rng.IntN(11) {
	case 0:
		return call(t, "greatest(%s, %s)", func(v row) value { return extreme(v, 1) }, a, b)
	case 1:
		return call(t, "least(%s, %s)", func(v row) value { return extreme(v, -1) }, a, b)
	case 2:
		e = call(t, "nullif(%s, %s)", func(v row) value { return choose(equal.of(v[:1], v[1:]), value{}, v[0]) }, a, b)
	case 3:
		e = call(t, "CASE WHEN %s THEN %s ELSE %s END", func(v row) value { return choose(v[0], v[1], v[2]) }, g.predicate(s), a, b)
	case 4, 5:
		u := g.typeIn(s)
		e = call(t, "CASE %s WHEN %s THEN %s WHEN %s THEN %s END", func(v row) value {
			return choose(equal.of(v[:1], v[1:2]), v[2], choose(equal.of(v[:1], v[3:4]), v[4], value{}))
		}, g.term(s, u), g.untyped(g.constant(u)), a, g.operand(s, u), b)
	case 6:
		e = call(t, "coalesce(%s, %s, %s)", func(v row) value { return cmp.Or(v...) }, a, b, g.exactOperand(s, t))
	case 7:
		e = call(t, "CASE WHEN %s THEN %s WHEN %s THEN %s END", func(v row) value { return choose(v[0], v[1], choose(v[2], v[3], value{})) }, g.predicate(s), a, g.predicate(s), b)
	case 8:
		if e = coalesce(a, b); !strings.HasSuffix(t.name, "[]") {
			e = call(t, "(ARRAY[%s, %s])[%s]", func(v row) value { return choose(v[2], v[0], choose(boolean(v[2].n == 2), v[1], value{})) }, a, b, g.term(s, intType))
		}
	default:
		e = coalesce(a, b)
	}
	e.inexact = a.inexact || b.inexact
	return e
}

// result returns a computed number. It discards the statement unless all numeric types represent
// the number exactly, and print it without an exponent.
func (g *Generator) result(n float64) value {
	g.discardIf(math.Abs(n) > 1e4 || n*1024 != math.Trunc(n*1024))
	return number(n)
}

// arithmetic returns an operation on numbers that cannot fail.
func (g *Generator) arithmetic(s scope, t *sqlType) expr {
	unary := func(format string, x expr, f func(float64) float64) expr {
		return strict(t, format, func(v row) value { return g.result(f(v[0].n)) }, x)
	}
	binary := func(format string, f func(a, b float64) float64) expr {
		return strict(t, format, func(v row) value { return g.result(f(v[0].n, v[1].n)) }, shuffled(g, []expr{g.scalar(s, t), g.operand(s, t)})...)
	}
	switch n := g.rng.IntN(10); {
	case n < 2:
		return binary("(%s + %s)", func(a, b float64) float64 { return a + b })
	case n < 4:
		return binary("(%s - %s)", func(a, b float64) float64 { return a - b })
	case n == 4:
		return binary("(%s * %s)", func(a, b float64) float64 { return a * b })
	case n == 5:
		return unary("(- %s)", g.scalar(s, t), func(a float64) float64 { return -a })
	case n == 6:
		return unary("abs(%s)", g.scalar(s, t), math.Abs)
	case n == 8 && t == intType: // the division must not run for the rows that the guard excludes
		return strict(t, oneOf(g, "CASE WHEN %[2]s <> 0 THEN %[1]s %% %[2]s END", "(%s %% nullif(%s, 0))"), func(v row) value {
			return choose(boolean(v[1].n != 0), number(math.Mod(v[0].n, v[1].n)), value{})
		}, g.operand(s, t), g.term(s, t))
	case n == 7 && t == intType:
		divisor := oneOf(g, -2, 1, 2, 3)
		return unary(fmt.Sprintf("(%%s %%%% %d)", divisor), g.scalar(s, t), func(a float64) float64 { return math.Mod(a, float64(divisor)) })
	case n == 7:
		divisor := oneOf(g, -2, 1, 2)
		return unary(fmt.Sprintf("(%%s / %d)", divisor), g.scalar(s, t), func(a float64) float64 { return a / float64(divisor) })
	}
	x := g.scalar(s, g.typeIn(s))
	if x.typ == textType {
		x = strict(intType, "length(%s)", func(v row) value { return number(length(v[0].s)) }, x)
	} else if !x.typ.isNumeric() {
		x = g.term(s, intType)
	}
	return cast(x, t)
}

// cast converts a number to another numeric type, or an exact number or a boolean to text.
func cast(x expr, t *sqlType) expr {
	e := strict(t, "(%s)::"+t.name, func(v row) value {
		switch {
		case t == textType:
			return text(v[0].s)
		case t == intType && x.typ == floatType:
			return number(math.RoundToEven(v[0].n))
		case t == intType:
			return number(math.Round(v[0].n))
		}
		return v[0]
	}, x)
	e.inexact = e.inexact && x.typ != intType
	return e
}

// textFunction returns a cast to text, or a function of text.
func (g *Generator) textFunction(s scope) expr {
	if x := g.term(s, g.typeIn(s)); (x.typ.isNumeric() || x.typ == boolType) && !x.inexact && g.chance(60) {
		return cast(x, textType)
	}
	x := g.scalar(s, textType)
	switch g.rng.IntN(5) {
	case 3:
		if g.focus == onFunctions && len(g.tables[0].rows) > 0 { // it is not immutable, so definitions cannot have it
			return call(textType, "concat_ws(%s, %s, %s)", func(v row) value {
				return choose(boolean(v[0].isNull()), value{}, text(joined(nonNull(v[1:]), v[0].s)))
			}, g.operand(s, textType), x, g.operand(s, textType))
		}
	case 0:
		return strict(textType, "lower(%s)", func(v row) value { return text(strings.ToLower(v[0].s)) }, x)
	case 1:
		return strict(textType, "upper(%s)", func(v row) value { return text(strings.ToUpper(v[0].s)) }, x)
	case 2:
		n := g.between(1, 2)
		return strict(textType, fmt.Sprintf(oneOf(g, "left(%%s, %d)", "substr(%%s, 1, %d)", "(%%s)::VARCHAR(%d)"), n), func(v row) value {
			return text(letters(v[0].s, 0, float64(n)))
		}, x)
	}
	return strict(textType, "(%s || %s)", func(v row) value { return text(v[0].s + v[1].s) }, x, g.operand(s, textType))
}

// scalarSubquery returns a subquery that has at most one row, or whose rows become an array.
func (g *Generator) scalarSubquery(s scope, t *sqlType) expr {
	in := g.where(g.relation(s.nested(), g.rng.IntN(2)), 80)
	if t == textType && g.chance(40) {
		q := g.sorted(g.selectTypes(in, []*sqlType{t}), nil)
		return expr{sql: "array_to_string(ARRAY(" + q.sql + "), ',', 'NULL')", typ: t, eval: func() value { return text(joined(slices.Concat(q.rows()...), ",")) }}
	}
	q := g.grouped(in, nil, []aggregate{g.aggregate(in.columns)}, "")
	if q.items[0].typ != t || g.chance(25) {
		q = g.selectFrom(in, []expr{inexact(g.scalar(in.scope, t))})
		q = g.slice(g.sorted(q, nil), g.rng.Int64N(2), 1)
	}
	return firstValue(q)
}

// firstValue returns a query of one column and at most one row as an expression.
func firstValue(q query) expr {
	return inexact(expr{sql: "(" + q.sql + ")", typ: q.items[0].typ, eval: func() value {
		if rows := q.rows(); len(rows) > 0 {
			return rows[0][0]
		}
		return value{}
	}})
}
