package adversary

import (
	"slices"
	"strings"
	"time"

	"simulacrum/db/keys"
	"simulacrum/db/kv"
	"simulacrum/db/replica"
	"simulacrum/db/server"
	"simulacrum/nemesis"
	"simulacrum/sim/env"
)

// move is something that the adversary does at a point. A held task continues when do returns.
type move struct {
	name string
	do   func(x *Test, t env.Task, at target)
}

// The hooks of the database that moves name.
const (
	abandonLease    env.Probe = env.BuggifyPrefix + "abandon-lease"
	missChange      env.Probe = env.BuggifyPrefix + "miss-range-change"
	appendMessage   env.Probe = env.MessagePrefix + "append"
	snapshotMessage env.Probe = env.MessagePrefix + "snapshot"
)

// always is the rate at which a forced path is taken every time.
const always = 1_000_000

// requestLimit is how long a move waits for its requests, which the held task may block.
const requestLimit = 150 * time.Millisecond

// allMoves returns the moves that the cluster allows.
func (x *Test) allMoves() (all []weighted[move]) {
	add := func(weight int, name string, do func(*Test, env.Task, target)) {
		all = append(all, weighted[move]{weight, move{name, do}})
	}
	add(4, "read", (*Test).read)
	add(2, "write beneath a read", (*Test).writeBeneath)
	add(6, "conflict", (*Test).conflict)
	add(4, "abort or recover", (*Test).forcePush)
	add(2, "delay", func(x *Test, t env.Task, _ target) { _ = t.Sleep(x.faultTime()) })
	add(3, "split at a key", (*Test).split)
	add(2, "gc of older versions", (*Test).collectGarbage)
	add(2*len(x.Machines), "interrupt an operation", (*Test).interrupt)
	add(3, "buggify", (*Test).buggify)
	add(3, "renew the lease", (*Test).renewLease)
	add(2, "stall a disk", (*Test).stallDisk)
	add(2, "restart", (*Test).restart)
	add(2*len(x.Machines), "cut power between batches", (*Test).cutPowerBetweenBatches)
	events := []string{"merge", "merge", "gc"}
	if len(x.Machines) > 1 {
		events = slices.Concat(x.Events, []string{"merge", "merge", "merge", "lease-transfer", "lease-transfer", "lease-transfer", "snapshot"})
		add(3, "intercept messages", (*Test).intercept)
		add(12, "let a follower lag", (*Test).lag)
		add(4, "let the leaseholder lag", oneAtATime(func(x *Test, t env.Task, at target) {
			x.lagBehindOwn(t, x.splittableRange(t, at), x.drawOperation(laggingOperations))
		}))
		add(8, "build a backlog", oneAtATime((*Test).buildBacklog))
		add(6, "overtake an operation", func(x *Test, t env.Task, at target) {
			x.overtake(t, at.rangeID, x.drawOperation(secondOperations))
		})
		add(3, "drain", (*Test).shutDown) // stored runs pin this name
		add(3, "cut links", (*Test).cut)
		add(2, "transfer leadership", (*Test).transferLeadership)
		add(2, "change replicas", (*Test).changeReplicas)
		add(3, "relocate", (*Test).relocate)
		add(1, "pause", (*Test).pause)
		add(2, "step a clock", (*Test).stepClock)
	}
	for _, event := range events {
		add(1, event, func(x *Test, t env.Task, at target) {
			limit := requestLimit
			if len(x.Machines) > 1 && x.mayStall() && (event == "lease-expiry" || event == "snapshot" || x.chance(20)) {
				limit = maxHold // long enough for another replica to take over from a blocked leaseholder
			}
			x.cause(t, event, target{node: x.nodeNear(at), rangeID: at.rangeID}, limit)
		})
	}
	return all
}

// oneAtATime returns a move that is skipped while it is already running. A move that delays one replica
// needs the others for its changes, and two of them would leave the range without a quorum.
func oneAtATime(do func(*Test, env.Task, target)) func(*Test, env.Task, target) {
	isRunning := false
	return func(x *Test, t env.Task, at target) {
		if isRunning {
			return
		}
		isRunning = true
		do(x, t, at)
		isRunning = false
	}
}

