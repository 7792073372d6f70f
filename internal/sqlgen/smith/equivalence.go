package smith

import (
	"fmt"
	"slices"
)

// Equivalence is a set of different formulations that must return the same rows. They use
// different operators, so they expose bugs that all plans of one formulation share.
type Equivalence struct {
	// Name is the name of the identity that the forms rely on.
	Name string
	// Parts are the generated pieces. The identity holds for any valid parts, so a reducer may
	// shorten them.
	Parts []string
	forms []string // $1 stands for Parts[0]
}

// Statements returns the formulations with the given parts.
func (e Equivalence) Statements(parts []string) []string {
	return each(e.forms, func(form string) string { return substitute(form, parts) })
}

// identity lists equivalent SQL templates.
type identity struct {
	name  string
	forms []string
}

// Equivalence returns equivalent conditions, aggregations or joins over the schema.
func (g *Generator) Equivalence() Equivalence {
	g.begin()
	switch n := g.Rand.IntN(10); {
	case n < 3:
		return g.equivalentConditions()
	case n < 6 || len(g.Schema.BaseTables()) == 0:
		return g.equivalentAggregates()
	}
	return g.equivalentJoins()
}

// conditionIdentities compare the value $2 with the values $3 to $5 of the same type.
var conditionIdentities = []identity{
	{"IN", []string{"$2 IN ($3, $4, $5)", "$2 = $3 OR $2 = $4 OR $2 = $5", "$2 IN (SELECT $3 UNION ALL SELECT $4 UNION ALL SELECT $5)",
		"CASE WHEN $2 = $3 THEN true WHEN $2 = $4 THEN true WHEN $2 = $5 THEN true WHEN num_nulls($2, $3, $4, $5) = 0 THEN false END"}},
	{"NOT IN", []string{"$2 NOT IN ($3, $4, $5)", "$2 <> $3 AND $2 <> $4 AND $2 <> $5", "$2 <> ALL (SELECT $3 UNION ALL SELECT $4 UNION ALL SELECT $5)",
		"CASE WHEN $2 = $3 THEN false WHEN $2 = $4 THEN false WHEN $2 = $5 THEN false WHEN num_nulls($2, $3, $4, $5) = 0 THEN true END"}},
	{"BETWEEN", []string{"$2 BETWEEN $3 AND $4", "NOT ($2 < $3 OR $4 < $2)", "$2 BETWEEN SYMMETRIC $3 AND $4 AND $2 >= $3 AND $2 <= $4"}},
	{"IS DISTINCT FROM", []string{"$2 IS DISTINCT FROM $3", "CASE num_nulls($2, $3) WHEN 0 THEN $2 <> $3 WHEN 1 THEN true ELSE false END"}},
	{"<", []string{"$2 < $3", "NOT ($3 <= $2)", "$2 <= $3 AND $2 <> $3", "$2 < ANY (SELECT $3)"}},
	{"row comparison", []string{"($2, $4) < ($3, $5)", "$2 < $3 OR $2 = $3 AND $4 < $5"}},
	{"row equality", []string{"($2, $4) IN (($3, $5), ($5, $3))", "$2 = $3 AND $4 = $5 OR $2 = $5 AND $4 = $3"}},
	{"coalesce", []string{"coalesce($2, $3) = $4", "CASE WHEN $2 IS NULL THEN $3 = $4 ELSE $2 = $4 END"}},
	{"nullif", []string{"nullif($2, $3) IS NULL", "$2 IS NULL OR ($2 = $3) IS TRUE"}},
	{"greatest", []string{"greatest($2, $3) = $4", "CASE WHEN $2 IS NULL OR $3 > $2 THEN $3 = $4 ELSE $2 = $4 END"}},
}

