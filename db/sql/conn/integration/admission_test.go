package integration

import (
	"testing"

	"simulacrum/cluster/sqltest"
	"simulacrum/db/kv"
	"simulacrum/sim/env"
)

// Each transaction passes admission control once, whether or not it starts with BEGIN.
func TestTransactionsAreAdmittedOnce(t *testing.T) {
	w := sqltest.New(t, 1)
	w.Do(func(task env.Task, _ env.Env, _ *kv.DB) error {
		run, server := session(t, task, w, 0), w.Cluster.Nodes()[0].Server()
		for _, statements := range [][]string{{"SELECT 1"}, {"BEGIN", "SELECT 1", "SELECT 2", "COMMIT"}} {
			before := server.Counters().Admission.Admitted
			for _, sql := range statements {
				run(sql)
			}
			if n := server.Counters().Admission.Admitted - before; n != 1 {
				t.Errorf("%q was admitted %d times", statements, n)
			}
		}
		return nil
	})
}
