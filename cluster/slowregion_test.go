package cluster_test

import (
	"slices"
	"testing"
	"time"

	"simulacrum/cluster"
	"simulacrum/nemesis"
	"simulacrum/sim"
)

// With one replica in each region, a store exchanges heartbeats only with other regions. Its delay is
// less than the distance between some regions, but its neighbor shows that these are closer.
func TestSlowNodeIsFoundAcrossRegions(t *testing.T) {
	s := sim.New(sim.Config{Seed: 1})
	defer s.Close()
	c := cluster.New(s, cluster.Config{Topology: cluster.Uniform(regions, 2, 1, 1), MaxOffset: 500 * time.Millisecond, Splits: splits(8)})
	c.Boot()
	slowNodes := func() (names []string) {
		for _, n := range c.Nodes() {
			if st := n.Server().Store(); st.Support().Slow(st.ID()) {
				names = append(names, n.Name())
			}
		}
		return names
	}
	if s.RunUntil(sim.Time(30 * time.Second)); len(slowNodes()) > 0 {
		t.Fatalf("%v count as slow without a fault", slowNodes())
	}
	slow, others, delay := []string{"n2"}, []string{"n1", "n3", "n4", "n5", "n6"}, nemesis.LinkFault{Delay: 100 * time.Millisecond}
	c.Degrade(slow, others, delay)
	c.Degrade(others, slow, delay)
	if s.RunUntil(sim.Time(35 * time.Second)); !slices.Equal(slowNodes(), slow) {
		t.Errorf("%v count as slow, want %v", slowNodes(), slow)
	}
}
