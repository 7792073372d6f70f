package recheck

import (
	"math/rand/v2"
	"slices"
	"strings"
	"testing"
	"time"

	"simulacrum/checker"
	"simulacrum/nemesis"
	"simulacrum/sim"
	"simulacrum/sim/env"
	"simulacrum/simtest/harness"
	"simulacrum/simtest/internal/aim"
	"simulacrum/simtest/spec"
)

// newTestRewriter returns one for a run of 40 s whose violation follows the second of three faults.
func newTestRewriter(t *testing.T, isSafety bool) *rewriter {
	plan, err := nemesis.ParsePlan("at T+6s pause n1 for 100ms\nat T+24s crash n2 for 100ms\nat T+28s pause n3 for 100ms")
	if err != nil {
		t.Fatal(err)
	}
	example := &runDetails{outcome: &harness.Outcome{}, violatedAt: 24200 * time.Millisecond}
	for _, f := range plan.Faults {
		hit := nemesis.Hit{At: f.At.T, End: f.At.T + f.For, Count: 1}
		example.outcome.Faults = append(example.outcome.Faults, nemesis.Report{Fault: f, Count: 1, Start: hit.At, End: hit.End, Hits: []nemesis.Hit{hit}})
	}
	const second = spec.Duration(time.Second)
	s := &spec.Scenario{Duration: 40 * second, Faults: spec.Faults{From: 4 * second, To: 30 * second}}
	stored := &harness.Setup{Resolved: &spec.Resolved{Scenario: s.Clone(), Plan: plan}}
	return &rewriter{scenario: &scenario{spec: s, stored: stored, isSafety: isSafety}, rng: rand.New(rand.NewPCG(1, 0)), example: example, plan: plan}
}

func TestConcentrateRepeatsTheLastFaults(t *testing.T) {
	w := newTestRewriter(t, true)
	w.until = 26 * time.Second
	w.concentrateOn(time.Second)
	if f := w.plan.Faults; len(f) != 1 || f[0].Kind != nemesis.Crash || f[0].Times < 4 || f[0].At.T != 4800*time.Millisecond {
		t.Errorf("the plan is %s", w.plan)
	}
	if end := 4*time.Second + minWindow; w.until != end || w.spec.Faults.To != spec.Duration(end) {
		t.Errorf("the faults end at %v and the run at %v, want %v", w.spec.Faults.To, w.until, end)
	}
}

// A check can notice the damage long after the fault that caused it.
func TestRewritesPreferTheTimeOfTheCause(t *testing.T) {
	w := newTestRewriter(t, true)
	w.causeLead = 18500 * time.Millisecond
	nearCause, withFault := 0, 0
	for range 100 {
		if from, to := w.drawRaceWindow(); from <= 6*time.Second && to < 20*time.Second {
			nearCause++
		}
		if w.example.violatedAt-w.drawLead() < 6*time.Second {
			withFault++
		}
	}
	if nearCause < 50 || withFault < 50 {
		t.Errorf("of 100 draws, %d windows and %d leads have the first fault", nearCause, withFault)
	}
}

// withVisit adds to the example a visit of the probe "commits" on n2, shortly before that node's crash.
func withVisit(w *rewriter) *rewriter {
	s := sim.New(sim.Config{Seed: 1})
	defer s.Close()
	w.example.trail, w.example.waits = aim.Record(s, []env.Probe{"commits"}), aim.RecordWaits(s)
	p := s.Machine("n2", sim.MachineConfig{}).Start("node")
	p.Go("worker", func(t env.Task) {
		if t.Sleep(23990*time.Millisecond) == nil {
			p.Probe("commits")
		}
	})
	s.RunUntil(sim.Time(w.example.violatedAt))
	return w
}

func recursAtVisit(f nemesis.Fault) bool { return f.At.Probe == "commits" && f.Times > 10 }

func TestAimedFaultRecursAtItsProbe(t *testing.T) {
	w := withVisit(newTestRewriter(t, true))
	w.plan.Faults[1].Times, w.plan.Faults[1].Every = 20, 150*time.Millisecond
	w.example.outcome.Faults[1].Fault = w.plan.Faults[1]
	w.aimThroughout()
	if crash := w.plan.Faults[1]; !recursAtVisit(crash) || crash.At.After != time.Duration(w.spec.Faults.From) {
		t.Errorf("the plan is %s", w.plan)
	}
}

func TestReactionRecursInALargePlan(t *testing.T) {
	w := withVisit(newTestRewriter(t, true))
	w.stored.Scenario.Faults.Probes, w.stored.Probes = true, []env.Probe{"commits", "is never reached"}
	w.stored.Bounds = func() nemesis.Bounds {
		nodes := []nemesis.Place{{Name: "n1"}, {Name: "n2"}, {Name: "n3"}}
		return nemesis.Bounds{Hooks: true, Probes: w.stored.Probes, Lease: time.Second, Election: time.Second, Model: nemesis.Model{Topology: nemesis.Topology{Nodes: nodes}}}
	}
	w.plan.Faults = slices.Repeat(w.plan.Faults, maxFaults)
	for range 20 {
		w.reactThroughout()
	}
	if !slices.ContainsFunc(w.plan.Faults, recursAtVisit) || w.plan.Faults[0].Times > 1 || strings.Contains(w.plan.String(), "never") {
		t.Errorf("the plan is %s", w.plan)
	}
}

