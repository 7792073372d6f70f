package kvclient

import (
	"cmp"
	"slices"
	"time"

	"simulacrum/db/hlc"
	"simulacrum/db/kv"
	"simulacrum/db/rules"
	"simulacrum/sim/env"
)

// weakSender is the interceptor that replaces the refresher at weak isolation levels. It never
// validates reads. Plain reads use the snapshot, which is the transaction's ReadTS. Batches that
// lock or write run at the present, and leave the snapshot alone.
type weakSender struct {
	c    *coordinator
	next kv.Sender

	latest     bool // see kv.TxnOptions.WriteLatest
	statements bool // the client marks its statements
	stale      bool // the next read needs a new snapshot
	hasRecord  bool
	pinned     hlc.Timestamp // the snapshot of a RepeatableRead transaction, once it is chosen
	published  hlc.Timestamp // later snapshots of all transactions are at or above it
}

var _ kv.StatementSender = (*coordinator)(nil)

// NextStatement implements kv.StatementSender.
func (c *coordinator) NextStatement() {
	if l := &c.weak; l.pinned.IsEmpty() {
		l.statements, l.stale = true, c.txn.Isolation.Weak()
	} else {
		l.readAt(l.pinned)
	}
}

// EnsureSnapshot implements kv.StatementSender.
func (c *coordinator) EnsureSnapshot(t env.Task) *kv.Error {
	err := c.weak.refreshSnapshot(t)
	if err == nil && c.txn.Isolation == kv.RepeatableRead && c.weak.pinned.IsEmpty() {
		c.weak.pinned = c.txn.ReadTS
	}
	return err
}

// ReadLatest implements kv.StatementSender.
func (c *coordinator) ReadLatest(t env.Task) *kv.Error {
	if c.txn.Isolation.Weak() {
		c.weak.stale = true
		return c.weak.refreshSnapshot(t)
	}
	if c.reads.reads.empty() && !c.reads.stays(c.txn) { // the refresher moves ReadTS with the next batch
		c.txn.WriteTS = c.txn.WriteTS.Forward(c.s.clock.Now())
	}
	return nil
}

// refreshSnapshot takes a new snapshot if one is due. It is above the transaction's locks, so it
// includes whatever their previous holders committed. A snapshot without the oracle may show a commit
// that is not published yet, so the transaction publishes such a snapshot when it commits.
func (l *weakSender) refreshSnapshot(t env.Task) *kv.Error {
	if !l.stale {
		return nil
	}
	ts, isPublished, err := l.c.s.newSnapshot(t, l.c.txn.WriteTS)
	if err != nil {
		return err
	}
	if isPublished {
		l.published = ts
	}
	l.c.s.p.Probe(rules.StatementSnapshot)
	l.readAt(ts)
	l.stale = l.c.txn.Isolation == kv.ReadCommitted && !l.statements
	return nil
}

func (l *weakSender) readAt(ts hlc.Timestamp) {
	l.stale = false
	setSnapshot(l.c.txn, ts)
}

// setSnapshot makes txn read at ts, without uncertainty.
func setSnapshot(txn *kv.Txn, ts hlc.Timestamp) {
	txn.ReadTS, txn.GlobalLimit, txn.WriteTS = ts, ts, txn.WriteTS.Forward(ts)
}

// prepare sets a batch's snapshot. A cursor passes its own in the header.
func (l *weakSender) prepare(t env.Task, ba *kv.BatchRequest) *kv.Error {
	endOnly := len(ba.Requests) == 1 && ba.EndTxn() != nil
	if ba.Timestamp.IsEmpty() && !endOnly && !(l.latest && ba.Locks()) {
		if err := l.refreshSnapshot(t); err != nil {
			return err
		}
	}
	setSnapshot(ba.Txn, cmp.Or(ba.Timestamp, l.c.txn.ReadTS))
	ba.Timestamp = hlc.Timestamp{}
	return nil
}

// Send implements kv.Sender. The response's Timestamp is that at which the batch has read.
func (l *weakSender) Send(t env.Task, ba *kv.BatchRequest) *kv.BatchResponse {
	n := len(ba.Requests)
	if ba.EndTxn() != nil {
		n--
	}
	br := &kv.BatchResponse{}
	if n > 0 {
		br = l.sendRequests(t, ba, ba.Requests[:n])
	}
	if readAt := br.Timestamp; br.Err == nil && n < len(ba.Requests) {
		br = withEnd(br, l.commit(t, ba), n)
		br.Timestamp = readAt
	}
	ba.Txn.ReadTS, ba.Txn.GlobalLimit = l.c.txn.ReadTS, l.c.txn.GlobalLimit
	br.Txn = ba.Txn
	return br
}

