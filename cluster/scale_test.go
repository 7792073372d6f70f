package cluster_test

import (
	"fmt"
	"runtime"
	"testing"
	"time"

	"simulacrum/cluster"
	"simulacrum/internal/host/cputime"
	"simulacrum/internal/host/soak"
	"simulacrum/sim"
	"simulacrum/sim/env"
	"simulacrum/workloads/driver"
)

// BenchmarkIdleCluster is a simulated second of a cluster in three regions whose ranges
// sleep: what is left is heartbeats of nodes, their connections, and gossip. With leases of
// epochs ranges have leases all the same; after a minute connections that nobody uses are
// closed. events/node is what a node costs: it should not grow with the cluster, but for
// news, which each node tells every other.
func BenchmarkIdleCluster(b *testing.B) {
	for _, size := range []struct{ zones, nodes, ranges int }{{3, 1, 12}, {5, 2, 500}, {5, 6, 500}, {5, 6, 5000}} {
		b.Run(fmt.Sprintf("nodes=%d/ranges=%d", 3*size.zones*size.nodes, size.ranges), func(b *testing.B) {
			topology := cluster.Uniform(regions, size.zones, size.nodes, 0)
			idle(b, cluster.Config{Topology: topology, Splits: manySplits(size.ranges - 1)}, len(topology.Nodes))
		})
	}
}

// manySplits are n keys in order, of which none is like another.
func manySplits(n int) [][]byte {
	var out [][]byte
	for i := range n {
		out = append(out, fmt.Appendf(nil, "s%05d/", i+1))
	}
	return out
}

func idle(b *testing.B, cfg cluster.Config, nodes int) {
	s := sim.New(sim.Config{Seed: 1})
	defer s.Close()
	layOut(b, s, cfg)
	s.RunUntil(s.Now().Add(90 * time.Second))
	events := s.Events()
	b.ReportAllocs()
	b.ResetTimer()
	start := cputime.Used()
	for range b.N {
		s.RunUntil(s.Now().Add(time.Second))
	}
	used := cputime.Used() - start
	b.ReportMetric(float64(s.Events()-events)/float64(b.N)/float64(nodes), "events/node")
	b.ReportMetric(float64(b.N)/used.Seconds(), "sim-s/cpu-s")
}

// TestIdleClusterGrowsInProportion claims: of a cluster that nobody uses each node costs about the same,
// however many others there are, but for news: it hears of each of them. A range costs nothing.
func TestIdleClusterGrowsInProportion(t *testing.T) {
	soak.Slow(t)
	few := idleCost(t, 3, 1, 12)
	if c := idleCost(t, 5, 2, 12); c.events > few.events*1.15 || c.bytes > few.bytes*30/9 {
		t.Errorf("a node of 30 costs %+v, and one of nine %+v", c, few)
	}
	if c := idleCost(t, 3, 1, 500); c.events > few.events*1.05 || c.bytes > few.bytes*1.05 {
		t.Errorf("with 500 ranges a node costs %+v, and with twelve %+v", c, few)
	}
}

// cost is what a node causes in a simulated second.
type cost struct {
	events float64
	bytes  float64 // sent
}

// idleCost is that of a cluster in three regions when all ranges sleep, and connections that nobody
// uses are closed.
func idleCost(t *testing.T, zones, nodes, ranges int) cost {
	s := sim.New(sim.Config{Seed: 1})
	defer s.Close()
	c := layOut(t, s, cluster.Config{Topology: cluster.Uniform(regions, zones, nodes, 0), Splits: manySplits(ranges - 1)})
	const seconds = 60
	per := seconds * float64(len(c.Nodes()))
	total := func() cost {
		var sent int64
		for _, r := range c.Network().Stats().Regions {
			sent += r.SentBytes
		}
		return cost{float64(s.Events()) / per, float64(sent) / per}
	}
	s.RunUntil(s.Now().Add(90 * time.Second))
	before := total()
	s.RunUntil(s.Now().Add(seconds * time.Second))
	after := total()
	return cost{after.events - before.events, after.bytes - before.bytes}
}

// BenchmarkBoot is a cluster from nothing until all its nodes serve: empty disks, which get
// their part of the ranges, and nodes that know three others. MB is what the process had of
// the system in the end.
func BenchmarkBoot(b *testing.B) {
	for _, size := range []struct{ zones, nodes, ranges int }{{3, 1, 12}, {5, 6, 500}, {5, 6, 5000}} {
		b.Run(fmt.Sprintf("nodes=%d/ranges=%d", 3*size.zones*size.nodes, size.ranges), func(b *testing.B) {
			b.ReportAllocs()
			start := cputime.Used()
			for range b.N {
				s := sim.New(sim.Config{Seed: 1})
				layOut(b, s, cluster.Config{Topology: cluster.Uniform(regions, size.zones, size.nodes, 0), Splits: manySplits(size.ranges - 1)})
				s.Close()
			}
			b.ReportMetric((cputime.Used()-start).Seconds()/float64(b.N), "cpu-s/op")
			var m runtime.MemStats
			runtime.ReadMemStats(&m)
			b.ReportMetric(float64(m.Sys>>20), "MB")
		})
	}
}

// BenchmarkLoad is a Put in clusters of three regions that have four clients and ten ranges
// for each node. What an operation costs should not grow with the cluster.
func BenchmarkLoad(b *testing.B) {
	for _, size := range []struct{ zones, nodes int }{{3, 1}, {5, 2}, {5, 6}} {
		n := size.zones * size.nodes // in each region
		b.Run(fmt.Sprintf("nodes=%d", 3*n), func(b *testing.B) {
			cfg := cluster.Config{Topology: cluster.Uniform(regions, size.zones, size.nodes, 4*n), Splits: manySplits(30*n - 1), ClientTimeout: time.Minute}
			repeat(b, cfg, func(t env.Task, s *cluster.Session, key []byte) error {
				_, err := s.Do(t, []driver.Op{{Kind: driver.Put, Key: key, Value: value}}, driver.Options{})
				return err
			})
		})
	}
}
