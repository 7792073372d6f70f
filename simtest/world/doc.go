// Package world is the machines on which any system runs under the faults of a nemesis plan:
// processes, clocks, disks and a network that fail. It knows nothing about what runs on them.
//
//	nemesis plan ──> World, or cluster.Cluster     how processes start and stop, membership, ranges
//	                   └─ Machines                 crashes, pauses, power, clocks, disks, links
//	                        ├─ n1: disk, clocks, one incarnation of the node's process
//	                        └─ c1: a client's process, no disk
//
// Machines is shared by all systems. World runs a Program on each machine: a function that is
// called for each incarnation with its env.Env. If it returns an error the process exits; if it
// returns nil the process lives on with its listeners, timers and tasks.
//
// Fault model: that of packages sim, sim/network and sim/disk. Faults of ranges do nothing in a
// World, and are reported as such. A World loses a disk whenever the plan says so, even if the
// system cannot survive it.
package world
