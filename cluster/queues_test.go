package cluster_test

import (
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"simulacrum/cluster"
	"simulacrum/cluster/invariants"
	"simulacrum/db/keys"
	"simulacrum/db/kv"
	"simulacrum/db/placement"
	"simulacrum/db/replica"
	"simulacrum/db/store"
	"simulacrum/internal/host/soak"
	"simulacrum/sim"
	"simulacrum/sim/env"
	"simulacrum/sim/network"
	"simulacrum/workloads/driver"
)

// Each test here fails when the rule that it names is taken away.

// use has a client write the keys in turn, with a pause after each, for as long as on says.
func use(c *cluster.Client, pause time.Duration, on func() bool, ks ...string) {
	c.Run(func(t env.Task, s *cluster.Session) {
		for i := 0; t.Err() == nil; i++ {
			if on() {
				_, _ = s.Do(t, []driver.Op{{Kind: driver.Put, Key: []byte(ks[i%len(ks)]), Value: []byte("some value")}}, driver.Options{})
			}
			if t.Sleep(pause) != nil {
				return
			}
		}
	})
}

func always() bool { return true }

// holder is the replica that has the lease of a range, and its node; nil if nobody has.
func holder(c *cluster.Cluster, d *kv.RangeDescriptor) (*cluster.Node, *replica.Replica) {
	for _, rd := range d.Replicas {
		if s := c.ServerOf(rd.NodeID); s != nil {
			if r := s.Store().Replica(d.RangeID); r != nil && r.HoldsLease() {
				return c.NodeOf(rd.NodeID), r
			}
		}
	}
	return nil, nil
}

// clientRanges are the ranges that hold keys of clients and nothing else.
func clientRanges(w *invariants.Watcher) []*kv.RangeDescriptor {
	return slices.DeleteFunc(slices.Clone(w.Ranges()), func(d *kv.RangeDescriptor) bool { return d.StartKey.Less(keys.ClientStart) })
}

// A range that is asked for more than one range should be is divided where half of the
// requests are on each side, until each serves no more than it should. One whose requests all
// go to one key stays as it is, however busy.
func TestSplitByLoad(t *testing.T) {
	soak.Slow(t)
	limit := soak.Size[int64](20, 50)
	interval := time.Second / time.Duration(limit) // between the requests to a range at its limit
	s := sim.New(sim.Config{Seed: 1, Knobs: map[string]int64{"range.split.requests": limit, "allocator.load.window": int64(5 * time.Second)}})
	defer s.Close()
	c, w := bootOn(t, s, cluster.Uniform(regions[:1], 3, 1, 3), "z")
	var spread []string
	for i := range 40 {
		spread = append(spread, fmt.Sprintf("k%02d", i*7%40))
	}
	for i, cl := range c.Clients() {
		if i == 0 {
			use(cl, interval/4, always, "z")
		} else {
			use(cl, interval/5, always, spread...)
		}
	}
	s.RunUntil(sim.Time(time.Minute))
	splits, all := s.ProbeCount(store.ProbeSplitByLoad), int64(0)
	for _, d := range clientRanges(w) {
		_, r := holder(c, d)
		if r == nil {
			t.Fatalf("nobody has the lease of %s", d)
		}
		n := r.Load().Requests
		if d.ContainsKey(append(keys.ClientStart.Clone(), 'z')) {
			if n <= limit {
				t.Errorf("%s is not busy: nothing is shown", d)
			}
			continue
		}
		all += n
		if n > limit {
			t.Errorf("%s serves %d requests a second, of which it should serve %d", d, n, limit)
		}
	}
	if all <= 2*limit || splits < all/limit || splits > 3*all/limit {
		t.Errorf("%d splits for %d requests a second", splits, all)
	}
}

// A small range takes in its neighbour, but not one with which it would soon be divided
// again.
func TestMergeBySize(t *testing.T) {
	// Queues look at each range once a minute: until then there is something in them.
	s := sim.New(sim.Config{Seed: 1, Knobs: map[string]int64{"range.min.bytes": 4000, "range.max.bytes": 16_000, "range.split.interval": int64(time.Minute)}})
	defer s.Close()
	c, w := bootOn(t, s, cluster.Uniform(regions[:1], 3, 1, 1), "b", "c", "d", "e", "f")
	ks := []string{"b", "d", "e", "f"}
	for i := range 340 { // of 40 bytes each
		ks = append(ks, fmt.Sprintf("c%03d", i))
	}
	n := 0
	use(c.Clients()[0], time.Millisecond, func() bool { n++; return n <= len(ks) }, ks...)
	s.RunUntil(sim.Time(3 * time.Minute))
	var begin []string
	for _, d := range w.Ranges() {
		begin = append(begin, d.StartKey.String())
	}
	if got, want := strings.Join(begin, " "), `/Min "\x06c" "\x06d"`; got != want {
		t.Errorf("ranges begin at %s, not at %s", got, want)
	}
	if n := s.ProbeCount(store.ProbeSplitByLoad); n > 0 {
		t.Errorf("%d splits by load, where hardly anything is asked for", n)
	}
}

