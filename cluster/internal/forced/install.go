package forced

import "simulacrum/db/server"

// Install adds the interceptors to the configuration of a node. They have no effect until a fault
// forces one of their paths.
func Install(cfg *server.Config) {
	cfg.RaftInterceptors = raftInterceptors{}
	cfg.InterceptAttempts = breakConnections
}
