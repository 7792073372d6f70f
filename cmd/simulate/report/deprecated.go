// Package report forwards to simulacrum/scenarios/report.
//
// Deprecated: import simulacrum/scenarios/report instead.
package report

import (
	"simulacrum/nemesis"
	"simulacrum/scenarios"
	"simulacrum/scenarios/report"
	"simulacrum/simtest/run"
)

// Deprecated: use [report.Write].
func Write(q run.Request, res *scenarios.Result, out *run.Result) ([]string, error) {
	return report.Write(q, res, out)
}

// Deprecated: use [report.Faults].
func Faults(res *scenarios.Result) []nemesis.Report { return report.Faults(res) }
