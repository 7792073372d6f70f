package nemesis

import "testing"

func TestEverySeedDrawsNamedDamage(t *testing.T) {
	b := replicatedBounds()
	b.Kinds = []Kind{Crash, DamageFile}
	for seed := range uint64(20) {
		g := newSwarm(stream(seed), b)
		g.damagedFiles()
		if len(g.plan.Faults) == 0 {
			t.Errorf("seed %d damages no file", seed)
		}
	}
}
