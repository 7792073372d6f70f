package adversary

import (
	"strings"

	"simulacrum/db/keys"
	"simulacrum/db/kv"
	"simulacrum/db/replica"
	"simulacrum/nemesis"
	"simulacrum/sim"
	"simulacrum/sim/env"
)

func (x *Test) diskCount(node kv.NodeID) int { return max(1, x.Cluster.Topology().Nodes[node-1].Disks) }

// storeFor returns the store of a node that has a replica of a key's range, or else any of its stores.
func (x *Test) storeFor(k keys.Key, node kv.NodeID) kv.StoreID {
	disks := x.diskCount(node)
	if disks == 1 {
		return kv.StoreID(node)
	}
	for _, r := range x.leaders(keys.Span{Key: k}) {
		if d, ok := r.Desc().ReplicaOnNode(node); ok {
			return d.StoreID
		}
	}
	return kv.StoreOnDisk(node, x.rng.IntN(disks), disks)
}

// stallDisksOf stalls one or all disks of a node.
func (x *Test) stallDisksOf(node kv.NodeID) nemesis.Effect {
	fault := nemesis.DiskFault{Kind: nemesis.DiskStall}
	if disks := x.diskCount(node); disks > 1 {
		fault.Disk = x.rng.IntN(disks + 1)
	}
	return x.Cluster.Disk(x.machine(node).Name(), fault)
}

// shutDown stops a node gracefully, with or without a drain, and starts it again. A stalled disk may
// prolong the stop, and an impatient operator may repeat the request.
func (x *Test) shutDown(t env.Task, at target) {
	node := x.nodeNear(at)
	if !x.affords(x.stops) || x.Cluster.ServerOf(node) == nil {
		return
	}
	x.stops.use(x.sim.Now())
	name, process := x.machine(node).Name(), x.machine(node).Proc()
	x.stopping[process] = x.Cluster.ServerOf(node)
	defer delete(x.stopping, process)
	if x.chance(50) {
		x.healAfter(x.duration(requestLimit), x.stallDisksOf(node).Heal)
	}
	for requests := 1 + x.rng.IntN(3); requests > 0 && process.Alive(); requests-- {
		oneOf(x, x.Cluster.Drain, x.Cluster.Stop)(name)
		_ = t.Sleep(x.duration(requestLimit))
	}
	x.await(t, maxHold/2, func() bool { return !process.Alive() })
	if process.Alive() {
		x.Cluster.Crash(name)
	}
	x.healAfter(x.duration(maxHold/4), func() { x.Cluster.Start(name) })
}

// readDuringStop is called at each wait of a process, and reads all replicas if the wait is a step of
// a graceful stop. It stands for the node's background tasks, which may run between any two such steps
// and read their stores. The real ones run too seldom to meet one.
func (x *Test) readDuringStop(p *sim.Proc, wait string) {
	s := x.stopping[p]
	if s == nil || !strings.HasPrefix(wait, "stop/") && !strings.HasPrefix(wait, "drain/") {
		return
	}
	s.VisitReplicas(func(r *replica.Replica) bool {
		_, _ = r.StoredState() // it must not panic
		return true
	})
}
