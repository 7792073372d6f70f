package cluster

import (
	"time"

	"simulacrum/db/server"
	"simulacrum/sim"
	"simulacrum/simtest/world"
)

// Host runs the nodes of a cluster as real processes. Each node keeps a simulated process as its
// stand-in, on which faults act as usual. The host kills, pauses and skews the real process with its
// stand-in, and relays messages between them. Node.Server is always nil.
type Host interface {
	// Start starts the real process for a new stand-in.
	Start(standIn *world.Env, cfg server.Config)
	// Stop asks a node to stop cleanly, and reports whether it was running.
	Stop(name string, drain bool) bool
	// Drive calls step as the wall clock advances, until virtual time has reached to.
	Drive(to sim.Time, step func(sim.Time))
	// CPUTime returns the processor time of all nodes so far, or 0 if the system does not report it.
	CPUTime() time.Duration
	// Close kills all processes, and removes their stores.
	Close()
}

// HostConfig describes the run for which a Host is made.
type HostConfig struct {
	Sim   *sim.Sim
	Nodes int // including spares
	Knobs map[string]int64
	// Direct connects the nodes to each other without the relay, which then adds no faults or latency.
	Direct bool
	// OneCore confines all nodes to the same core.
	OneCore bool
}

// HostFactory makes a Host for each run.
type HostFactory interface {
	NewHost(HostConfig) (Host, error)
}
