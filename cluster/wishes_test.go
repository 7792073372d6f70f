package cluster_test

import (
	"testing"
	"time"

	"simulacrum/cluster"
	"simulacrum/cluster/invariants"
	"simulacrum/cluster/survey"
	"simulacrum/db/placement"
	"simulacrum/internal/host/soak"
	"simulacrum/nemesis"
	"simulacrum/sim"
	"simulacrum/sim/network"
)

// What is wished of all ranges leaves those alone of which something else is wanted.
func TestWishLeavesParts(t *testing.T) {
	s := sim.New(sim.Config{Seed: 1})
	defer s.Close()
	splits := [][]byte{[]byte("g"), []byte("p")}
	layout := placement.Layout{Default: placement.DefaultConfig(), Parts: []placement.Part{{Span: cluster.SpanOf(splits, 3, 3), Config: placement.DefaultConfig()}}}
	layout.Parts[0].Config.Replicas = 1
	c := cluster.New(s, cluster.Config{Topology: cluster.Uniform(regions, 2, 1, 1), MaxOffset: 500 * time.Millisecond, Splits: splits, Placement: layout})
	for _, d := range c.Ranges() {
		if want := layout.For(d.StartKey).Replicas; len(d.Replicas) != want || (want == 1) != (d.RangeID == 3) {
			t.Errorf("%s begins with %d copies", d, len(d.Replicas))
		}
	}
	c.Boot()
	wish := c.Configure(nemesis.Wish{Copies: 5})
	s.RunUntil(sim.Time(20 * time.Second))
	if now := c.Placement(); wish.Count() != 1 || now.Default.Replicas != 5 || len(now.Parts) != 1 || now.Parts[0].Config.String() != layout.Parts[0].Config.String() {
		t.Errorf("the wish was taken %d times; wanted are %s", wish.Count(), now)
	}
}

// What an operator wants counts for all stores, also for one that was down when it was said,
// and after all have been down: copies and leases go there, and stay.
func TestConfigure(t *testing.T) {
	soak.Slow(t)
	s := sim.New(sim.Config{Seed: 1, Knobs: map[string]int64{"allocator.interval": int64(time.Second), "replicagc.interval": int64(time.Second),
		"server.publish": int64(time.Second), "store.suspect.for": int64(time.Second), "store.dead.after": int64(time.Minute)}})
	defer s.Close()
	m := &movesWatcher{Watcher: invariants.New(), t: t, sim: s}
	cfg := cluster.Config{Topology: cluster.Uniform(regions, 2, 1, 1), MaxOffset: 500 * time.Millisecond, Network: network.Config{Decode: true},
		Observer: m, Splits: [][]byte{[]byte("g"), []byte("p")}, Placement: placement.Layout{Default: placement.DefaultConfig()}}
	cfg.Placement.Default.LeasePreferences = [][]placement.Constraint{{{Key: placement.RegionKey, Value: "us-west"}}}
	c := cluster.New(s, cfg)
	m.Attach(c)
	c.Boot()
	settles := func(what string) {
		t.Helper()
		look := survey.New(c, m.Watcher, s.Now())
		for until := s.Now().Add(40 * time.Second); s.Now() < until; look.Look() {
			s.RunUntil(s.Now().Add(500 * time.Millisecond))
		}
		if v := look.Placement(30 * time.Second); v.Count("ranges") != 4 || v.Count("late")+v.Count("never") > 0 {
			t.Errorf("%s: %v", what, v)
		}
	}
	settles("leases in the west")
	c.Crash("n6")
	wish := c.Configure(nemesis.Wish{Region: "europe-west", Copies: 5})
	s.RunUntil(s.Now().Add(5 * time.Second))
	if c.Start("n6"); wish.Count() != 1 || c.Placement().Default.Replicas != 5 {
		t.Fatalf("the wish was taken %d times; wanted are %s", wish.Count(), c.Placement())
	}
	settles("five copies, leases in Europe")
	for _, n := range c.Nodes() {
		c.Crash(n.Name())
	}
	for _, n := range c.Nodes() {
		c.Start(n.Name())
	}
	s.RunUntil(s.Now().Add(20 * time.Second))
	m.moved = 0
	settles("after all were down")
	if m.moved > 0 || c.Placement().Default.Replicas != 5 {
		t.Errorf("%d movements after all were down; wanted are %s", m.moved, c.Placement())
	}
	c.Configure(nemesis.Wish{Region: "us-east", Survive: "zone"})
	settles("voters in the east")
}
