package adversary

import (
	"fmt"
	"slices"
	"time"

	"simulacrum/db/kv"
	"simulacrum/db/replica"
	"simulacrum/db/server"
	"simulacrum/db/store"
	"simulacrum/nemesis"
	"simulacrum/sim/env"
)

// catchUpLimit is how long a lagging replica may take to receive a snapshot.
const catchUpLimit = 400 * time.Millisecond

// lag keeps a follower from learning of a few changes of its range. The follower then catches up from
// the log, from a snapshot or after a restart, each of which applies the changes with its own code.
// Its node may meanwhile hold the lease of the next range.
func (x *Test) lag(t env.Task, at target) {
	leader := x.leaderOf(at.rangeID)
	if leader == 0 {
		return
	}
	follower := oneOf(x, x.replica(leader, at.rangeID).Desc().Replicas...).NodeID
	if follower == leader {
		x.lagBehindOwn(t, at.rangeID, x.drawOperation(laggingOperations))
		return
	}
	at.node = leader
	name := x.machine(follower).Name()
	x.log("%s lags", name)
	x.lagged = true
	if x.chance(40) {
		x.leaseNeighbor(t, at, follower)
	}
	snapshots := x.Cluster.Intercept(name, snapshotMessage, nemesis.Hold)
	if x.chance(30) { // new replicas can then start beside the lagging one
		snapshots.Heal()
	}
	appends := x.machine(follower).Intercept(appendMessage, x.chance(50)).OnlyRange(int64(at.rangeID))
	for range 1 + x.rng.IntN(4) {
		x.changeBehind(t, at, follower)
	}
	if x.chance(50) { // the log would otherwise repair whatever a snapshot fails to
		x.truncateLog(t, at.rangeID)
	}
	snapshots.Heal()
	switch x.rng.IntN(5) {
	case 0:
		x.restart(t, target{node: follower})
	case 1, 2, 3:
		x.sendSnapshot(t, at.rangeID, follower)
	}
	appends.Heal()
	if x.chance(50) { // most of a follower's state matters only when it serves
		x.transferLease(t, at.rangeID, follower)
	}
}

// leaseNeighbor transfers the lease of the range after the target's to a node. A leaseholder learns
// of a merge by other ways than the log, so its store then knows more than its lagging replica.
func (x *Test) leaseNeighbor(t env.Task, at target, node kv.NodeID) {
	left, s := x.replica(at.node, at.rangeID), x.Cluster.ServerOf(node)
	if left == nil || s == nil {
		return
	}
	var right kv.RangeID
	s.VisitReplicas(func(r *replica.Replica) bool {
		if r.Desc().StartKey.Equal(left.Desc().EndKey) {
			right = r.RangeID()
		}
		return right == 0
	})
	if right != 0 {
		x.transferLease(t, right, node)
	}
}

// lagBehindOwn makes a leaseholder learn the result of its own operation from a snapshot. It cannot miss all
// appends, as a follower does, because it has to apply the operation's earlier steps. It serves reads
// before and afterwards, because a snapshot does not restore what it knew only in memory.
func (x *Test) lagBehindOwn(t env.Task, id kv.RangeID, op operation) {
	node := x.leaseholderOf(id)
	if node == 0 {
		return
	}
	x.log("n%d lags behind its %s of r%d", node, op.name, id)
	x.lagged = true
	span := x.leaderReplica(id).Desc().Span()
	x.readAhead(t)
	missing := x.Cluster.Buggify(x.machine(node).Name(), missChange, always)
	x.await(t, catchUpLimit, x.startOperation(adversaryTask, id, op))
	missing.Heal()
	x.resumeService(t, span, node)
}

