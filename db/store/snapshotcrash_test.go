package store

import (
	"bytes"
	"fmt"
	"strings"
	"testing"
	"time"

	"simulacrum/db/kv"
	"simulacrum/internal/host/soak"
	"simulacrum/sim"
	"simulacrum/sim/env"
)

// TestCrashAtEveryStepOfASnapshot claims: whether the sender or the receiver of a snapshot loses
// its power, and at whichever moment of it, the receiver has the same state as the others in the
// end, and nothing else is left on its disk.
func TestCrashAtEveryStepOfASnapshot(t *testing.T) {
	soak.Slow(t)
	steps := []env.Probe{probeSnapHalf, probeSnapStaged, "replica: snapshot installed, before sync"}
	seen := make([]int, len(steps)) // crashes by the last step that was reached
	const every = 500 * time.Microsecond
	for turn, sender := range []bool{true, false} {
		for at := time.Duration(0); at < 60*time.Millisecond; at += every {
			if !soak.Sampled(2*turn+int(at/every), 4) { // the victims take turns at every second moment
				continue
			}
			c := newCluster(t, 3, sim.Config{Seed: 1, Knobs: map[string]int64{"snapshot.chunk.bytes": 1 << 10, "snapshot.memory.bytes": 4 << 10,
				"snapshot.rate": 1 << 20, "raft.log.bytes": 1 << 10, "raft.log.keep.factor": 1}})
			c.do(put("a", "1"))
			n := c.node(c.leader().id%3 + 1)
			n.kill(true)
			for i := range 40 {
				c.do(put(fmt.Sprintf("k%02d", i), strings.Repeat("x", 1000)))
			}
			c.run(3 * time.Second) // the log is truncated
			n.start(false)
			n.await()
			c.until(10*time.Second, func() bool { return c.sim.ProbeCount(steps[0]) > 0 })
			c.run(at)
			for i := len(steps) - 1; i >= 0; i-- {
				if c.sim.ProbeCount(steps[i]) > 0 {
					seen[i]++
					break
				}
			}
			victim := n
			if sender {
				victim = c.leader()
			}
			victim.kill(true)
			c.run(50 * time.Millisecond)
			victim.start(false)
			victim.await()
			c.do(put("b", "2"))
			for range 60 { // comparing costs more than running
				if c.run(time.Second); c.leader() != nil && bytes.Equal(stateOf(t, n), stateOf(t, c.leader())) {
					break
				}
			}
			if c.leader() == nil || !bytes.Equal(stateOf(t, n), stateOf(t, c.leader())) {
				t.Fatalf("sender %t, after %s: n%d is not like the others", sender, at, n.id)
			}
			c.run(15 * time.Second) // who has half of one drops it after snapshot.idle
			files, err := n.fs.List("data")
			if err != nil {
				t.Fatal(err)
			}
			for _, f := range files {
				if strings.HasSuffix(f, ".sst") && !strings.Contains(n.engine.String(), f) {
					t.Errorf("sender %t, after %s: %s is left of n%d's disk\n%s", sender, at, f, n.id, n.engine)
				}
			}
		}
	}
	for i, n := range seen {
		if n == 0 {
			t.Errorf("no crash after %q: %v", steps[i], seen)
		}
	}
}

// stateOf is what a node's replica of the first range holds, with the index up to which it has.
func stateOf(t *testing.T, n *node) []byte {
	if n == nil {
		return nil
	}
	r := n.store.Replica(1)
	rd := r.NewSnapshot(kv.ReplicaDescriptor{})
	defer rd.Close()
	data, last, err := rd.Next(1 << 30)
	if err != nil || !last {
		t.Fatal(err, last)
	}
	return data
}
