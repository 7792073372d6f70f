package placement

import (
	"slices"
	"testing"

	"pgregory.net/rapid"

	"simulacrum/db/kv"
)

// twoDiskWorld returns nodes in different zones. Node n has the stores 2n-1 and 2n.
func twoDiskWorld(nodes int) *world {
	w := &world{settings: DefaultSettings()}
	for _, s := range regular([]string{"a"}, nodes, 1) {
		for _, id := range []kv.StoreID{2*s.ID - 1, 2 * s.ID} {
			disk := s
			disk.ID = id
			w.stores = append(w.stores, disk)
		}
	}
	return w
}

// staysWithinNode reports whether a decision moves a replica between two stores of one node.
func staysWithinNode(d Decision) bool {
	return slices.ContainsFunc(d.Changes, func(added Change) bool {
		return added.From == None && slices.ContainsFunc(d.Changes, func(c Change) bool { return c.To == None && c.Node == added.Node })
	})
}

// rebalanceToRest applies decisions until there are none, and counts the moves within a node.
func (w *world) rebalanceToRest(t *testing.T) (withinNode int) {
	t.Helper()
	w.see()
	for moved := true; moved; {
		moved = false
		for _, r := range w.ranges {
			d := w.c.Rebalance(r, nil)
			if d.Action == NoAction {
				continue
			}
			if err := w.enact(r, d); err != nil {
				t.Fatal(err)
			}
			moved = true
			if staysWithinNode(d) {
				withinNode++
			}
		}
	}
	w.see()
	return withinNode
}

func TestBalanceMovesWithinNodeOnlyIfItMustOrSafelyCan(t *testing.T) {
	for _, tc := range []struct {
		nodes      int
		voters     []kv.StoreID
		withinNode bool
	}{
		{nodes: 4, voters: []kv.StoreID{1, 3, 5}},
		{nodes: 3, voters: []kv.StoreID{1, 3, 5}, withinNode: true},
		{nodes: 6, voters: []kv.StoreID{1, 3, 5, 7, 9}, withinNode: true},
	} {
		w, cfg := twoDiskWorld(tc.nodes), DefaultConfig()
		cfg.Replicas = len(tc.voters)
		for range 40 {
			r := w.newRange(&cfg, tc.voters, nil, 1)
			r.Size = 1
			w.count(r)
		}
		if moves := w.rebalanceToRest(t); moves > 0 != tc.withinNode {
			t.Errorf("%d nodes, %d voters: %d moves within a node", tc.nodes, len(tc.voters), moves)
		}
		for _, s := range w.stores {
			if s.Ranges < 10 || s.Ranges > 25 {
				t.Errorf("%d nodes, %d voters: s%d has %d replicas", tc.nodes, len(tc.voters), s.ID, s.Ranges)
			}
		}
	}
}

func TestNearlyFullDiskDoesNotWaitForSpareNode(t *testing.T) {
	w, cfg := twoDiskWorld(4), DefaultConfig()
	w.count(w.newRange(&cfg, []kv.StoreID{1, 3, 5}, nil, 3))
	w.stores[0].Used = 990
	w.stores[6].Throttled, w.stores[7].Throttled = true, true
	if moves := w.rebalanceToRest(t); moves != 1 {
		t.Errorf("%d moves within a node: %s", moves, placement(w.ranges[0]))
	}
}

// A merge waits for a spare node that is throttled, but does not use one that costs diversity.
func TestMergeWithoutUsableSpareNode(t *testing.T) {
	for _, tc := range []struct {
		name   string
		change func(w *world, spare *Store)
		want   Action
	}{
		{"throttled", func(_ *world, spare *Store) { spare.Throttled = true }, NoAction},
		{"dead", func(_ *world, spare *Store) { spare.Status = Dead }, Rebalance},
		{"in another voter's zone", func(w *world, spare *Store) { spare.Locality = w.stores[2].Locality }, Rebalance},
	} {
		w, cfg := twoDiskWorld(4), DefaultConfig()
		cfg.MinBytes, cfg.MaxBytes = 50, 100
		tc.change(w, &w.stores[6])
		tc.change(w, &w.stores[7])
		w.count(w.newRange(&cfg, []kv.StoreID{1, 3, 5}, nil, 3))
		w.count(w.newRange(&cfg, []kv.StoreID{2, 3, 5}, nil, 3))
		d := w.see().Merge(w.ranges[0], w.ranges[1])
		if d.Action != tc.want || staysWithinNode(d) != (tc.want == Rebalance) {
			t.Errorf("the spare node is %s: %s", tc.name, d)
		}
	}
}

func TestMergeAlignsOverSpareNode(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		w, cfg := twoDiskWorld(4), DefaultConfig()
		cfg.MinBytes, cfg.MaxBytes = 50, 100
		for range 2 {
			var voters []kv.StoreID
			for _, n := range rapid.Permutation([]kv.StoreID{1, 2, 3, 4}).Draw(t, "nodes")[:3] {
				voters = append(voters, 2*n-kv.StoreID(rapid.IntRange(0, 1).Draw(t, "disk")))
			}
			w.count(w.newRange(&cfg, voters, nil, voters[0]))
		}
		w.see()
		left, right := w.ranges[0], w.ranges[1]
		for step := 0; ; step++ {
			d := w.c.Merge(left, right)
			if d.Action == Merge {
				return
			}
			if d.Action != Rebalance || staysWithinNode(d) || step >= 6 {
				t.Fatalf("step %d of %s towards %s: %s", step, placement(right), placement(left), d)
			}
			if err := w.enact(right, d); err != nil {
				t.Fatal(err)
			}
		}
	})
}
