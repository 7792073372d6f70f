package adversary

import (
	"slices"
	"time"

	"simulacrum/db/keys"
	"simulacrum/db/kv"
	"simulacrum/db/replica"
	"simulacrum/db/server"
	"simulacrum/sim"
	"simulacrum/sim/env"
)

// operation is maintenance that a leaseholder does on its range in several steps. Any outcome is allowed.
type operation struct {
	name string
	run  func(t env.Task, s *server.Server, r *replica.Replica)
}

// operations returns the operations that the cluster allows.
func (x *Test) operations() []operation {
	all := []operation{
		{"gc", func(t env.Task, s *server.Server, r *replica.Replica) {
			_ = s.StoreOf(r.RangeID()).CollectGarbage(t, r, x.duration(300*time.Millisecond))
		}},
		x.splitOperation(),
		x.mergeOperation(),
	}
	if len(x.Machines) == 1 {
		return all
	}
	return append(all,
		x.adminOperation("replica change", func(k keys.Key) kv.Request { return x.drawChange(k) }),
		operation{"lease transfer", func(t env.Task, _ *server.Server, r *replica.Replica) {
			_, _ = r.TransferLease(t, oneOf(x, r.Desc().Replicas...).StoreID)
		}})
}

// adminOperation returns an operation that sends a request for a key of the range.
func (x *Test) adminOperation(name string, request func(keys.Key) kv.Request) operation {
	return operation{name, func(t env.Task, s *server.Server, r *replica.Replica) {
		_, _ = s.DB().Batch(t, kv.Header{Deadline: maxHold}, request(x.keyIn(r.Desc())))
	}}
}

func (x *Test) mergeOperation() operation {
	return x.adminOperation("merge", func(k keys.Key) kv.Request { return &kv.AdminMergeRequest{Key: k} })
}

// keyIn returns one of the test's keys in a range, or any of them if the range has none.
func (x *Test) keyIn(d *kv.RangeDescriptor) keys.Key {
	if own := slices.DeleteFunc(slices.Clone(x.model.keys), func(k keys.Key) bool { return !d.ContainsKey(k) }); len(own) > 0 {
		return oneOf(x, own...)
	}
	return x.drawKey()
}

// interruptedTask names the task of the operation that is interrupted, and so begins the names of its waits.
const interruptedTask = "interrupted operation"

// interruption counts the waits of an operation, and holds it at one of them.
type interruption struct {
	waits, holdAt int
	hold          *sim.Hold
	done          func() bool
}

func (x *Test) countWait() {
	if i := x.interruption; i != nil {
		if i.waits++; i.waits == i.holdAt {
			i.hold = x.sim.HoldTask()
		}
	}
}

// interrupt runs pairs of operations on one range, the second in the middle of the first. Other moves meet
// operations only by chance, because clients reach far more points.
func (x *Test) interrupt(t env.Task, at target) {
	// A larger cluster has more kinds of operations, and so far more pairs.
	for range 1 + x.rng.IntN(len(x.operations())) {
		first, second := x.drawOperation(heldOperations), x.drawOperation(secondOperations)
		if first.name == "split" || second.name == "split" {
			at.rangeID = x.splittableRange(t, at)
		}
		heal := func() {}
		if node := x.leaseholderOf(at.rangeID); node != 0 && x.chance(50) {
			heal = x.Cluster.Buggify(x.machine(node).Name(), x.drawHook(env.BuggifyPrefix), always).Heal
		}
		// The number of waits varies, so the draw follows the latest runs. The first wait is the task's start.
		holdAt := 2 + x.rng.IntN(max(1, x.waitsOf[first.name]))
		x.runPair(t, at.rangeID, first, holdAt, second)
		heal()
	}
}

// runPair holds the first operation at its wait number holdAt, if it has that many, and runs the second meanwhile.
func (x *Test) runPair(t env.Task, id kv.RangeID, first operation, holdAt int, second operation) {
	if x.interruption != nil && !x.interruption.done() {
		return // the waits of two operations would be counted together
	}
	i := &interruption{holdAt: holdAt, done: x.startOperation(interruptedTask, id, first)}
	x.interruption = i
	x.await(t, requestLimit, func() bool { return i.hold != nil || i.done() })
	if i.holdAt = 0; i.hold != nil {
		x.log("%s of r%d at wait %d of a %s", second.name, id, holdAt, first.name)
		x.runOperation(t, id, second)
		i.hold.Heal()
		x.await(t, requestLimit, i.done)
	}
	x.waitsOf[first.name] = max(i.waits, x.waitsOf[first.name]*3/4)
}

// runOperation starts an operation, and waits a short time for its end.
func (x *Test) runOperation(t env.Task, id kv.RangeID, op operation) {
	x.await(t, requestLimit, x.startOperation(adversaryTask, id, op))
}

// startOperation starts an operation on the range's leaseholder, if it has one.
func (x *Test) startOperation(task string, id kv.RangeID, op operation) (done func() bool) {
	node := x.leaseholderOf(id)
	if node == 0 {
		return func() bool { return true }
	}
	return x.spawnNamed(task, node, func(t env.Task, s *server.Server) {
		if r := s.Replica(id); r != nil && r.HoldsLease() {
			t.SetDeadline(s.Env().Mono() + maxHold)
			op.run(t, s, r)
		}
	})
}

// leaseholderOf returns the node that a range's leader takes for the leaseholder, or 0.
func (x *Test) leaseholderOf(id kv.RangeID) kv.NodeID {
	if r := x.replica(x.leaderOf(id), id); r != nil {
		return r.State().Lease.Replica.NodeID
	}
	return 0
}