// cause waits for at most limit until the event of a race has happened to the target's replica.
func (x *Test) cause(t env.Task, event string, at target, limit time.Duration) {
	e := x.Cluster.Cause(event, x.machine(at.node).Name(), int64(at.rangeID))
	x.await(t, limit, func() bool { return e.Count() > 0 })
	e.Heal()
}

// replica returns a node's replica of a range, or nil.
func (x *Test) replica(node kv.NodeID, id kv.RangeID) *replica.Replica {
	if node == 0 {
		return nil
	}
	if s := x.Cluster.ServerOf(node); s != nil {
		return s.Replica(id)
	}
	return nil
}

// nodeNear mostly returns the target's node.
func (x *Test) nodeNear(at target) kv.NodeID {
	if x.chance(60) {
		return at.node
	}
	return x.drawNode()
}

// keyNear mostly returns a key of the target's batch, or the anchor of its transaction.
func (x *Test) keyNear(at target) keys.Key {
	near := []keys.Key{x.drawKey()}
	if ba := at.batch; ba != nil {
		span := oneOf(x, ba.Requests...).Span()
		for _, k := range x.model.keys {
			if span.ContainsKey(k) || ba.Txn != nil && ba.Txn.Key.Equal(k) {
				near = append(near, k, k)
			}
		}
	}
	return oneOf(x, near...)
}

// read raises the timestamp cache, to the present or beyond.
func (x *Test) read(t env.Task, at target) {
	x.await(t, requestLimit, x.spawn(func(t env.Task, s *server.Server) {
		h := x.drawLimits()
		h.Timestamp = s.Clock().Now().Add(oneOf(x, 0, x.duration(x.MaxOffset), x.MaxOffset/2))
		x.sendPlain(t, s, h, x.drawRead(x.keyNear(at)))
	}))
}

// writeBeneath writes at the read timestamp of the target's transaction, or else in the recent past.
func (x *Test) writeBeneath(t env.Task, at target) {
	x.await(t, requestLimit, x.spawn(func(t env.Task, s *server.Server) {
		ts := s.Clock().Now().Add(-x.duration(2 * time.Second))
		if at.batch != nil && at.batch.Txn != nil {
			ts = at.batch.Txn.ReadTS
		}
		x.writeInPast(t, s, x.keyNear(at), ts)
	}))
}

// conflict runs a transaction that pushes, aborts or recovers those in its way without waiting.
func (x *Test) conflict(t env.Task, at target) {
	x.await(t, requestLimit, x.spawn(func(t env.Task, s *server.Server) {
		c, k := x.begin(t, s, kv.TxnOptions{Priority: kv.MaxPriority, MixedLevels: len(x.levels) > 1}), x.keyNear(at)
		_ = c.commit(oneOf(x, x.drawRead(k), oneOf(x, x.requests...)(x, k))) // the attempt has the outcome
		c.tx.Rollback(t)
	}))
}

// forcePush treats the batch's transaction as abandoned, even if it is that of a split or a merge.
func (x *Test) forcePush(t env.Task, at target) {
	if at.batch == nil || at.batch.Txn == nil || !at.batch.Txn.IsLocking() {
		x.conflict(t, at)
		return
	}
	pushee := at.batch.Txn.TxnMeta
	pushee.Epoch = 0 // a pusher's epoch is evidence of an intent, and this one has seen none
	x.await(t, requestLimit, x.spawn(func(t env.Task, s *server.Server) {
		_ = t.Sleep(x.duration(20 * time.Millisecond)) // for the other parts of a divided batch
		push := &kv.PushTxnRequest{Key: pushee.Key, Pushee: pushee, Type: kv.PushAbort, Force: true}
		_, _ = s.Store().Transactions().PushTxn(t, push, kv.WaitError) // any outcome is allowed
		_ = t.Sleep(x.duration(50 * time.Millisecond))                 // for the resolution of its intents
	}))
}

func (x *Test) split(t env.Task, at target) { x.splitAt(t, x.keyNear(at)) }

