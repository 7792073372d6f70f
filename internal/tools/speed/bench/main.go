// Bench makes the measurements that need several programs, such as a comparison with PostgreSQL.
//
//	go run ./internal/tools/speed/bench NAME
//
// It prints one result on a line, which internal/tools/speed records. Run it in the root of the module,
// on Linux. Without an argument, it lists the names.
package main

import (
	"fmt"
	"maps"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"

	"simulacrum/internal/host/process"
	"simulacrum/internal/host/source"
)

// measurements get the path of simulate. They may create files beside it, which are removed afterwards.
var measurements = map[string]func(binary string) error{
	"bulk":       measureBulk,
	"empty-test": measureEmptyTest,
	"etcd":       measureEtcd,
	"load":       measureLoad,
	"pgbench":    measurePgbench,
	"proxy":      measureProxy,
	"regress":    measureRegress,
	"scaling":    measureScaling,
	"schema":     measureSchema,
}

func main() {
	if len(os.Args) != 2 || measurements[os.Args[1]] == nil {
		fmt.Fprintln(os.Stderr, "usage: bench", strings.Join(slices.Sorted(maps.Keys(measurements)), "|"))
		os.Exit(2)
	}
	if err := withCommand(measurements[os.Args[1]]); err != nil {
		fmt.Fprintln(os.Stderr, "bench:", err)
		os.Exit(1)
	}
}

// withCommand builds simulate in a temporary folder, and makes a measurement with it.
func withCommand(measure func(binary string) error) error {
	if err := process.RequireUnix("a measurement"); err != nil {
		return err
	}
	dir, err := os.MkdirTemp("", "bench")
	if err != nil {
		return err
	}
	defer os.RemoveAll(dir)
	binary := filepath.Join(dir, "simulate")
	if err := source.BuildCommand(".", "./cmd/simulate", binary); err != nil {
		return err
	}
	return measure(binary)
}

// output runs a command and returns its output. An error includes the output.
func output(cmd *exec.Cmd) (string, error) {
	out, err := cmd.CombinedOutput()
	if err != nil {
		return "", fmt.Errorf("%s: %w\n%s", cmd, err, out)
	}
	return string(out), nil
}
