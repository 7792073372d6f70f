package integration

import (
	"strings"
	"testing"
	"time"

	"simulacrum/cluster/sqltest"
	"simulacrum/db/kv"
	"simulacrum/sim/env"
)

// A statement waits for a row of a transaction that then changes the schema, for which the statement's
// lease must expire. The row is a duplicate only in the index that the change has replaced.
func TestErrorAfterEndOfLease(t *testing.T) {
	for change, want := range map[string]string{"TRUNCATE t": "", "CREATE TABLE other (k INT)": "23505"} {
		w := sqltest.With(t, 3, map[string]int64{"sql.online": 1, "sql.lease": int64(6 * time.Second)})
		got := "no answer"
		w.Do(func(task env.Task, e env.Env, _ *kv.DB) error {
			changer := session(t, task, w, 1)
			changer("CREATE TABLE t (k INT PRIMARY KEY, u INT UNIQUE)")
			e.Go("waiter", func(task env.Task) {
				waiter := talk(t, task, w)
				for range 3 { // its node takes a lease
					task.Sleep(2 * time.Second)
					waiter("SELECT * FROM t")
				}
				task.Sleep(2 * time.Second)
				got = waiter("INSERT INTO t VALUES (2, 1) ON CONFLICT (k) DO UPDATE SET u = 1")
			})
			task.Sleep(7 * time.Second)
			changer("BEGIN; INSERT INTO t VALUES (1, 1)")
			task.Sleep(2 * time.Second)
			changer(change + "; COMMIT")
			return task.Sleep(10 * time.Second)
		})
		if want == "" && strings.TrimSpace(got) != "INSERT 0 1" || !strings.Contains(got, want) {
			t.Errorf("after %s: got %s", change, got)
		}
	}
}
