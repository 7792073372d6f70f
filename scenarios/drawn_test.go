package scenarios

import (
	"testing"

	"simulacrum/db/server"
	"simulacrum/internal/host/soak"
)

// A sweep is vacuous if no drawn fault of a scenario has an effect.
func TestSeedsDrawTimedFaults(t *testing.T) {
	soak.Slow(t)
	for _, name := range List() {
		s, err := Load(name)
		if err != nil {
			t.Fatal(err)
		}
		for seed := uint64(1); seed <= soak.Size[uint64](4, 50) && len(s.Faults.Families) > 0; seed++ {
			r, err := s.Resolve(seed, server.Knobs(), server.Probes())
			if err != nil {
				t.Fatal(err)
			}
			if !r.Plan.HasTimedDrawnFault() {
				t.Errorf("%s, seed %d: the %s has none", name, seed, r.shape)
			}
		}
	}
}
