package queries

import (
	"cmp"
	"math/rand/v2"
	"slices"
	"strconv"

	"simulacrum/internal/sqlgen/smith"
)

// BasicSuite returns a suite that needs no catalog, for tests of a single layer of the database. Its
// tables t0, t1, ... have a column pk, and its statements are valid in PostgreSQL.
func BasicSuite(seed uint64) *Suite {
	g := smith.New(smith.BasicCatalog(), smith.Options{Seed: seed, Disable: smith.AllFeatures &^ smith.BasicFeatures, Postgres: true, Deterministic: true})
	s := &Suite{gen: g}
	var statistics []string
	for i := range 2 + s.intN(3) {
		t := g.NewTable()
		t.Name, t.Column("k").Name = "t"+strconv.Itoa(i), "pk"
		g.Schema.Tables = append(g.Schema.Tables, t)
		for _, stmt := range slices.Concat(g.CreateTable(t), g.LoadRows(t, s.intN(40))) {
			s.schema = append(s.schema, stmt.SQL)
		}
		if s.intN(100) < 60 {
			statistics = append(statistics, "CREATE STATISTICS s"+t.Name+" FROM "+t.Name)
		}
	}
	s.schema = append(s.schema, statistics...)
	return s
}

// Query returns a random query, and whether the order of its rows is defined.
func (s *Suite) Query(rng *rand.Rand) (sql string, ordered bool) {
	s.gen.Rand = rng
	q := s.gen.Query()
	return q.SQL, q.Ordered
}

// Basic runs the oracles over the schema of BasicSuite.
type Basic struct {
	Seed    uint64
	Queries int      // the number of comparisons
	Rules   []string // the names that optimizer_rules_off accepts
	Only    string   // the name of one oracle; "" for each in turn
}

// Run creates the schema and runs comparisons until one fails. It returns that failure or nil, and
// the number of comparisons run.
func (b Basic) Run(c Client) (*Finding, int, error) {
	s := BasicSuite(b.Seed)
	s.rules = b.Rules
	if loaded, failure, err := (Generated{Open: func() (Client, error) { return c, nil }}).load(s.schema); loaded == nil {
		return failure, 0, err
	}
	for n := range b.Queries {
		x, err := s.Comparison(s.gen.Rand, cmp.Or(b.Only, oracles[n%len(oracles)].name))
		if err != nil {
			return nil, n, err
		}
		res, err := x.Run(c)
		switch {
		case err != nil:
			return nil, n, err
		case res.Finding != nil:
			res.Finding.Schema = s.Schema()
			return res.Finding, n + 1, nil
		case res.Written != "":
			s.schema = append(s.schema, res.Written)
		}
	}
	return nil, b.Queries, nil
}
