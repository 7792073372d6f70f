package adversary

import (
	"encoding/binary"
	"slices"
	"time"

	"simulacrum/cluster/internal/forced"
	"simulacrum/db/keys"
	"simulacrum/db/kv"
	"simulacrum/db/kvclient"
	"simulacrum/db/replica"
	"simulacrum/db/server"
	"simulacrum/sim/env"
)

// readAheadLimit is how long a series waits for readAhead, which the held task may block.
const readAheadLimit = 10 * time.Millisecond

// forceFrequentPaths forces each of the frequent paths at the start of a quarter of the rounds. The rate
// is high, because a round has only a few dozen batches.
func (x *Test) forceFrequentPaths(intN func(int) int) {
	for _, path := range forced.FrequentPaths() {
		if intN(4) > 0 {
			continue
		}
		d := pick(intN, requestLimit/3, requestLimit, 3*requestLimit)
		x.log("%s for %s", path, d)
		for _, m := range x.Machines {
			x.healAfter(d, x.Cluster.Buggify(m.Name(), path, always/2).Heal)
		}
	}
}

// favorParallelCommits shapes the round for the longest form of the commit protocol. It needs plain writes
// in two ranges, which few drawn transactions have. Late copies matter most to it, since
// its outcome depends on locks and not only on the record.
func (x *Test) favorParallelCommits() {
	x.commitsInParallel = true
	x.levels = []kv.TxnOptions{{}}
	x.calls = append(x.calls, slices.Repeat([]call{(*client).sendBlockedBatch}, 1+len(x.calls)/2)...)
	k := slices.MaxFunc(x.keys, keys.Key.Compare)
	x.spawn(func(t env.Task, _ *server.Server) { x.splitAt(t, k) })
	for _, m := range x.Machines {
		x.healAfter(2*requestLimit, x.Cluster.Buggify(m.Name(), kvclient.BuggifyLateCopy, always/2).Heal)
	}
}

// sendBlockedBatch sends a batch that fails at a lock, which is then released. The transaction
// continues without the batch, but a late copy of it can succeed.
func (c *client) sendBlockedBatch() error {
	k, noWait := c.drawKey(), kv.Header{WaitPolicy: kv.WaitError}
	blocker := c.begin(c.task, c.gateway, kv.TxnOptions{})
	// Any outcome is allowed. Waiting for the client's own lock would be a deadlock that no node can see.
	_ = blocker.send(blocker.tx, &batch{header: noWait, requests: []kv.Request{c.newPut(k)}, visible: allBatches})
	// The lock has a time limit for the same reason: the request's proofs and refreshes may wait.
	var sent env.Promise[struct{}]
	defer sent.Resolve(struct{}{}, nil)
	c.gateway.Env().Go(adversaryTask, func(t env.Task) {
		_, _ = sent.Wait(t, "blocked batch", requestLimit)
		blocker.tx.Rollback(t)
	})
	q := oneOf(c.Test, c.newPut(k), oneOf(c.Test, c.requests...)(c.Test, k))
	return c.send(c.tx, &batch{header: noWait, requests: c.accompany(q), visible: c.visible})
}

// sendUnmetCondition is like sendBlockedBatch with a condition that another client then fulfils.
func (c *client) sendUnmetCondition() error {
	q := &kv.ConditionalPutRequest{Key: c.drawKey(), Value: c.newValue(), Expected: c.newValue(), ExpectedExists: true}
	err := c.send(c.tx, &batch{requests: c.accompany(q), visible: c.visible})
	c.sendPlain(c.task, c.gateway, kv.Header{WaitPolicy: kv.WaitError}, &kv.PutRequest{Key: q.Key, Value: q.Expected})
	return err
}

// accompany returns a batch with a request that will fail, and with writes that fail only because of it.
func (x *Test) accompany(failing kv.Request) []kv.Request {
	var requests []kv.Request
	for _, k := range x.keys {
		if !failing.Span().ContainsKey(k) && x.chance(50) {
			requests = append(requests, x.newPut(k))
		}
	}
	return slices.Insert(requests, x.rng.IntN(len(requests)+1), failing)
}

// sendWrite sends a write that can be pipelined.
func (c *client) sendWrite() error {
	return c.send(c.tx, &batch{requests: []kv.Request{c.newPut(c.drawKey())}, visible: c.visible})
}

func (x *Test) newPut(k keys.Key) kv.Request { return &kv.PutRequest{Key: k, Value: x.newValue()} }

// surroundLateRequest makes moves around a late request that locks keys. By itself such a request mostly
// repeats an existing write. It differs if a read has moved it, and does harm if another transaction meets
// its lock before the coordinator's next step.
func (x *Test) surroundLateRequest(t env.Task, ba *kv.BatchRequest, deliver func()) {
	at := target{rangeID: ba.RangeID, batch: ba}
	locksTestKeys := ba.Txn != nil && ba.Locks() && ba.Span().Overlaps(keySpan())
	if locksTestKeys && x.mayMove() && x.chance(50) {
		x.read(t, at)
	}
	x.log("%s arrives late", ba)
	deliver()
	if locksTestKeys && x.mayMove() && x.model.committing(ba.Txn.ID) {
		x.movesLeft--
		oneOf(x, x.conflict, x.conflict, x.forcePush)(t, at)
	}
}

// readAhead reads in all ranges as far in the future as a transaction that has written to a global table.
// Most reads are below the start of the next lease, which hides a timestamp cache that has lost them.
// The keys lie between those that clients write, so few commits have to wait.
func (x *Test) readAhead(t env.Task) {
	x.await(t, readAheadLimit, x.spawn(func(t env.Task, s *server.Server) {
		var id kv.TxnID
		binary.BigEndian.PutUint64(id[:], x.rng.Uint64())
		now := s.Clock().Now()
		ba := &kv.BatchRequest{Header: kv.Header{Txn: kv.NewTxn(id, "read ahead", 1, now, now), Deadline: catchUpLimit}}
		ba.Txn.Refreshed(now.Add(x.MaxOffset + replica.ReadTunables(s.Env()).ClosedLead))
		for _, k := range x.model.keys {
			ba.Requests = append(ba.Requests, &kv.GetRequest{Key: keys.Key(string(k) + "~")})
		}
		x.log("%s", ba)
		s.Router().Send(t, ba) // the check invariants compares the reads with each later cache
	}))
}
