package scenarios

import (
	"testing"
	"time"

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
	longest := func(h *history.History) (d time.Duration) {
		for _, op := range h.Ops {
			if op.Return != history.Never && op.Purpose == history.ForWorkload {
				d = max(d, time.Duration(op.Return-op.Call))
			}
		}
		return d
	}
	h := x.life.Recorder.History()
	if took, waited := longest(h), longest(x.waits(h)); took < 10*time.Second || waited > 5*time.Second {
		t.Errorf("the longest operation took %v, and the longest wait %v", took, waited)
	}
}