func (x *Test) splitAt(t env.Task, k keys.Key) {
	x.await(t, requestLimit, x.spawn(func(t env.Task, s *server.Server) {
		_, _ = s.DB().Batch(t, kv.Header{}, &kv.AdminSplitRequest{Key: k, SplitKey: k}) // any outcome is allowed
	}))
}

// collectGarbage raises the GC threshold to a timestamp among those of the open transactions.
func (x *Test) collectGarbage(t env.Task, at target) {
	x.await(t, requestLimit, x.spawnOn(at.node, func(t env.Task, s *server.Server) {
		if r := s.Replica(at.rangeID); r != nil && r.HoldsLease() {
			t.SetDeadline(s.Env().Mono() + maxHold)
			_ = s.StoreOf(at.rangeID).CollectGarbage(t, r, x.duration(300*time.Millisecond)) // any outcome is allowed
		}
	}))
}

func (x *Test) transferLeadership(t env.Task, at target) {
	x.await(t, requestLimit, x.spawnOn(at.node, func(t env.Task, s *server.Server) {
		if r := s.Replica(at.rangeID); r != nil && r.IsLeader() {
			r.Resign(oneOf(x, r.Desc().Replicas...))
			_ = t.Sleep(x.duration(20 * time.Millisecond))
		}
	}))
}

// renewLease makes the leaseholder give up its lease and acquire another. It has the effects of an expiry on
// requests in flight and on the timestamp cache, but takes milliseconds.
func (x *Test) renewLease(t env.Task, at target) {
	for i, m := range x.Machines {
		node := kv.NodeID(i + 1)
		x.await(t, requestLimit, x.spawnOn(node, func(t env.Task, s *server.Server) {
			if r := s.Replica(at.rangeID); r != nil && r.HoldsLease() {
				x.healAfter(0, x.Cluster.Buggify(m.Name(), abandonLease, always).Heal)
				t.SetDeadline(s.Env().Mono() + requestLimit)
				r.Send(t, &kv.BatchRequest{Requests: []kv.Request{&kv.QueryTxnRequest{Key: r.Desc().StartKey}}}) // any request
			}
		}))
	}
}

func (x *Test) changeReplicas(t env.Task, at target) { x.sendChange(t, x.drawChange(x.keyNear(at))) }

// drawChange returns a request that changes the roles of up to three stores.
func (x *Test) drawChange(k keys.Key) *kv.AdminChangeReplicasRequest {
	q := &kv.AdminChangeReplicasRequest{Key: k}
	for _, i := range x.rng.Perm(len(x.Machines))[:1+x.rng.IntN(min(3, len(x.Machines)))] {
		node := kv.NodeID(i + 1)
		q.Changes = append(q.Changes, kv.ReplicaChange{NodeID: node, StoreID: x.storeFor(k, node), To: oneOf(x, kv.RoleVoter, kv.RoleVoter, kv.RoleNonVoter, kv.RoleNone)})
	}
	return q
}

// relocate moves the lease to a new replica, which no cached descriptor has, and may then remove the target's.
func (x *Test) relocate(t env.Task, at target) {
	r := x.replica(at.node, at.rangeID)
	if r == nil || r.Desc().StartKey.Less(keys.ClientStart) {
		return
	}
	change := func(node kv.NodeID, role kv.ReplicaRole) {
		x.requestRole(t, r.Desc().StartKey, node, role)
	}
	for _, i := range x.rng.Perm(len(x.Machines)) {
		if _, has := r.Desc().ReplicaOnNode(kv.NodeID(i + 1)); !has {
			change(kv.NodeID(i+1), kv.RoleVoter)
			if x.transferLease(t, at.rangeID, kv.NodeID(i+1)); x.chance(50) {
				change(at.node, kv.RoleNone)
			}
			return
		}
	}
}

func (x *Test) sendChange(t env.Task, q *kv.AdminChangeReplicasRequest) {
	x.log("%s", q)
	x.await(t, requestLimit, x.spawn(func(t env.Task, s *server.Server) {
		_, _ = s.DB().Batch(t, kv.Header{Deadline: maxHold}, q) // any outcome is allowed
	}))
}

