package sqltest_test

import (
	"testing"
	"time"

	"simulacrum/cluster/sqltest"
	"simulacrum/db/kv"
	"simulacrum/sim/env"
)

// TestTemporaryTablesAfterCrash checks that the tables of a crashed gateway's session neither hide
// those of a later session with the same number, nor stay forever. A user without
// privileges on them must be able to cause their removal.
func TestTemporaryTablesAfterCrash(t *testing.T) {
	w := sqltest.New(t, 3)
	const countTables = "SELECT count(*) FROM pg_class WHERE relname = 'cart'"
	first := openGateway(t, w, 1, "")
	first.expect(t, "CREATE TABLE cart AS SELECT 'permanent' AS kind", "")
	first.expect(t, "CREATE TEMPORARY TABLE cart AS SELECT 'temporary' AS kind", "")
	first.expect(t, "CREATE VIEW private AS TABLE cart; CREATE USER ann; GRANT SELECT ON public.cart TO ann", "")
	w.Cluster.Crash("n2")
	w.Cluster.Start("n2")
	w.Do(func(task env.Task, _ env.Env, _ *kv.DB) error { return task.Sleep(15 * time.Second) })

	second, third := openGateway(t, w, 1, ""), openGateway(t, w, 1, "ann")
	second.expect(t, "TABLE cart", "kind: permanent")
	second.expect(t, "CREATE TEMPORARY TABLE cart AS SELECT 'new' AS kind", "")
	third.expect(t, "CREATE TEMPORARY TABLE other (k int)", "")
	w.DoAt(1, func(task env.Task, _ env.Env, _ *kv.DB) error {
		third.conn.Close(task)
		return nil
	})
	second.expect(t, "TABLE cart", "kind: new")
	second.expect(t, countTables, "count: 2")
}
