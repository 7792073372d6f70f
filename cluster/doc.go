// Package cluster runs the database on simulated machines (simtest/world): N
// servers and M clients in one simulation. It lays out the topology, boots nodes on
// their disks, lets them crash, lose power, stop and come back, and gives faults,
// workloads and invariants something to hold on to.
//
//	nemesis.Target                 workloads.KV
//	      |                             |
//	   Cluster ----------------------- client: own endpoint, rpc to a gateway node
//	      |
//	   node: machine + disk + endpoint -> env.Env -> db/server
//
// Fault model: what a node's environment may do to it is written in sim, sim/network
// and sim/disk. A node that nemesis took down stays down until nemesis starts it; a
// node that died by itself (a failed sync, out of memory, a stray clock, a panic)
// stays down here too: nemesis.Runner starts it again after a while, as an init
// system would. One that ended itself over a rotten disk is started only once it has an
// empty one.
//
// # Events of races
//
// The fault race fills its cell only if the cluster's state shows that the event happened while the
// task was still held:
//
//   - split, merge: the replica has applied a split, or has absorbed a neighbour or been absorbed.
//   - lease-transfer: the replica has applied a transfer of the lease, from or to itself.
//   - lease-expiry: the leaseholder is isolated, and another replica holds a later lease.
//   - remove-replica: the replica has moved to another node, and its store has deleted it. This
//     needs a node without a replica of the range.
//   - snapshot: the replica has caught up by a snapshot.
//   - gc: the replica's GC threshold has been raised to the present, whatever gc.ttl says.
//   - flush, compaction: the node's engine has flushed its memtable, or compacted all its tables.
//   - truncate-log: the replica has deleted the start of its Raft log.
//
// The replica is that of the task's range on the task's node, or else the leaseholder's. For a task
// without a range, one of the node's replicas is drawn, or one of another node while its own is
// starting. If the held task blocks the event at the leaseholder, for example with a latch, the
// leaseholder is isolated, and the event happens under the next lease.
package cluster
