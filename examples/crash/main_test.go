package main

import (
	"flag"
	"io/fs"
	"testing"

	"simulacrum/simtest/crash"
)

var bug = flag.Bool("bug", false, "leave out the sync before the rename")

func TestStore(t *testing.T) {
	if testing.Short() {
		t.Skip("builds the test for the simulator")
	}
	options := crash.Options{Survives: crash.PowerLoss, Operations: 5, Schedules: 1, States: 100}
	crash.CheckKV(t, options, func(dir string) (crash.KV, error) {
		s := store{dir: dir, skipSync: *bug}
		return crash.KV{Put: s.Put, Get: s.Get, NotFound: fs.ErrNotExist}, nil
	})
}
