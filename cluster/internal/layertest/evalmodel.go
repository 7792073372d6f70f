package layertest

import (
	"bytes"
	"slices"

	"simulacrum/db/batcheval"
	"simulacrum/db/concurrency"
	"simulacrum/db/hlc"
	"simulacrum/db/keys"
	"simulacrum/db/kv"
	"simulacrum/db/mvcc"
)

// prediction executes one batch on a copy of the model. Where evaluation has a choice, such as the
// timestamp or the number of locks to resolve, the prediction checks the choice and follows it.
//
// It makes a single pass and always writes intents. A retry at a higher timestamp and a one-phase
// commit must have the same result.
type prediction struct {
	*callLog
	replica *fakeReplica
	in      batcheval.Input
	res     *batcheval.Result
	now, ts hlc.Timestamp
	txn     *kv.Txn

	data      txnModel
	stored    [maxEvalTxns]storedTxn
	markers   [maxEvalTxns]txnMarkers
	threshold hlc.Timestamp

	used      mvcc.Limit // how much of the batch's limits is spent
	paused    bool       // a scan has returned a resume span
	onePhase  bool
	read      []keys.Key
	acquired  []keys.Key
	resolved  []kv.LockUpdate // one for each key
	announced []*kv.Txn
}

func newPrediction(r *evalHistory, in batcheval.Input, res *batcheval.Result) *prediction {
	return &prediction{
		callLog: &r.callLog, replica: &r.replica, in: in, res: res, now: r.replica.clock.Last(), ts: res.Timestamp, txn: in.Batch.Txn.Clone(),
		data: r.model.clone(), stored: r.stored, markers: r.replica.markers, threshold: r.replica.threshold,
	}
}

// refusal returns an error of which only the kind is compared.
func refusal(kind kv.ErrorKind) *kv.Error { return &kv.Error{Kind: kind} }

// check compares the responses, the error and the returned transaction with the model.
func (p *prediction) check(got *kv.Error) {
	p.checkTimestamp()
	want := p.admit()
	for i := 0; i < len(p.in.Batch.Requests) && want == nil; i++ {
		var actual, expected kv.Response
		if i < len(p.res.Responses) {
			actual = p.res.Responses[i]
		}
		switch expected, want = p.execute(p.in.Batch.Requests[i], actual); {
		case want != nil && got != nil && int(got.Index) != i:
			p.fail("request %d fails, want %s for request %d", got.Index, want.Kind, i)
		case want == nil && got == nil && !bytes.Equal(actual.Encode(nil), expected.Encode(nil)):
			p.fail("response %d is %+v, want %+v", i, actual, expected)
		}
	}
	switch t := p.res.Txn; {
	case !sameError(got, want):
		p.fail("the error is %v, want %v", got, want)
	case t != nil && (t.Status != p.txn.Status || got == nil && (t.ReadTS != p.txn.ReadTS || !sameProgress(t, p.txn))):
		p.fail("the response has %s, want %s", describeTxn(t), describeTxn(p.txn))
	case got == nil && !p.res.Batch.Empty() && p.res.WriteTS.LessEq(p.replica.promised):
		p.fail("the command's timestamp %v is closed", p.res.WriteTS)
	case got != nil && (got.Kind == kv.LockConflict) != (len(p.res.Conflicts) > 0):
		p.fail("the batch is to wait for the locks %v", p.res.Conflicts)
	}
}

func sameError(got, want *kv.Error) bool {
	if got == nil || want == nil {
		return got == want
	}
	if got.Kind != want.Kind || want.Detail == nil {
		return got.Kind == want.Kind
	}
	g, w := got.Detail, want.Detail
	return g != nil && g.Retry == w.Retry && g.Abort == w.Abort && g.ActualTS == w.ActualTS && g.ValueTS == w.ValueTS && sameRecord(g.Pushee, w.Pushee)
}

