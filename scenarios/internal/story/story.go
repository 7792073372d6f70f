// Package story describes what the transactions of a run do at the leaseholders, for a timeline: their reads
// and writes, their locks, the moves of their timestamps, and the leases of the ranges. It changes nothing.
package story

import (
	"fmt"
	"reflect"
	"slices"

	"simulacrum/db/batcheval"
	"simulacrum/db/hlc"
	"simulacrum/db/keys"
	"simulacrum/db/kv"
	"simulacrum/db/kvclient"
	"simulacrum/db/mvcc"
	"simulacrum/db/replica"
	"simulacrum/internal/verdict/report"
)

// Narrator turns evaluations and leases into steps.
type Narrator struct {
	emit  func(report.TxnStep)
	txns  map[kv.TxnID]*kv.Txn  // as last seen; looked up only
	locks map[kv.RangeID][]lock // that only the leaseholder's memory has; looked up only
	lease map[kv.RangeID]int64  // the last sequence; looked up only
	begun int
}

type lock struct {
	txn kv.TxnID
	key keys.Key
}

// New returns a narrator that passes each step to emit.
func New(emit func(report.TxnStep)) *Narrator {
	return &Narrator{emit: emit, txns: map[kv.TxnID]*kv.Txn{}, locks: map[kv.RangeID][]lock{}, lease: map[kv.RangeID]int64{}}
}

// Follow returns an observer that relates the attempts of a new transaction to its client, and calls next. The
// leaseholder cannot do that: it often evaluates a request in the work of another client that has released a lock.
func (n *Narrator) Follow(next kvclient.AttemptObserver) kvclient.AttemptObserver {
	n.begun++
	n.emit(report.TxnStep{Kind: report.StepBegin, Series: n.begun})
	return &series{next, n, n.begun}
}

type series struct {
	kvclient.AttemptObserver
	narrator *Narrator
	number   int
}

// Answered implements kvclient.AttemptObserver.
func (s *series) Answered(ba *kv.BatchRequest, br *kv.BatchResponse) {
	s.narrator.emit(report.TxnStep{Kind: report.StepAttempt, Series: s.number, Txn: kv.FormatTxnID(ba.Txn.ID)})
	s.AttemptObserver.Answered(ba, br)
}

// clock shortens a timestamp to what differs within a run.
func clock(ts hlc.Timestamp) string {
	return fmt.Sprintf("%d.%06d,%d", ts.Wall/1e9%1000, ts.Wall%1e9/1e3, ts.Logical)
}

// Evaluated describes a batch that a leaseholder has evaluated, except for lookups of ranges.
func (n *Narrator) Evaluated(r *replica.Replica, ba *kv.BatchRequest, res *batcheval.Result) {
	var action report.StepAction // of the next step
	emit := func(txn kv.TxnID, kind report.StepKind, key keys.Key, code reflect.Value, format string, args ...any) {
		s := report.TxnStep{Node: fmt.Sprint("n", r.Self().NodeID), Range: int64(r.RangeID()), Kind: kind, Code: code, Text: fmt.Sprintf(format, args...)}
		if txn != (kv.TxnID{}) {
			s.Txn = kv.FormatTxnID(txn)
			if last := n.txns[txn]; last != nil {
				s.Epoch = int(last.Epoch)
			}
		}
		if key != nil {
			s.Key = key.String()
		}
		s.Action, action = action, ""
		n.emit(s)
	}
	var id kv.TxnID
	writeTS := res.Timestamp
	if txn := res.Txn; txn != nil {
		id, writeTS = txn.ID, txn.WriteTS
		change := timestampChange(n.txns[id], ba.Txn, txn)
		if n.txns[id] = txn; change != "" {
			emit(id, report.StepOfTxn, nil, reflect.ValueOf(batcheval.Evaluate), "%s", change)
		}
	}
	for i, q := range ba.Requests {
		locking, key := kv.LockOf(q), q.Span().Key
		read := func(key keys.Key, code reflect.Value, found string) {
			if res.Txn == nil && key.Less(keys.Meta2End) { // all operations share these keys, so they would displace the others
				return
			}
			if action = report.ActionGet; locking.Lock != kv.LockNone && res.Txn != nil {
				action = report.ActionLock
				found += fmt.Sprintf(", and takes a lock (%s, %s)", locking.Lock, locking.Durability)
				if locking.Durability != kv.Replicated {
					n.locks[r.RangeID()] = append(n.locks[r.RangeID()], lock{id, key})
				}
			}
			emit(id, report.StepRead, key, code, "reads %s at %s: %s", key, clock(res.Timestamp), found)
		}
		switch q := q.(type) {
		case *kv.GetRequest:
			read(key, reflect.ValueOf(mvcc.Get), describeValue(res.Responses[i].(*kv.GetResponse)))
		case *kv.ScanRequest, *kv.ReverseScanRequest:
			for _, row := range rowsOf(res.Responses[i]) {
				read(row.Key, reflect.ValueOf(mvcc.Scan), fmt.Sprintf("%.24q in a scan", row.Value))
			}
		case *kv.RefreshRequest, *kv.RefreshRangeRequest:
			emit(id, report.StepRead, key, reflect.ValueOf(mvcc.Refresh), "finds %s unchanged up to %s", q.Span(), clock(res.Timestamp))
		case *kv.ResolveIntentRequest:
			n.release(r.RangeID(), q.Txn.ID, key)
			emit(q.Txn.ID, report.StepLock, key, reflect.ValueOf(batcheval.Evaluate), "has its lock on %s resolved: %s at %s", key, q.Status, clock(q.Txn.WriteTS))
		case *kv.EndTxnRequest:
			n.release(r.RangeID(), id, nil)
			if action = report.ActionRollback; q.Commit {
				action = report.ActionCommit
			}
			emit(id, report.StepOfTxn, nil, reflect.ValueOf(batcheval.Evaluate), "is %s at %s", res.Txn.Status, clock(writeTS))
		default:
			if q.Method().Intents() {
				n.release(r.RangeID(), id, key)
				action = report.ActionPut
				emit(id, report.StepWrite, key, reflect.ValueOf((*mvcc.Writer).Put), "writes %s at %s: %s", key, clock(writeTS), describeWrite(q))
			}
		}
	}
}

