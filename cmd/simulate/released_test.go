package main

import (
	"bytes"
	"os"
	"path/filepath"
	"strconv"
	"strings"
	"testing"
	"time"

	"simulacrum/internal/host/soak"
	"simulacrum/simtest/cli/output"
	"simulacrum/simtest/run"
)

// TestReleasedFiles checks that the files of each release are still read: every command of its
// LABELS.tsv ends with the exit code that it had in that release. A quick test stops runs
// after their start, where they have no verdict; .ci/run completes them.
func TestReleasedFiles(t *testing.T) {
	soak.Slow(t)
	dir, err := filepath.Abs("testdata/released")
	if err != nil {
		t.Fatal(err)
	}
	labels, err := filepath.Glob(filepath.Join(dir, "*", "LABELS.tsv"))
	if err != nil || len(labels) < 3 {
		t.Fatalf("%s has the labels of %d releases, want at least 3: %v", dir, len(labels), err)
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
			if !soak.Enabled() {
				args, _, _ = strings.Cut(args, " -seeds ") // -until applies to one run
			}
			all := strings.Fields(args)
			if all[0] != "check" {
				all = append(all, "-out", t.TempDir())
				if !soak.Enabled() {
					all, want = append(all, "-until", "2s"), run.ExitVacuous
				}
			}
			c := &output.Console{Out: &out, Err: &errs, Now: time.Now}
			if got := dispatch(c, all, newRuns(c)); got != want {
				t.Errorf("simulate %s: exit code %d, want %d\n%s%s", args, got, want, out.String(), errs.String())
			}
			commands++
		}
		if commands == 0 {
			t.Errorf("%s holds no command", file)
		}
	}
}