func (x *Test) pause(_ env.Task, at target) {
	m := x.machine(x.nodeNear(at))
	m.Pause()
	x.healAfter(x.faultTime(), m.Resume)
}

// healAfter ends a fault that outlasts its move.
func (x *Test) healAfter(d time.Duration, heal func()) {
	x.healedAt = max(x.healedAt, x.sim.Now().Add(d))
	x.sim.Schedule(d, "adversary heals", heal)
}

// hooks returns the database's probes with a prefix.
func hooks(prefix string) []env.Probe {
	return slices.DeleteFunc(server.Probes(), func(p env.Probe) bool { return !strings.HasPrefix(string(p), prefix) })
}

func (x *Test) buggify(_ env.Task, at target) {
	e := x.Cluster.Buggify(x.machine(x.nodeNear(at)).Name(), x.drawHook(env.BuggifyPrefix), 0)
	x.healAfter(x.duration(maxHold), e.Heal)
}

// buggifyAll forces a quarter of the rare paths on all nodes for a short time, so that they also meet each other.
func (x *Test) buggifyAll() {
	d := x.duration(time.Second) + 20*time.Millisecond
	for _, path := range x.drawPaths() {
		x.log("%s for %s", path, d)
		for _, m := range x.Machines {
			x.healAfter(d, x.Cluster.Buggify(m.Name(), path, 0).Heal)
		}
	}
}

// faultTime returns either a short time, or one in which elections and leases may time out.
func (x *Test) faultTime() time.Duration {
	if x.chance(50) && x.mayStall() {
		return time.Duration(x.rng.Int64N(int64(maxHold)))
	}
	return x.duration(requestLimit)
}

func (x *Test) intercept(_ env.Task, at target) {
	kind, mode := appendMessage, oneOf(x, nemesis.Drop, nemesis.Hold) // a lagging replica matters to most other moves
	if x.chance(50) {
		kind, mode = x.drawHook(env.MessagePrefix), nemesis.Hold // a call is lost only with its connection
	}
	e := x.Cluster.Intercept(x.machine(x.drawNode()).Name(), kind, mode)
	x.healAfter(x.faultTime(), e.Heal)
}

// cut separates a node from one or all others, in one or both directions.
func (x *Test) cut(_ env.Task, at target) {
	alone := []string{x.machine(x.nodeNear(at)).Name()}
	var others []string
	for _, m := range x.Machines {
		if m.Name() != alone[0] {
			others = append(others, m.Name())
		}
	}
	if x.chance(25) {
		others = []string{oneOf(x, others...)}
	}
	d, mode, directions := x.faultTime(), oneOf(x, nemesis.Drop, nemesis.Hold), x.rng.IntN(3)
	if directions != 0 {
		x.healAfter(d, x.Cluster.Cut(alone, others, mode).Heal)
	}
	if directions != 1 {
		x.healAfter(d, x.Cluster.Cut(others, alone, mode).Heal)
	}
}

// restart kills a node, with or without a power loss, and starts it again.
func (x *Test) restart(t env.Task, at target) {
	if !x.affords(x.restarts) {
		return
	}
	x.restarts.use(x.sim.Now())
	name := x.machine(x.nodeNear(at)).Name()
	if x.chance(50) {
		_ = t.Sleep(x.duration(20 * time.Millisecond))
	}
	if x.chance(50) {
		x.Cluster.Crash(name)
	} else {
		x.Cluster.PowerLoss([]string{name})
	}
	x.healAfter(x.duration(maxHold/2), func() { x.Cluster.Start(name) })
}

// stallDisk widens the time between a write and its sync, and sometimes restarts the node within it.
func (x *Test) stallDisk(t env.Task, at target) {
	at.node = x.nodeNear(at)
	d := x.faultTime()
	x.healAfter(d, x.stallDisksOf(at.node).Heal)
	if x.chance(25) && t.Sleep(d/2) == nil {
		x.restart(t, at)
	}
}

// stepClock keeps clocks close enough that no node shuts itself down.
func (x *Test) stepClock(_ env.Task, at target) {
	x.machine(x.nodeNear(at)).Clock().SetOffset(x.MaxOffset * oneOf[time.Duration](x, -35, -10, 0, 35) / 100)
}
