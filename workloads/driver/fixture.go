package driver

import (
	"errors"
	"iter"
	"math/rand/v2"
)

// Fixture describes a workload's initial tables, so that a cluster can start with them in its stores.
type Fixture struct {
	// Name identifies the rows: fixtures with the same Name and Schema are built only once.
	Name string
	// Schema holds the statements that create and split the tables.
	Schema []string
	// Rows yields the name of a table and a row for it. A row is written as in a VALUES clause, with a
	// number, a quoted string, NULL or now() for each column: (1, 'a', NULL). The rows depend only on
	// Name and r.
	Rows func(r *rand.Rand) iter.Seq2[string, string]
}

// FixtureScript is a Script whose initial data can be a fixture. With Params.Preloaded its Setup
// neither creates nor loads tables.
type FixtureScript interface {
	// Fixture returns the tables, or an error if the parameters do not allow a fixture.
	Fixture() (Fixture, error)
}

// FixtureOf returns the fixture of a workload, or an error if it has none.
func FixtureOf(w Workload) (Fixture, error) {
	if x, ok := w.(*Transactional); ok {
		if s, ok := x.Script.(FixtureScript); ok {
			return s.Fixture()
		}
	}
	return Fixture{}, errors.New("the workload " + w.Name() + " has no fixture: only tpcc, sysbench and ycsb do")
}
