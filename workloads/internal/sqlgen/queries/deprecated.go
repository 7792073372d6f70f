package queries

import (
	"math/rand/v2"
	"slices"
	"strconv"

	"simulacrum/workloads/internal/sqlgen/smith"
)

// Options configure Run and Suite.Judge.
type Options struct {
	Seed    uint64
	Queries int      // comparisons over one schema
	Rules   []string // the names that optimizer_rules_off accepts
	Only    string   // the name of one oracle; "" for all
}

// NewSuite returns a suite that needs no catalog. Its tables t0, t1, ... have a column pk, and its
// statements are valid in PostgreSQL.
//
// Deprecated: Use GenerateSuite, which covers the whole language.
func NewSuite(seed uint64) *Suite {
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

// Judge runs one comparison of the n-th oracle, or of Options.Only, and returns its failure or nil.
//
// Deprecated: Use Suite.Comparison.
func (s *Suite) Judge(c Client, rng *rand.Rand, n int, o Options) (*Finding, error) {
	name := o.Only
	if s.rules = o.Rules; name == "" {
		name = oracles[n%len(oracles)].name
	}
	x, err := s.Comparison(rng, name)
	if err != nil {
		return nil, err
	}
	res, err := x.Run(c)
	if res.Finding != nil {
		res.Finding.Schema = s.Schema()
	} else if res.Written != "" {
		s.schema = append(s.schema, res.Written)
	}
	return res.Finding, err
}

// Query returns a random query, and whether the order of its rows is defined.
//
// Deprecated: Use smith.Generator.Query.
func (s *Suite) Query(rng *rand.Rand) (sql string, ordered bool) {
	s.gen.Rand = rng
	q := s.gen.Query()
	return q.SQL, q.Ordered
}

// Write returns a random write that violates no constraint of a suite from NewSuite.
//
// Deprecated: Use Suite.DML.
func (s *Suite) Write(rng *rand.Rand) string {
	s.gen.Rand = rng
	t := s.table()
	c, where := t.Columns[s.intN(len(t.Columns))], " WHERE pk = "+strconv.Itoa(s.intN(40))
	inKey := slices.ContainsFunc(append([]*smith.Index{{Columns: t.PrimaryKey, Unique: true}}, t.Indexes...), func(x *smith.Index) bool { return x.Unique && x.Uses(c) })
	if inKey || s.intN(4) == 0 {
		return "DELETE FROM " + t.Name + where
	}
	return "UPDATE " + t.Name + " SET " + c.Name + " = " + s.gen.Value(c) + where
}

// Run creates the schema of NewSuite and runs comparisons over it. It returns the first failure or
// nil, and the number of comparisons run.
//
// Deprecated: Use Generated, or GenerateSuite for a cluster.
func Run(c Client, o Options) (*Finding, int, error) {
	s := NewSuite(o.Seed)
	if loaded, failure, err := (Generated{Open: func() (Client, error) { return c, nil }}).load(s.schema); loaded == nil {
		return failure, 0, err
	}
	for n := range o.Queries {
		f, err := s.Judge(c, s.gen.Rand, n, o)
		if err != nil {
			return nil, n, err
		}
		if f != nil {
			return f, n + 1, nil
		}
	}
	return nil, o.Queries, nil
}
