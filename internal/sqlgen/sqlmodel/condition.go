package sqlmodel

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
)

// comparison is an operator that compares values or tuples.
type comparison string

const equal comparison = "="

// of compares two tuples as the section "Row Constructor Comparison" of PostgreSQL's manual says.
func (op comparison) of(a, b row) value {
	switch op {
	case "IS NOT DISTINCT FROM":
		return boolean(notDistinct(a, b))
	case "IS DISTINCT FROM":
		return boolean(!notDistinct(a, b))
	case "<>":
		return not(equal.of(a, b))
	}
	result := boolean(strings.HasSuffix(string(op), "="))
	for i := range a {
		switch c := compare(a[i], b[i]); {
		case a[i].isNull() || b[i].isNull():
			if result = (value{}); op != equal {
				return result
			}
		case c != 0:
			return boolean(c < 0 && op[0] == '<' || c > 0 && op[0] == '>')
		}
	}
	return result
}

func (g *Generator) comparison() comparison {
	return oneOf(g, equal, equal, "<>", "<", "<=", ">", ">=")
}

func tuple(list []expr) string {
	if len(list) == 1 {
		return list[0].sql
	}
	return "(" + sqlList(list) + ")"
}

func newCondition(eval func() value, format string, args ...any) expr {
	return expr{sql: "(" + fmt.Sprintf(format, args...) + ")", typ: boolType, eval: eval}
}

func (op comparison) tuples(a, b []expr) expr {
	return newCondition(func() value { return op.of(evalAll(a), evalAll(b)) }, "%s %s %s", tuple(a), op, tuple(b))
}

func (op comparison) scalars(a, b expr) expr { return op.tuples([]expr{a}, []expr{b}) }

func conjunction(a, b expr) expr {
	return call(boolType, "(%s AND %s)", func(v row) value { return and(v...) }, a, b)
}

func disjunction(a, b expr) expr {
	return call(boolType, "(%s OR %s)", func(v row) value { return or(v...) }, a, b)
}

func negation(a expr) expr {
	return call(boolType, "(NOT %s)", func(v row) value { return not(v[0]) }, a)
}

// condition returns a predicate or a small combination of predicates.
func (g *Generator) condition(s scope) expr {
	switch n := g.rng.IntN(20); {
	case n < 2:
		return conjunction(g.condition(s), g.predicate(s))
	case n < 4:
		return disjunction(g.predicate(s), g.condition(s))
	case n == 4:
		return negation(g.condition(s))
	case n == 5:
		want, negated := g.value(boolType, 33), g.optional(50, "NOT ")
		return call(boolType, "(%s IS "+negated+want.String()+")", func(v row) value { return boolean(v[0] == want == (negated == "")) }, g.condition(s))
	case n == 6 && g.chance(50):
		shared := g.predicate(s)
		return disjunction(conjunction(shared, g.predicate(s)), oneOf(g, shared, conjunction(g.predicate(s), shared)))
	case n < 9:
		return g.ranges(s, g.scalar(s, g.typeIn(s)))
	case n < 13 && len(s.indexes) > 0:
		return g.indexCondition(s, pick(g, s.indexes))
	}
	return g.predicate(s)
}

// ranges combines predicates on one expression.
func (g *Generator) ranges(s scope, x expr) expr {
	e := g.predicateOn(s, x)
	for more := true; more; more = g.chance(25) {
		e = oneOf(g, conjunction, disjunction)(e, g.predicateOn(scope{}, x))
	}
	return e
}

// indexCondition restricts a prefix of an index's key, and comes close to implying its predicate.
func (g *Generator) indexCondition(s scope, x index) expr {
	key := x.key.exprs()[:g.between(1, len(x.key))]
	constants := scope{outer: s.outer}
	e := g.predicateOn(constants, key...)
	if x.inverted && g.chance(80) {
		e, _ = g.typePredicate(constants, key[0])
	} else if g.chance(75) {
		if e = g.predicateOn(constants, key[len(key)-1]); g.chance(30) {
			e = g.ranges(constants, key[len(key)-1])
		}
		for _, k := range key[:len(key)-1] {
			if g.chance(85) {
				e = conjunction(oneOf(g, equal.scalars(k, g.operand(constants, k.typ)), g.predicateOn(constants, k)), e)
			}
		}
	}
	if x.where != nil {
		used := filter(s.terms, func(c expr) bool { return strings.Contains(x.where.sql, c.sql) })
		near := g.predicate(scope{terms: used})
		p := oneOf(g, *x.where, *x.where, *x.where, near, near, disjunction(*x.where, near))
		e = oneOf(g, p, conjunction(e, p), conjunction(p, e))
	}
	if g.chance(25) {
		return oneOf(g, conjunction, disjunction)(e, g.indexCondition(s, pick(g, s.indexes)))
	}
	return e
}

