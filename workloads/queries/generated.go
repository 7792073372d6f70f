package queries

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"

	"simulacrum/workloads/smith"
)

// reduceBudget limits how often a failing comparison is repeated to reduce it.
const reduceBudget = 400

// Generated runs oracles over a schema and statements from package smith.
type Generated struct {
	Catalog *smith.Catalog
	// Generator configures the schema and the statements. Deterministic is always set.
	Generator smith.Options
	// Open returns a connection to a new, empty database.
	Open func() (Client, error)
	// Rules are the names that optimizer_rules_off accepts.
	Rules []string
	// Comparisons is the number of statements to check.
	Comparisons int
}

// comparison is one use of an oracle. The reducer shortens its parts and calls check again.
type comparison struct {
	oracle string
	parts  []string
	check  func(r *run, parts []string)
}

// Run creates the schema and checks statements until one fails. It returns that failure, reduced to
// a short script, or nil, and the number of comparisons in which no statement raised an error.
func (s Generated) Run() (*Finding, int, error) {
	s.Generator.Deterministic = true
	g := smith.New(s.Catalog, s.Generator)
	var script []string
	for _, stmt := range g.CreateSchema() {
		script = append(script, stmt.SQL)
	}
	c, failure, err := s.load(script)
	if c == nil {
		return failure, 0, err
	}
	judged := 0
	for n := range s.Comparisons {
		x := s.comparison(g, n)
		r := x.run(c)
		if r.err != nil {
			return nil, judged, r.err
		}
		if r.finding != nil {
			return s.reduce(c, script, x, r.finding), judged, nil
		}
		if !r.inconclusive {
			judged++
		}
	}
	return nil, judged, nil
}

// load runs a script on a new database. It returns no client if a statement fails.
func (s Generated) load(script []string) (Client, *Finding, error) {
	c, err := s.Open()
	if err != nil {
		return nil, nil, err
	}
	for i, sql := range script {
		a, err := c.Exec(sql)
		if err != nil {
			return nil, nil, err
		}
		if a.Code != "" {
			return nil, &Finding{Oracle: "schema", Schema: script[:i], Asked: []string{sql}, Why: a.Code + " " + a.Message}, nil
		}
	}
	return c, nil, nil
}

func (x comparison) run(c Client) *run {
	r := &run{c: c}
	x.check(r, x.parts)
	if r.finding != nil {
		r.finding.Oracle, r.finding.Asked = x.oracle, r.asked
	}
	return r
}

// reduce shortens the statements of x and then the script, as long as the same kind of failure remains.
func (s Generated) reduce(c Client, script []string, x comparison, best *Finding) *Finding {
	kind := func(f *Finding) string { return strings.SplitN(f.Why, ":", 2)[0] }
	fails := func(c Client, x comparison) bool {
		f := x.run(c).finding
		if f == nil || kind(f) != kind(best) {
			return false
		}
		best = f
		return true
	}
	budget := reduceBudget
	for i := range x.parts {
		x.parts[i] = smith.ReduceText(x.parts[i], func(sql string) (bool, bool) {
			smaller := x
			smaller.parts = slices.Clone(x.parts)
			smaller.parts[i] = sql
			budget--
			return fails(c, smaller), budget > 0
		}).SQL
	}
	script = smith.Reduce(script, reduceBudget, func(script []string) bool {
		c, _, _ := s.load(script) // a script that does not load is not a reduction
		return c != nil && fails(c, x)
	})
	best.Schema = script
	return best
}

