package integration

import (
	"fmt"
	"testing"
	"time"

	"simulacrum/cluster/sqltest"
	"simulacrum/db/kv"
	"simulacrum/sim/env"
)

// firstStatementCalls returns the number of RPCs that a node makes for the first statements of some
// concurrent connections, when it has not read the descriptors yet.
func firstStatementCalls(t *testing.T, connections int) (calls int64) {
	w := sqltest.New(t, 3)
	w.Do(func(task env.Task, _ env.Env, _ *kv.DB) error {
		run := session(t, task, w, 0)
		for i := range 20 {
			run(fmt.Sprintf("CREATE TABLE t%d (k INT PRIMARY KEY)", i))
		}
		return nil
	})
	const gateway = 2
	w.DoAt(gateway, func(task env.Task, e env.Env, _ *kv.DB) error {
		server, done := w.Cluster.Nodes()[gateway].Server(), 0
		before := server.Counters().RPC.Calls
		for range connections {
			e.Go("connection", func(task env.Task) {
				session(t, task, w, gateway)("EXPLAIN SELECT * FROM t0")
				done++
			})
		}
		for done < connections {
			if err := task.Sleep(time.Millisecond); err != nil {
				return err
			}
		}
		calls = server.Counters().RPC.Calls - before
		return nil
	})
	return calls
}

// Each further connection reads the schema version. It would need a second call for the descriptors.
func TestConnectionsShareTheFirstDescriptorRead(t *testing.T) {
	const further = 20
	if extra := firstStatementCalls(t, 1+further) - firstStatementCalls(t, 1); extra > further*3/2 {
		t.Errorf("%d further connections made %d calls, want about one each", further, extra)
	}
}
