package store

import (
	"slices"
	"testing"
	"time"

	"simulacrum/db/kv"
	"simulacrum/sim/env"
)

// endlessChanges is a store whose replica changes reach an intermediate descriptor, and then time out.
type endlessChanges struct {
	*allocStore
	added kv.ReplicaType // of the new replica
}

// send implements placedRanges.
func (s *endlessChanges) send(t env.Task, id kv.RangeID, req kv.Request) *kv.Error {
	if _, ok := req.(*kv.AdminChangeReplicasRequest); !ok {
		return s.allocStore.send(t, id, req)
	}
	r := s.w.ranges[id-1]
	r.become(append(slices.Clone(r.desc.Replicas), kv.ReplicaDescriptor{NodeID: 6, StoreID: 6, ReplicaID: r.desc.NextReplicaID, Type: s.added}))
	_ = t.Sleep(time.Hour)
	return kv.Errorf(kv.Timeout, "the change is too slow")
}

func TestSlowStoreShedsLeaseDuringChange(t *testing.T) {
	for _, c := range []struct {
		name  string
		added kv.ReplicaType
	}{{"learner", kv.Learner}, {"joint configuration", kv.VoterIncoming}} {
		t.Run(c.name, func(t *testing.T) {
			s := &endlessChanges{newBusyLeaseholder(t, 1, 1, 2, 3).allocStore, c.added}
			s.a.ranges = s
			r := s.w.ranges[0]
			s.w.stores[2].live.Decommissioning = true
			s.w.run(3 * time.Second)
			if len(r.desc.Replicas) != 4 || r.lease != s.id() {
				t.Fatalf("s%d is not changing the replicas of %s", s.id(), r)
			}
			s.figures.Slow = true
			s.w.run(2 * time.Second)
			if r.lease == s.id() {
				t.Errorf("the slow store keeps the lease of %s", r)
			}
		})
	}
}
