package integration

import (
	"strings"
	"testing"
	"time"

	"simulacrum/cluster/sqltest"
	"simulacrum/db/sql/conn"
	"simulacrum/db/sql/flow"
	"simulacrum/internal/host/soak"
	"simulacrum/nemesis"
	"simulacrum/sim/env"
)

// An interrupted part fails a query whose client has seen rows, so a lasting cut must interrupt none.
func TestDistributedQueryAvoidsCutLink(t *testing.T) {
	soak.Slow(t)
	distributed(t, func(task env.Task, w *sqltest.World, _ *conn.Conn, ask func(string) string) error {
		const q = "SELECT count(*), sum(a.k), sum(b.k) FROM t AS a FULL HASH JOIN t AS b ON a.x = b.x"
		ask("SET distsql = off")
		want := ask(q)
		ask("SET distsql = always")
		for _, from := range []string{"n2", "n1"} { // between two parts, and from the gateway
			cut := w.Cluster.Cut([]string{from}, []string{"n3"}, nemesis.Drop)
			task.Sleep(2 * time.Second)
			if plan := ask("EXPLAIN (DISTSQL) " + q); !strings.Contains(plan, "exchange by hash") || !strings.Contains(plan, "n3") {
				t.Errorf("the plan exchanges no rows with n3:\n%s", plan)
			}
			got := ask(q)
			if interrupted := w.Sim.ProbeCount(flow.ProbeInterrupted); got != want || interrupted > 0 {
				t.Errorf("%s is cut off from n3: %d parts were interrupted; got\n%s\nwant\n%s", from, interrupted, got, want)
			}
			cut.Heal()
			task.Sleep(5 * time.Second)
		}
		return nil
	})
}
