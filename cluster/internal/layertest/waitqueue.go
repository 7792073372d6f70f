package layertest

import (
	"slices"

	"simulacrum/db/concurrency"
	"simulacrum/db/hlc"
	"simulacrum/db/keys"
	"simulacrum/db/kv"
)

// waitQueueTest plays the replica around a concurrency.TxnWaitQueue. A push or a query that misses its
// wake-up only waits for a time-out, which clients seldom notice.
type waitQueueTest struct {
	*bench
	seq     *concurrency.Sequencer
	records []*kv.Txn // by the first byte of the ID, less one
	pushes  []*waitingPush
	queries []*waitingQuery
}

type waitingPush struct {
	*concurrency.PushWait
	request    *kv.PushTxnRequest
	dependents []kv.TxnID
	want       concurrency.PushState
}

type waitingQuery struct {
	*concurrency.QueryWait
	seen       kv.Txn
	dependents []kv.TxnID
}

// checkWaitQueue checks that each push ends exactly when it should, and that no query misses news.
func checkWaitQueue(b *bench) {
	x := &waitQueueTest{bench: b, seq: new(concurrency.Sequencer)}
	for i := range 2 + b.rng.IntN(3) {
		x.records = append(x.records, x.newRecord(kv.TxnID{byte(i + 1)}))
	}
	b.run([]action{{6, x.push}, {3, x.query}, {4, x.update}, {6, x.reportPusher}, {2, x.expire}, {1, x.changeRange}}, x.check)
}

func (x *waitQueueTest) newRecord(id kv.TxnID) *kv.Txn {
	t := kv.NewTxn(id, "", 5+x.rng.Int32N(2), hlc.Timestamp{Wall: 1}, hlc.Timestamp{Wall: 1})
	t.Key = letter(0)
	return t
}

func (x *waitQueueTest) drawRecord() *kv.Txn { return x.records[x.rng.IntN(len(x.records))] }

func (x *waitQueueTest) record(id kv.TxnID) *kv.Txn { return x.records[id[0]-1] }

func (x *waitQueueTest) push() {
	pusher, pushee := x.drawRecord(), x.drawRecord()
	if pusher == pushee {
		return
	}
	q := &kv.PushTxnRequest{Key: pushee.Key, Pusher: pusher.TxnMeta, Pushee: pushee.TxnMeta, Type: kv.PushType(x.rng.IntN(2)), PushTo: pushee.WriteTS.Add(2)}
	q.Pusher.Epoch += x.rng.Int32N(2) // a record lags behind its coordinator
	x.log("txn %d in epoch %d pushes txn %d: %s to %v", pusher.ID[0], q.Pusher.Epoch, pushee.ID[0], q.Type, q.PushTo)
	wait := x.seq.Waits().Push(q)
	if wait == nil {
		wait = x.seq.Waits().Enqueue(q, pushee.Clone())
	}
	x.pushes = append(x.pushes, &waitingPush{PushWait: wait, request: q})
}

func (x *waitQueueTest) query() {
	t := x.drawRecord()
	x.log("query txn %d", t.ID[0])
	q := &kv.QueryTxnRequest{Key: t.Key, Txn: t.TxnMeta, WaitForUpdate: true, KnownWaiting: x.dependents(t.ID)}
	if wait := x.seq.Waits().Query(q, t.Clone()); wait != nil {
		x.queries = append(x.queries, &waitingQuery{wait, *t, q.KnownWaiting})
	} else {
		x.fail("a query without news does not wait")
	}
}

// update changes a record. After a final change, a new transaction takes the ID.
func (x *waitQueueTest) update() {
	t := x.drawRecord()
	switch x.rng.IntN(5) {
	case 0:
		t.WriteTS = t.WriteTS.Add(1)
	case 1:
		t.LastHeartbeat = t.LastHeartbeat.Add(1)
	case 2:
		t.Priority++
	case 3:
		t.Restart(t.Priority, t.WriteTS)
	default:
		t.Status = []kv.TxnStatus{kv.Staging, kv.Committed, kv.Aborted}[x.rng.IntN(3)]
	}
	x.log("the record of txn %d is %s", t.ID[0], describeRecord(t))
	x.seq.OnTxnUpdated(t.Clone())
	for _, p := range x.pushes {
		if q := p.request; q.Pushee.ID == t.ID && (t.Status.Finalized() || q.Type == kv.PushTimestamp && q.PushTo.LessEq(t.WriteTS)) {
			p.want = concurrency.PushAnswered
		} else if q.Pusher.ID == t.ID && t.Status.Finalized() {
			p.want = concurrency.PushPusherEnd
			x.seq.Waits().Pusher(p.PushWait, t.Clone(), nil)
		}
	}
	if x.check(); t.Status.Finalized() {
		*t = *x.newRecord(t.ID)
	}
}