func TestAmplifiedRunsAreMostlyShorter(t *testing.T) {
	shorter := 0
	for seed := range uint64(20) {
		w := withVisit(newTestRewriter(t, true))
		w.rng = rand.New(rand.NewPCG(seed, 0))
		if w.amplify(); w.spec.Duration < w.stored.Scenario.Duration {
			shorter++
		}
	}
	if shorter < 10 || shorter == 20 {
		t.Errorf("%d of 20 runs are shorter", shorter)
	}
}

func TestRewritesMoveTheEndOfACutRun(t *testing.T) {
	longer, shorter := newTestRewriter(t, true), newTestRewriter(t, true)
	longer.until, shorter.until = 26*time.Second, 26*time.Second
	longer.lengthen()
	shorter.halve()
	if longer.until != 46*time.Second || shorter.until != 15*time.Second {
		t.Errorf("the runs end at %v and %v", longer.until, shorter.until)
	}
}

// A system need not survive a kind of fault that its scenario could not have drawn.
func TestPathsAreAddedOnlyBesideSimilarFaults(t *testing.T) {
	for name, change := range map[string]func(*rewriter){
		"":               func(*rewriter) {},
		"liveness":       func(w *rewriter) { w.isSafety = false },
		"no probes":      func(w *rewriter) { w.stored.Scenario.Faults.Probes = false },
		"only crashes":   func(w *rewriter) { w.stored.Plan.Faults[0].Kind = nemesis.Crash },
		"written faults": func(w *rewriter) { w.stored.Plan.Faults[0].Drawn = false },
	} {
		w := newTestRewriter(t, true)
		w.stored.Bounds = func() nemesis.Bounds { return nemesis.Bounds{Hooks: true} }
		w.stored.Probes = []env.Probe{env.BuggifyPrefix + "flush"}
		w.stored.Scenario.Faults.Probes, w.stored.Plan.Faults[0].Drawn = true, true
		change(w)
		for range 10 * addedPathsOneIn {
			w.addPaths()
		}
		if added := len(w.plan.Faults) > 3; added != (name == "") {
			t.Errorf("%q: the plan is %s", name, w.plan)
		}
	}
}

// caseLog is a workload that notes the times to which it is narrowed.
type caseLog struct {
	harness.Reporter
	times []time.Duration
}

func (c *caseLog) NarrowWorkload(s *spec.Scenario, violatedAt, lead time.Duration) bool {
	c.times = append(c.times, violatedAt-lead)
	return true
}

func (c *caseLog) PinsReached() []string { return []string{"half of it"} }

func TestNarrowingTriesEarlierCases(t *testing.T) {
	w, log := newTestRewriter(t, true), &caseLog{}
	w.example.outcome.Reporter, w.example.outcome.Verdicts = log, []checker.Verdict{{Valid: checker.Violation}}
	w.isFallback = true
	for range 10 {
		w.Rewrite(w.rng, &Trial{details: w.example}, largeRewrite)
	}
	if slices.Min(log.times) == w.example.violatedAt {
		t.Errorf("narrowed only at the violation: %v", log.times)
	}
}

func TestHalveSparesChecksOfLiveness(t *testing.T) {
	safety, liveness := newTestRewriter(t, true), newTestRewriter(t, false)
	safety.halve()
	liveness.halve()
	if len(safety.plan.Faults) != 1 || safety.spec.Faults.To != spec.Duration(22*time.Second) || len(liveness.plan.Faults) != 3 {
		t.Errorf("the plans are %s until %s, and %s", safety.plan, safety.spec.Faults.To, liveness.plan)
	}
}

func TestRefiningRepeatsOnlyTheRecentFaults(t *testing.T) {
	w := newTestRewriter(t, true)
	w.keepRecent(time.Second)
	if f := w.plan.Faults; len(f) != 1 || f[0].Kind != nemesis.Crash || f[0].Times < 10 || f[0].At.T > 6*time.Second {
		t.Errorf("the plan is %s", w.plan)
	}
}

func TestRaceRecursSoonerThanItsLimit(t *testing.T) {
	w := newTestRewriter(t, true)
	var err error
	if w.plan, err = nemesis.ParsePlan(`at wait "batch/latch" any #1 after T+9s race for 20s event=split+merge+gc+flush+snapshot drawn`); err != nil {
		t.Fatal(err)
	}
	w.quicken()
	w.shortenRaces()
	if f := w.plan.Faults[0]; f.Times < 3 || strings.Count(f.Event, "+") == 4 {
		t.Errorf("the plan is %s", w.plan)
	}
}
