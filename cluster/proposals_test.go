package cluster_test

import (
	"fmt"
	"testing"
	"time"

	"simulacrum/cluster/sqltest"
	"simulacrum/db/keys"
	"simulacrum/db/kv"
	"simulacrum/sim/env"
)

// TestProposalsWaitInOrder: when the leader has no room for more uncommitted entries, a small command does not pass a large one.
// The large one would be rejected for its lease index, and its copies would take the room that the range lacks.
func TestProposalsWaitInOrder(t *testing.T) {
	w := sqltest.Regions(t, 1, map[string]int64{"raft.uncommitted.bytes": 1024, "raft.repropose.ticks": 1, "raft.tick": int64(50 * time.Millisecond)})
	w.Do(func(task env.Task, e env.Env, db *kv.DB) error {
		done := make([]env.Promise[struct{}], 20)
		for i := range done {
			e.Go("writer", func(task env.Task) {
				var err error
				for n := 0; n < 5 && err == nil; n++ {
					_, err = db.Put(task, fmt.Appendf(keys.TablePrefix(1000), "%d", i), make([]byte, 10+i%2*600))
				}
				done[i].Resolve(struct{}{}, err)
			})
		}
		for i := range done {
			if _, err := done[i].Wait(task, "writers", -1); err != nil {
				return err
			}
		}
		return nil
	})
	if n := w.Sim.ProbeCount("replica: proposal proposed again"); n == 0 {
		t.Error("no proposal had to wait for room")
	}
	if n := w.Sim.ProbeCount("replica: proposal given a new lease index"); n > 0 {
		t.Errorf("%d proposals were passed by later ones", n)
	}
}
