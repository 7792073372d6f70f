package main

import (
	"bytes"
	"os"
	"path/filepath"
	"strconv"
	"strings"
	"testing"
	"time"

	"simulacrum/checker/history"
	"simulacrum/scenarios/runner"
	"simulacrum/simtest/cli"
	"simulacrum/simtest/cli/output"
)

// What earlier releases wrote is read as it was then: each command of the labels ends with
// the exit code that it had.
func TestReleasedFiles(t *testing.T) {
	labels, err := filepath.Glob(filepath.Join(history.SharedDir(), "data", "released", "*", "LABELS.tsv"))
	if err != nil {
		t.Fatal(err)
	}
	if history.SharedDir() == "" || len(labels) == 0 {
		t.Skip("no folder shared/data/released beside or above this one; set SIMULACRUM_SHARED to its parent")
	}
	for _, file := range labels {
		text, err := os.ReadFile(file)
		if err != nil {
			t.Fatal(err)
		}
		t.Chdir(filepath.Dir(file))
		commands := 0
		for line := range strings.Lines(string(text)) {
			args, code, ok := strings.Cut(strings.TrimSpace(line), "\t")
			if !ok || args[0] == '#' {
				continue
			}
			want, err := strconv.Atoi(code)
			if err != nil {
				t.Fatalf("%s: %q: %v", file, line, err)
			}
			var out, errs bytes.Buffer
			all := strings.Fields(args)
			if all[0] != "check" {
				all = append(all, "-out", t.TempDir())
			}
			c := &output.Console{Out: &out, Err: &errs, Now: time.Now}
			if got := dispatch(c, all, &cli.Runs{Console: c, Runner: runner.Scenarios{}, Help: help}); got != want {
				t.Errorf("simulate %s: exit code %d, want %d\n%s%s", args, got, want, out.String(), errs.String())
			}
			commands++
		}
		if commands == 0 {
			t.Errorf("%s holds no command", file)
		}
	}
}
