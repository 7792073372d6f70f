package cli

import (
	"os"
	"strings"

	"simulacrum/simtest/run"
)

// requireDebugger returns an error if the process is known to run without a debugger, since the
// trap of -break would then crash it. Only Linux reports this.
func requireDebugger() error {
	if status, err := os.ReadFile("/proc/self/status"); err == nil && strings.Contains(string(status), "\nTracerPid:\t0\n") {
		return &run.UsageError{What: "-break needs a debugger, and none is attached", Remedy: "start the command with dlv exec PROGRAM -- FLAGS"}
	}
	return nil
}
