package sqlmodel

import (
	"cmp"
	"fmt"
	"math"
	"math/big"
	"slices"
	"strings"
	"time"
)

// This file generates values at the limits of their types. They have tables of their own, because in
// a larger statement the plan would decide whether a value that does not fit is ever computed.

// SQLSTATEs of values that a type cannot hold.
const (
	codeTooLong    = "22001"
	codeOutOfRange = "22003"
)

// limitedType is a type that rounds or rejects some values of its family.
type limitedType struct {
	name string
	// edges are values on both sides of each limit.
	edges []string
	// fit returns the value that an assignment stores, or the SQLSTATE with which it fails.
	fit func(string) (stored, code string)
}

func unlimited(name string, edges ...string) limitedType {
	return limitedType{name, edges, func(s string) (string, string) { return s, "" }}
}

// limitedString returns a type whose length is near a power of two. Trailing padding may be cut.
func (g *Generator) limitedString(name, letter, padding string) limitedType {
	n := max(1, 1<<g.rng.IntN(10)+g.between(-1, 1))
	full := strings.Repeat(letter, n)
	return limitedType{fmt.Sprintf("%s(%d)", name, n), []string{full[len(letter):], full, full + letter, full + padding}, func(s string) (string, string) {
		return letters(s, 0, float64(n)), when(length(strings.TrimRight(s, padding)) > float64(n), codeTooLong)
	}}
}

func rational(s string) *big.Rat {
	r, _ := new(big.Rat).SetString(s)
	return r
}

// limitedNumber returns an integer type, or a DECIMAL with a precision and a scale.
func (g *Generator) limitedNumber() limitedType {
	bytes, scale := oneOf(g, 2, 4, 8), 0
	name, high, low := fmt.Sprint("INT", bytes), fmt.Sprint(uint64(1)<<(8*bytes-1)-1), fmt.Sprint(int64(-1)<<(8*bytes-1))
	if g.chance(50) {
		digits := oneOf(g, 1, 2, 5, 10, 19)
		scale = g.rng.IntN(3)
		high = strings.Repeat("9", digits) + prefixed(".", strings.Repeat("9", scale))
		name, low = fmt.Sprintf("DECIMAL(%d,%d)", digits+scale, scale), "-"+high
	}
	t := limitedType{name: name, fit: func(s string) (string, string) {
		rounded := rational(rational(s).FloatString(scale))
		return rounded.FloatString(scale), when(rounded.Cmp(rational(high)) > 0 || rounded.Cmp(rational(low)) < 0, codeOutOfRange)
	}}
	for _, s := range []string{high, low, oneOf(g, "", "-") + new(big.Rat).FloatString(scale)} {
		point := when(scale == 0, ".")
		t.edges = append(t.edges, rational(s).FloatString(scale), s+point+"4", s+point+"5")
	}
	return t
}

// limitedTime returns a type that rounds fractions of a second. layout formats its whole seconds.
func (g *Generator) limitedTime(name, layout, zone string) limitedType {
	digits, second := g.rng.IntN(7), time.Date(2001, 2, 3, 4, 59, 59, 0, time.UTC)
	unit, layout := time.Duration(math.Pow10(9-digits)), layout+".999999"+zone
	edges := each([]time.Duration{0, unit/2 - time.Microsecond, unit / 2, time.Second - time.Microsecond}, func(d time.Duration) string { return second.Add(d).Format(layout) })
	return limitedType{fmt.Sprintf("%s(%d)", name, digits), edges, func(s string) (string, string) {
		t, _ := time.Parse(layout, s)
		return t.Round(unit).Format(layout), ""
	}}
}

// typeFamily returns a type without limits, and a function that draws types with limits on its values.
func (g *Generator) typeFamily() (limitedType, func() limitedType) {
	switch g.rng.IntN(7) {
	case 0, 1:
		letter := oneOf(g, "a", "€")
		return unlimited(oneOf(g, "TEXT", "VARCHAR"), ""), func() limitedType { return g.limitedString("VARCHAR", letter, " ") }
	case 2:
		return unlimited("VARBIT", "0"), func() limitedType { return g.limitedString("VARBIT", "1", "") }
	case 3:
		name := oneOf(g, "TIMESTAMP", "TIMESTAMPTZ", "TIME", "TIMETZ", "INTERVAL")
		layout, zone := when(strings.HasPrefix(name, "TIMESTAMP"), "2006-01-02 ")+time.TimeOnly, when(strings.HasSuffix(name, "TZ"), "-07")
		return unlimited(name), func() limitedType { return g.limitedTime(name, layout, zone) }
	}
	return unlimited("DECIMAL"), g.limitedNumber
}

