package queries

import (
	"fmt"
	"regexp"
	"slices"
	"strconv"
	"strings"

	"simulacrum/internal/base/lists"
	"simulacrum/internal/sqlgen/repro"
	"simulacrum/internal/sqlgen/smith"
	"simulacrum/internal/sqlgen/sqltext"
)

// oracle generates comparisons of one kind.
type oracle struct {
	name     string
	weight   int // relative frequency
	generate func(s *Suite) Comparison
}

var oracles = []oracle{
	{"partition", 6, (*Suite).partition},
	{"unoptimized", 16, (*Suite).unoptimized},
	{"plans", 10, (*Suite).plans},
	{"spills", 8, (*Suite).spills},
	{"filters", 4, (*Suite).filters},
	{"distributed", 12, (*Suite).distributed},
	{"predicate", 3, (*Suite).predicate},
	{"constants", 3, (*Suite).constants},
	{"estimates", 2, (*Suite).estimates},
	{"identities", 16, (*Suite).identities},
	{"limits", 10, (*Suite).limits},
	{"parameters", 3, (*Suite).parameters},
	{"lookups", 3, (*Suite).lookups},
	{"writes", 3, (*Suite).writes},
	{"effects", 12, (*Suite).effects},
	{"expressions", 3, (*Suite).expressions},
	{"statements", 4, (*Suite).statements},
}

// Oracles returns the names of all oracles.
func Oracles() []string {
	return lists.Map(oracles, func(o oracle) string { return o.name })
}

// partition checks that the rows for which a condition is true, false and NULL are all rows.
func (s *Suite) partition() Comparison {
	f := s.gen.Filtered()
	return Comparison{parts: []string{f.Condition, f.List, f.From}, check: func(r *run, parts []string) {
		query, p := "SELECT "+parts[1]+" FROM "+parts[2], "("+parts[0]+")"
		whole := r.try(query)
		var union namedAnswer
		for _, where := range []string{p, "NOT " + p, p + " IS NULL"} {
			part := r.try(query + " WHERE " + where)
			if !whole.Failed() {
				r.requireExcuse(part)
			}
			union.Rows, union.name = append(union.Rows, part.Rows...), strings.TrimPrefix(union.name+" + "+part.name, " + ")
		}
		if !r.inconclusive {
			r.same(whole, union, false, "all rows against the parts")
		}
	}}
}

func (s *Suite) unoptimized() Comparison {
	return underSettings(s.gen.Query(), "all rules against some", s.rulesOff())
}

func (s *Suite) plans() Comparison {
	return underSettings(s.gen.Query(), "the cheapest plan against another", s.costSeed(), s.costSeed())
}

// spills compares a query in memory with the same query whose operators spill after a few rows.
func (s *Suite) spills() Comparison {
	return underSettings(s.gen.Buffering(), "in memory against spilled", setting{"spill_bytes", strconv.Itoa(1 << s.intN(11)), "0"})
}

// filters evaluates conditions as filters and as values. The optimizer and the operators have
// separate code for filters, which need not distinguish false from NULL.
func (s *Suite) filters() Comparison {
	t, conditions := s.table(), make([]string, batchSize/3)
	for i := range conditions {
		conditions[i] = s.gen.Selection(t, s.intN(2))
	}
	return Comparison{parts: conditions, independent: true, check: func(r *run, parts []string) {
		from := " FROM " + t.FullName() + " AS x"
		for _, p := range parts {
			r.same(r.exec("SELECT count(*)"+from+" WHERE "+p), r.exec("SELECT count(nullif("+p+", false))"+from), false, "a filter against a value")
		}
	}}
}

func (s *Suite) distributed() Comparison {
	q := s.gen.Query()
	return Comparison{Writes: locks(q.SQL), parts: []string{q.SQL}, check: func(r *run, parts []string) {
		local := r.tryWith(distribution("off"), parts[0])
		r.agree(local, r.tryWith(distribution("always"), parts[0]), stillOrdered(q, parts[0]), "the gateway against many nodes")
	}}
}

// underSettings compares the result of a query with its results under settings that change its plan.
func underSettings(q smith.Statement, what string, settings ...setting) Comparison {
	return Comparison{Writes: locks(q.SQL), parts: []string{q.SQL}, check: func(r *run, parts []string) {
		first := r.try(parts[0])
		for _, s := range settings {
			r.agree(first, r.tryWith(s, parts[0]), stillOrdered(q, parts[0]), what)
		}
	}}
}

var lockingClause = regexp.MustCompile(` FOR (UPDATE|SHARE|NO KEY|KEY SHARE)`)

// locks reports whether a query has a locking clause.
func locks(sql string) bool { return lockingClause.MatchString(sql) }

// stillOrdered reports whether a reduction of q has a defined order. The reducer removes ORDER BY
// only from the end of a query.
func stillOrdered(q smith.Statement, reduced string) bool {
	return q.Ordered && strings.HasSuffix(reduced, q.SQL[strings.LastIndex(q.SQL, " ORDER BY "):])
}

