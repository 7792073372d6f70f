// Package build forwards to simulacrum/simtest/program/build.
//
// Deprecated: import simulacrum/simtest/program/build instead.
package build

import (
	"simulacrum/simtest/cli/output"
	"simulacrum/simtest/program/build"
)

// Deprecated: use the types of the same names in simulacrum/simtest/program/build.
type (
	Program = build.Program
)

// Deprecated: use [build.Main].
func Main(c *output.Console, args []string) int { return build.Main(c, args) }
