package simtest

import (
	"os"
	"path/filepath"
	"regexp"
	"testing"

	"simulacrum/sim/env"
	"simulacrum/simtest/run"
)

func TestReportShowsDeclaredKindsAsOperations(t *testing.T) {
	transfer := Operation{Name: "leader-transfer", Do: func(env.Task, *Client, string, string) error { return nil }}
	s := operated(t, Operator{Operations: []Operation{transfer}}, "at T+1s leader-transfer all")
	out := t.TempDir()
	if _, err := (Systems{s}).Run(run.Request{Scenario: s.Name, Seed: 1, Out: out}); err != nil {
		t.Fatal(err)
	}
	page, err := os.ReadFile(filepath.Join(out, "index.html"))
	if err != nil {
		t.Fatal(err)
	}
	for family, want := range map[string]bool{"operations": true, "ranges": false} {
		if got := regexp.MustCompile(`class="[^"]*\b` + family + `\b`).Match(page); got != want {
			t.Errorf("the page has the colour of %s: %t", family, got)
		}
	}
}