// forward sends part, and merges the response into txn. It returns a copy of the response.
func (l *weakSender) forward(t env.Task, part *kv.BatchRequest, txn *kv.Txn) *kv.BatchResponse {
	br := *l.next.Send(t, part)
	txn.Update(part.Txn)
	txn.Update(br.Txn)
	br.Timestamp = br.Timestamp.Forward(part.Txn.ReadTS)
	return &br
}

// sendRequests sends requests other than EndTxn under the header of ba. If they run at the present, it
// repeats them above any newer version that they meet.
func (l *weakSender) sendRequests(t env.Task, ba *kv.BatchRequest, requests []kv.Request) *kv.BatchResponse {
	for {
		part := with(ba, requests)
		atPresent := l.latest && part.Locks()
		if atPresent {
			setSnapshot(part.Txn, ba.Txn.WriteTS.Forward(l.c.s.clock.Now()))
			// A late copy of a DeleteRange that moved up by itself would delete the keys written since.
			part.CanForwardReadTS = !slices.ContainsFunc(requests, func(r kv.Request) bool { return r.Method() == kv.DeleteRange })
		}
		if part.Locks() && !l.hasRecord {
			if br := l.createRecord(t, part, ba.Txn); br != nil {
				return br
			}
			continue
		}
		br := l.forward(t, part, ba.Txn)
		if br.Err == nil || br.Err.Kind != kv.WriteTooOld || !atPresent {
			return br
		}
		ba.Txn.WriteTS = ba.Txn.WriteTS.Forward(retryAt(br.Err))
	}
}

// createRecord writes the transaction's record no later than its first lock. After a lease transfer
// it could not be created, which would abort the transaction. A request for a single key goes with
// it unless it has to wait. createRecord returns nil if part remains to be sent.
func (l *weakSender) createRecord(t env.Task, part *kv.BatchRequest, txn *kv.Txn) *kv.BatchResponse {
	c := l.c
	together := len(part.Requests) == 1 && part.Requests[0].Span().IsPoint() && part.Requests[0].Span().Key.Equal(txn.Key)
	for {
		first := with(part, []kv.Request{&kv.HeartbeatTxnRequest{Key: txn.Key, Now: c.s.clock.Now()}})
		first.Txn.MinTS, txn.MinTS = c.txn.MinTS, c.txn.MinTS
		if together {
			first.Requests, first.WaitPolicy = append(first.Requests, part.Requests[0]), kv.WaitError
		}
		br := *l.next.Send(t, first)
		switch err := br.Err; {
		case err == nil:
			c.s.p.Probe(rules.RecordCreatedEarly)
			l.hasRecord = true
			c.heart.begin(txn.ID)
			if txn.Update(br.Txn); txn.Status == kv.Aborted {
				return kv.ErrorResponse(kv.AbortedError(kv.AbortRecordFound, ""))
			}
			if !together {
				return nil
			}
			br.Responses = br.Responses[1:]
			return &br
		case recordRefused(err):
			if err := t.Sleep(time.Millisecond); err != nil {
				return kv.ErrorResponse(kv.Errorf(kv.Timeout, "%v", err))
			}
			c.txn.MinTS = c.s.clock.Now() // no lock refers to the old value yet
		case together && (goesOn(err) || err.Kind == kv.WriteTooOld):
			together = false
		default:
			failed := *err
			failed.Index = -1
			return kv.ErrorResponse(&failed)
		}
	}
}

// commit sends the EndTxn of ba by itself, at a new timestamp. Snapshots that were taken before the
// commit then exclude the transaction, even if they have not met its intents. A transaction without
// locks commits at its snapshot.
func (l *weakSender) commit(t env.Task, ba *kv.BatchRequest) *kv.BatchResponse {
	end := serial(with(ba, ba.Requests[len(ba.Requests)-1:]))
	if !ba.Txn.IsLocking() {
		return l.forward(t, end, ba.Txn)
	}
	l.c.s.p.Probe(rules.CommitAboveSnapshot)
	l.published, _ = l.c.s.askOracle(t)
	end.Txn.WriteTS = end.Txn.WriteTS.Forward(cmp.Or(l.published, l.c.s.clock.Now()))
	return l.forward(t, end, ba.Txn)
}

func (l *weakSender) rollbackTo(int32) {}

// restarted drops the snapshot.
func (l *weakSender) restarted(newID bool) {
	l.stale, l.pinned, l.hasRecord = l.c != nil, hlc.Timestamp{}, l.hasRecord && !newID
}
