package simtest

import (
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strings"
	"testing"
	"time"

	"pgregory.net/rapid"

	"simulacrum/internal/host/soak"
	"simulacrum/nemesis"
	"simulacrum/sim/env"
	"simulacrum/simtest/run"
)

// child runs one test of this executable, in which inChild is true.
func child(t *testing.T, pattern string, args ...string) string {
	cmd := exec.Command(os.Args[0], append(args, "-test.run="+pattern, "-test.v")...)
	cmd.Env, cmd.Dir = append(os.Environ(), "SIMTEST_CHILD=1"), t.TempDir()
	out, _ := cmd.CombinedOutput() // some are meant to fail
	return string(out)
}

func inChild() bool { return os.Getenv("SIMTEST_CHILD") != "" }

// TestFlags claims that Run makes the seeds that the flags of go test ask for.
func TestFlags(t *testing.T) {
	if inChild() {
		s := counter(true)
		s.Duration = 2 * time.Second
		s.Faults = []nemesis.Family{}
		Run(t, s, 1, 1<<40)
		return
	}
	seeds := func(out string) string {
		var all []string
		for _, m := range regexp.MustCompile(`--- PASS: TestFlags/seed_(\d+)`).FindAllStringSubmatch(out, -1) {
			all = append(all, m[1])
		}
		return strings.Join(all, " ")
	}
	for _, c := range [][3]string{{"^TestFlags$", "1", "1 2 3"}, {"^TestFlags$/seed_2$", "2", "2 2"}} {
		if out := child(t, c[0], "-test.short", "-test.count="+c[1]); seeds(out) != c[2] {
			t.Errorf("-short -run %s -count %s does not run the seeds %s:\n%s", c[0], c[1], c[2], out)
		}
	}
	if out := child(t, "^TestFlags$", "-test.timeout=1200ms"); !strings.Contains(out, "were not run") || !strings.Contains(out, "--- PASS: TestFlags ") {
		t.Errorf("it does not end before its time:\n%.2000s", out)
	}
}

// wide is a counter that forgets, with machines that it does not need, and that has to be prepared.
func wide() *System {
	s, prepared := counter(false), false
	s.Regions = []Region{{Name: "here", Nodes: 3, Clients: 3}, {Name: "there", Clients: 1}}
	s.Prepare = func() error { prepared = true; return nil }
	node := s.Node
	s.Node = func(t env.Task, e env.Env) error {
		if !prepared {
			panic("not prepared")
		}
		return node(t, e)
	}
	return s
}

// TestDrawnFailureIsTold claims that what rapid finds leaves a report, and a scenario that makes the same run in the size that was drawn.
func TestDrawnFailureIsTold(t *testing.T) {
	soak.Slow(t)
	if inChild() {
		Check(t, wide())
		return
	}
	out := child(t, "^TestDrawnFailureIsTold$", "-rapid.seed=1", "-rapid.shrinktime=300ms", "-test.artifacts", "-test.outputdir="+t.TempDir())
	_, rest, _ := strings.Cut(out, "report: ")
	page, _, _ := strings.Cut(rest, "\n")
	if _, err := os.Stat(page); err != nil || !strings.Contains(out, "not linearizable") {
		t.Fatalf("%v\n%s", err, out)
	}
	all, file := Systems{wide()}, filepath.Join(filepath.Dir(filepath.Dir(page)), "found.toml")
	_, seed := all.Recorded(file)
	r, err := all.Run(run.Request{Scenario: file, Seed: seed})
	if err != nil {
		t.Fatal(err)
	}
	if r.Exit != run.ExitSafety || r.Nodes == 3 {
		t.Errorf("the scenario has %s, and ends with %d", r.Topology, r.Exit)
	}
}

// TestDrawnFits claims that rapid adds no machine, and leaves out none that the system's own plan names.
func TestDrawnFits(t *testing.T) {
	s := wide()
	var err error
	if s.Plan, err = nemesis.ParsePlan("at T+3s crash n2 for 1s"); err != nil {
		t.Fatal(err)
	}
	rapid.Check(t, func(t *rapid.T) {
		if own := s.drawScenario(t).Topology; own.Regions[0].Nodes < 2 || own.Regions[1].Nodes != 0 {
			t.Fatalf("%+v", own.Regions)
		}
	})
}
