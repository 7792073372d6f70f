package queries

import (
	"math/rand/v2"
	"slices"
	"strconv"
	"strings"

	"simulacrum/internal/sqlgen/repro"
	"simulacrum/internal/sqlgen/sqlmodel"
	"simulacrum/sim/space"
)

// Modeled is the oracle that compares small statements with an evaluator that shares no code with
// the database.
type Modeled struct {
	Seed uint64
	// Database is the name of the database to create, and Regions are its regions, if any.
	Database string
	Regions  []string
	// Steps is the number of queries, writes and schema changes, apart from those that check them.
	// It is at most 200.
	Steps int
	// SchemaChanges needs a cluster. Without it, each query runs with its alternative plans.
	SchemaChanges bool
	// Rules are the names that optimizer_rules_off accepts.
	Rules  []string
	Spaces *space.Set // may be nil
	// OnStart, if set, is called before each comparison with the statements that have led to it.
	OnStart func(x Comparison, setup []string)
}

// Run runs statements until one differs from the model. It returns that failure or nil, and the
// number of statements that agreed.
func (m Modeled) Run(c Client) (_ *Finding, agreed int, _ error) {
	rng := rand.New(rand.NewPCG(m.Seed, 0))
	g := sqlmodel.New(m.Seed, sqlmodel.Options{SchemaChanges: m.SchemaChanges, Regions: m.Regions, Spaces: m.Spaces})
	statements := []sqlmodel.Statement{{SQL: "CREATE DATABASE " + m.Database}, {SQL: "SET database = " + m.Database}}
	if len(m.Regions) > 0 {
		statements[0].SQL += ` PRIMARY REGION "` + m.Regions[0] + `" REGIONS "` + strings.Join(m.Regions, `", "`) + `"`
	}
	var script []string
	for range m.Steps {
		for _, s := range m.prepare(rng, append(statements, g.Next()...), agreed) {
			x := m.comparison(rng, s)
			if m.OnStart != nil {
				m.OnStart(x, script)
			}
			res, err := x.Run(c)
			if res.Finding != nil {
				res.Finding.Schema = withoutUnusedPrepares(script, s.SQL)
			}
			if res.Finding != nil || err != nil {
				return res.Finding, agreed, err
			}
			// A schema change that fails can leave something behind.
			if agreed++; s.Kind == sqlmodel.Definition || s.Kind == sqlmodel.Write && len(s.Codes) == 0 {
				script = append(script, s.SQL)
			}
		}
		statements = nil
	}
	return nil, agreed, nil
}

// prepare replaces some statements with PREPARE and EXECUTE, whose names have numbers from first on.
// A statement is prepared as early as its names exist, so that its plan has to follow the schema changes
// in between.
func (m Modeled) prepare(rng *rand.Rand, statements []sqlmodel.Statement, first int) (out []sqlmodel.Statement) {
	earliest := 0
	for i, s := range statements {
		// Placeholders double the plans, which costs least in short statements. An invalid conflict target would fail in PREPARE.
		if (s.Kind == sqlmodel.Query || s.Kind == sqlmodel.Write) && rng.IntN(2+len(s.SQL)/200) == 0 && !slices.Contains(s.Codes, "42P10") {
			// The target of ON CONFLICT must match an index, which must exist by then.
			end, at := len(s.SQL), earliest
			if target := firstConflictTarget(s.SQL); target >= 0 {
				end, at = target, len(out)
			}
			text, arguments := withPlaceholders(s.SQL[:end], rng.Uint64()|rng.Uint64())
			if len(arguments) > 0 || m.SchemaChanges {
				name := m.Database + "_" + strconv.Itoa(first+i)
				out = slices.Insert(out, at, sqlmodel.Statement{SQL: "PREPARE " + name + " AS " + text + s.SQL[end:]})
				s.SQL = executeSQL(name, arguments)
			}
		}
		if out = append(out, s); s.Kind == sqlmodel.Definition && !s.KeepsColumns {
			earliest = len(out)
		}
	}
	return out
}

// firstConflictTarget returns the offset of the first ON CONFLICT that has a target, or -1.
func firstConflictTarget(sql string) int {
	const withoutTarget = " ON CONFLICT DO"
	blanked := strings.ReplaceAll(sql, withoutTarget, strings.Repeat(" ", len(withoutTarget)))
	return strings.Index(blanked, " ON CONFLICT ")
}

// withoutUnusedPrepares returns the script without the prepared statements that neither it nor last executes.
func withoutUnusedPrepares(script []string, last string) []string {
	all := strings.Join(script, " ") + " " + last + " "
	return slices.DeleteFunc(slices.Clone(script), func(sql string) bool {
		words := strings.SplitN(sql, " ", 3)
		return words[0] == "PREPARE" && !strings.Contains(all, "EXECUTE "+words[1]+" ")
	})
}