func (g *Generator) equivalentConditions() Equivalence {
	from, sc := g.from(emptyScope(), 0)
	r := g.joinKey(sc)
	operand := func() string {
		switch n := g.Rand.IntN(10); {
		case n < 2:
			return literal(null, r.typ)
		case n < 3:
			return "(" + g.leaf(r.typ, sc) + ")::" + r.typ.SQL()
		case r.column != nil:
			return "(" + g.typedStoredValue(r.column, g.Rand.IntN(1000)) + ")::" + r.typ.SQL()
		}
		return g.Literal(r.typ)
	}
	id := pick(g, conditionIdentities)
	query := g.oneOf("SELECT $2 FROM $1 WHERE (%s)", "SELECT $2 FROM $1 WHERE NOT (%s)", "SELECT $2, (%s) FROM $1")
	forms := each(id.forms, func(form string) string { return fmt.Sprintf(query, form) })
	return Equivalence{id.name, append([]string{from, r.sql}, repeat(3, operand)...), forms}
}

// aggregateIdentities aggregate the value $2 over the rows of $1. $3 is a condition and $4 a
// grouping key.
var aggregateIdentities = []identity{
	{"count", []string{"SELECT count($2) FROM $1", "SELECT count(*) FROM $1 WHERE $2 IS NOT NULL",
		"SELECT coalesce(sum(CASE WHEN $2 IS NULL THEN 0 ELSE 1 END), 0)::INT8 FROM $1"}},
	{"count by group", []string{"SELECT count(*), count($2) FROM $1 GROUP BY $4",
		"SELECT sum(1)::INT8, sum(CASE WHEN $2 IS NULL THEN 0 ELSE 1 END)::INT8 FROM $1 GROUP BY $4",
		"SELECT n, m FROM (SELECT count(*) OVER w, count($2) OVER w, row_number() OVER w FROM $1 WINDOW w AS (PARTITION BY $4)) AS g (n, m, i) WHERE i = 1"}},
	{"FILTER", []string{"SELECT count(*) FROM $1 WHERE $3", "SELECT count(*) FILTER (WHERE $3) FROM $1",
		"SELECT coalesce(sum(CASE WHEN $3 THEN 1 ELSE 0 END), 0)::INT8 FROM $1"}},
	{"DISTINCT", []string{"SELECT count(DISTINCT $2) FROM $1", "SELECT count(*) FROM (SELECT DISTINCT $2 FROM $1 WHERE $2 IS NOT NULL) AS d",
		"SELECT count(v) FROM (SELECT $2 FROM $1 GROUP BY $2) AS d (v)",
		"SELECT coalesce(max(n), 0) FROM (SELECT dense_rank() OVER (ORDER BY $2) FROM $1 WHERE $2 IS NOT NULL) AS d (n)"}},
	{"partitioned DISTINCT", []string{"SELECT count(*) FROM (SELECT DISTINCT $2, $4 FROM $1) AS d",
		"SELECT count(*) FROM (SELECT $2, $4 FROM $1 WHERE $3 UNION SELECT $2, $4 FROM $1 WHERE NOT ($3) UNION SELECT $2, $4 FROM $1 WHERE ($3) IS NULL) AS d"}},
	{"HAVING", []string{"SELECT count($2) FROM $1 GROUP BY $4",
		"SELECT count($2) FROM $1 GROUP BY $4 HAVING bool_or($3) UNION ALL SELECT count($2) FROM $1 GROUP BY $4 HAVING bool_or($3) IS NOT TRUE"}},
	{"ROLLUP", []string{"SELECT count($2) FROM $1 GROUP BY ROLLUP ($4)", "SELECT count($2) FROM $1 GROUP BY $4 UNION ALL SELECT count($2) FROM $1"}},
	{"bool_and", []string{"SELECT bool_and($3), bool_or($3) FROM $1", "SELECT min(($3)::INT4) = 1, max(($3)::INT4) = 1 FROM $1"}},
}

// rankIdentity ties the order of a sort or an index to the comparison operator. It is quadratic.
var rankIdentity = identity{"rank", []string{"SELECT $2, rank() OVER (ORDER BY $2) FROM $1 WHERE $2 IS NOT NULL",
	"WITH m (v) AS MATERIALIZED (SELECT $2 FROM $1) SELECT v, 1 + (SELECT count(*) FROM m AS o WHERE o.v < m.v) FROM m WHERE v IS NOT NULL"}}