// rowCondition returns a condition that compares some columns with their values in r. Constants that
// are drawn one by one seldom all match a row, least of all where it has NULLs.
func (g *Generator) rowCondition(in relation, r row) (e expr) {
	g.bind(in.columns, r)
	terms := some(g, in.terms, 2)
	if len(in.indexes) > 0 && g.chance(80) {
		terms = append(pick(g, in.indexes).key.exprs(), terms[:g.rng.IntN(2)]...)
	}
	for i, x := range terms {
		v := x.eval()
		part := oneOf(g, equal, equal, equal, g.comparison(), "IS NOT DISTINCT FROM").scalars(x, g.literal(x.typ, v))
		if v.isNull() && g.chance(40) {
			part = newCondition(func() value { return boolean(x.eval().isNull()) }, "%s IS NULL", x.sql)
		}
		if i > 0 {
			part = conjunction(e, part)
		}
		e = part
	}
	return e
}

// keysCondition returns a condition that lists the keys of a few rows in one index, as a batched
// lookup does. Unlike a list for each column, it does not select all combinations of their values.
func (g *Generator) keysCondition(in relation) expr {
	x := pick(g, in.indexes)
	if unique := filter(in.indexes, func(x index) bool { return x.unique }); len(unique) > 0 && g.chance(70) {
		x = pick(g, unique) // an optimizer can then limit the number of rows
	}
	key := x.key.exprs()
	rows := shuffled(g, in.rows())
	list := each(rows[:min(len(rows), g.between(2, 4))], func(r row) []expr {
		g.bind(in.columns, r)
		return each(key, func(k expr) expr { return g.literal(k.typ, k.eval()) })
	})
	e := equal.tuples(key, list[0])
	for _, values := range list[1:] {
		e = disjunction(e, equal.tuples(key, values))
	}
	if g.chance(60) {
		e = newCondition(e.eval, "%s IN (%s)", tuple(key), commas(each(list, tuple)))
	}
	if x.where != nil {
		e = conjunction(e, *x.where)
	}
	return e
}

// subjects returns one expression, or sometimes the elements of a tuple.
func (g *Generator) subjects(s scope) []expr {
	return repeat(oneOf(g, 1, 1, 1, 1, 1, 1, 1, 2, 2, 3), func() expr {
		t := g.typeIn(s)
		if g.chance(7) || g.focus == onFunctions && g.chance(12) { // constants are folded by code of their own
			return g.literal(t, g.value(t, 50))
		}
		return g.scalar(s, t)
	})
}

func (g *Generator) predicate(s scope) expr {
	switch {
	case s.subqueries > 0 && g.chance(6):
		return g.subqueryPredicate(s, g.relation(s.nested(), g.rng.IntN(2)))
	case g.chance(3):
		return g.constant(boolType)
	}
	return g.predicateOn(s, g.subjects(s)...)
}

// predicateOn returns a predicate on an expression or a tuple. Its other operands come from s.
func (g *Generator) predicateOn(s scope, x ...expr) expr {
	if len(x) == 1 && g.chance(45) {
		if e, ok := g.typePredicate(s, x[0]); ok {
			return e
		}
	}
	other := func() []expr {
		return each(x, func(e expr) expr { return g.untyped(g.operand(s, g.comparableType(e.typ))) })
	}
	switch g.rng.IntN(14) {
	case 0:
		return newCondition(func() value { return boolean(allNull(evalAll(x))) }, "%s IS NULL", tuple(x))
	case 1:
		return newCondition(func() value { return boolean(!hasNull(evalAll(x))) }, "%s IS NOT NULL", tuple(x))
	case 2:
		return oneOf[comparison](g, "IS DISTINCT FROM", "IS NOT DISTINCT FROM").tuples(x, other())
	case 3, 4, 5:
		list := repeat(g.between(1, 3), other)
		return g.membership(x, commas(each(list, tuple)), func() []row { return each(list, evalAll) })
	case 6:
		return g.betweenBounds(x, other(), other())
	case 7, 10:
		if t := x[0].typ; len(x) == 1 && t != collatedType && !strings.HasSuffix(t.name, "[]") {
			if g.chance(10) {
				return g.quantified(x, "NULL::"+t.name+"[]", func() []row { return []row{{{}}} })
			}
			list := repeat(g.rng.IntN(4), func() []expr { return []expr{g.operand(s, t)} })
			return g.quantified(each(x, g.untyped), "ARRAY["+commas(each(list, tuple))+"]::"+t.name+"[]", func() []row { return each(list, evalAll) })
		}
	case 8, 9:
		return g.comparison().tuples(other(), x)
	}
	return g.comparison().tuples(x, other())
}

