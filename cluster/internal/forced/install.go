package forced

import (
	"simulacrum/db/kv"
	"simulacrum/db/kvclient"
	"simulacrum/db/replica"
	"simulacrum/db/server"
	"simulacrum/sim/env"
)

// Network holds the requests that are delayed between the nodes of one cluster. They outlive their
// senders. The zero value is ready to use.
type Network struct {
	// Surround, if set, is called in the task of each late request, and must call deliver once.
	Surround func(t env.Task, ba *kv.BatchRequest, deliver func())

	delayed []*delayedRequest // oldest first
}

// Install adds the interceptors to the configuration of a node. They have no effect until a fault
// forces one of their paths.
func (n *Network) Install(cfg *server.Config) {
	s := &sender{network: n}
	cfg.RaftInterceptors = raftInterceptors{sender: s}
	cfg.InterceptAttempts = s.intercept
}

// Install is Network.Install for a node that runs the code of another commit. That node has its own
// types of requests, and so cannot share the Network of its cluster.
func Install(cfg *server.Config) { new(Network).Install(cfg) }

// FrequentPaths returns the paths that seeds force more often than others. Each concerns every kind of
// transaction, and exposes a bug only if it meets a particular one.
func FrequentPaths() []env.Probe {
	return []env.Probe{kvclient.BuggifyLateCopy, replica.BuggifyFutureWrite, replica.BuggifyForgetCommits}
}