// identities compares different formulations of one query.
func (s *Suite) identities() Comparison {
	e := s.gen.Equivalence()
	return Comparison{parts: e.Parts, check: func(r *run, parts []string) {
		forms := e.Statements(parts)
		first := r.try(forms[0])
		for _, sql := range forms[1:] {
			r.same(first, r.try(sql), false, "two forms of "+e.Name)
		}
	}}
}

// limits checks that LIMIT and OFFSET return the right slice of an ordered result, and the right
// number of rows of an unordered one.
func (s *Suite) limits() Comparison {
	q := s.gen.Unlimited()
	type window struct{ offset, count int }
	windows := []window{{0, 1 + s.intN(6)}, {s.intN(12), s.intN(12)}}
	return Comparison{parts: []string{q.SQL}, check: func(r *run, parts []string) {
		all := r.try(parts[0])
		for _, w := range windows {
			sql := parts[0] + " LIMIT " + strconv.Itoa(w.count) + sqltext.If(w.offset > 0, " OFFSET "+strconv.Itoa(w.offset))
			got := r.try(sql)
			if !all.Failed() {
				r.requireExcuse(got)
			}
			if r.inconclusive {
				return
			}
			want := all.Rows[min(w.offset, len(all.Rows)):min(w.offset+w.count, len(all.Rows))]
			slice := fmt.Sprintf("%s[%d:%d]", all.name, w.offset, w.offset+w.count)
			if stillOrdered(q, parts[0]) {
				r.sameLines(equality(slice, got.name, true), lines(want, true), lines(got.Rows, true), "a slice of all rows against LIMIT")
			} else if _, foreign := repro.Subtract(lines(all.Rows, false), lines(got.Rows, false)); len(got.Rows) != len(want) || len(foreign) > 0 {
				assertion := got.name + " in " + all.name
				if len(got.Rows) != len(want) {
					assertion = "count(" + got.name + ") = count(" + slice + ")"
				}
				r.fail(assertion, "LIMIT without an order: %d rows, want %d; not in the full result: %q", len(got.Rows), len(want), foreign)
			}
		}
	}}
}

// maxConstants limits the rows of a subquery that constants writes out.
const maxConstants = 60

// constants replaces a subquery with the literals of its result.
func (s *Suite) constants() Comparison {
	m := s.gen.Membership()
	operator := []string{" IN ", " NOT IN ", " = ", " < ", " IS DISTINCT FROM "}[s.intN(5)]
	return Comparison{parts: []string{m.Subquery, m.From, m.Value}, check: func(r *run, parts []string) {
		subquery := parts[0]
		if !strings.HasSuffix(operator, "IN ") {
			subquery = "SELECT v FROM (" + subquery + ") AS s (v) ORDER BY v DESC LIMIT 1"
		}
		var literals []string
		for _, row := range r.try("SELECT v, num_nulls(v) FROM (" + subquery + ") AS s (v)").Rows {
			text := sqltext.Literal(row[0])
			if row[len(row)-1] == "1" {
				text = "NULL"
			}
			literals = append(literals, text+"::"+m.Type.SQL())
		}
		slices.Sort(literals)
		if literals = slices.Compact(literals); len(literals) == 0 || len(literals) > maxConstants {
			r.inconclusive = true
			return
		}
		query := "SELECT " + parts[2] + " FROM " + parts[1] + " WHERE " + parts[2] + operator
		r.same(r.try(query+"("+subquery+")"), r.try(query+"("+strings.Join(literals, ", ")+")"), false, "a subquery against its values")
	}}
}

// quotedText matches a quoted identifier, a string literal and the cast that follows it, if any, or a typed NULL.
var quotedText = regexp.MustCompile(`"[^"]*"|'(?:[^']|'')*'(::[A-Z][A-Z0-9]*(?:\[\])?[ ,)])?|\bNULL::[A-Z][A-Z0-9]*(?:\[\])?[ ,)]`)

var groupingSets = regexp.MustCompile(`\b(ROLLUP|CUBE|GROUPING SETS)\b`)

// withPlaceholders replaces those typed constants of a statement with placeholders whose bits are
// set in mask, and returns the constants as arguments. With grouping sets, equal constants share one
// bit: an output is NULL in the totals only while it equals a grouping expression.
func withPlaceholders(sql string, mask uint64) (prepared string, arguments []string) {
	n, bits, shared := 0, map[string]int{}, groupingSets.MatchString(sql)
	prepared = quotedText.ReplaceAllStringFunc(sql, func(match string) string {
		if match[0] == '"' {
			return match
		}
		end := strings.LastIndexByte(match, '\'') + 1
		if end == 0 {
			end = len("NULL")
		}
		n++
		constant := match[:len(match)-1]
		if !shared || bits[constant] == 0 {
			bits[constant] = n
		}
		if end == len(match) || mask>>(bits[constant]%64)&1 == 0 || strings.Contains(match[end:], "INTERVAL") { // its fields may follow
			return match
		}
		if !slices.Contains(arguments, constant) {
			arguments = append(arguments, constant)
		}
		return "$" + strconv.Itoa(slices.Index(arguments, constant)+1) + match[end:]
	})
	return prepared, arguments
}

