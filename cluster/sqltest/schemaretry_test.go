package sqltest_test

import (
	"fmt"
	"testing"
	"time"

	"simulacrum/cluster/sqltest"
	"simulacrum/sim"
	"simulacrum/sim/env"
)

// With weak levels, and AS OF SYSTEM TIME, descriptors are read in a separate transaction. After a failed
// commit, that must not wait for the intents that the previous attempt has written to the catalog.
func TestRetriedCatalogWriteDoesNotWaitForItself(t *testing.T) {
	writes := []string{"ANALYZE t", "CREATE STATISTICS s FROM t AS OF SYSTEM TIME '-1us'", "ALTER TABLE t ADD n int", "TRUNCATE t"}
	for i, start := range []func(testing.TB, int) *sqltest.World{sqltest.New, sqltest.ReadCommitted} {
		for _, query := range []string{"%s", "TABLE t; %s", "BEGIN; %s; COMMIT"} {
			for _, write := range writes {
				w := start(t, 1)
				g := openGateway(t, w, 0, "")
				g.expect(t, "CREATE TABLE t (k int PRIMARY KEY); SET statement_timeout = '10s'", "")
				w.Sleep(time.Second)
				sql, began, retried := fmt.Sprintf(query, write), w.Sim.Now(), failNextCommit(w)
				_, err := g.run(sql)
				if took := time.Duration(w.Sim.Now() - began); err != nil || !*retried || took > 5*time.Second {
					t.Errorf("cluster %d: %s\nreturned %v after %s; retried: %t", i, sql, err, took, *retried)
				}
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

func TestHistoricalStatisticsDoNotWaitForTheirOwnTransaction(t *testing.T) {
	g := openGateway(t, sqltest.New(t, 1), 0, "")
	g.expect(t, "CREATE TABLE t (k int PRIMARY KEY); SET statement_timeout = '10s'", "")
	g.expect(t, "BEGIN; ANALYZE t; SELECT pg_sleep(1); CREATE STATISTICS s FROM t AS OF SYSTEM TIME '-1us'", "error 55P03")
}

// force_retry measures from the first attempt, although each attempt to change the catalog is a new transaction.
func TestForcedRetryOfCatalogWriteEnds(t *testing.T) {
	for _, start := range []func(testing.TB, int) *sqltest.World{sqltest.New, sqltest.ReadCommitted} {
		g := openGateway(t, start(t, 1), 0, "")
		g.expect(t, "CREATE TABLE t (k int PRIMARY KEY); SET statement_timeout = '30s'", "")
		for _, write := range []string{"ANALYZE t", "CREATE TABLE u (k int)"} {
			if _, err := g.run(write + "; SELECT crdb_internal.force_retry('2s')"); err != nil {
				t.Errorf("after %s: %v", write, err)
			}
		}
	}
}
