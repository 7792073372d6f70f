package waits

import (
	"fmt"
	"time"

	"simulacrum/db/keys"
	"simulacrum/db/kv"
	"simulacrum/sim/env"
)

const (
	// wideRanges is the number of ranges that a wide batch spans. It exceeds all bounds on round trips.
	wideRanges = 4
	// tripAttempts is how often a batch is measured. Stale caches and lease changes add round trips
	// to single attempts, so only the best one counts.
	tripAttempts = 4
	// commitTrips are the round trips of a commit. Without parallel commits, it first confirms the writes.
	commitTrips = 2
	// minTrip is added to each measured request, so that a local one does not return before the
	// others of its batch have been sent.
	minTrip = 10 * time.Millisecond
)

func widePrefix() keys.Key { return append(keys.ClientStart.Clone(), 'x') }

// wideKey returns the first key of the nth range of a wide batch.
func wideKey(n int) keys.Key { return fmt.Append(widePrefix(), n) }

// tripCounter measures the longest chain of requests in which each was sent after the response to
// the one before. That is a call's latency in round trips, however fast the network is.
type tripCounter struct {
	txn     kv.TxnID // zero for reads outside of a transaction
	longest int
}

// covers reports whether a batch belongs to the measured call. c may be nil.
func (c *tripCounter) covers(ba *kv.BatchRequest) bool {
	if c == nil || !ba.Span().Key.HasPrefix(widePrefix()) {
		return false
	}
	if ba.Txn == nil {
		return c.txn == kv.TxnID{} && ba.ReadsOnly()
	}
	return ba.Txn.ID == c.txn
}

// begin counts a request, and returns the function to call at its response.
func (c *tripCounter) begin() (end func()) {
	position := c.longest + 1
	return func() { c.longest = max(c.longest, position) }
}

// wideBatch is a batch without limits that spans several ranges.
type wideBatch struct {
	requests func() []kv.Request
	writes   bool
}

func wideBatches() []wideBatch {
	from, to := wideKey(0), wideKey(wideRanges)
	inEachRange := func(request func(keys.Key) kv.Request) func() []kv.Request {
		return func() (all []kv.Request) {
			for n := range wideRanges {
				all = append(all, request(wideKey(n)))
			}
			return all
		}
	}
	lock := kv.Locking{Lock: kv.LockExclusive, Durability: kv.Replicated}
	return []wideBatch{
		{func() []kv.Request { return []kv.Request{&kv.ScanRequest{Key: from, EndKey: to}} }, false},
		{func() []kv.Request { return []kv.Request{&kv.ReverseScanRequest{Key: from, EndKey: to}} }, false},
		{inEachRange(func(k keys.Key) kv.Request { return &kv.GetRequest{Key: k} }), false},
		{inEachRange(func(k keys.Key) kv.Request { return &kv.GetRequest{Key: k, Locking: lock} }), true},
		{inEachRange(func(k keys.Key) kv.Request { return &kv.PutRequest{Key: k, Value: []byte("v")} }), true},
		{func() []kv.Request { return []kv.Request{&kv.DeleteRangeRequest{Key: from, EndKey: to}} }, true},
	}
}

// requireFewRoundTrips requires that the latency of batches and commits does not grow with the
// number of their ranges.
func (x *Test) requireFewRoundTrips(t env.Task) {
	node := x.drawNode()
	if !x.isHealthy(node) {
		return // it has exited by itself, which the check deaths reports
	}
	db := x.Cluster.ServerOf(node).DB()
	x.log("round trips are counted at n%d", node)
	done := x.goOn(node, func(t env.Task) {
		for n := 1; n < wideRanges; n++ {
			// The range may have been split there already.
			_, _ = db.Batch(t, kv.Header{}, &kv.AdminSplitRequest{Key: wideKey(n), SplitKey: wideKey(n)})
		}
		for _, batch := range wideBatches() {
			x.report(x.checkRoundTrips(t, db, batch, batch.writes || x.chance(50)))
		}
	})
	x.require(t, 2*x.failover, "batches across ranges have not returned", done)
}

// checkRoundTrips returns an error unless one attempt of a batch is within its bound.
func (x *Test) checkRoundTrips(t env.Task, db *kv.DB, batch wideBatch, inTxn bool) error {
	allowed := 1
	if batch.writes {
		allowed += commitTrips
	}
	var err error
	for range tripAttempts {
		var trips int
		trips, err = x.countRoundTrips(t, db, batch.requests(), inTxn)
		if err == nil && trips <= allowed {
			return nil
		}
		if err == nil {
			err = fmt.Errorf("it took %d round trips instead of %d", trips, allowed)
		}
		_ = t.Sleep(x.prompt)
	}
	return fmt.Errorf("%s across %d ranges (in a transaction: %t): %w", batch.requests()[0].Method(), wideRanges, inTxn, err)
}

// countRoundTrips returns the round trips of a batch, and of its commit if it runs in a transaction.
func (x *Test) countRoundTrips(t env.Task, db *kv.DB, requests []kv.Request, inTxn bool) (int, error) {
	x.calls++
	x.trips = &tripCounter{}
	defer func() { x.trips = nil }()
	if !inTxn {
		_, err := db.Batch(t, kv.Header{}, requests...)
		return x.trips.longest, err
	}
	// Bookkeeping skips the commit wait, during which background requests would be counted.
	err := db.TxnWith(t, kv.TxnOptions{Bookkeeping: true}, func(tx *kv.TxnHandle) error {
		x.trips.txn = tx.Txn().ID
		_, err := tx.Batch(t, kv.Header{}, requests...)
		return err
	})
	return x.trips.longest, err
}