func describeValue(r *kv.GetResponse) string {
	if !r.Exists {
		return "nothing"
	}
	return fmt.Sprintf("%.24q", r.Value)
}

func describeWrite(q kv.Request) string {
	switch q := q.(type) {
	case *kv.PutRequest:
		return fmt.Sprintf("%.24q", q.Value)
	case *kv.ConditionalPutRequest:
		return fmt.Sprintf("%.24q, on a condition", q.Value)
	}
	return q.Method().String()
}

func rowsOf(r kv.Response) []kv.KeyValue {
	if reverse, ok := r.(*kv.ReverseScanResponse); ok {
		return reverse.Rows
	}
	return r.(*kv.ScanResponse).Rows
}

// timestampChange describes how a transaction differs from when it was last seen, or else from its request.
func timestampChange(last, asked, now *kv.Txn) string {
	if last == nil {
		last = asked
	}
	switch {
	case last == nil:
	case last.Epoch < now.Epoch:
		return "has restarted at " + clock(now.ReadTS)
	case last.ReadTS.Less(now.ReadTS):
		return fmt.Sprintf("has moved its reads from %s to %s", clock(last.ReadTS), clock(now.ReadTS))
	case last.WriteTS.Less(now.WriteTS):
		return fmt.Sprintf("has its writes moved from %s to %s", clock(last.WriteTS), clock(now.WriteTS))
	}
	return ""
}

// release forgets a transaction's lock on a key, or all its locks in the range if that is nil.
func (n *Narrator) release(id kv.RangeID, txn kv.TxnID, key keys.Key) {
	n.locks[id] = slices.DeleteFunc(n.locks[id], func(l lock) bool { return l.txn == txn && (key == nil || l.key.Equal(key)) })
}

// LeaseApplied describes a new lease, when the first replica applies it, and the locks that it drops.
func (n *Narrator) LeaseApplied(r *replica.Replica, prev, next kv.Lease) {
	id := r.RangeID()
	if next.Sequence == prev.Sequence || next.Sequence <= n.lease[id] {
		return
	}
	s := report.TxnStep{Node: fmt.Sprint("n", next.Replica.NodeID), Range: int64(id), Kind: report.StepLease, Code: reflect.ValueOf((*replica.Replica).LeaseStatus),
		Text: fmt.Sprintf("the lease passes from n%d to n%d, from %s on", prev.Replica.NodeID, next.Replica.NodeID, clock(next.Start))}
	n.emit(s)
	for _, l := range n.locks[id] {
		s.Epoch = int(n.txns[l.txn].Epoch)
		s.Kind, s.Txn, s.Key, s.Text = report.StepLock, kv.FormatTxnID(l.txn), l.key.String(), fmt.Sprintf("loses its unreplicated lock on %s with the lease", l.key)
		n.emit(s)
	}
	n.lease[id], n.locks[id] = next.Sequence, nil
}
