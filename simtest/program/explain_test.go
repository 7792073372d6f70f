package program

import (
	"bytes"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"simulacrum/internal/host/soak"
	"simulacrum/simtest"
	"simulacrum/simtest/cli"
	terminal "simulacrum/simtest/cli/output"
)

// The explanation for examples/store names the lost file and the line that wrote it.
func TestExplainNamesFileAndLine(t *testing.T) {
	soak.Slow(t)
	source, err := os.ReadFile("../../examples/store/main.go")
	if err != nil {
		t.Fatal(err)
	}
	before, _, _ := bytes.Cut(source, []byte("os.WriteFile("))
	frame := fmt.Sprintf("main.(*store).put main.go:%d\n", bytes.Count(before, []byte("\n"))+1)
	plan := filepath.Join(t.TempDir(), "plan.txt")
	if err := os.WriteFile(plan, []byte("at T+2s power-loss n1 for 100ms\nat T+2.5s power-loss n1 for 100ms\n"), 0o600); err != nil {
		t.Fatal(err)
	}
	var out bytes.Buffer
	runs := &cli.Runs{Console: &terminal.Console{Out: &out, Err: &out, Now: time.Now}, Runner: With(simtest.Systems{})}
	// The power losses are described whatever the budget, so this one saves all other runs.
	runs.Main([]string{"-scenario", "../../examples/store/store.toml", "-duration", "6s", "-plan", plan, "-explain", "-budget", "1ns", "-out", t.TempDir()})
	if got := out.String(); !strings.Contains(got, "  /store.json ") || !strings.Contains(got, frame) {
		t.Errorf("want /store.json and %s in:\n%s", frame, got)
	}
}