// comparison returns the check of a statement, with random settings.
func (m Modeled) comparison(rng *rand.Rand, s sqlmodel.Statement) Comparison {
	x := Comparison{Oracle: "model", Writes: s.Kind == sqlmodel.Write || s.Kind == sqlmodel.Definition}
	// After an error in a transaction, the statements that restore the session would fail too.
	if s.Kind == sqlmodel.Query || s.Kind == sqlmodel.Write && (len(s.Codes) == 0 || !m.SchemaChanges) {
		x.settings = m.settings(rng)
	}
	seed := rng.Uint64()
	x.check = func(r *run, _ []string) {
		r.depends = repro.OnRows
		if s.Kind != sqlmodel.Query || m.SchemaChanges || seed%8 == 0 {
			r.expect(s, r.exec(s.SQL))
			return
		}
		plans := 1 // the number of the last plan that ran
		// The stride grows, so that a statement with many joins does not take most of the time.
		next := func(n int) int {
			plans = n
			return n + 1 + int(seed>>8%uint64(1+n/5))
		}
		r.forAlternatives(next, func() namedAnswer { return r.exec(s.SQL) }, func(got namedAnswer) { r.expect(s, got) })
		// The plans are cached, so further executions are cheap.
		for _, settings := range executionSettings(s.SQL, plans, rand.New(rand.NewPCG(seed, 0))) {
			if r.finding == nil {
				r.with(settings, func() { r.expect(s, r.exec(s.SQL)) })
			}
		}
	}
	return x
}

// distributedBytes limits the distributed executions of a query: their number, times the length of
// its text. Short queries are cheap, and no later operator hides their wrong rows.
const distributedBytes = 400

// executionSettings returns settings that run some of a query's plans with little memory, on several
// nodes, or both. A prepared query with a NULL argument runs a generic plan on several nodes, since
// only such a plan still has placeholders when it is sent to them.
func executionSettings(sql string, plans int, rng *rand.Rand) (all [][]setting) {
	plan := func(i int) setting { return setting{"optimizer_alternative", strconv.Itoa(1 + i), "0"} }
	spilling := func() setting { return setting{"spill_bytes", strconv.Itoa(1 << rng.IntN(10)), "0"} }
	if strings.HasPrefix(sql, "EXECUTE ") && strings.Contains(sql, "NULL::") {
		// The list of alternatives begins with the generic plans.
		return [][]setting{{plan(0), distribution("always")}}
	}
	if !buffersRows(sql) {
		if rng.IntN(3) == 0 { // for the encoding of expressions
			all = append(all, []setting{plan(rng.IntN(plans)), distribution("always")})
		}
		return all
	}
	all = append(all, []setting{plan(rng.IntN(plans)), spilling()})
	count := (distributedBytes + rng.IntN(len(sql))) / len(sql) // rounds at random
	for _, i := range rng.Perm(plans)[:min(count, plans)] {
		all = append(all, []setting{plan(i), spilling(), distribution("always")})
	}
	return all
}

// buffersRows reports whether a query probably has an operator that can spill.
func buffersRows(sql string) bool {
	return slices.ContainsFunc([]string{" BY ", "JOIN", "SELECT DISTINCT", "UNION", "INTERSECT", "EXCEPT"}, func(word string) bool { return strings.Contains(sql, word) })
}

func (m Modeled) settings(rng *rand.Rand) (all []setting) {
	if rng.IntN(2) == 0 {
		all = append(all, setting{"optimizer_cost_seed", strconv.Itoa(1 + rng.IntN(1000)), "0"})
	}
	if rng.IntN(6) == 0 { // a rule can hide the operator that a later rule or the executor gets wrong
		all = append(all, rulesOff(slices.DeleteFunc(slices.Clone(m.Rules), func(string) bool { return rng.IntN(3) > 0 })))
	}
	if rng.IntN(6) == 0 {
		all = append(all, setting{"spill_bytes", strconv.Itoa(1 << rng.IntN(11)), "0"})
	}
	if m.SchemaChanges && rng.IntN(2) == 0 {
		all = append(all, distribution("always"))
	}
	return all
}

// expect compares an answer with the model's.
func (r *run) expect(want sqlmodel.Statement, got namedAnswer) {
	switch {
	case len(want.Codes) > 0 && !slices.Contains(want.Codes, got.Code):
		r.codes = append(r.codes, want.Codes...)
		r.fail("code("+got.name+") in "+repro.Literal(want.Codes), "a statement must fail with %s: it returned %s", strings.Join(want.Codes, " or "), firstLine(got.String()))
	case len(want.Codes) > 0:
	case got.Failed():
		r.fail(succeeds(got), "a valid statement failed with %s: %s", got.Code, got.Message)
	default:
		if x, y := lines(got.Rows, want.Ordered), lines(want.Rows, want.Ordered); !slices.Equal(x, y) {
			r.sameLines(equality(got.name, repro.Literal(y), want.Ordered), x, y, "the database against the model")
		}
	}
}

func firstLine(s string) string {
	line, _, _ := strings.Cut(s, "\n")
	return line
}
