// Package shrink forwards to simulacrum/simtest/shrink.
//
// Deprecated: import simulacrum/simtest/shrink instead.
package shrink

import (
	"time"

	"simulacrum/simtest/cli/flags"
	"simulacrum/simtest/cli/output"
	"simulacrum/simtest/run"
	"simulacrum/simtest/shrink"
)

// Deprecated: use the types of the same names in simulacrum/simtest/shrink.
type (
	Small = shrink.Small
)

// Deprecated: use [shrink.Run].
func Run(c *output.Console, runner run.Runner, o *flags.Options) (int, error) {
	return shrink.Run(c, runner, o)
}

// Deprecated: use [shrink.Until].
func Until(c *output.Console, budget time.Duration, interrupted <-chan struct{}) (goesOn func() bool) {
	return shrink.Until(c, budget, interrupted)
}

// Deprecated: use [shrink.Least].
func Least(c *output.Console, runner run.Runner, q run.Request, goesOn func() bool) (*Small, error) {
	return shrink.Least(c, runner, q, goesOn)
}
