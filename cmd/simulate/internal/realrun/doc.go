// Package realrun implements cluster.Host, and so -real: the nodes of a run are child processes.
//
//	            this process, paced by the wall clock
//	       +---------------------------------------------+
//	n1 <-->| stand-in n1 <-- sim/network --> stand-in n2 |<--> n2
//	   TCP |                 ^         ^                 | TCP
//	       |             clients     nemesis             |
//	       +---------------------------------------------+
//
// Clients, the nemesis and the recorder are those of simulated runs. The proxy between nodes is
// sim/network with opaque frames, so distances and network faults mean the same in both kinds of run.
// All clients share one event queue, so the history's order agrees with real time.
//
// Fault model: a node may exit at any time, which ends its stand-in with the same reason. If this
// process is killed, its children exit and their stores are removed.
package realrun
