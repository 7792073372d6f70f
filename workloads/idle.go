package workloads

import (
	"simulacrum/checker"
	"simulacrum/checker/history"
	"simulacrum/sim/env"
	"simulacrum/workloads/driver"
)

// idle is the workload of clients that do nothing by themselves: programs outside of the simulation use their machines, or only faults happen.
type idle struct{}

var _ driver.Workload = idle{}

func idleDefinition() driver.Definition {
	return driver.Definition{
		Name: "idle", Doc: "no operations: external programs connect, or only faults happen",
		New: func(*driver.Base) (driver.Workload, error) { return idle{}, nil },
	}
}

func (idle) Name() string                                             { return "idle" }
func (idle) Splits() [][]byte                                         { return nil }
func (idle) Setup(env.Task, *driver.Client) error                     { return nil }
func (idle) Run(env.Task, *driver.Client)                             {}
func (idle) Final(env.Task, *driver.Client) driver.Final              { return driver.Final{} }
func (idle) Registers(driver.Context) checker.Options                 { return checker.Options{} }
func (idle) Universe() []string                                       { return nil }
func (idle) Check(*history.History, driver.Context) []checker.Verdict { return nil }
