package scenarios

import (
	"fmt"
	"maps"
	"slices"
	"strings"
	"testing"
	"time"

	"simulacrum/checker"
	"simulacrum/checker/history"
	"simulacrum/db/server"
	"simulacrum/internal/host/soak"
	"simulacrum/sim/space"
)

func TestWritesMeetEveryStepOfABackfill(t *testing.T) {
	soak.Slow(t)
	t.Parallel()
	s, err := Load("schema-steps")
	if err != nil {
		t.Fatal(err)
	}
	// A run draws only some kinds of trials, so it may leave one space empty.
	var spaces []space.Counts
	isEmpty := func(c space.Counts) bool { return len(c.Visits) == 0 }
	for seed := uint64(1); seed == 1 || seed <= 3 && slices.ContainsFunc(spaces, isEmpty); seed++ {
		r, err := s.Resolve(seed, server.Knobs(), server.Probes())
		if err != nil {
			t.Fatal(err)
		}
		res, err := Run(r, Options{})
		if err != nil {
			t.Fatal(err)
		}
		for _, v := range res.Verdicts {
			if v.Valid != checker.OK || v.Check == "invariants" && !strings.Contains(v.Summary, "no second replica to compare") {
				t.Error(v)
			}
		}
		spaces = space.Merge(spaces, res.outcome.Spaces)
	}
	var cells []string
	for _, counts := range spaces {
		cells = slices.AppendSeq(cells, maps.Keys(counts.Visits))
		if report := counts.Report(); report.Filled == 0 || len(report.Contradicted) > 0 {
			t.Errorf("%s: %d cells are filled, and these impossible ones: %q", report.Name, report.Filled, report.Contradicted)
		}
	}
	for _, step := range []string{"delete-only", "write-only", "write-only, filling", "write-only, filled"} {
		if !slices.ContainsFunc(cells, func(cell string) bool { return strings.Contains(cell, ": adding, "+step+" | ") }) {
			t.Errorf("no write has met a job at the step %q", step)
		}
	}
}

// Stored scenarios have two clients, so a held job must not wait for a third.
func TestSchemaStepsWithOneWriter(t *testing.T) {
	soak.Slow(t)
	t.Parallel()
	s, err := Parse(`
name = "one-writer"
duration = "12s"
workload = {name = "replay", think = "1s", replay = {steps = true, changers = 1, distributed = -1}}
faults.families = []
checks.liveness = "3s"
knobs = {perturb = false, set = {"sql.online" = 1}}
topology = {ranges = 1, replicas = 1, region = [{name = "us-east", zones = ["a"], nodes = 1, clients = 2}]}
`)
	if err != nil {
		t.Fatal(err)
	}
	r, err := s.Resolve(1, server.Knobs(), server.Probes())
	if err != nil {
		t.Fatal(err)
	}
	res, err := Run(r, Options{})
	if err != nil {
		t.Fatal(err)
	}
	for _, v := range res.Verdicts {
		if v.Valid != checker.OK {
			t.Error(v)
		}
	}
}

// The workload stalls its clients for the duration of a descriptor lease, on purpose.
func TestConflictIsNoOutage(t *testing.T) {
	soak.Slow(t)
	t.Parallel()
	const lease = 5 * time.Second
	s, err := Parse(fmt.Sprintf(`
name = "conflict"
duration = "2s"
settle = "5m"
workload = {name = "replay", think = "400ms", client-timeout = "60s", replay = {steps = true, changers = 1, distributed = -1}}
faults = {families = [], from = "1s", to = "2s"}
checks.liveness = "3s"
knobs = {perturb = false, set = {"sql.online" = 1, "sql.lease" = "%v"}}
topology = {ranges = 1, replicas = 1, region = [{name = "us-east", zones = ["a"], nodes = 1, clients = 3}]}
`, lease))
	if err != nil {
		t.Fatal(err)
	}
	r, err := s.Resolve(1, server.Knobs(), server.Probes())
	if err != nil {
		t.Fatal(err)
	}
	res, err := Run(r, Options{})
	if err != nil {
		t.Fatal(err)
	}
	for _, v := range res.Verdicts {
		if v.Valid != checker.OK {
			t.Error(v)
		}
	}
	if !slices.ContainsFunc(res.History.Ops, func(op history.Op) bool { return time.Duration(op.Return-op.Call) > lease }) {
		t.Error("no transaction has waited for a lease")
	}
}