// comparison returns the n-th comparison.
func (s Generated) comparison(g *smith.Generator, n int) comparison {
	rulesOff := "SET optimizer_rules_off = '" + strings.Join(someRules(g.Rand, s.Rules), ",") + "'"
	switch n % 5 {
	case 0, 1:
		return underSetting("unoptimized", g.Query(), rulesOff, "SET optimizer_rules_off = ''")
	case 2:
		return underSetting("plans", g.Query(), fmt.Sprintf("SET optimizer_cost_seed = %d", 1+g.Rand.IntN(1000)), "SET optimizer_cost_seed = 0")
	case 3:
		f := g.Filtered()
		return comparison{"partition", []string{f.Condition, f.List, f.From}, checkPartition}
	}
	t := g.Schema.Tables[g.Rand.IntN(2)] // a schema starts with at least two tables
	rows, dump := t.Rows, g.Dump(t).SQL
	write := g.DMLOn(t)
	t.Rows = rows // the write is rolled back
	return comparison{"writes", []string{write.SQL}, func(r *run, parts []string) {
		apply := func() (result, table Answer) {
			r.try("BEGIN")
			if result = r.try(parts[0]); result.Code == "" {
				table = r.try(dump)
			}
			r.try("ROLLBACK")
			return result, table
		}
		a, tableA := apply()
		r.try(rulesOff)
		b, tableB := apply()
		r.try("SET optimizer_rules_off = ''")
		if r.agree(a, b, false, "RETURNING with all rules against some"); !r.inconclusive {
			r.agree(tableA, tableB, false, "the table after a write with all rules against some")
		}
	}}
}

// someRules returns all rules, or about half of them.
func someRules(rng *rand.Rand, rules []string) []string {
	if rng.IntN(2) == 0 {
		return rules
	}
	return slices.DeleteFunc(slices.Clone(rules), func(string) bool { return rng.IntN(2) == 0 })
}

// underSetting compares the result of a query before and after a setting that changes its plan.
func underSetting(oracle string, q smith.Statement, set, reset string) comparison {
	return comparison{oracle, []string{q.SQL}, func(r *run, parts []string) {
		a := r.try(parts[0])
		r.try(set)
		b := r.try(parts[0])
		r.try(reset)
		// The reducer removes ORDER BY only from the end of a query.
		ordered := q.Ordered && strings.HasSuffix(parts[0], q.SQL[strings.LastIndex(q.SQL, " ORDER BY "):])
		r.agree(a, b, ordered, "the default plan against another")
	}}
}

// checkPartition checks that the rows for which a condition is true, false and NULL are all rows.
func checkPartition(r *run, parts []string) {
	query, p := "SELECT "+parts[1]+" FROM "+parts[2], "("+parts[0]+")"
	whole := r.try(query)
	var union Answer
	for _, where := range []string{p, "NOT " + p, p + " IS NULL"} {
		union.Rows = append(union.Rows, r.try(query+" WHERE "+where).Rows...)
	}
	if !r.inconclusive {
		r.agree(whole, union, false, "all rows against the parts")
	}
}

// try runs a generated statement. An internal error is a finding; any other error makes the
// comparison inconclusive.
func (r *run) try(sql string) Answer {
	if r.err != nil {
		return Answer{Code: "08000"}
	}
	r.asked = append(r.asked, sql)
	var a Answer
	if a, r.err = r.c.Exec(sql); strings.HasPrefix(a.Code, "XX") {
		r.disagree("%s %s", a.Code, a.Message)
	}
	r.inconclusive = r.inconclusive || a.Code != ""
	return a
}

// agree compares the answers of two plans. Only errors that the data causes may depend on the plan.
func (r *run) agree(a, b Answer, ordered bool, what string) {
	violations := smith.ConstraintError(a.Code) && smith.ConstraintError(b.Code)
	if a.Code != b.Code && !violations && !causedByData(a) && !causedByData(b) {
		r.disagree("SQLSTATE %q against %q: %s%s", a.Code, b.Code, a.Message, b.Message)
	}
	r.same(a, b, ordered, what)
}

// NotInMemory are the features that a database in memory lacks.
const NotInMemory = smith.Sequences | smith.OtherSchemas | smith.OtherDatabases | smith.Statistics | smith.InvertedIndexes

// causedByData reports whether a value caused the error. Two values report 0A000 only if they are
// evaluated: NaN or infinity in a cast to an integer, and true as the "pretty" flag of a JSON function.
func causedByData(a Answer) bool {
	return smith.DataError(a.Code) || a.Code == "0A000" && (strings.HasPrefix(a.Message, "cannot convert") || strings.HasPrefix(a.Message, "pretty printing"))
}
