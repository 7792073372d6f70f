package integration

import (
	"testing"
	"time"

	"simulacrum/cluster/sqltest"
)

func TestTableWithFiveReplicasSurvivesTwoCrashes(t *testing.T) {
	w := sqltest.New(t, 5)
	s := openSession(t, w, 4)
	s.run("CREATE TABLE t (k INT PRIMARY KEY); ALTER TABLE t CONFIGURE ZONE USING num_replicas = 5")
	w.Sleep(15 * time.Second)
	// These nodes are a majority of the first range's initial voters.
	w.Cluster.Crash("n1")
	w.Cluster.Crash("n2")
	w.Sim.RunUntil(w.Sim.Now().Add(15 * time.Second))
	s.expect("INSERT INTO t VALUES (1)", "INSERT 0 1")
}
