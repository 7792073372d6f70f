package adversary

import (
	"math/rand/v2"
	"slices"
	"time"

	"simulacrum/db/kv"
	"simulacrum/db/replica"
	"simulacrum/db/server"
	"simulacrum/sim/env"
)

// The tests of moves are external, because they import the package cluster.

// Leaseholder returns the leaseholder's replica of the range that has the test's first key.
func (x *Test) Leaseholder() (found *replica.Replica) {
	x.keys = x.model.keys
	for i := range x.Machines {
		x.Cluster.ServerOf(kv.NodeID(i + 1)).VisitReplicas(func(r *replica.Replica) bool {
			if r.Desc().ContainsKey(x.keys[0]) && r.State().Lease.Replica.ReplicaID == r.Self().ReplicaID {
				found = r
			}
			return true
		})
	}
	return found
}

// Interrupt runs an operation of that range, and calls meanwhile if it is held at the wait with the number holdAt.
func (x *Test) Interrupt(t env.Task, name string, holdAt int, meanwhile func(t env.Task, done func() bool)) {
	x.runPair(t, x.Leaseholder().RangeID(), x.operation(name), holdAt, operation{"test", func(t env.Task, _ *server.Server, _ *replica.Replica) {
		meanwhile(t, x.interruption.done)
	}})
}

func (x *Test) Relocate(t env.Task) {
	r := x.Leaseholder()
	x.relocate(t, target{node: r.Self().NodeID, rangeID: r.RangeID()})
}

func (x *Test) AwaitReplicas(t env.Task) error { return x.awaitReplicas(t) }

func (x *Test) LagBehindOwn(t env.Task, name string) {
	x.lagBehindOwn(t, x.Leaseholder().RangeID(), x.operation(name))
}

func (x *Test) operation(name string) operation {
	all := x.operations()
	return all[slices.IndexFunc(all, func(o operation) bool { return o.name == name })]
}

// LeaseNeighbor transfers the lease of the range after the one with the given ID to a node.
func (x *Test) LeaseNeighbor(t env.Task, id kv.RangeID, node kv.NodeID) {
	x.leaseNeighbor(t, target{node: x.leaderOf(id), rangeID: id}, node)
}

// BuildBacklog makes that move on the range of the test's first key.
func (x *Test) BuildBacklog(t env.Task) {
	r := x.Leaseholder()
	x.buildBacklog(t, target{node: r.Self().NodeID, rangeID: r.RangeID()})
}

func (x *Test) ShutDown(t env.Task) {
	x.earlierBatches = int(time.Hour / maxTimePerBatch) // for mayStall
	x.shutDown(t, target{node: 1})
}

// Overtake makes that move with an operation on the range of the test's first key.
func (x *Test) Overtake(t env.Task, name string) {
	x.overtake(t, x.Leaseholder().RangeID(), x.operation(name))
}

// Reseed changes all further draws.
func (x *Test) Reseed(seed uint64) { x.rng = rand.New(rand.NewPCG(seed, 0)) }

// Restart makes that move on the first node, at a time when mayStall reports false.
func (x *Test) Restart(t env.Task) {
	x.earlierBatches = -int(time.Hour / maxTimePerBatch)
	x.restart(t, target{node: 1})
}
