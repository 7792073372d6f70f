package adversary

import (
	"slices"

	"simulacrum/db/keys"
	"simulacrum/db/kv"
	"simulacrum/db/replica"
	"simulacrum/db/server"
	"simulacrum/nemesis"
	"simulacrum/sim/env"
)

// buildBacklog changes a range several times while one node receives neither its entries nor any
// snapshots, and then delivers all at once. The node applies several changes in one batch, or gets
// snapshots of different ages together. Unlike in lag, it need not have a replica at first.
func (x *Test) buildBacklog(t env.Task, at target) {
	id := x.splittableRange(t, at)
	leader := x.leaderOf(id)
	if leader == 0 {
		return
	}
	node := x.drawOtherNode(leader)
	if x.chance(25) { // in a small cluster, few nodes lack a replica by themselves
		x.requestRole(t, x.keyIn(x.replica(leader, id).Desc()), node, kv.RoleNone)
	}
	merges := x.replica(node, id) != nil && x.chance(50)
	if merges {
		x.prepareMerge(t, id, node)
	}
	m := x.machine(node)
	x.log("n%d gets a backlog of r%d", node, id)
	x.lagged = true
	snapshots := x.Cluster.Intercept(m.Name(), snapshotMessage, nemesis.Hold)
	appends := m.Intercept(appendMessage, x.chance(50)).OnlyRange(int64(id))
	if x.replica(node, id) == nil {
		x.changeRole(t, id, node)
	}
	if merges {
		x.runOperation(t, id, x.mergeOperation())
	}
	changes := []func(){
		func() { x.changeRole(t, id, node) },
		func() { x.changeRole(t, id, x.drawOtherNode(node)) },
		func() { x.runOperation(t, id, x.splitOperation()) },
		func() {
			x.runOperation(t, id, x.drawOperation(laggingOperations))
		},
	}
	for _, i := range x.rng.Perm(len(changes))[:2+x.rng.IntN(len(changes)-1)] {
		changes[i]()
	}
	_ = t.Sleep(x.duration(requestLimit)) // new ranges elect leaders, which add to the backlog
	if x.chance(50) {
		// Nothing that the backlog causes is then durable before the rest of it arrives.
		x.healAfter(x.duration(requestLimit), x.stallDisksOf(node).Heal)
	}
	snapshots.Heal()
	appends.Heal()
}

// prepareMerge splits a range, so that its neighbour has replicas on the same stores, as a merge requires.
// It mostly gives the neighbour's lease to a node; see leaseNeighbor.
func (x *Test) prepareMerge(t env.Task, id kv.RangeID, node kv.NodeID) {
	x.runOperation(t, id, x.splitOperation())
	_ = t.Sleep(requestLimit / 10) // the neighbour elects a leader
	if x.chance(75) {
		x.leaseNeighbor(t, target{node: x.leaderOf(id), rangeID: id}, node)
	}
}

func (x *Test) drawOtherNode(node kv.NodeID) kv.NodeID {
	n := len(x.Machines)
	return kv.NodeID(1 + (int(node)+x.rng.IntN(n-1))%n)
}

// leaderReplica returns the replica that considers itself the leader of a range, or nil.
func (x *Test) leaderReplica(id kv.RangeID) *replica.Replica { return x.replica(x.leaderOf(id), id) }

// leaders returns the leaders of the ranges that overlap a span.
func (x *Test) leaders(span keys.Span) (all []*replica.Replica) {
	for i := range x.Machines {
		if s := x.Cluster.ServerOf(kv.NodeID(i + 1)); s != nil {
			s.VisitReplicas(func(r *replica.Replica) bool {
				if r.IsLeader() && r.Desc().Span().Overlaps(span) {
					all = append(all, r)
				}
				return true
			})
		}
	}
	return all
}

