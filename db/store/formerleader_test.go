package store

import (
	"testing"
	"time"
)

// The only other voter lacks an entry, so only the former leader can be elected.
func TestFormerLeaderWithNewestLogDoesNotWait(t *testing.T) {
	r := newRules(t, 3, map[string]int64{"raft.quiesce.ticks": 1000, "raft.election.ticks": 10})
	former, set := r.at, r.at.store.rcfg.Tunables
	leads := former.store.Replica(1).IsLeader
	r.follower().kill(false)
	r.isolate(former, true)
	former.send(0, put("a", "1"))
	r.until(time.Minute, func() bool { return !leads() })
	r.isolate(former, false)
	r.until(time.Duration(2*set.ElectionTicks+3)*set.Tick, leads)
}
