// Package runner forwards to simulacrum/scenarios/runner.
//
// Deprecated: import simulacrum/scenarios/runner instead.
package runner

import (
	"time"

	"simulacrum/scenarios"
	"simulacrum/scenarios/runner"
	"simulacrum/simtest/run"
)

// Deprecated: use the types of the same names in simulacrum/scenarios/runner.
type (
	Scenarios = runner.Scenarios
)

// Deprecated: use [runner.Resolve].
func Resolve(q run.Request) (*scenarios.Resolved, error) { return runner.Resolve(q) }

// Deprecated: use [runner.Finish].
func Finish(q run.Request, res *scenarios.Result, wall time.Duration) (*run.Result, error) {
	return runner.Finish(q, res, wall)
}
