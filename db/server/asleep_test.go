package server

import (
	"fmt"
	"testing"
	"time"

	"simulacrum/db/kv"
	"simulacrum/db/replica"
	"simulacrum/internal/host/soak"
	"simulacrum/sim/env"
)

// Nobody looks at the ranges that sleep. One that had grown too large when it went to sleep
// is divided all the same, also if its lease has run out meanwhile.
func TestLargeRangeIsDividedInItsSleep(t *testing.T) {
	soak.Slow(t)
	for epochs := range int64(2) {
		t.Run(fmt.Sprintf("epochs=%d", epochs), func(t *testing.T) { testLargeRange(t, epochs) })
	}
}

func testLargeRange(t *testing.T, epochs int64) {
	w := newWorld(t, map[string]int64{loudKnob: epochs, "raft.quiesce.ticks": 6, "range.max.bytes": 4 << 10, "range.split.interval": int64(time.Minute)}, nil)
	s := w.node(1).server
	s.env.Go("test", func(task env.Task) {
		for i := range 8 {
			if _, err := s.db.Put(task, dialogueKey(fmt.Sprintf("a%d", i)), make([]byte, 1<<10)); err != nil {
				t.Error(err)
			}
		}
	})
	look := func() (ranges int, asleep bool) {
		s.Store().VisitReplicas(func(r *replica.Replica) bool {
			if ranges++; r.RangeID() == kv.RangeID(2) {
				asleep = r.Quiesced()
			}
			return true
		})
		return ranges, asleep
	}
	before, _ := look()
	w.run(12 * time.Second)
	if now, asleep := look(); now != before || !asleep {
		t.Fatalf("%d ranges in place of %d, r2 asleep: %v\n%s", now, before, asleep, s.Store())
	}
	w.run(time.Minute)
	if now, _ := look(); now == before {
		t.Error("nobody has divided it")
	}
	w.wantProbes("store: range divided, since it was too large")
}
