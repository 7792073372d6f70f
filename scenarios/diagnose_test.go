package scenarios

import (
	"strings"
	"testing"
	"time"

	"simulacrum/checker"
	"simulacrum/db/server"
	"simulacrum/internal/host/soak"
	"simulacrum/internal/sqlgen/repro"
	"simulacrum/simtest/harness"
	runs "simulacrum/simtest/run"
	"simulacrum/simtest/spec"
)

// The database has no known bug, so the cases claim wrong and right answers for a query.
func TestDiagnose(t *testing.T) {
	soak.Slow(t)
	r, _, err := ResolveCluster(repro.Cluster{Regions: []repro.Region{{Name: "east", Zones: 1}}, Knobs: []repro.Knob{{Name: "sql.batch.rows", Value: "2"}}}, 1)
	if err != nil {
		t.Fatal(err)
	}
	diagnose := func(answer string) (harness.Diagnosis, *Result) {
		result, trials := &Result{Resolved: r, cases: []repro.Case{{
			Check: "queries", Kind: repro.KindKnownAnswer, Probe: repro.KnownAnswer{SQL: "SELECT k + 1 FROM t", Lines: []string{answer}},
			Setups: [][]string{{"CREATE TABLE t (k INT PRIMARY KEY)", "INSERT INTO t VALUES (1)", "ANALYZE t"}},
		}}}, 0
		return reporter{result}.Diagnose(&harness.Outcome{}, "out", func() bool { trials++; return trials < 30 }), result
	}
	d, result := diagnose("3")
	const want = ".cluster east:1\n.tolerate 21 22 23\n\nCREATE TABLE t (k INT PRIMARY KEY);\nINSERT INTO t VALUES (1);\n\nSELECT k + 1 FROM t;\n.result r1\n.assert r1 = \"3\" ordered\n"
	if d.Script == nil || !strings.HasSuffix(d.Script.Text, want) || string(result.scriptFile().Data) != d.Script.Text {
		t.Fatalf("got %+v, want a script that ends with\n%s", d, want)
	}
	if plan := d.Blocks[3]; plan.Title != "Plan of r1" || !strings.Contains(plan.Code, "scan t@") {
		t.Errorf("got %+v, want the plan", plan)
	}
	if d, _ := diagnose("2"); d.Script != nil || !strings.Contains(d.Blocks[0].Text, "needs faults, concurrency") {
		t.Errorf("got %+v for a result that is not reproduced", d)
	}
}

// All nodes crash just before the faults heal, and the bound allows no time to recover.
func TestLivenessViolationShowsWaits(t *testing.T) {
	soak.Slow(t)
	s, err := Load("calm")
	if err != nil {
		t.Fatal(err)
	}
	s = s.OneRegion(3)
	s.Topology.Regions[0].Clients = 3
	s.Duration, s.Faults.From, s.Faults.To, s.Faults.Expect = spec.Duration(12*time.Second), spec.Duration(4*time.Second), spec.Duration(5*time.Second), ""
	s.Faults.Plan = []string{"at T+4s crash all for 1s"}
	s.Checks.Liveness = spec.Duration(500 * time.Millisecond)
	r, err := s.Resolve(1, server.Knobs(), server.Probes())
	if err != nil {
		t.Fatal(err)
	}
	o, err := harness.Execute(r.setup(Options{}), harness.Options{})
	if err != nil {
		t.Fatal(err)
	}
	harness.Conclude(runs.Request{Out: t.TempDir()}, o, 0)
	for _, v := range o.Verdicts {
		if v.Valid != checker.Violation {
			continue
		}
		if op := &o.History.Ops[v.WrongOps[0]]; op.Return-op.Call < int64(r.Liveness)/2 || v.Event != o.Moments[op.ID].Answer {
			t.Errorf("%s points to event %d and to %s, which did not stall", v.Check, v.Event, op)
		}
		for _, want := range []string{"Tasks that work for op ", "has waited", "which the operation uses", "voters are running", "lease: no node holds"} {
			if !strings.Contains(v.Waits, want) {
				t.Errorf("%s: want %q in:\n%s", v.Check, want, v.Waits)
			}
		}
		return
	}
	t.Fatal("the run has no violation")
}
