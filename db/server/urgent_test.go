package server

import (
	"fmt"
	"math/rand/v2"
	"testing"
	"time"

	"simulacrum/db/kv"
	"simulacrum/db/rpc"
	"simulacrum/db/rules"
	"simulacrum/internal/host/soak"
	"simulacrum/sim/env"
	"simulacrum/sim/network"
)

// putMany writes values of a size to r2 in parallel, and waits for them.
func putMany(w *world, gateway kv.NodeID, count, size int) {
	value := make([]byte, size)
	_, _ = rand.NewChaCha8([32]byte{}).Read(value)
	eachKey(w, gateway, count, func(i int) kv.Request { return &kv.PutRequest{Key: dialogueKey(fmt.Sprint("a", i)), Value: value} })
}

// eachKey sends count requests in parallel, and waits until they have succeeded.
func eachKey(w *world, gateway kv.NodeID, count int, request func(i int) kv.Request) {
	n, left := w.node(gateway), count
	var failure *kv.Error
	for i := range count {
		n.proc.Go("bulk", func(t env.Task) {
			br := n.server.router.Send(t, &kv.BatchRequest{Header: kv.Header{Deadline: time.Minute}, Requests: []kv.Request{request(i)}})
			if br.Err != nil {
				failure = br.Err
			}
			left--
		})
	}
	w.until(2*time.Minute, "the requests do not end", func() bool { return left == 0 })
	if failure != nil {
		w.tb.Error(failure)
	}
}

// Each kind of traffic fills the links of n1, which leads all ranges, for longer than any failure detector waits.
func TestBulkTrafficSparesHeartbeats(t *testing.T) {
	soak.Slow(t)
	for _, test := range []struct {
		name      string
		bandwidth int64
		traffic   func(w *world)
	}{
		{"log entries", 1 << 20, func(w *world) { putMany(w, 1, 28, 256<<10) }},
		{"large batches", 1 << 20, func(w *world) { putMany(w, 4, 28, 256<<10) }},
		{"large responses", 1 << 20, func(w *world) {
			eachKey(w, 2, 42, func(int) kv.Request { return &kv.ScanRequest{Key: dialogueKey("a1"), EndKey: dialogueKey("a2")} })
		}},
		{"snapshot", 100_000, func(w *world) {
			eachKey(w, 1, 1, func(int) kv.Request {
				return &kv.AdminChangeReplicasRequest{Key: dialogueKey("a"), Changes: []kv.ReplicaChange{{NodeID: 4, StoreID: 4, To: kv.RoleVoter}}}
			})
		}},
	} {
		t.Run(test.name, func(t *testing.T) {
			w := newWorld(t, map[string]int64{loudKnob: 1, "lease.duration": int64(time.Second), "kvclient.read_attempt": int64(time.Minute)}, nil)
			w.lease(1, 1)
			w.lease(3, 1)
			putMany(w, 1, 64, 16<<10)
			all := []string{"n1", "n2", "n3", "n4", "n5"}
			w.net.Degrade(all, all, network.LinkFault{Bandwidth: test.bandwidth})
			state := func() string {
				s := fmt.Sprintf("%d ended promises, %d ping time-outs, terms", w.sim.ProbeCount(rules.SupportEnded), w.sim.ProbeCount(rpc.ProbePingTimeout))
				for _, d := range w.descs {
					s += fmt.Sprint(" ", w.node(2).server.Replica(d.RangeID).State().AppliedTerm)
				}
				return s
			}
			before, began := state(), w.sim.Now()
			test.traffic(w)
			if took := w.sim.Now().Sub(began); took < 6*time.Second {
				t.Errorf("the traffic lasted only %s", took)
			}
			if after := state(); after != before {
				t.Errorf("before: %s\nafter:  %s", before, after)
			}
		})
	}
}
