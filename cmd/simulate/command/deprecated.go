// Package command forwards to simulacrum/simtest/cli.
//
// Deprecated: import simulacrum/simtest/cli instead.
package command

import "simulacrum/simtest/cli"

// Deprecated: use the types of the same names in simulacrum/simtest/cli.
type (
	Runs = cli.Runs
)