// typedIdentities returns the aggregate identities that hold only for some types of $2.
func typedIdentities(t Type) []identity {
	var out []identity
	if t.family() != otherFamily {
		normal := func(sql string) string { return "SELECT " + normalize(term{sql, t}).sql }
		first := func(direction string) string {
			return normal("(SELECT $2 FROM $1 WHERE $2 IS NOT NULL ORDER BY 1" + direction + " LIMIT 1)")
		}
		out = append(out, identity{"min", []string{normal("min($2)") + " FROM $1", first("")}},
			identity{"max", []string{normal("max($2)") + " FROM $1", first(" DESC")}})
	}
	if t.isInteger() || t.is("numeric") {
		out = append(out, identity{"sum", []string{"SELECT sum($2)::NUMERIC FROM $1", "SELECT sum(s) FROM (SELECT sum($2::NUMERIC) FROM $1 GROUP BY $4) AS g (s)"}})
	}
	return out
}

func (g *Generator) equivalentAggregates() Equivalence {
	from, sc := g.from(emptyScope(), g.between(0, 1))
	r := g.joinKey(sc)
	candidates := slices.Concat(aggregateIdentities, typedIdentities(r.typ))
	if sc.rows*sc.rows <= maxWork {
		candidates = append(candidates, rankIdentity, rankIdentity)
	}
	id := pick(g, candidates)
	return Equivalence{id.name, []string{from, r.sql, g.condition(sc.own(), 1), g.joinKey(sc).sql}, id.forms}
}

// joinIdentities join $1 and $2 on $3. $4 lists columns of $1, and $5 is a filter on $1.
var joinIdentities = []identity{
	{"EXISTS", []string{"SELECT $4 FROM $1 WHERE $5 AND EXISTS (SELECT 1 FROM $2 WHERE $3)", "SELECT $4 FROM $1 WHERE $5 AND (SELECT count(*) FROM $2 WHERE $3) > 0"}},
	{"NOT EXISTS", []string{"SELECT $4 FROM $1 WHERE $5 AND NOT EXISTS (SELECT 1 FROM $2 WHERE $3)", "SELECT $4 FROM $1 WHERE $5 AND (SELECT sum(1) FROM $2 WHERE $3) IS NULL"}},
	{"LEFT JOIN", []string{"SELECT $4 FROM $1 LEFT JOIN $2 ON $3 WHERE $5", "SELECT $4 FROM $2 RIGHT JOIN $1 ON $3 WHERE $5",
		"SELECT $4 FROM $1, $2 WHERE ($3) AND $5 UNION ALL SELECT $4 FROM $1 WHERE $5 AND NOT EXISTS (SELECT 1 FROM $2 WHERE $3)"}},
	{"JOIN", []string{"SELECT $4 FROM $1 JOIN $2 ON $3 WHERE $5", "SELECT $4 FROM $1 CROSS JOIN $2 WHERE $5 AND CASE WHEN $3 THEN 1 ELSE 0 END = 1"}},
	{"FULL JOIN", []string{"SELECT count(*) FROM $1 FULL JOIN $2 ON $3",
		"SELECT (SELECT count(*) FROM $1 LEFT JOIN $2 ON $3) + (SELECT count(*) FROM $2 WHERE NOT EXISTS (SELECT 1 FROM $1 WHERE $3))"}},
}

func (g *Generator) equivalentJoins() Equivalence {
	j, id := g.indexJoin(), pick(g, joinIdentities)
	return Equivalence{id.name, []string{j.left, j.right, j.on, selectList(sample(g, j.leftScope.refs, 3)), j.filter}, id.forms}
}

// Membership is a query that compares a value with the rows of an uncorrelated subquery.
type Membership struct {
	// Value is an expression over From, and Subquery returns one column of the same Type.
	Value, From, Subquery string
	Type                  Type
}

// Membership returns the parts for an oracle that replaces a subquery with its result.
func (g *Generator) Membership() Membership {
	g.begin()
	from, sc := g.from(emptyScope(), 0)
	r := g.joinKey(sc)
	inner, values := g.derived(g.query([]Type{r.typ}, emptyScope(), g.between(0, 1)), emptyScope())
	return Membership{r.sql, from, "SELECT " + values.refs[0].sql + "::" + r.typ.SQL() + " FROM " + inner, r.typ}
}
