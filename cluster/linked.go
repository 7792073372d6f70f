package cluster

import "simulacrum/cluster/internal/oldbuild"

// linkedBuild returns the second build in this executable. internal/host/twobuilds replaces this file.
func linkedBuild() *oldbuild.Build { return nil }
