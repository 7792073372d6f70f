package adversary

import (
	"slices"
	"time"

	"simulacrum/db/hlc"
	"simulacrum/db/keys"
	"simulacrum/db/kv"
	"simulacrum/db/server"
	"simulacrum/sim/env"
)

// maxAttempts is how often a client starts its transaction. Each attempt draws new calls.
const maxAttempts = 3

// client runs one transaction, and records its attempts for the model.
type client struct {
	*Test
	task    env.Task
	gateway *server.Server
	tx      *kv.TxnHandle
	options kv.TxnOptions
	began   uint64 // the event before Begin

	attempt    *attempt
	visible    int // see batch.visible
	savepoints []savepoint
	cursor     *kv.TxnHandle // from Snapshot, or nil
	cursorSees int
}

type savepoint struct {
	kv.Savepoint
	batches int // of the attempt, before it
}

// call makes calls of the transaction's API. An error ends the attempt.
type call func(*client) error

func calls() []weighted[call] {
	return []weighted[call]{
		{12, (*client).sendBatch}, {3, (*client).useSavepoint}, {1, (*client).step}, {1, (*client).readCursor}, {1, (*client).readAtLeaf},
		{1, (*client).think}, {1, (*client).setDeadline}, {1, (*client).setOption}, {1, (*client).releaseSavepoint},
	}
}

// runClient runs a drawn transaction, or sends a request without one.
func (x *Test) runClient(t env.Task, s *server.Server) {
	if x.chance(15) {
		x.runPlain(t, s)
		return
	}
	o := oneOf(x, x.levels...)
	o.CommitWait = x.chance(2)
	c := x.begin(t, s, o)
	c.runAttempts()
	if batches := c.attempt.batches; len(batches) > 0 && x.chance(15) {
		if b := oneOf(x, batches...); len(b.requests) > 0 && !b.readTS.IsEmpty() {
			x.writeInPast(t, s, x.keyNear(target{batch: &kv.BatchRequest{Requests: b.requests}}), b.readTS)
		}
	}
}

// writeInPast tries to commit a write at or shortly before ts, where it may invalidate a read.
func (x *Test) writeInPast(t env.Task, s *server.Server, k keys.Key, ts hlc.Timestamp) {
	c := x.begin(t, s, kv.TxnOptions{})
	c.attempt.began, c.attempt.fixed = 0, oneOf(x, ts, ts.Add(-1), ts.Add(-x.duration(100*time.Millisecond)))
	if c.tx.FixTimestamp(t, c.attempt.fixed) == nil {
		_ = c.commit(&kv.PutRequest{Key: k, Value: x.newValue()}) // the attempt has the outcome
	}
	c.tx.Rollback(t)
}

func (x *Test) begin(t env.Task, s *server.Server, o kv.TxnOptions) *client {
	tx, err := s.DB().Begin(t, o)
	if err != nil {
		panic(err) // the options are valid, and Begin sends nothing
	}
	tx.BePatient() // a time-out would hide a wait that never ends
	c := &client{Test: x, task: t, gateway: s, tx: tx, options: o, began: x.sim.Events(), visible: allBatches}
	c.startAttempt()
	return c
}

func (c *client) startAttempt() {
	if c.attempt != nil && c.attempt.txn.ID == c.tx.Txn().ID {
		c.attempt.outcome = restarted
	}
	c.attempt = c.model.add(&attempt{txn: c.tx.Txn().TxnMeta, began: c.began, writesLatest: c.options.WriteLatest || c.options.Isolation == kv.ReadCommitted})
	if c.savepoints, c.cursor = nil, nil; c.visible != allBatches {
		c.visible = 0
	}
}

// runAttempts runs the transaction until it ends, or has used up its attempts.
func (c *client) runAttempts() {
	for n := 1; ; n++ {
		err := c.runAttempt()
		if err == nil || n == maxAttempts || !kv.AsError(err).Retryable() {
			break
		}
		if c.tx.Restart(c.task) != nil {
			break
		}
		c.startAttempt()
	}
	c.tx.Rollback(c.task)
}

func (c *client) runAttempt() error {
	for range oneOf(c.Test, 0, 1, 1, 2, 2, 3, 4, 7) {
		if err := oneOf(c.Test, c.calls...)(c); err != nil {
			return err
		}
	}
	switch {
	case c.commitsInParallel && c.chance(80):
		return c.commit(c.newPut(c.drawKey()), c.newPut(slices.MaxFunc(c.keys, keys.Key.Compare)))
	case len(c.attempt.batches) == 0 || c.chance(50):
		return c.commit(c.drawRequests()...)
	case c.chance(85):
		return c.commit()
	}
	c.log("%s rolls back", c.attempt)
	return nil
}

