//go:build !inlinepaths

package adapter

import (
	"simulacrum/cluster/internal/forced"
	"simulacrum/db/server"
)

func installForcedPaths(cfg *server.Config) { forced.Install(cfg) }
