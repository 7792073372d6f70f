package nemesis

import (
	"testing"

	"simulacrum/sim/env"
)

func TestAwaits(t *testing.T) {
	x := &running{wildcard: true}
	x.At.Nth, x.Times = 2, 1
	waiting := &point{triggers: []pointTrigger{{running: x}}}
	r := &Runner{points: map[env.Probe]*point{"a": waiting, "b": waiting, "end": {ends: []*running{x}}}}
	check := func(when string, want [4]bool) {
		if got := [...]bool{r.Awaits("a"), r.Awaits("b"), r.Awaits("end"), r.Awaits("new")}; got != want {
			t.Errorf("%s: got %v, want %v", when, got, want)
		}
	}
	check("before the choice", [...]bool{true, true, true, true})
	x.reached, x.report.Bound.At.Probe = 2, "a"
	check("after the choice", [...]bool{true, false, true, true})
	x.report.Hits = make([]Hit, 1)
	check("after the last repetition", [...]bool{false, false, true, true})
	r.races = &raceMatrix{}
	check("with races, which count all visits", [...]bool{true, true, true, true})
	r.over = true
	check("after healing", [4]bool{})
}
