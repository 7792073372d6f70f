package scenarios

import (
	"testing"
	"time"

	"simulacrum/checker"
	"simulacrum/checker/history"
)

// The time for which a client has vanished in a transaction is no wait for the database.
func TestAbsenceIsNoWait(t *testing.T) {
	s, err := Parse(`name = "absent"
duration = "90s"
workload = {name = "registers", think = "1s", client-timeout = "30s", txn = {vanish = 1000, away = "10s", long = 0}}
topology = {ranges = 1, replicas = 1, region = [{name = "here", nodes = 1, clients = 1}]}`)
	if err != nil {
		t.Fatal(err)
	}
	x := laidOut(t, s, Options{})
	x.life.Work()
	var took, waited int64
	checker.Waits(x.life.Recorder.History(), 0, func(op *history.Op, waits []checker.Wait) {
		if op.Return != history.Never && op.Purpose == history.ForWorkload {
			took = max(took, op.Return-op.Call)
			for _, w := range waits {
				waited = max(waited, w.Length())
			}
		}
	})
	if time.Duration(took) < 10*time.Second || time.Duration(waited) > 5*time.Second {
		t.Errorf("the longest operation took %v, and the longest wait %v", time.Duration(took), time.Duration(waited))
	}
}