// checkTimestamp verifies the timestamp at which the batch has read, and moves the transaction there.
func (p *prediction) checkTimestamp() {
	ba := p.in.Batch
	lowest, movable := ba.Timestamp, ba.Timestamp.IsEmpty()
	switch {
	case p.txn != nil:
		p.txn.WriteTS = p.aboveReads(p.txn.WriteTS)
		if lowest, movable = p.txn.ReadTS, ba.CanForwardReadTS && !p.txn.ReadTSFixed; movable {
			lowest = p.txn.WriteTS
			p.txn.Refreshed(p.ts)
		}
	case movable && p.in.Waited && ba.ReadsOnly() && batcheval.TellsOfKeys(ba):
		lowest = p.in.Began.Add(evalMaxOffset).Forward(p.threshold.Next()).Backward(p.now).Forward(ba.NotBefore)
	case movable:
		lowest = p.aboveReads(p.now.Forward(ba.NotBefore))
	}
	highest := lowest
	if movable && p.in.Follower {
		highest = highest.Forward(p.replica.closed)
	} else if movable {
		highest = highest.Forward(p.replica.leaseEnd)
	}
	if p.ts.Less(lowest) || highest.Less(p.ts) {
		p.fail("the batch reads at %v, want a timestamp from %v to %v", p.ts, lowest, highest)
	}
}

// aboveReads returns the lowest timestamp from ts on at which the batch's writes invalidate no read.
// The locks of a weak transaction count as writes if they keep writers out.
func (p *prediction) aboveReads(ts hlc.Timestamp) hlc.Timestamp {
	for _, q := range p.in.Batch.Requests {
		lock := kv.LockOf(q).Lock
		isWeak := p.txn != nil && p.txn.Isolation != kv.Serializable
		countsAsWrite := lock == kv.LockIntent || isWeak && rowLockRank(lock) >= rowLockRank(kv.LockShared)
		if !countsAsWrite {
			continue
		}
		for _, read := range append(slices.Clip(p.replica.reads), keyRead{q.Span().Key, concurrency.ReadMark{TS: p.replica.promised}}) {
			switch {
			case !q.Span().ContainsKey(read.key):
			case p.txn != nil && read.Txn == p.txn.ID:
				ts = ts.Forward(read.TS)
			default:
				ts = ts.Forward(read.TS.Next())
			}
		}
	}
	return ts
}

// uncertainty returns the interval of the batch's reads. A reading of this node's clock shortens it
// only for values that this node has written as the leaseholder.
func (p *prediction) uncertainty() mvcc.Uncertainty {
	u := mvcc.Uncertainty{GlobalLimit: p.in.Began.Add(evalMaxOffset), LocalLimit: p.now}
	if p.txn != nil {
		u.GlobalLimit = p.txn.GlobalLimit
		u.LocalLimit, _ = p.in.Txn.ObservedAt(evalNode)
	} else if !p.in.Batch.Timestamp.IsEmpty() {
		return mvcc.Uncertainty{}
	}
	if u.LocalLimit = u.LocalLimit.Forward(p.replica.lease.Start).Forward(p.replica.merged).Backward(u.GlobalLimit); p.in.Follower {
		u.LocalLimit = hlc.Timestamp{}
	}
	return u
}

// admit refuses a batch that needs collected versions, or intents that were removed.
func (p *prediction) admit() *kv.Error {
	needsIntents := false
	for _, q := range p.in.Batch.Requests {
		oldest := hlc.Max
		switch q := q.(type) {
		case *kv.HeartbeatTxnRequest:
			continue
		case *kv.EndTxnRequest:
			if !q.Commit {
				continue
			}
		case *kv.RefreshRequest:
			oldest = q.RefreshFrom
		case *kv.RefreshRangeRequest:
			oldest = q.RefreshFrom
		case *kv.BackfillRequest:
			oldest = q.ReadAt
		case *kv.GetRequest, *kv.ScanRequest, *kv.ReverseScanRequest, *kv.PutRequest, *kv.ConditionalPutRequest,
			*kv.InitPutRequest, *kv.IncrementRequest, *kv.DeleteRequest, *kv.DeleteRangeRequest:
			oldest = p.ts
		}
		if needsIntents = true; oldest.LessEq(p.threshold) {
			return refusal(kv.ReadBelowGC)
		}
	}
	if needsIntents && p.stored[idOf(p.txn)].poisoned {
		return p.aborted(kv.AbortSpanFound)
	}
	return nil
}

