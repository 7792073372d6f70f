package nemesis

import (
	"slices"
	"testing"
)

func TestSparesJoinAcrossPartition(t *testing.T) {
	for _, automatic := range []bool{false, true} {
		b := replicatedBounds()
		b.Model.Topology.Operations[0].Automatic = automatic
		side := append([]string{"role:leader"}, names(b.Model.Topology.Spares)...)
		drawn := 0
		for seed := range uint64(40) {
			p := Swarm(stream(seed), b)
			i := slices.IndexFunc(p.Faults, func(f Fault) bool { return f.Shape == Halves && slices.Equal(f.Who[0], side) })
			if i < 0 {
				continue
			}
			drawn++
			if _, err := planOf(t, p.String()).Check(b.Model.Topology); err != nil {
				t.Fatal(err)
			}
			var early []Kind
			for _, f := range p.Faults {
				if f.At.Probe == "" && f.At.T < p.Faults[i].At.T+p.Faults[i].For {
					early = append(early, f.Kind)
				}
			}
			if !slices.Equal(early, []Kind{Partition, AddNode, AddNode}) {
				t.Errorf("seed %d: want only two joins until the partition ends:\n%s", seed, p)
			}
		}
		if (drawn > 0) != automatic {
			t.Errorf("with Automatic = %v, %d plans have the pattern", automatic, drawn)
		}
	}
}