// reportPusher delivers the response to the query with which a push follows its own transaction.
func (x *waitQueueTest) reportPusher() {
	if len(x.pushes) == 0 {
		return
	}
	p := x.pushes[x.rng.IntN(len(x.pushes))]
	pusher, pushee := x.record(p.request.Pusher.ID), x.record(p.request.Pushee.ID)
	p.dependents = x.dependents(pusher.ID)
	x.log("the push of txn %d by txn %d learns of %d dependents", pushee.ID[0], pusher.ID[0], len(p.dependents))
	x.seq.Waits().Pusher(p.PushWait, pusher.Clone(), p.dependents)
	if slices.Contains(p.dependents, pushee.ID) && (pusher.Priority > pushee.Priority || pusher.Priority == pushee.Priority && pusher.ID[0] > pushee.ID[0]) {
		p.want = concurrency.PushDeadlock
	}
}

func (x *waitQueueTest) expire() {
	const expiration = 10
	now := hlc.Timestamp{Wall: expiration + x.rng.Int64N(4)}
	x.log("the clock is at %v", now)
	for _, p := range x.pushes {
		if x.seq.Waits().Expires(p.PushWait, now, expiration); x.record(p.request.Pushee.ID).LastHeartbeat.Add(expiration).Less(now) {
			p.want = concurrency.PushEvaluate
		}
	}
}

// changeRange moves all records to another leaseholder or range, where their waiters must follow.
func (x *waitQueueTest) changeRange() {
	next, change := new(concurrency.Sequencer), []string{"lease", "split", "merge", "removal"}[x.rng.IntN(4)]
	switch x.log("%s", change); change {
	case "lease":
		x.seq.OnLeaseChanged(1)
	case "split":
		x.seq.OnSplit(next, keys.Span{Key: letter(0), EndKey: keys.Max})
	case "merge":
		next.OnMerge(x.seq)
	default:
		x.seq.Clear()
	}
	for _, p := range x.pushes {
		p.want = concurrency.PushEvaluate
	}
	if x.check(); len(x.queries) > 0 {
		x.fail("a query still waits")
	}
	x.seq = next
}

// dependents returns the transactions that are known to wait for one, in ascending order.
func (x *waitQueueTest) dependents(id kv.TxnID) (all []kv.TxnID) {
	for _, t := range x.records {
		if slices.ContainsFunc(x.pushes, func(p *waitingPush) bool {
			return p.request.Pushee.ID == id && (p.request.Pusher.ID == t.ID || slices.Contains(p.dependents, t.ID))
		}) {
			all = append(all, t.ID)
		}
	}
	return all
}

// check compares all waiters with the model, and removes those that have finished.
func (x *waitQueueTest) check() {
	x.pushes = slices.DeleteFunc(x.pushes, func(p *waitingPush) bool {
		if p.State() != p.want {
			x.fail("the push of txn %d by txn %d is %q, want %q", p.request.Pushee.ID[0], p.request.Pusher.ID[0], p.State(), p.want)
		}
		if p.want != concurrency.PushPending {
			x.seq.Waits().Leave(p.PushWait)
		}
		return p.want != concurrency.PushPending
	})
	x.queries = slices.DeleteFunc(x.queries, func(q *waitingQuery) bool {
		t, isNew := x.record(q.seen.ID), func(id kv.TxnID) bool { return !slices.Contains(q.dependents, id) }
		if q.News() {
			x.seq.Waits().LeaveQuery(q.QueryWait)
		} else if t.Status != q.seen.Status || t.Priority != q.seen.Priority || slices.ContainsFunc(x.dependents(t.ID), isNew) {
			x.fail("a query of txn %d has missed news", t.ID[0])
		}
		return q.News()
	})
	for _, t := range x.records {
		if got, want := x.seq.Waits().Dependents(t.ID), x.dependents(t.ID); !slices.Equal(got, want) {
			x.fail("the dependents of txn %d are %x, want %x", t.ID[0], got, want)
		}
	}
}
