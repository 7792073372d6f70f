// Package sweep forwards to simulacrum/simtest/sweep.
//
// Deprecated: import simulacrum/simtest/sweep instead.
package sweep

import (
	"simulacrum/simtest/cli/flags"
	"simulacrum/simtest/cli/output"
	"simulacrum/simtest/run"
	"simulacrum/simtest/sweep"
)

// Deprecated: use [sweep.Shrink].
func Shrink(c *output.Console, runner run.Runner, o *flags.Options, build string) (int, error) {
	return sweep.Shrink(c, runner, o, build)
}

// Deprecated: use [sweep.BuildHash].
func BuildHash() (string, error) { return sweep.BuildHash() }

// Deprecated: use [sweep.Run].
func Run(c *output.Console, runner run.Runner, o *flags.Options, build string) (code int, err error) {
	return sweep.Run(c, runner, o, build)
}
