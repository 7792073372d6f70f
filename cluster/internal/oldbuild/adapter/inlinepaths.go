//go:build inlinepaths

package adapter

import "simulacrum/db/server"

// installForcedPaths does nothing: a commit without package forced has all its forced paths in db.
func installForcedPaths(*server.Config) {}
