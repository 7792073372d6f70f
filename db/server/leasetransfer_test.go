package server

import (
	"testing"
	"time"

	"simulacrum/db/kv"
	"simulacrum/db/liveness"
	"simulacrum/sim/env"
	"simulacrum/sim/network"
)

// runClient runs fn as a task of n, and fails the test if fn returns an error or does not finish.
func (n *node) runClient(fn func(task env.Task) error) {
	n.w.tb.Helper()
	var err error
	client := n.proc.Go("client", func(task env.Task) { err = fn(task) })
	n.w.until(time.Minute, "the client does not finish", client.Done)
	for _, f := range n.w.sim.Findings() {
		n.w.tb.Fatal(f.String())
	}
	if err != nil {
		n.w.tb.Fatal(err)
	}
}

// A transferred epoch lease ends with its holder's epoch, even if the holder has applied no command
// since the transfer. Otherwise a partitioned holder serves stale reads after another replica has
// acquired the lease.
func TestTransferredLeaseEndsWithEpoch(t *testing.T) {
	const leaseDuration = 20 * time.Second
	w := newWorld(t, map[string]int64{"lease.epoch": 1, "lease.duration": int64(leaseDuration)}, nil)
	n1, n2, key := w.node(1), w.node(2), dialogueKey("a")
	n1.runClient(func(task env.Task) error {
		if _, err := n1.db.Put(task, key, []byte("old")); err != nil {
			return err
		}
		_, err := n1.db.Batch(task, kv.Header{}, &kv.TransferLeaseRequest{Key: key, Target: 2})
		return err
	})
	target := n2.server.Store().Replica(2)
	w.until(time.Second, "n2 does not get the lease", target.HoldsLease)
	transferred := target.State().Lease

	others := []string{"n1", "n3", "n4", "n5"}
	w.net.Cut([]string{"n2"}, others, network.Drop)
	w.net.Cut(others, []string{"n2"}, network.Drop)
	n2.machine.Pause()     // or its heartbeats would fail, and it would revoke the lease itself
	w.run(8 * time.Second) // until n2's liveness record has expired
	n1.runClient(func(task env.Task) error {
		_, err := n1.db.Put(task, key, []byte("new"))
		return err
	})
	w.wantProbes(liveness.ProbeEpochRaised)
	if end := transferred.Start.Add(leaseDuration - maxOffset); end.Less(n2.server.clock.Present()) {
		t.Fatalf("the takeover was too slow: an expiration lease would have ended too, at %s", end)
	}

	var br *kv.BatchResponse
	n2.machine.Resume()
	n2.runClient(func(task env.Task) error {
		task.SetDeadline(n2.proc.Mono() + time.Second)
		br = target.Send(task, &kv.BatchRequest{Header: kv.Header{RangeID: 2}, Requests: []kv.Request{&kv.GetRequest{Key: key}}})
		return nil
	})
	if br.Err == nil {
		t.Fatalf("n2 read %q under %s after another leaseholder wrote \"new\"", br.Responses[0].(*kv.GetResponse).Value, transferred)
	}
	if br.Err.Kind != kv.NotLeaseholder && br.Err.Kind != kv.Timeout {
		t.Errorf("got %v, want a redirect or a timeout while n2 waits for a lease", br.Err)
	}
}