// comparableType returns t, or sometimes another type that can be compared with it.
func (g *Generator) comparableType(t *sqlType) *sqlType {
	if t.isNumeric() && g.chance(10) {
		return oneOf(g, intType, decimalType, floatType)
	}
	if related := filter(comparedTypes, func(u *sqlType) bool { return cmp.Or(u.wider, u) == cmp.Or(t.wider, t) }); len(related) > 1 && g.chance(30) {
		return pick(g, related)
	}
	return t
}

func (g *Generator) betweenBounds(x, low, high []expr) expr {
	negated, symmetric := g.optional(30, "NOT "), g.optional(30, "SYMMETRIC ")
	within := func(low, high []expr) expr {
		return conjunction(comparison(">=").tuples(x, low), comparison("<=").tuples(x, high))
	}
	e := within(low, high)
	if symmetric != "" {
		e = disjunction(e, within(high, low))
	}
	if negated != "" {
		e = negation(e)
	}
	return newCondition(e.eval, "%s %sBETWEEN %s%s AND %s", tuple(x), negated, symmetric, tuple(low), tuple(high))
}

// over returns a function that compares x with each row, and combines the results.
func (op comparison) over(x []expr, rows func() []row, combine func(...value) value) func() value {
	return func() value {
		left := evalAll(x)
		return combine(each(rows(), func(r row) value { return op.of(left, r) })...)
	}
}

// membership returns IN or NOT IN over a list or subquery.
func (g *Generator) membership(x []expr, sql string, rows func() []row) expr {
	if g.chance(40) {
		return newCondition(comparison("<>").over(x, rows, and), "%s NOT IN (%s)", tuple(x), sql)
	}
	return newCondition(equal.over(x, rows, or), "%s IN (%s)", tuple(x), sql)
}

// quantified returns ANY or ALL over an array or subquery.
func (g *Generator) quantified(x []expr, sql string, rows func() []row) expr {
	op := g.comparison()
	if g.chance(50) {
		return newCondition(op.over(x, rows, and), "%s %s ALL (%s)", tuple(x), op, sql)
	}
	return newCondition(op.over(x, rows, or), "%s %s ANY (%s)", tuple(x), op, sql)
}

// subqueryPredicate returns EXISTS, IN, ANY or ALL over a relation of s.nested().
func (g *Generator) subqueryPredicate(s scope, in relation) expr {
	if g.chance(45) {
		q := g.selectFrom(g.where(in, 90), in.columns[:1])
		exists := newCondition(func() value { return boolean(len(q.rows()) > 0) }, "EXISTS (%s)", q.sql)
		return oneOf(g, exists, negation(exists))
	}
	x := g.subjects(s)
	q := g.selectTypes(g.where(in, 40), typesOf(x))
	return oneOf(g, g.membership, g.quantified)(each(x, g.untyped), q.sql, q.rows)
}

// joinCondition relates left to the terms of right, often to a prefix of an index.
func (g *Generator) joinCondition(left []expr, right scope) expr {
	both := right.with(scope{terms: left})
	keys := some(g, right.terms, oneOf(g, 1, 1, 2))
	var parts []expr
	if len(right.indexes) > 0 && g.chance(60) {
		x := pick(g, right.indexes)
		if keys = x.key.exprs()[:g.between(1, len(x.key))]; x.where != nil && g.chance(80) {
			parts = append(parts, *x.where)
		}
	}
	for _, k := range keys {
		from := scope{terms: left}
		other := g.scalar(from, g.comparableType(k.typ))
		if related := g.relatedColumns(k, left); len(related) > 0 && g.chance(50) {
			other = pick(g, related)
		}
		if g.chance(15) {
			parts = append(parts, g.predicateOn(from, k))
		} else {
			parts = append(parts, oneOf(g, equal, equal, equal, equal, equal, g.comparison(), "IS NOT DISTINCT FROM").scalars(k, other))
		}
	}
	if g.chance(35) {
		parts = slices.Insert(parts[g.rng.IntN(2):], 0, g.condition(both))
	}
	e := parts[0]
	for _, p := range parts[1:] {
		if g.chance(12) {
			e = disjunction(e, p)
		} else {
			e = conjunction(e, p)
		}
	}
	return e
}

// relatedColumns returns the candidates that are the same table column as c, or the other end of a
// foreign key. An optimizer may assume that a join on them finds a match.
func (g *Generator) relatedColumns(c expr, candidates []expr) []expr {
	_, name, _ := strings.Cut(c.sql, ".")
	names := []string{name}
	for _, t := range g.tables {
		for _, f := range t.foreignKeys {
			for i, child := range f.columns {
				if parent := f.parentColumns[i]; child == name || parent == name {
					names = append(names, child, parent)
				}
			}
		}
	}
	return filter(ofType(candidates, c.typ), func(other expr) bool {
		_, name, _ := strings.Cut(other.sql, ".")
		return slices.Contains(names, name)
	})
}
