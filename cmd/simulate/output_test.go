package main

import (
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"simulacrum/internal/host/soak"
	"simulacrum/internal/verdict/report"
	"simulacrum/simtest/run"
)

func TestShuffledSweepStreamsJSON(t *testing.T) {
	a, f, out, _ := newApp(t)
	var printed []int // lines before each run
	f.before = func(run.Request) { printed = append(printed, strings.Count(out.String(), "\n")) }
	a.run(append(strings.Fields("-scenario calm -seeds 1-3 -shuffle 1 -jobs 1 -json -out"), t.TempDir()))
	if !slices.Equal(printed, []int{0, 1, 2}) || strings.Count(out.String(), "\n") != 4 {
		t.Errorf("lines before each run: %v\n%s", printed, out)
	}
}

func TestHugeDurationIsRefused(t *testing.T) {
	a, _, _, errs := newApp(t)
	if code := newRuns(a.Console).Main([]string{"-duration", "100000h", "-out", t.TempDir()}); code != run.ExitUsage || !strings.Contains(errs.String(), "at most 1000h") {
		t.Errorf("exit code %d: %s", code, errs)
	}
}

// A bug in a user's SQL is explained by its statements, and the report names tables.
func TestExplainUserSQL(t *testing.T) {
	soak.Slow(t)
	dir := newcomerFolder(t)
	text, err := os.ReadFile("testdata/view/jobs.toml")
	if err == nil { // without faults, the first INSERT breaks this invariant
		edits := strings.NewReplacer("<= 1", "= 0", "plan =", "# plan =", `["a", "b", "c"]`, `["a"]`, "[[topology", "[topology]\nreplicas = 1\n[[topology")
		err = os.WriteFile(filepath.Join(dir, "jobs.toml"), []byte(edits.Replace(string(text))), 0o666)
	}
	if err != nil {
		t.Fatal(err)
	}
	r := resultIn(t, dir, "simulate -scenario jobs.toml -explain -jobs 1")
	events := r.Explanation.Curve.Events
	if len(events) == 0 || slices.ContainsFunc(events, func(e report.Event) bool { return e.Machine != "c1" }) {
		t.Errorf("the decisive events are not the client's: %+v", events)
	}
	page, err := os.ReadFile(filepath.Join(dir, r.Files[0]))
	if err != nil || strings.Contains(string(page), "/Table/") || !strings.Contains(string(page), "simulate view simulate-out/jobs-1-explained") {
		t.Errorf("the report has table IDs, or lacks the viewer's command (%v)", err)
	}
}
