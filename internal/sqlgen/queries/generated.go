package queries

import (
	"slices"

	"simulacrum/internal/sqlgen/smith"
	"simulacrum/internal/verdict/excuse"
)

// reduceBudget limits how often a failing comparison is repeated to reduce it.
const reduceBudget = 400

// MissingInMemory are the features that a database in memory lacks.
const MissingInMemory = smith.Sequences | smith.OtherSchemas | smith.OtherDatabases

// Generated runs the oracles over one schema in a database in memory. Such databases are cheap to
// create, so a failure is reduced to a short script.
type Generated struct {
	Catalog *smith.Catalog
	// Generator configures the schema and the statements. MissingInMemory is always disabled.
	Generator smith.Options
	// Open returns a connection to a new, empty database.
	Open func() (Client, error)
	// Rules are the names that optimizer_rules_off accepts.
	Rules []string
	// Excuses counts the errors that are tolerated. It may be nil.
	Excuses *excuse.Ledger
	// Comparisons is the number of comparisons to run.
	Comparisons int
	// Alternatives, if set, replaces the other oracles with the one that executes all alternative plans.
	Alternatives *Alternatives
	// OnStart, if set, is called before each comparison with the statements that have led to it.
	OnStart func(x Comparison, setup []string)
}

// Run creates the schema and runs comparisons until one fails. It returns that failure or nil, and
// the number of comparisons in which no statement raised an error.
func (g Generated) Run() (*Finding, int, error) {
	g.Generator.Disable |= MissingInMemory
	s := GenerateSuite(g.Catalog, g.Generator, g.Rules)
	s.inMemory, s.Excuses = true, g.Excuses
	script := s.Schema()
	if len(g.Generator.Regions) > 0 {
		script = slices.Insert(script, 0, s.gen.CreateDatabase("regional"), "SET database = regional")
	}
	c, failure, err := g.load(script)
	if c == nil {
		return failure, 0, err
	}
	judged := 0
	for range g.Comparisons {
		x, err := g.next(s)
		if err != nil {
			return nil, judged, err
		}
		if g.OnStart != nil {
			g.OnStart(x, script)
		}
		res, err := x.Run(c)
		switch {
		case err != nil:
			return nil, judged, err
		case res.Finding != nil:
			return g.reduce(c, script, x, res.Finding), judged, nil
		case res.Judged:
			judged++
		}
		if res.Written != "" {
			script = append(script, res.Written)
		}
	}
	return nil, judged, nil
}

// next generates a comparison.
func (g Generated) next(s *Suite) (Comparison, error) {
	if g.Alternatives != nil {
		return g.Alternatives.comparison(s), nil
	}
	return s.Comparison(s.gen.Rand, s.ChooseOracle(s.gen.Rand))
}

// load runs a script on a new database. It returns no client if a statement fails.
func (g Generated) load(script []string) (Client, *Finding, error) {
	c, err := g.Open()
	if err != nil {
		return nil, nil, err
	}
	for i, sql := range script {
		a, err := c.Exec(sql)
		if err != nil {
			return nil, nil, err
		}
		if a.Code != "" && !g.Excuses.Allows(excuse.Difference{SQL: sql, Code: a.Code}, excuse.RejectedRows) {
			f := SchemaFinding(sql, a.Code, a.Code+" "+a.Message)
			f.Schema = script[:i]
			return nil, f, nil
		}
	}
	return c, nil, nil
}

// RowsRejected reports whether a statement of a schema failed because of the rows that it loads, or
// because a constant of a view cannot be evaluated. Such a statement can be skipped: the oracles work
// with any rows, and a query of a missing view is inconclusive.
func RowsRejected(sql, code string) bool {
	return excuse.RejectedRows.Allows(excuse.Difference{SQL: sql, Code: code})
}

// reduce shortens the statements of x and then the script, as long as the same kind of failure remains.
func (g Generated) reduce(c Client, script []string, x Comparison, best *Finding) *Finding {
	try := func(c Client, x Comparison) *Finding {
		res, _ := x.Run(c) // an error is not the failure being reduced
		return res.Finding
	}
	unreduced := *best
	unreduced.Schema = script
	x, best = x.Reduce(best, reduceBudget, func(x Comparison) *Finding { return try(c, x) })
	script = smith.Reduce(script, reduceBudget, func(script []string) bool {
		c, _, _ := g.load(script) // a script that does not load is not a reduction
		if c == nil {
			return false
		}
		f := try(c, x)
		if f == nil || f.kind() != best.kind() {
			return false
		}
		best = f
		return true
	})
	best.Schema, best.unreduced = script, &unreduced
	return best
}
