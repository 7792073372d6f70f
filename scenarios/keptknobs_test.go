package scenarios

import (
	"testing"

	"simulacrum/internal/host/soak"
	"simulacrum/simtest/spec"
)

// By default a store counts as dead only after minutes, so no repair could meet the bound.
func TestShrinkKeepsKnobsOfPlacementBound(t *testing.T) {
	soak.Slow(t)
	s, err := Load("disk-corruption")
	if err != nil {
		t.Fatal(err)
	}
	for _, bound := range []spec.Duration{s.Checks.Placement, 0} {
		s.Checks.Placement = bound
		knobs := Shrink(s, func(*Scenario) bool { return true }).Knobs.Set
		_, repair := knobs["store.dead.after"]
		if _, other := knobs["storage.memtable"]; other || repair != (bound > 0) {
			t.Errorf("with the bound %s, these knobs remain: %v", bound, knobs)
		}
	}
}