// withPrepared prepares a statement and, if that succeeds, calls use with its name.
func (s *Suite) withPrepared(r *run, sql string, use func(name string)) {
	s.prepared++ // a connection keeps the statement if the comparison is interrupted
	name := "generated" + strconv.Itoa(s.prepared)
	if r.try("PREPARE "+name+" AS "+sql).Code == "" {
		r.prepared = sql
		use(name)
		r.try("DEALLOCATE " + name)
	}
}

func executeSQL(name string, arguments []string) string {
	return "EXECUTE " + name + sqltext.If(len(arguments) > 0, " ("+strings.Join(arguments, ", ")+")")
}

// parameters replaces some constants of a query with parameters. The second execution may use a
// cached plan.
func (s *Suite) parameters() Comparison {
	q, mask := s.gen.Query(), s.gen.Rand.Uint64()
	return Comparison{Writes: locks(q.SQL), parts: []string{q.SQL}, check: func(r *run, parts []string) {
		prepared, arguments := withPlaceholders(parts[0], mask)
		want := r.try(parts[0])
		s.withPrepared(r, prepared, func(name string) {
			for range 2 {
				r.same(want, r.try(executeSQL(name, arguments)), stillOrdered(q, parts[0]), "constants against parameters")
			}
		})
	}}
}

// lookups runs one prepared statement with several arguments, and compares each result with that of
// the same query with constants. A plan or result that is cached for one value must not serve another.
func (s *Suite) lookups() Comparison {
	l := s.gen.Lookup(s.table())
	return Comparison{check: func(r *run, _ []string) {
		s.withPrepared(r, l.SQL, func(name string) {
			for _, arguments := range l.Arguments {
				r.same(r.try(l.With(arguments)), r.try(executeSQL(name, arguments)), false, "constants against parameters")
			}
		})
	}}
}

// estimates compares the estimated rows of a query with those of a stricter one.
func (s *Suite) estimates() Comparison {
	t := s.table()
	return Comparison{parts: []string{s.gen.Selection(t, 0), s.gen.Selection(t, 0)}, check: func(r *run, parts []string) {
		query := "EXPLAIN (VERBOSE) SELECT * FROM " + t.FullName() + " AS x WHERE (" + parts[0] + ")"
		for range 2 { // new statistics may arrive between two statements
			loosePlan, strictPlan := r.try(query), r.try(query+" AND ("+parts[1]+")")
			loose, okLoose := estimated(loosePlan)
			strict, okStrict := estimated(strictPlan)
			if !okLoose || !okStrict || strict <= float64(loose*1.01)+1 {
				return
			}
			if again, _ := estimated(r.try(query)); again == loose {
				r.fail("estimate("+strictPlan.name+") <= estimate("+loosePlan.name+")", "an additional condition raises the estimate: from %g to %g rows", loose, strict)
				return
			}
		}
	}}
}

func estimated(plan namedAnswer) (float64, bool) { return repro.EstimatedRows(lines(plan.Rows, true)) }

// batchSize is the number of cheap statements in one comparison.
const batchSize = 30

// expressions evaluates constant expressions with and without the optimizer's constant folding.
func (s *Suite) expressions() Comparison {
	var batch []string
	for range batchSize {
		batch = append(batch, s.gen.Expression().SQL)
	}
	unfolded := []setting{rulesOff(s.rules)}
	var session []setting
	if !s.inMemory { // functions behave differently under these
		session = [][]setting{nil, {{"dialect", "postgresql", "DEFAULT"}}, {{"timezone", "'America/New_York'", "DEFAULT"}}}[s.intN(3)]
	}
	return Comparison{settings: session, parts: batch, independent: true, check: func(r *run, parts []string) {
		folded := lists.Map(parts, r.exec)
		r.with(unfolded, func() {
			for i, sql := range parts {
				r.same(folded[i], r.exec(sql), false, "a folded expression against an evaluated one")
			}
		})
	}}
}

// statements runs statements that have no single correct result, and fails only on an internal error.
func (s *Suite) statements() Comparison {
	g := s.gen.Nondeterministic()
	batch := []string{g.Query().SQL, g.Expression().SQL}
	for len(batch) < 6 {
		batch = append(batch, g.Inspect().SQL)
	}
	return Comparison{Writes: true, parts: batch, independent: true, check: func(r *run, parts []string) {
		for _, sql := range parts {
			r.exec(sql)
		}
	}}
}
