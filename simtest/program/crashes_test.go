package program

import (
	"fmt"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"simulacrum/internal/host/soak"
	"simulacrum/simtest/program/build"
	"simulacrum/simtest/run"
)

func TestCrashTests(t *testing.T) {
	soak.Slow(t)
	module := filepath.Join(t.TempDir(), "tests.wasm")
	dir, err := build.Program{Package: "../crash", Output: module}.BuildTests()
	if err != nil {
		t.Fatal(err)
	}
	for test, want := range map[string]int{
		"TestOwnWorkload/correct": run.ExitOK, "TestOwnWorkload/second_call": run.ExitSafety,
		"TestNoWrongPass/no_ack": run.ExitVacuous, "TestNoWrongPass/outside": run.ExitUnknown,
	} {
		t.Run(test, func(t *testing.T) {
			if want == run.ExitSafety {
				soak.Only(t) // it links the native binary
				t.Chdir(t.TempDir())
			}
			tests, err := LoadTests(Program{Module: module, Args: []string{"-test.run=" + test, "-unwrapped"}}, dir, time.Hour)
			if err != nil {
				t.Fatal(err)
			}
			r, err := tests.Run(1)
			switch {
			case err != nil:
				t.Fatal(err)
			case want == run.ExitSafety:
				if r.Status == 0 || !strings.Contains(string(r.Output), "natively: confirmed") {
					t.Errorf("status %d:\n%s", r.Status, r.Output)
				}
			case r.Exit != want || r.Status != 0:
				t.Errorf("exit code %d and status %d, want %d and 0:\n%s", r.Exit, r.Status, want, r.Output)
			case want == run.ExitOK && !strings.Contains(fmt.Sprint(r.TestNotes), "states pass"):
				t.Errorf("the notes lack the summary: %v", r.TestNotes)
			}
		})
	}
}