// execute applies one request to the model. actual is evaluation's response, or nil if it has none.
//
//house:flat one case for each method
func (p *prediction) execute(q kv.Request, actual kv.Response) (kv.Response, *kv.Error) {
	if p.txn != nil {
		p.txn.Sequence = q.Seq()
	}
	switch q := q.(type) {
	case *kv.GetRequest:
		return p.get(q)
	case *kv.ScanRequest:
		rows, resume, err := p.scan(q, false)
		return &kv.ScanResponse{Rows: rows, Resume: resume}, err
	case *kv.ReverseScanRequest:
		rows, resume, err := p.scan(q, true)
		return &kv.ReverseScanResponse{Rows: rows, Resume: resume}, err
	case *kv.PutRequest:
		return &kv.PutResponse{}, p.write(q.Key, operation{kind: "put", value: q.Value})
	case *kv.ConditionalPutRequest:
		return &kv.ConditionalPutResponse{}, p.write(q.Key, operation{kind: "cput", value: q.Value, expected: q.Expected, exists: q.ExpectedExists})
	case *kv.InitPutRequest:
		return &kv.InitPutResponse{}, p.write(q.Key, operation{kind: "initput", value: q.Value})
	case *kv.DeleteRequest:
		existed := p.prior(q.Key).Exists
		return &kv.DeleteResponse{Existed: existed && !q.Blind}, p.write(q.Key, operation{kind: "delete"})
	case *kv.IncrementRequest:
		n, _ := mvcc.DecodeInt(p.prior(q.Key).Bytes) // 0 if there is no value; write refuses a malformed one
		return &kv.IncrementResponse{Value: n + q.By}, p.write(q.Key, operation{kind: "increment", by: q.By})
	case *kv.DeleteRangeRequest:
		return p.deleteRange(q)
	case *kv.RefreshRequest:
		return &kv.RefreshResponse{}, p.refresh(q.Span(), q.RefreshFrom)
	case *kv.RefreshRangeRequest:
		return &kv.RefreshRangeResponse{}, p.refresh(q.Span(), q.RefreshFrom)
	case *kv.QueryIntentRequest:
		return p.queryIntent(q)
	case *kv.ResolveIntentRequest:
		p.resolve(q.Update(), p.data.within(q.Span()), q.Poison)
		return &kv.ResolveIntentResponse{}, nil
	case *kv.ResolveIntentRangeRequest:
		return p.resolveRange(q, actual), nil
	case *kv.BackfillRequest:
		return p.backfill(q), nil
	case *kv.ClearRangeRequest:
		return p.clearRange(q)
	case *kv.GCRequest:
		return &kv.GCResponse{}, p.collect(q)
	case *kv.HeartbeatTxnRequest:
		return &kv.HeartbeatTxnResponse{}, p.heartbeat(q)
	case *kv.EndTxnRequest:
		return p.end(q, actual)
	case *kv.PushTxnRequest:
		return p.push(q)
	case *kv.QueryTxnRequest:
		t, exists := p.lookup(q.Txn)
		return &kv.QueryTxnResponse{Exists: exists, Txn: *t}, nil
	case *kv.RecoverTxnRequest:
		return p.recoverTxn(q), nil
	}
	p.fail("the model has no rule for %s", q.Method())
	return nil, refusal(kv.BadRequest)
}
