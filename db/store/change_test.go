package store

import (
	"strings"
	"testing"

	"simulacrum/db/kv"
)

// A request to change replicas is validated against the descriptor before its first step.
func TestChangeValidation(t *testing.T) {
	desc := &kv.RangeDescriptor{RangeID: 1, Generation: 5, NextReplicaID: 5}
	for i, typ := range []kv.ReplicaType{kv.VoterFull, kv.VoterFull, kv.NonVoter, kv.Learner} {
		id := i + 1
		desc.Replicas = append(desc.Replicas,
			kv.ReplicaDescriptor{NodeID: kv.NodeID(id), StoreID: kv.StoreID(id), ReplicaID: kv.ReplicaID(id), Type: typ})
	}
	type changes = []kv.ReplicaChange
	set := func(to kv.ReplicaRole, stores ...int) (all changes) {
		for _, id := range stores {
			all = append(all, kv.ReplicaChange{NodeID: kv.NodeID(id), StoreID: kv.StoreID(id), To: to})
		}
		return all
	}
	growTo := func(n int) (all changes) {
		for id := len(desc.Replicas) + 1; id <= n; id++ {
			all = append(all, set(kv.RoleNonVoter, id)...)
		}
		return all
	}
	for _, c := range []struct {
		name       string
		generation int64
		changes    changes
		kind       kv.ErrorKind
		message    string // empty if the request is valid
	}{
		{name: "no changes"},
		{name: "current generation", generation: 5, changes: set(kv.RoleVoter, 5)},
		{name: "one voter remains", changes: set(kv.RoleNone, 2, 3, 4)},
		{name: "all voters replaced", changes: append(set(kv.RoleNone, 1, 2), set(kv.RoleVoter, 5)...)},
		{name: "non-voter replaces the voters", changes: append(set(kv.RoleNone, 1, 2), set(kv.RoleVoter, 3)...)},
		{name: "replica limit reached", changes: growTo(kv.MaxReplicas)},

		{"old generation", 4, set(kv.RoleVoter, 5), kv.ConditionFailed, "generation 4"},
		{"future generation", 6, set(kv.RoleVoter, 5), kv.ConditionFailed, "generation 6"},
		{"no store ID", 0, changes{{NodeID: 5, To: kv.RoleVoter}}, kv.BadRequest, "no store"},
		{"no node ID", 0, changes{{StoreID: 5, To: kv.RoleVoter}}, kv.BadRequest, "no store"},
		{"duplicate store", 0, set(kv.RoleVoter, 5, 6, 5), kv.BadRequest, "s5 is named twice"},
		{"store on another node", 0, changes{{NodeID: 7, StoreID: 2, To: kv.RoleNone}}, kv.BadRequest, "s2 is not of n7"},
		{"all voters removed", 0, set(kv.RoleNone, 1, 2), kv.BadRequest, "nobody would vote"},
		{"all voters demoted", 0, set(kv.RoleNonVoter, 1, 2), kv.BadRequest, "nobody would vote"},
		{"all replicas removed", 0, set(kv.RoleNone, 1, 2, 3, 4), kv.BadRequest, "nobody would vote"},
		{"replica limit exceeded", 0, growTo(kv.MaxReplicas + 1), kv.BadRequest, "more than"},
	} {
		req := &kv.AdminChangeReplicasRequest{Generation: c.generation, Changes: c.changes}
		switch err := (&change{q: req, desc: desc}).check(); {
		case c.message == "" && err != nil:
			t.Errorf("%s: %v", c.name, err)
		case c.message != "" && (err == nil || err.Kind != c.kind || !strings.Contains(err.Message, c.message)):
			t.Errorf("%s: got %v, want %s with %q", c.name, err, c.kind, c.message)
		}
	}
}
