// Package libraries holds crash tests of public Go libraries, one in each folder. Many of them fail:
// see docs/go-programs.md.
package libraries

import (
	"flag"

	"simulacrum/simtest/crash"
)

var (
	operations = flag.Int("operations", 20, "of each workload")
	schedules  = flag.Int("schedules", 1, "runs of the workload")
	states     = flag.Int("states", 200, "see crash.Options.States")
	ext4       = flag.Bool("ext4", false, "rely on the ordering of ext4")
)

// Options returns the options for a library that promises to survive a power loss.
func Options() crash.Options {
	o := crash.Options{Survives: crash.PowerLoss, Operations: *operations, Schedules: *schedules, States: *states}
	if *ext4 {
		o.FileSystem = crash.Ext4
	}
	return o
}