// changeBehind makes one change while a follower lags, mostly of its own range.
func (x *Test) changeBehind(t env.Task, at target, follower kv.NodeID) {
	k := x.keyNear(at)
	if r := x.replica(at.node, at.rangeID); r != nil && x.chance(75) {
		k = x.keyIn(r.Desc())
	}
	switch x.rng.IntN(13) {
	case 8, 9, 10:
		x.await(t, requestLimit, x.spawn(func(t env.Task, s *server.Server) {
			_, _ = s.DB().Batch(t, kv.Header{Deadline: maxHold}, &kv.AdminMergeRequest{Key: k}) // any outcome is allowed
		}))
	case 0, 1, 11:
		x.splitAt(t, k)
	case 2, 3:
		x.transferLease(t, at.rangeID, oneOf(x, follower, follower, x.drawNode()))
	case 4, 12: // the follower's store gets a replica with a higher ID
		for _, role := range []kv.ReplicaRole{kv.RoleNone, kv.RoleVoter} {
			x.requestRole(t, k, follower, role)
		}
	case 5:
		x.changeReplicas(t, at)
	default:
		oneOf(x, x.collectGarbage, x.transferLeadership, x.renewLease, x.conflict)(t, at)
	}
}

// leaderOf returns a node whose replica considers itself the leader, or 0.
func (x *Test) leaderOf(id kv.RangeID) kv.NodeID {
	for i := range x.Machines {
		if r := x.replica(kv.NodeID(i+1), id); r != nil && r.IsLeader() {
			return kv.NodeID(i + 1)
		}
	}
	return 0
}

func (x *Test) transferLease(t env.Task, id kv.RangeID, to kv.NodeID) {
	leader := x.leaderOf(id)
	if leader == 0 {
		return
	}
	x.log("transfer the lease of r%d to n%d", id, to)
	x.await(t, requestLimit, x.spawnOn(leader, func(t env.Task, s *server.Server) {
		if r := s.Replica(id); r != nil && r.HoldsLease() {
			t.SetDeadline(s.Env().Mono() + requestLimit)
			_, _ = r.TransferLease(t, x.storeFor(r.Desc().StartKey, to)) // any outcome is allowed
		}
	}))
}

func (x *Test) truncateLog(t env.Task, id kv.RangeID) {
	if leader := x.leaderOf(id); leader != 0 {
		x.log("truncate the log of r%d", id)
		x.cause(t, "truncate-log", target{node: leader, rangeID: id}, requestLimit)
	}
}

// awaitReplicas waits until all replicas have caught up, and those that were removed are gone. Later moves
// would replace a replica that is stuck, so the check at the end of a run seldom sees it.
func (x *Test) awaitReplicas(t env.Task) error {
	problem := func() string {
		if !x.Replicas.CaughtUp() {
			return "the replicas of a range are at different indexes"
		}
		if !x.collectsReplicas() {
			return ""
		}
		return x.Replicas.LeftOver()
	}
	for pause := holdPoll; problem() != "" && t.Sleep(pause) == nil; pause = min(2*pause, requestLimit) {
		if x.sim.Now() > x.healedAt.Add(stallLimit) && problem() != "" {
			return fmt.Errorf("%s after the last fault, %s%s", stallLimit, problem(), x.formatWaits())
		}
	}
	return t.Err()
}

// collectsReplicas reports whether replica GC runs several times within stallLimit.
func (x *Test) collectsReplicas() bool {
	s := x.Cluster.ServerOf(1)
	return s != nil && slices.ContainsFunc(store.Knobs(), func(k *env.Knob) bool {
		return k.Name == "replicagc.interval" && s.Env().Knob(k) > 0 && env.Duration(s.Env(), k) <= stallLimit/4
	})
}

// sendSnapshot makes the leader send a snapshot, and waits until the follower has applied it.
func (x *Test) sendSnapshot(t env.Task, id kv.RangeID, follower kv.NodeID) {
	leader := x.leaderOf(id)
	if leader == 0 || leader == follower {
		return
	}
	x.log("send a snapshot of r%d to n%d", id, follower)
	index := x.replica(leader, id).State().AppliedIndex
	x.spawnOn(leader, func(_ env.Task, s *server.Server) {
		if r := s.Replica(id); r != nil && r.IsLeader() {
			if to, ok := r.Desc().ReplicaOnNode(follower); ok {
				s.StoreOf(id).SendSnapshot(r, to)
			}
		}
	})
	x.await(t, catchUpLimit, func() bool {
		r := x.replica(follower, id)
		return r == nil || r.State().AppliedIndex >= index
	})
}
