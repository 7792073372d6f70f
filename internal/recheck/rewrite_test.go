package recheck

import (
	"math/rand/v2"
	"testing"
	"time"

	"simulacrum/nemesis"
	"simulacrum/simtest/harness"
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
		example.outcome.Faults = append(example.outcome.Faults, nemesis.Report{Fault: f, Count: 1, Start: f.At.T, End: f.At.T + f.For})
	}
	const second = spec.Duration(time.Second)
	s := &spec.Scenario{Duration: 40 * second, Faults: spec.Faults{From: 4 * second, To: 30 * second}}
	return &rewriter{scenario: &scenario{spec: s, isSafety: isSafety}, rng: rand.New(rand.NewPCG(1, 0)), example: example, plan: plan}
}

func TestConcentrateRepeatsTheLastFaults(t *testing.T) {
	w := newTestRewriter(t, true)
	w.concentrate()
	if f := w.plan.Faults; len(f) != 1 || f[0].Kind != nemesis.Crash || f[0].Times < 5 || f[0].At.T > 9*time.Second {
		t.Errorf("the plan is %s", w.plan)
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
