package kvclient

import (
	"fmt"
	"math/rand/v2"
	"testing"
	"time"

	"simulacrum/db/hlc"
	"simulacrum/db/kv"
	"simulacrum/sim"
	"simulacrum/sim/env"
)

// withWrite calls test with the coordinator of a transaction that has written one key.
func withWrite(t *testing.T, o kv.TxnOptions, test func(env.Task, *coordinator)) {
	f := newToy(t, 1, []time.Duration{0}, nil)
	g := f.gateways[0]
	task := g.p.Go("client", func(task env.Task) {
		c := g.txns.newCoordinator(o)
		if br := c.Send(task, &kv.BatchRequest{Requests: []kv.Request{&kv.PutRequest{Key: []byte("a"), Value: []byte("1")}}}); br.Err != nil {
			t.Error(br.Err)
		}
		test(task, c)
	})
	if f.s.RunUntil(sim.Time(time.Minute)); !task.Done() {
		t.Error("the client did not finish")
	}
}

// A heartbeat that starts after its transaction was replaced must not create a record for the new one.
func TestLateHeartbeatIsDropped(t *testing.T) {
	withWrite(t, kv.TxnOptions{}, func(task env.Task, c *coordinator) {
		old := c.txn.ID
		c.prepare(kv.Errorf(kv.TransactionAborted, "aborted by another transaction"))
		if again := c.heart.beatOnce(task, old); again || c.s.metrics.Heartbeats > 0 {
			t.Errorf("%d heartbeats were sent for a transaction without an anchor", c.s.metrics.Heartbeats)
		}
	})
}

func TestSavedStepEndsWithItsAttempt(t *testing.T) {
	withWrite(t, kv.TxnOptions{}, func(_ env.Task, c *coordinator) {
		c.Step()
		restore := c.SaveStep()
		c.prepare(kv.RetryError(kv.RetrySerializable, "a read has changed"))
		if restore(); c.seq.seen != 0 {
			t.Errorf("the new attempt reads at sequence number %d before its first write", c.seq.seen)
		}
	})
}

// SQL would report any other error of ROLLBACK TO as an internal one.
func TestInterruptedCommitWaitStaysAmbiguous(t *testing.T) {
	withWrite(t, kv.TxnOptions{CommitWait: true}, func(task env.Task, c *coordinator) {
		savepoint, _ := c.Savepoint(task)
		before := task.SetDeadline(c.s.p.Mono() + toyMaxOffset/2)
		commit := c.Send(task, &kv.BatchRequest{Requests: []kv.Request{&kv.EndTxnRequest{Commit: true}}}).Err
		task.SetDeadline(before)
		if c.txn.Status != kv.Committed || commit == nil || !commit.Ambiguous() {
			t.Errorf("the commit returned %v with the status %v; want an interrupted wait", commit, c.txn.Status)
		}
		if err := c.RollbackTo(task, savepoint); err == nil || !err.Ambiguous() {
			t.Errorf("RollbackTo returned %v; want the ambiguous result", err)
		}
	})
}

// Transaction IDs differ between gateways and between clock readings even if the random numbers are
// equal. Two transactions with one ID would treat each other's intents as their own.
func TestTxnIDsAreUniqueWithoutRandomness(t *testing.T) {
	seen := map[kv.TxnID]string{}
	for _, gateway := range []kv.NodeID{1, 2, 257} {
		for _, now := range []hlc.Timestamp{{Wall: 1}, {Wall: 1, Logical: 1}, {Wall: 1, Logical: 256}, {Wall: 2}, {Wall: 1 + 1<<56}} {
			txns := Txns{gateway: gateway, rand: rand.New(rand.NewPCG(1, 1))}
			id, name := kv.NewTxnID(txns.rand.Uint32(), txns.gateway, now), fmt.Sprintf("n%d at %s", gateway, now)
			if other, ok := seen[id]; ok {
				t.Errorf("%s and %s have the same ID", other, name)
			}
			seen[id] = name
		}
	}
}

// slowSender answers each batch after a delay, unless its deadline is shorter.
type slowSender struct {
	next  kv.Sender
	delay time.Duration
}

func (s slowSender) Send(t env.Task, ba *kv.BatchRequest) *kv.BatchResponse {
	if t.Sleep(min(s.delay, ba.Deadline)) != nil || ba.Deadline < s.delay {
		return &kv.BatchResponse{Err: kv.Errorf(kv.Timeout, "deadline exceeded")}
	}
	return s.next.Send(t, ba)
}

func TestHeartbeatDeadlineAdaptsToSlowLinks(t *testing.T) {
	withWrite(t, kv.TxnOptions{}, func(task env.Task, c *coordinator) {
		c.heart.ended() // only the test sends heartbeats
		c.s.below = slowSender{c.s.below, 7 * c.s.set.heartbeat}
		for i, wantAnswer := range []bool{false, true, true} {
			if err := c.heart.sendHeartbeat(task).Err; (err == nil) != wantAnswer {
				t.Errorf("heartbeat %d returned %v", i+1, err)
			}
		}
	})
}