func (c *client) sendBatch() error {
	return c.send(c.tx, &batch{header: c.drawHeader(), requests: c.drawRequests(), visible: c.visible})
}

// send sends and records a batch. It returns no error after which the transaction can continue.
func (c *client) send(tx *kv.TxnHandle, b *batch) error {
	c.attempt.batches = append(c.attempt.batches, b)
	br, err := tx.Batch(c.task, b.header, b.requests...)
	if c.record(tx, b, br, err); err == nil {
		return nil
	}
	b.undoneAt = len(c.attempt.batches)
	if b.err.Retryable() {
		return err
	}
	return nil // the coordinator must refuse further calls if they are unsafe
}

func (c *client) record(tx *kv.TxnHandle, b *batch, br *kv.BatchResponse, err error) {
	if b.setResult(br, err); err == nil && (!c.attempt.txn.Isolation.Weak() || b.readTS.IsEmpty()) {
		b.readTS = tx.ReadTimestamp()
	}
	c.batches++
	c.log("%s: %s", c.attempt, b)
}

// commit sends the last batch. It has no limits, because the model may have to replay it without a response.
func (c *client) commit(requests ...kv.Request) error {
	a, b := c.attempt, &batch{requests: requests, visible: c.visible, commits: true}
	if c.chance(5) {
		b.header.Deadline = c.duration(200 * time.Millisecond)
	}
	if a.txn.Isolation.Weak() && len(requests) > 0 { // without a response, its read timestamp would be unknown
		if err := c.send(c.tx, &batch{requests: requests, visible: c.visible}); err != nil {
			return err
		}
		b.requests = nil
	}
	a.batches, a.outcome = append(a.batches, b), unknown // the gateway may crash
	br, err := c.tx.CommitWith(c.task, b.header, b.requests...)
	c.record(c.tx, b, br, err)
	if a.finish(b.err, c.tx.CommitTimestamp(), c.sim.Events()); err == nil {
		c.readBack(a)
	}
	return err
}

// readBack may read a key that an attempt has just committed, through any gateway. A stale read is
// possible only until all clocks have passed the commit, which the next messages bring about.
func (x *Test) readBack(a *attempt) {
	requests := oneOf(x, a.batches...).requests
	i := slices.IndexFunc(requests, func(q kv.Request) bool { return q.Method().Writes() && !q.Method().Ranged() })
	if i < 0 || len(x.Machines) == 1 || x.chance(50) {
		return
	}
	x.spawn(func(t env.Task, s *server.Server) {
		if k := requests[i].Span().Key; x.chance(50) {
			x.sendPlain(t, s, kv.Header{}, &kv.GetRequest{Key: k})
		} else {
			c := x.begin(t, s, oneOf(x, x.levels...))
			_ = c.commit(x.drawRead(k)) // the attempt has the outcome
			c.tx.Rollback(t)
		}
	})
}

// useSavepoint creates a savepoint and sends a batch, or rolls back to a savepoint, or does both.
func (c *client) useSavepoint() error {
	if len(c.savepoints) == 0 || c.chance(40) {
		s, err := c.tx.Savepoint(c.task)
		if err != nil {
			return err
		}
		c.savepoints = append(c.savepoints, savepoint{s, len(c.attempt.batches)})
		if err := c.sendBatch(); err != nil || c.chance(50) {
			return err
		}
	}
	c.savepoints = c.savepoints[:1+c.rng.IntN(len(c.savepoints))]
	s := c.savepoints[len(c.savepoints)-1]
	c.log("%s rolls back to a savepoint after %d batches", c.attempt, s.batches)
	if err := c.tx.RollbackTo(c.task, s.Savepoint); err != nil {
		return err
	}
	for _, b := range c.attempt.batches[s.batches:] {
		if b.undoneAt == 0 {
			b.undoneAt = len(c.attempt.batches)
		}
	}
	return nil
}

// releaseSavepoint releases any savepoint, and sends a batch, whose intents may then drop earlier values.
func (c *client) releaseSavepoint() error {
	if len(c.savepoints) > 0 {
		i := c.rng.IntN(len(c.savepoints))
		c.log("%s releases a savepoint after %d batches", c.attempt, c.savepoints[i].batches)
		c.tx.Release(c.savepoints[i].Savepoint)
		c.savepoints = slices.Delete(c.savepoints, i, i+1)
	}
	return c.sendBatch()
}