// Small neighbours whose replicas are on other nodes come together first. The allocator, which
// has the ranges of six nodes to even out, does not tear them apart for ever.
func TestMergeAligns(t *testing.T) {
	soak.Slow(t)
	s := sim.New(sim.Config{Seed: 2, Knobs: map[string]int64{"range.min.bytes": 100_000, "replicagc.interval": int64(2 * time.Second),
		"allocator.interval": int64(2 * time.Second), "server.publish": int64(3 * time.Second), "placement.band.ranges.min": 1}})
	defer s.Close()
	_, w := boot(t, s, 2, 1, "b", "c", "d", "e", "f", "g", "h", "i")
	apart := 0
	for i, d := range w.Ranges()[1:] {
		if kv.CheckMerge(w.Ranges()[i], d) != nil {
			apart++
		}
	}
	if apart < 5 {
		t.Fatalf("%d neighbours are apart: nothing is shown", apart)
	}
	s.RunUntil(sim.Time(3 * time.Minute))
	if n := len(w.Ranges()); n > 1 {
		t.Errorf("%d ranges are left, of which the first are %s and %s", n, w.Ranges()[0], w.Ranges()[1])
	}
	for _, v := range w.Verdicts() {
		if len(v.Details) > 0 {
			t.Error(v)
		}
	}
}

// The parts of a range that was split for load move apart without waiting for the periodic scan.
func TestHotRangeSpreads(t *testing.T) {
	soak.Slow(t)
	s := sim.New(sim.Config{Seed: 1, Knobs: map[string]int64{"range.split.requests": 50, "allocator.interval": int64(time.Hour),
		"allocator.load.window": int64(3 * time.Second), "server.publish": int64(time.Second), "placement.band.requests.min": 5}})
	defer s.Close()
	c, w := bootOn(t, s, cluster.Uniform(regions[:1], 3, 1, 1))
	use(c.Clients()[0], 3*time.Millisecond, always, "a", "b", "c", "d", "e", "f", "g", "h")
	s.RunUntil(sim.Time(40 * time.Second))
	holders := map[*cluster.Node]bool{}
	for _, d := range clientRanges(w) {
		if n, _ := holder(c, d); n != nil {
			holders[n] = true
		}
	}
	if len(holders) < 2 {
		t.Errorf("%d nodes hold the leases of %d ranges", len(holders), len(clientRanges(w)))
	}
}

// Leases are where requests come from, and follow them.
func TestLeasesFollowRequests(t *testing.T) {
	soak.Slow(t)
	s := sim.New(sim.Config{Seed: 1, Knobs: map[string]int64{"allocator.interval": int64(2 * time.Second), "allocator.load.window": int64(5 * time.Second), "placement.follow.min": 1}})
	defer s.Close()
	c, w := boot(t, s, 1, 1, "m")
	busy := ""
	for _, cl := range c.Clients() {
		use(cl, 5*time.Millisecond, func() bool { return cl.Place().Region == busy }, "a", "n")
	}
	for _, region := range []string{"europe-west", "us-west", "us-east"} {
		busy = region
		s.RunUntil(s.Now().Add(40 * time.Second))
		for _, d := range clientRanges(w) {
			if n, _ := holder(c, d); n == nil || n.Place().Region != region {
				t.Errorf("requests come from %s, and the lease of %s is at %v", region, d, n.Name())
			}
		}
	}
	if !slices.ContainsFunc(w.Movements(), func(m invariants.Movement) bool { return m.Action == placement.TransferLease }) {
		t.Error("nothing was moved")
	}
}

// Of the places that a lease can have, it goes to the one with the shortest ways to those who ask,
// as they were measured: halfway between two regions rather than to one of them.
func TestLeasesGoHalfway(t *testing.T) {
	soak.Slow(t)
	s := sim.New(sim.Config{Seed: 1, Knobs: map[string]int64{"allocator.interval": int64(2 * time.Second), "allocator.load.window": int64(5 * time.Second), "placement.follow.min": 1}})
	defer s.Close()
	near, far := 10*time.Millisecond, 100*time.Millisecond
	cfg := cluster.Config{Topology: cluster.Uniform(regions, 1, 1, 1), MaxOffset: 500 * time.Millisecond, Splits: [][]byte{[]byte("g"), []byte("p")},
		Network: network.Config{Decode: true, Routes: []network.Route{{A: "us-east", B: "europe", Min: far, Max: far}, {A: "us-west", Min: near, Max: near}}}}
	c := cluster.New(s, cfg)
	c.Boot()
	s.RunUntil(sim.Time(10 * time.Second)) // or clients would go by another region's node
	for _, cl := range c.Clients() {
		use(cl, 60*time.Millisecond, func() bool { return cl.Place().Region != "us-west" }, "a", "h", "q")
	}
	s.RunUntil(sim.Time(time.Minute))
	for _, n := range c.Nodes() {
		if got := len(c.Leases(n.Name())); (n.Place().Region == "us-west") != (got >= 3) {
			t.Errorf("%s in %s has %d leases", n.Name(), n.Place().Region, got)
		}
	}
}
