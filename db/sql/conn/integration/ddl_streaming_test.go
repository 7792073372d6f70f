package integration

import (
	"strings"
	"testing"

	"simulacrum/cluster/sqltest"
	"simulacrum/db/kv"
	"simulacrum/sim/env"
)

// The first step of a job waits for older leases by an automatic retry, which is impossible once
// results have reached the client.
func TestSchemaChangeAfterStreamedResults(t *testing.T) {
	w := sqltest.With(t, 3, map[string]int64{"sql.online": 1, "sql.results.buffer.bytes": 64})
	w.Do(func(task env.Task, _ env.Env, _ *kv.DB) error {
		run := session(t, task, w, 0)
		run("CREATE TABLE t (k INT PRIMARY KEY)")
		run("SET application_name = '" + strings.Repeat("a", 60) + "'")
		run("SHOW application_name; ALTER TABLE t ADD COLUMN b INT")
		run("SELECT b FROM t")
		return nil
	})
}