func (c *client) step() error {
	c.visible = len(c.attempt.batches)
	c.tx.NextStatement()
	if c.chance(25) {
		if err := c.tx.ReadLatest(c.task); err != nil {
			return err
		}
	}
	return c.tx.Step()
}

// readCursor reads through a snapshot of the transaction. It opens one and sends a batch first if there is none.
func (c *client) readCursor() (err error) {
	if c.cursor == nil {
		if err = c.tx.EnsureSnapshot(c.task); err != nil {
			return err
		}
		if c.cursor, err = c.tx.Snapshot(); err != nil {
			return err
		}
		c.visible, c.cursorSees = len(c.attempt.batches), len(c.attempt.batches)
		if err = c.sendBatch(); err != nil {
			return err
		}
	}
	return c.send(c.cursor, &batch{header: c.drawLimits(), requests: []kv.Request{c.drawRead(c.drawKey())}, visible: c.cursorSees})
}

// readAtLeaf reads through a leaf. The root may read too before the leaf is joined.
func (c *client) readAtLeaf() error {
	state, err := c.tx.Leaf(c.task)
	if err != nil {
		return err
	}
	leaf, reads, err := c.gateway.DB().Leaf(state)
	if err != nil {
		return err
	}
	// An error of the leaf leaves the root unchanged.
	_ = c.send(leaf, &batch{header: c.drawLimits(), requests: []kv.Request{c.drawRead(c.drawKey())}, visible: c.visible})
	if c.chance(50) {
		err = c.sendBatch()
	}
	c.tx.Join(state, reads())
	return err
}

func (c *client) think() error { return c.task.Sleep(c.duration(1500 * time.Millisecond)) }

func (c *client) setDeadline() error {
	deadline := c.tx.Txn().WriteTS.Add(c.duration(100 * time.Millisecond))
	if c.tx.SetDeadline(deadline); c.attempt.deadline.IsEmpty() || deadline.Less(c.attempt.deadline) {
		c.attempt.deadline = deadline
	}
	return nil
}

func (c *client) setOption() error {
	switch c.rng.IntN(4) {
	case 0:
		c.tx.WriteRecordFirst()
	case 1:
		c.tx.SetDeadlockTimeout(c.duration(time.Second))
	case 2:
		if a := c.attempt; !a.txn.Isolation.Weak() && a.fixed.IsEmpty() {
			ts := c.tx.ReadTimestamp()
			if err := c.tx.FixTimestamp(c.task, ts); err != nil {
				return err
			}
			a.fixed = ts
		}
	default:
		c.tx.SetPriority(oneOf(c.Test, kv.MinPriority, kv.MaxPriority))
	}
	return nil
}

// runPlain sends a point write, or a read of the present, future or past, without a transaction.
func (x *Test) runPlain(t env.Task, s *server.Server) {
	k, h := x.drawKey(), x.drawLimits()
	past := s.Clock().Now().Add(-time.Duration(x.rng.Int64N(int64(2500 * time.Millisecond))))
	switch q := oneOf(x, x.requests...)(x, k); {
	case q.Method().Writes() && !q.Method().Ranged():
		x.sendPlain(t, s, kv.Header{}, q)
	case x.chance(30):
		x.sendPlain(t, s, kv.Header{}, &kv.GetRequest{Key: k})
	case x.chance(30):
		h.Timestamp = s.Clock().Now().Add(time.Duration(x.rng.Int64N(int64(x.MaxOffset) + 1)))
		x.sendPlain(t, s, h, x.drawRead(k))
	case x.chance(30):
		h.NotBefore = past
		x.sendPlain(t, s, h, x.drawRead(k))
	default:
		h.Timestamp = past
		x.sendPlain(t, s, h, x.drawRead(k))
	}
}

// sendPlain sends and records a request without a transaction, and reports whether it has succeeded.
func (x *Test) sendPlain(t env.Task, s *server.Server, h kv.Header, q kv.Request) bool {
	h.Patient = true
	b := &batch{header: h, requests: []kv.Request{q}, visible: allBatches}
	a := x.model.add(&attempt{batches: []*batch{b}, outcome: unknown, fixed: h.Timestamp})
	if h.Timestamp.IsEmpty() && h.NotBefore.IsEmpty() {
		a.began = x.sim.Events()
	}
	b.setResult(s.DB().Batch(t, h, q))
	a.finish(b.err, b.readTS, x.sim.Events())
	x.batches++
	if x.log("%s: %s", a, b); b.err == nil {
		x.readBack(a)
	}
	return b.err == nil
}
