// Package report forwards to simulacrum/simtest/harness.
//
// Deprecated: import simulacrum/simtest/harness instead.
package report

import (
	"simulacrum/nemesis"
	"simulacrum/scenarios"
	"simulacrum/simtest/harness"
	"simulacrum/simtest/run"
)

// Deprecated: use [harness.WriteReport].
func Write(q run.Request, res *scenarios.Result, out *run.Result) ([]string, error) {
	return harness.WriteReport(q, res.Outcome(), out)
}

// Deprecated: use [harness.Outcome.StartedFaults].
func Faults(res *scenarios.Result) []nemesis.Report { return res.Outcome().StartedFaults() }
