package integration

import (
	"strings"
	"testing"
	"time"

	"simulacrum/cluster/sqltest"
	"simulacrum/db/keys"
	"simulacrum/db/kv"
	"simulacrum/db/sql/conn"
	"simulacrum/sim/env"
)

// TestDroppedDataLeaves: what was dropped can be read as of the time before until the GC TTL has passed. Then nothing of it is left on any
// disk, and no job either.
func TestDroppedDataLeaves(t *testing.T) {
	w := sqltest.With(t, 3, map[string]int64{"sql.online": 1, "gc.ttl": int64(time.Minute), "gc.interval": int64(time.Hour)})
	left := func() (n int) {
		for _, node := range w.Cluster.Nodes() {
			it := node.Server().Engine().NewIter(keys.TablePrefix(52), keys.TablePrefix(60))
			for ok := it.First(); ok; ok = it.Next() {
				n++
			}
			it.Close()
		}
		return n
	}
	w.Do(func(task env.Task, _ env.Env, _ *kv.DB) error {
		c, err := w.Cluster.Nodes()[0].Server().SQL().Open(task, conn.Options{})
		if err != nil {
			return err
		}
		defer c.Close(task)
		ask := func(sql, want string) {
			t.Helper()
			var out strings.Builder
			if err := c.Query(task, sql, &printer{&out, nil}); err != nil {
				fail(&out, err)
			}
			if !strings.Contains(out.String(), want) {
				t.Errorf("%s gives %s, want %s", sql, out.String(), want)
			}
		}
		ask("CREATE TABLE t (k INT PRIMARY KEY, v INT, INDEX i (v)); INSERT INTO t SELECT i, i FROM generate_series(1, 300) AS g(i)", "INSERT 0 300")
		task.Sleep(2 * time.Second)
		ask("DROP INDEX t@i", "DROP INDEX")
		ask("DROP TABLE t", "DROP TABLE")
		task.Sleep(30 * time.Second)
		ask("SELECT count(*) FROM t AS OF SYSTEM TIME '-31s'", "\n  300\n")
		if n := left(); n < 3*600 {
			t.Errorf("only %d entries are left before the time has come", n)
		}
		task.Sleep(2 * time.Minute)
		if n := left(); n != 0 {
			t.Errorf("%d entries are left", n)
		}
		ask("SELECT count(*) FROM [SHOW JOBS] WHERE finished IS NULL", "\n  0\n")
		return nil
	})
}
