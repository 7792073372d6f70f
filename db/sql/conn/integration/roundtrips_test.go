package integration

import (
	"strings"
	"testing"

	"simulacrum/cluster/sqltest"
	"simulacrum/db/kv"
	"simulacrum/db/sql/conn"
	"simulacrum/db/sql/types"
	"simulacrum/sim/env"
)

// A statement that changes one row waits for one round of consensus: it commits in one phase if it
// writes to one range, and otherwise in parallel with its writes, also if it deletes index entries.
func TestWritesOfOneRowTakeOneRoundOfConsensus(t *testing.T) {
	w := sqltest.With(t, 1, nil)
	gateway := w.Cluster.Nodes()[0].Server()
	var c *conn.Conn
	w.Do(func(task env.Task, _ env.Env, _ *kv.DB) (err error) {
		c, err = gateway.SQL().Open(task, conn.Options{})
		return err
	})
	f := types.DefaultFormat()
	do := func(sql string) {
		t.Helper()
		out := &printer{out: new(strings.Builder), format: &f}
		w.Do(func(task env.Task, _ env.Env, _ *kv.DB) error { return c.Query(task, sql, out) })
	}
	do("CREATE TABLE t (k INT PRIMARY KEY, plain INT, indexed INT, tags INT[], INDEX i (indexed), INVERTED INDEX (tags))")
	do("ALTER TABLE t SPLIT AT VALUES (100)") // the indexes follow the rows, in the second range
	do("INSERT INTO t VALUES (1, 0, 0, ARRAY[0])")
	for _, test := range []struct {
		sql                string
		onePhase, parallel int64
	}{
		{"UPDATE t SET plain = 1 WHERE k = 1", 1, 0},
		{"UPDATE t SET indexed = 1 WHERE k = 1", 0, 1},
		{"UPDATE t SET tags = ARRAY[1] WHERE k = 1", 0, 1},
		{"DELETE FROM t WHERE k = 1", 0, 1},
	} {
		before := gateway.Counters().Txns
		do(test.sql)
		after := gateway.Counters().Txns
		if onePhase, parallel := after.OnePhase-before.OnePhase, after.Parallel-before.Parallel; onePhase != test.onePhase || parallel != test.parallel {
			t.Errorf("%s: %d commits in one phase and %d in parallel, want %d and %d", test.sql, onePhase, parallel, test.onePhase, test.parallel)
		}
	}
}
