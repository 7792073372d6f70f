package nemesis

import (
	"math/rand/v2"
	"slices"
	"strings"
	"testing"
	"time"

	"simulacrum/sim/env"
)

func TestPatternTriggers(t *testing.T) {
	plan, err := ParsePlan(`at log "became (leader|candidate)" crash for 1s
at sync "*.wal" n2 #3 power-loss for 1s
at sync "/data/*/db" any #1 pause for 1s`)
	if err != nil {
		t.Fatal(err)
	}
	if again, err := ParsePlan(plan.String()); err != nil || again.String() != plan.String() || !strings.Contains(plan.String(), `at log "became (leader|candidate)" any #1 crash`) {
		t.Errorf("%v:\n%s", err, plan)
	}
	probe := func(i int) []env.Probe { return []env.Probe{plan.Faults[i].At.Probe} }
	p := plan.Patterns()
	for i, c := range []struct{ got, want []env.Probe }{
		{p.Line([]byte("n1 became leader at term 2")), probe(0)}, {p.Line([]byte("became follower")), nil},
		{p.Sync("/data/0.wal"), probe(1)}, {p.Sync("/data/n1/db"), probe(2)}, {p.Sync("/db"), nil},
	} {
		if !slices.Equal(c.got, c.want) {
			t.Errorf("case %d: got %q, want %q", i, c.got, c.want)
		}
	}
	for _, line := range []string{`at log "(" crash`, `at sync "[" crash`, `at log "" crash`, `at log leader crash`, `at log`, `at log "x" n1 #0 crash`,
		`at T+1s delay 1s crash n1`, `at log "x" delay 0s crash`, `at log "x" delay 1s hold for 1s`} {
		if _, err := Parse(line); err == nil {
			t.Errorf("%s is accepted", line)
		}
	}
}

func TestSwarmDrawsOnlyTheGivenKinds(t *testing.T) {
	b := Bounds{
		From: time.Second, To: time.Minute, Strength: 3, Lease: time.Second, Election: time.Second, Probes: []env.Probe{"p"},
		Families: []Family{Process, Network, Clock, Disk}, Kinds: []Kind{Pause},
		Model: Model{Topology: Topology{Nodes: []Place{{Name: "n1", Region: "r", Zone: "a"}}}},
	}
	for seed := range uint64(50) {
		plan := Swarm(rand.New(rand.NewPCG(seed, 0)), b)
		if len(plan.Faults) == 0 || slices.ContainsFunc(plan.Faults, func(f Fault) bool { return f.Kind != Pause }) {
			t.Fatalf("seed %d:\n%s", seed, plan)
		}
	}
}
