package sql

import (
	"errors"
	"time"

	"simulacrum/internal/sqlgen/queries"
	"simulacrum/internal/sqlgen/repro"
	"simulacrum/sim/env"
	"simulacrum/workloads/driver"
)

// unlessStored returns a constructor that calls generated, unless the workload has a stored comparison.
// One client then runs that on the cluster.
func unlessStored(generated func(*driver.Base) (driver.Workload, error)) func(*driver.Base) (driver.Workload, error) {
	return func(b *driver.Base) (driver.Workload, error) {
		if b.Comparison == nil {
			return generated(b)
		}
		return newSolo(func() job { return job{} })(b)
	}
}

// newStoredJob returns a job that runs a stored comparison in memory or on the cluster.
func newStoredJob(s *repro.Stored, inMemory bool) job {
	j := job{steps: 1, noun: "stored comparison"}
	if inMemory {
		j.memory = func() (string, int) { return s.Region, s.BatchRows }
		j.step = func(t env.Task, c *driver.Client) (*queries.Finding, int, error) { return runStoredInMemory(t, c, s) }
		return j
	}
	started := false
	j.claim = time.Hour // another client could not continue it
	j.step = func(t env.Task, c *driver.Client) (*queries.Finding, int, error) {
		if started { // an interrupted attempt has left unknown contents, so the run is vacuous
			return nil, 0, nil
		}
		started = true
		db := autocommit{t, c}
		defer db.resetSession()
		variants := queries.StoredVariants(s, c.Rand)
		found, judged, err := queries.RunStored(db, variants[c.Rand.IntN(len(variants))])
		if !judged {
			return found, 0, err
		}
		return found, 1, err
	}
	return j
}

// runStoredInMemory runs each variant on a new database until one fails, and counts those that were judged.
func runStoredInMemory(t env.Task, c *driver.Client, s *repro.Stored) (_ *queries.Finding, count int, _ error) {
	databases, ok := c.KV.(memoryDatabases)
	if !ok {
		return nil, 0, errors.New("the workload needs clients with databases in memory")
	}
	for _, variant := range queries.StoredVariants(s, c.Rand) {
		found, judged, err := queries.RunStored(yielding{t, databases.OpenInMemory(s.Region, s.BatchRows)}, variant)
		if found != nil || err != nil {
			return found, count, err
		}
		if judged {
			count++
		}
	}
	return nil, count, nil
}
