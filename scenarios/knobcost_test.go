package scenarios

import (
	"math/rand/v2"
	"testing"

	"simulacrum/db/server"
	"simulacrum/simtest/spec"
)

// Costly values are rare, but every order of magnitude is still drawn.
func TestDrawByCost(t *testing.T) {
	costly := 0
	for _, k := range server.Knobs() {
		below, keptOneIn := costlyValues(k.Name)
		if keptOneIn == 1 {
			continue
		}
		costly++
		rng := rand.New(rand.NewPCG(1, 1))
		var plain, byCost, minimal int
		for range 4000 {
			if spec.DrawKnob(rng, k) < below {
				plain++
			}
			v := Default().drawKnob(rng, k)
			if v < below {
				byCost++
			}
			if v == k.Min {
				minimal++
			}
		}
		if byCost > plain*2/3 || minimal == 0 {
			t.Errorf("%s: %d draws are costly and %d minimal; without their cost, %d are costly", k.Name, byCost, minimal, plain)
		}
	}
	if costly != 5 {
		t.Errorf("%d knobs of the database have a cost, want 5", costly)
	}
}
