package integration

import (
	"testing"
	"time"

	"simulacrum/cluster/sqltest"
)

func TestDescriptorLeasesSkipCommitWait(t *testing.T) {
	w := sqltest.With(t, 3, map[string]int64{"txn.commit_wait": 1})
	s := openSession(t, w, 0)
	s.run("CREATE TABLE t (k INT PRIMARY KEY, v INT)")
	w.Sleep(10 * time.Second) // gossip, which carries the request for the leases, is paced while the cluster starts
	openSession(t, w, 2).holdLease()
	s.run("BEGIN")
	start := w.Sim.Now()
	s.run("CREATE INDEX i ON t (v)")
	const commitWait = 500 * time.Millisecond // the maximum clock offset
	if took := w.Sim.Now().Sub(start); took >= commitWait {
		t.Errorf("taking back the leases took %v", took)
	}
}