// assignmentPaths returns scripts that convert the values of $rows from the type $from to $to, and
// leave them in column v of table fitted. Only the last statement of a script can fail.
func (g *Generator) assignmentPaths() [][]string {
	create := func(columns string) string { return "CREATE TABLE fitted (k INT8 PRIMARY KEY, " + columns + ")" }
	const index, fill, direct = "CREATE INDEX fitted_v ON fitted (v)", "INSERT INTO fitted (k, w) $rows", " INTO fitted (k, v) $rows"
	both, computed := create("w $from, v $to"), "v $to GENERATED ALWAYS AS (w) "
	if g.SchemaChanges {
		return [][]string{
			{create("v $from"), "INSERT" + direct, "ALTER TABLE fitted ALTER v TYPE $to"},
			{create("v $from"), index, "INSERT" + direct, "ALTER TABLE fitted ALTER v TYPE $to" + g.optional(30, " USING v")},
			{create("w $from"), fill, "ALTER TABLE fitted ADD " + computed + "STORED"},
		}
	}
	computed += cmp.Or(when(!g.Postgres && g.chance(50), "VIRTUAL"), "STORED")
	paths := [][]string{
		{both, index, "INSERT" + direct + g.optional(50, " ON CONFLICT DO NOTHING")},
		{both, index, "INSERT INTO fitted (k, v) SELECT * FROM ($rows) AS given"},
		{both, index, fill, "UPDATE fitted SET " + oneOf(g, "v = w", "(k, v) = (k, w)", "(k, v) = (SELECT k, w)")},
		{both, index, fill, fill + " ON CONFLICT (k) DO UPDATE SET v = excluded.w"},
		{create("w $from, " + computed), index, fill},
		{create("u $from, w $from, " + computed), index, "INSERT INTO fitted (k, u) $rows", "UPDATE fitted SET w = u"},
	}
	if !g.Postgres {
		paths = append(paths, []string{create("v $to"), "UPSERT" + direct}, []string{both, index, fill, "UPSERT" + direct})
	}
	return paths
}

// convertAtLimits adds statements that assign values of one type to a column of a related type.
func (g *Generator) convertAtLimits() {
	base, limited := g.typeFamily()
	from, to := oneOf(g, base, limited()), limited()
	if g.chance(15) {
		from, to = to, from
	}
	array, literal, item := "", "%s", "v"
	if g.chance(15) {
		array, literal, item = "[]", "ARRAY[%s]", "v[1]"
	}
	given, want, failure := []string{"(0, NULL::" + from.name + array + ")"}, [][]string{{"0", "NULL"}}, ""
	for i, edge := range some(g, slices.Concat(from.edges, to.edges), 5) {
		if old, code := from.fit(edge); code == "" {
			stored, code := to.fit(old)
			given = append(given, fmt.Sprintf("(%d, "+literal+")", i+1, quote(old)+"::"+from.name))
			want, failure = append(want, []string{fmt.Sprint(i + 1), stored}), cmp.Or(failure, code)
		}
	}
	expand := strings.NewReplacer("$from", from.name+array, "$to", to.name+array, "$rows", "VALUES "+commas(given))
	for _, sql := range pick(g, g.assignmentPaths()) {
		g.add(Statement{SQL: expand.Replace(sql)})
	}
	if failure != "" {
		g.pending[len(g.pending)-1].Codes = []string{failure}
	} else {
		g.add(Statement{SQL: "SELECT k, " + item + " FROM fitted", Kind: Query, Rows: want})
	}
	g.add(Statement{SQL: "DROP TABLE fitted"})
}

// computeAtLimits adds a query whose integer arithmetic overflows, or almost does.
func (g *Generator) computeAtLimits() {
	edge := func() *big.Int {
		return big.NewInt(oneOf[int64](g, math.MinInt64, math.MinInt64, math.MinInt64+1, math.MinInt32, -1, -1, 1, 2, 1<<32, 1<<53+1, math.MaxInt64-1, math.MaxInt64))
	}
	a, b, bound := edge(), edge(), edge()
	literal := func(n *big.Int) string { return "(" + quote(n.String()) + "::INT8)" }
	x, y := oneOf(g, "a", "a", literal(a)), oneOf(g, "b", literal(b))
	type operation struct {
		sql    string
		result *big.Int
	}
	op := pick(g, []operation{
		{x + " + " + y, new(big.Int).Add(a, b)}, {x + " - " + y, new(big.Int).Sub(a, b)}, {x + " * " + y, new(big.Int).Mul(a, b)},
		{x + " % " + y, new(big.Int).Rem(a, b)}, {"- " + x, new(big.Int).Neg(a)}, {"abs(" + x + ")", new(big.Int).Abs(a)},
		{"(sum(" + x + ")" + g.optional(50, " OVER ()") + " + " + literal(b) + ")::INT8", new(big.Int).Add(new(big.Int).Lsh(a, 1), b)},
	})
	// Two rows keep an optimizer from replacing the columns with constants.
	s := Statement{Kind: Query, SQL: fmt.Sprintf("SELECT DISTINCT %s, %[1]s < %s FROM (VALUES (%s, %s), (%[3]s, %[4]s)) AS x (a, b)", op.sql, literal(bound), literal(a), literal(b))}
	if op.result.IsInt64() {
		s.Rows = texts([]row{{text(op.result.String()), boolean(op.result.Cmp(bound) < 0)}})
	} else {
		s.Codes = []string{codeOutOfRange}
	}
	g.add(s)
}
