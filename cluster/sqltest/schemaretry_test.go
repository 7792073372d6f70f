package sqltest_test

import (
	"fmt"
	"testing"
	"time"

	"simulacrum/cluster/sqltest"
	"simulacrum/sim"
	"simulacrum/sim/env"
)

// With weak levels, descriptors are read in a separate transaction. After a failed commit, that must
// not wait for the intents that the previous attempt has written to the catalog.
func TestRetriedCatalogWriteDoesNotWaitForItself(t *testing.T) {
	for _, query := range []string{"%s", "TABLE t; %s", "BEGIN; %s; COMMIT"} {
		for _, write := range []string{"ANALYZE t", "ALTER TABLE t ADD n int", "TRUNCATE t"} {
			w := sqltest.ReadCommitted(t, 1)
			g := openGateway(t, w, 0, "")
			g.expect(t, "CREATE TABLE t (k int PRIMARY KEY)", "")
			sql, start, retried := fmt.Sprintf(query, write), w.Sim.Now(), failNextCommit(w)
			_, err := g.run(sql)
			if took := time.Duration(w.Sim.Now() - start); err != nil || !*retried || took > 5*time.Second {
				t.Errorf("%s\nreturned %v after %s; retried: %t", sql, err, took, *retried)
			}
		}
	}
}

// failNextCommit forces a retry of the next SQL transaction that commits on n1.
func failNextCommit(w *sqltest.World) (failed *bool) {
	failed = new(bool)
	w.Sim.OnProbe(func(_ *sim.Proc, name env.Probe, _ int64) {
		if name == "sql: before the commit" && !*failed {
			*failed = true
			fault := w.Cluster.Buggify("n1", env.BuggifyPrefix+"retry-error", 1_000_000)
			w.Sim.Schedule(0, "heal", fault.Heal)
		}
	})
	return failed
}
