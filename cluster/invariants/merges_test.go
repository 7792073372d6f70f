package invariants

import (
	"testing"

	"simulacrum/db/kv"
)

func TestMergeWaitsForEveryReplica(t *testing.T) {
	replicas := []kv.ReplicaDescriptor{{ReplicaID: 1}}
	m := &kv.MergeTrigger{Left: kv.RangeDescriptor{RangeID: 1, Replicas: replicas}, Right: kv.RangeDescriptor{RangeID: 2, Replicas: replicas}}
	m.Subsumed.LeaseIndex = 7
	left, right := identity{1, 1}, identity{2, 1}
	for name, applied := range map[string]appliedWrites{
		"ready":           {left: {}, right: {leaseIndex: 7, seq: 100}},
		"no left replica": {right: {leaseIndex: 7, seq: 100}},
		"behind":          {left: {}, right: {leaseIndex: 6, seq: 90}},
		"not synced":      {left: {}, right: {leaseIndex: 7, seq: 101}},
	} {
		problem := applied.unreadyFor(m, func(kv.ReplicaDescriptor) uint64 { return 100 })
		if (problem == "") != (name == "ready") {
			t.Errorf("%s: got %q", name, problem)
		}
	}
}
