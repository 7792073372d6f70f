package simtest

import (
	"simulacrum/checker/history"
	"simulacrum/internal/verdict/figures"
	"simulacrum/internal/verdict/report"
	"simulacrum/simtest/harness"
	"simulacrum/simtest/measure"
)

// The harness does not look into a user's system, so these methods of harness.Deployment and
// harness.Reporter have nothing to add.

func (*deployment) CloseDeployment()                   {}
func (*deployment) DescribeWaits(*history.Op) []string { return nil }
func (*deployment) Counters() []measure.Value          { return nil }
func (*deployment) Measure(*measure.Set)               {}
func (*deployment) BatchName() string                  { return figures.Transaction }
func (*deployment) InjectedFaults() []report.Fault     { return nil }

func (*deployment) Diagnose(*harness.Outcome, string, func() bool) harness.Diagnosis {
	return harness.Diagnosis{}
}
