package main

import (
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"time"

	"simulacrum/internal/process"
)

// fullWarehouse is a scenario with one TPC-C warehouse of the specified size, on three replicas.
const fullWarehouse = `name = "warehouse"
[workload]
name = "tpcc"
fixture = true
[workload.tpcc]
warehouses = 1
districts = 10
customers = 3000
items = 100000
[faults]
from = "0s"
to = "0s"
[[topology.region]]
name = "us-east"
zones = ["a", "b", "c"]
nodes = 1
clients = 10
`

// exitVacuous is the exit code of a run that -until has stopped, if no check has failed.
const exitVacuous = 7

// measureFixture builds the fixture of a full warehouse with a cold cache, boots a cluster on it,
// and stops when the terminals have worked for a second.
func measureFixture(binary string) ([]target, error) {
	dir, err := os.MkdirTemp("", "fixture")
	if err != nil {
		return nil, err
	}
	defer os.RemoveAll(dir)
	scenario := filepath.Join(dir, "warehouse.toml")
	if err := os.WriteFile(scenario, []byte(fullWarehouse), 0o644); err != nil {
		return nil, err
	}
	cmd := exec.Command(binary, "-scenario", scenario, "-until", "4.9s", "-out", dir)
	out, err := cmd.CombinedOutput()
	if exit := new(exec.ExitError); !errors.As(err, &exit) || exit.ExitCode() != exitVacuous {
		return nil, fmt.Errorf("%s did not stop at -until: %v\n%s", cmd, err, out)
	}
	cpu, peak := cmd.ProcessState.UserTime()+cmd.ProcessState.SystemTime(), process.PeakMemory(cmd.ProcessState)
	return []target{
		{"a full TPC-C warehouse from a fixture, processor time", fmt.Sprintf("%.1f s", cpu.Seconds()), "at most 5 s", cpu <= 5*time.Second},
		{"the same, peak memory", fmt.Sprintf("%d MB", peak/1e6), "at most 400 MB", peak <= 400e6},
	}, nil
}
