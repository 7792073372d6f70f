package nemesis

import (
	"slices"
	"testing"
	"time"
)

func TestStrike(t *testing.T) {
	const at = 12 * time.Second
	b := shapeBounds()
	b.Hooks, b.RaceEvents = true, RaceEventsOf(nil, time.Second)
	plan, err := ParsePlan("at T+10s slow-cpu n1 for 3s factor=10 drawn\nat T+20s crash n2 for 1s drawn\nat T+22s crash n3 for 1s")
	if err != nil {
		t.Fatal(err)
	}
	seen := map[string]bool{}
	for seed := range uint64(100) {
		x := NewMutator(b, plan)
		x.Strike(stream(seed), at, "n3", 0)
		struck, err := ParsePlan(x.Plan().String())
		if err != nil {
			t.Fatal(err)
		}
		has := func(want Fault) bool {
			return slices.ContainsFunc(struck.Faults, func(f Fault) bool { return f.String() == want.String() })
		}
		if !has(plan.Faults[0]) || !has(plan.Faults[2]) || struck.Faults[1].EarliestStart() < at {
			t.Fatalf("the past or a written fault has changed:\n%s", struck)
		}
		seen["a removed outage"] = seen["a removed outage"] || !has(plan.Faults[1])
		for _, f := range struck.Faults {
			switch lasts := f.At.T+f.For == b.To; {
			case lasts && f.Kind == SlowCPU && f.At.T == at:
				seen["a prolonged fault"] = true
			case lasts:
				seen["a lasting fault"] = true
			case f.Kind == Race && f.At.Node == "n3":
				seen["a race"] = true
			case f.At.T == at && f.Who[0][0] == "n3":
				seen["a fault at once"] = true
			}
		}
	}
	if len(seen) != 5 || !seen["a removed outage"] {
		t.Errorf("the strikes had only %v", seen)
	}
}

func TestEachPlanHasTheFamilyThatIsAlwaysDrawn(t *testing.T) {
	b := shapeBounds()
	b.Always = []Family{Clock}
	for seed := range uint64(60) {
		p, _ := PlanShape(seed%3).DrawExtended(stream(seed), b)
		if !slices.ContainsFunc(p.Faults, func(f Fault) bool { return f.Kind.Family() == Clock }) {
			t.Fatalf("seed %d has no clock fault:\n%s", seed, p)
		}
	}
}