// splitKeys returns the test's keys at which a range can be split.
func (x *Test) splitKeys(d *kv.RangeDescriptor) []keys.Key {
	return slices.DeleteFunc(slices.Clone(x.model.keys), func(k keys.Key) bool { return !d.ContainsKey(k) || k.Equal(d.StartKey) })
}

// splitOperation returns a split that avoids the range's start key, where it would have no effect.
func (x *Test) splitOperation() operation {
	return operation{"split", func(t env.Task, s *server.Server, r *replica.Replica) {
		if candidates := x.splitKeys(r.Desc()); len(candidates) > 0 {
			k := oneOf(x, candidates...)
			_, _ = s.DB().Batch(t, kv.Header{Deadline: maxHold}, &kv.AdminSplitRequest{Key: k, SplitKey: k})
		}
	}}
}

// splittableRange returns a range that can still be split, or else tries to merge the target's. Splits
// succeed more often than merges, so each key soon has a range of its own.
func (x *Test) splittableRange(t env.Task, at target) kv.RangeID {
	candidates := slices.DeleteFunc(x.leaders(keySpan()), func(r *replica.Replica) bool { return len(x.splitKeys(r.Desc())) == 0 })
	if len(candidates) > 0 {
		return oneOf(x, candidates...).RangeID()
	}
	x.cause(t, "merge", at, catchUpLimit)
	return at.rangeID
}

// changeRole asks for another role of a node in a range. A node without a replica gets one.
func (x *Test) changeRole(t env.Task, id kv.RangeID, node kv.NodeID) {
	r := x.leaderReplica(id)
	if r == nil {
		return
	}
	present := kv.RoleNone
	if d, ok := r.Desc().ReplicaOnNode(node); ok {
		present = kv.RoleOf(d.Type)
	}
	roles := slices.DeleteFunc([]kv.ReplicaRole{kv.RoleVoter, kv.RoleNonVoter, kv.RoleNone}, func(role kv.ReplicaRole) bool { return role == present })
	x.requestRole(t, x.keyIn(r.Desc()), node, oneOf(x, roles...))
}

// requestRole asks for a role of a node in the range of a key.
func (x *Test) requestRole(t env.Task, k keys.Key, node kv.NodeID, role kv.ReplicaRole) {
	x.sendChange(t, &kv.AdminChangeReplicasRequest{Key: k, Changes: []kv.ReplicaChange{{NodeID: node, StoreID: x.storeFor(k, node), To: role}}})
}

// resumeService makes a node catch up on all ranges of a span, and then reads from each. The ranges
// would otherwise wait for heartbeats and clients, while the clocks pass all that the node has forgotten.
func (x *Test) resumeService(t env.Task, span keys.Span, node kv.NodeID) {
	_ = t.Sleep(x.duration(requestLimit)) // new ranges elect leaders
	for _, r := range x.leaders(span) {
		id, k := r.RangeID(), x.keyIn(r.Desc())
		if _, isMember := r.Desc().ReplicaOnNode(node); isMember && x.replica(node, id) == nil {
			x.sendSnapshot(t, id, node)
		}
		if x.leaseholderOf(id) == node {
			x.moveLeadership(t, id, node)
		}
		x.spawnOn(node, func(t env.Task, s *server.Server) { x.sendPlain(t, s, kv.Header{}, &kv.GetRequest{Key: k}) })
	}
}

// moveLeadership makes a node the leader of a range as soon as its replica has caught up.
func (x *Test) moveLeadership(t env.Task, id kv.RangeID, node kv.NodeID) {
	leader := x.leaderOf(id)
	if leader == 0 || leader == node {
		return
	}
	x.spawnOn(leader, func(_ env.Task, s *server.Server) {
		if r := s.Replica(id); r != nil {
			if to, ok := r.Desc().ReplicaOnNode(node); ok {
				r.Resign(to)
			}
		}
	})
	x.await(t, catchUpLimit, func() bool { return x.leaderOf(id) == node })
}
