package store

import (
	"testing"
	"time"

	"simulacrum/db/batcheval"
	"simulacrum/db/kv"
	"simulacrum/sim/env"
)

// A one-phase commit that meets a newer version must not move above it if the transaction has
// read before, because only the coordinator can refresh those reads. Otherwise an update is lost.
func TestOnePhaseCommitDoesNotLoseUpdate(t *testing.T) {
	r := newRules(t, 1, nil)
	r.ok(nil, put("k", "0"))
	slow := r.begin(r.now())
	r.want("read of the slow transaction", r.read(slow, "k"), "0")

	// The other transaction writes without reading. A read would forward the slow transaction's
	// write timestamp, and so rule out a one-phase commit before it meets the newer version.
	r.run(10 * time.Millisecond)
	fast := r.begin(r.now())
	before := r.sim.ProbeCount(batcheval.ProbeOnePhase)
	r.ok(fast, write(1, "k", "fast"), end(2, "k"))
	r.want("one-phase commits", r.sim.ProbeCount(batcheval.ProbeOnePhase)-before, 1)

	r.refused(kv.WriteTooOld, slow, write(1, "k", "slow"), end(2, "k"))
	r.want("final value", r.read(nil, "k"), "fast")
}

// After a Step, a read has a lower sequence number than the writes before it in its batch.
func TestReadInCommitBatchSkipsLaterSequence(t *testing.T) {
	r := newRules(t, 1, nil)
	r.ok(nil, put("k", "old"))
	br := r.ok(r.begin(r.now()), write(1, "k", "new"), get("k"), end(2, "k"))
	r.want("read at sequence 0", string(br.Responses[1].(*kv.GetResponse).Value), "old")
	r.want("final value", r.read(nil, "k"), "new")
}

// A point lookup stops at the newest table that has an entry of the key, so a write that a lock tolerates
// must carry the lock along.
func TestOnePhaseWriteKeepsKeyShareLockVisible(t *testing.T) {
	r := newRules(t, 1, nil)
	r.ok(nil, put("k", "0"))
	lock := func(s kv.LockStrength) kv.Request {
		return &kv.GetRequest{Key: key("k"), Locking: kv.Locking{Lock: s, Durability: kv.Replicated}}
	}
	r.ok(r.begin(r.now()), lock(kv.LockKeyShare))
	r.until(time.Second, r.at.proc.Go("flush", func(task env.Task) { r.want("flush", r.at.engine.Flush(task), nil) }).Done)
	r.ok(r.begin(r.now()), write(1, "k", "1"), end(2, "k"))

	br := r.send(kv.Header{WaitPolicy: kv.WaitError}, r.begin(r.now()), lock(kv.LockForUpdate))
	if br.Err == nil || br.Err.Kind != kv.LockConflict {
		t.Errorf("got %v, want a conflict with the key share lock", br)
	}
}
