package explain_test

import (
	"bytes"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"simulacrum/internal/host/soak"
	"simulacrum/simtest"
	"simulacrum/simtest/cli"
	"simulacrum/simtest/cli/output"
	"simulacrum/simtest/run"
)

func TestShrinkAndExplainTakeAFolder(t *testing.T) {
	soak.Slow(t)
	var out bytes.Buffer
	runs := &cli.Runs{Console: &output.Console{Out: &out, Err: &out, Now: time.Now}, Runner: simtest.Systems{register(0, false)}}
	dir := t.TempDir()
	flags := failingRun(t, register(0, false), "at T+1.05s power-loss n1 for 20ms\n")
	runs.Main(append(flags, "-out", dir))
	folders, _ := filepath.Glob(filepath.Join(dir, "*"))
	if len(folders) != 1 || !strings.Contains(out.String(), "simulate shrink "+folders[0]) {
		t.Fatalf("the folders are %q after\n%s", folders, &out)
	}
	folder := folders[0]
	stored, _ := os.ReadFile(filepath.Join(folder, run.PinnedFile))
	for suffix, command := range map[string]func([]string) int{"-shrunk": runs.Shrink, "-explained": runs.Explain} {
		out.Reset()
		exit := command([]string{folder, "-jobs", "1"})
		if _, err := os.Stat(filepath.Join(folder+suffix, "index.html")); exit != run.ExitSafety || err != nil || strings.Contains(out.String(), "warning") {
			t.Errorf("%s: exit code %d, %v:\n%s", suffix, exit, err, &out)
		}
		for _, wrong := range [][]string{nil, {folder, folder}, {filepath.Join(dir, "none")}, {"-seeds", "1-2", folder}, {"-known", "x", folder}} {
			if exit := command(wrong); exit != run.ExitUsage {
				t.Errorf("%s %q: exit code %d", suffix, wrong, exit)
			}
		}
	}
	if after, _ := os.ReadFile(filepath.Join(folder, run.PinnedFile)); !bytes.Equal(stored, after) {
		t.Error("the stored run has changed")
	}
}
