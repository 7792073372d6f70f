package store

import (
	"testing"
	"time"

	"simulacrum/db/keys"
	"simulacrum/db/kv"
	"simulacrum/sim"
)

// The leaseholder says how many keys have a value, and a cleared span has none on any replica.
func TestLiveKeysAndClearRange(t *testing.T) {
	c := newCluster(t, 3, sim.Config{Seed: 1})
	live := func() int64 {
		br := c.do(&kv.RangeStatsRequest{Key: key("a")})
		return br.Responses[0].(*kv.RangeStatsResponse).Live
	}
	before := live()
	c.do(put("a", "1"), put("b", "2"), put("c", "3"))
	c.do(put("a", "4"), &kv.DeleteRequest{Key: key("c")})
	if n := live() - before; n != 2 {
		t.Errorf("%d keys have a value, want 2", n)
	}
	c.do(&kv.GCRequest{Key: key("a"), EndKey: key("z"), Threshold: c.holder().clock.Now()})
	cleared := c.do(&kv.ClearRangeRequest{Key: key("a"), EndKey: key("z")}).Responses[0].(*kv.ClearRangeResponse)
	if n := live() - before; n != 0 || cleared.Count != 3 {
		t.Errorf("%d keys were cleared, and %d have a value", cleared.Count, n)
	}
	if c.do(get("b")).Responses[0].(*kv.GetResponse).Exists {
		t.Error("a key that was cleared is read")
	}
	c.run(2 * time.Second)
	for _, n := range c.nodes {
		it := n.store.cfg.Engine.NewIter(keys.ClientStart, keys.Max)
		if it.First() {
			t.Errorf("n%d holds %q", n.id, it.Key())
		}
		it.Close()
	}
}

func TestClearRangeResolvesAbandonedLocks(t *testing.T) {
	requests := map[string]kv.Request{"intent": write(1, "x", "v")}
	for _, s := range []kv.LockStrength{kv.LockKeyShare, kv.LockShared, kv.LockExclusive, kv.LockForUpdate} {
		requests[s.String()] = &kv.GetRequest{Key: key("x"), Locking: kv.Locking{Lock: s, Durability: kv.Replicated}}
	}
	for name, lock := range requests {
		t.Run(name, func(t *testing.T) {
			r := newRules(t, 1, nil)
			r.ok(nil, put("x", "old"))
			txn := r.begin(r.now())
			r.ok(txn, lock)
			r.ok(nil, &kv.GCRequest{Key: key("w"), EndKey: key("y"), Threshold: txn.WriteTS})
			request := &kv.ClearRangeRequest{Key: key("w"), EndKey: key("y")}
			if err := r.send(kv.Header{WaitPolicy: kv.WaitError}, nil, request).Err; err == nil || err.Kind != kv.LockConflict {
				t.Fatalf("while the holder is alive: got %v, want a lock conflict", err)
			}
			r.run(10 * time.Second) // the transaction expires
			r.do(put("first", "1")) // renews the lease
			if n := r.do(request).Responses[0].(*kv.ClearRangeResponse).Count; n != 1 {
				t.Errorf("%d keys were cleared, want 1", n)
			}
		})
	}
}
