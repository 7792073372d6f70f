package layertest

import (
	"bytes"
	"cmp"
	"fmt"
	"math/rand/v2"
	"slices"

	"simulacrum/db/batcheval"
	"simulacrum/db/concurrency"
	"simulacrum/db/hlc"
	"simulacrum/db/keys"
	"simulacrum/db/kv"
	"simulacrum/db/mvcc"
	"simulacrum/db/storage"
	"simulacrum/internal/base/swarm"
	"simulacrum/sim/env"
)

// Evaluation tests package batcheval. It evaluates batches in any order on a replica whose lease, clock
// and timestamp cache it draws, and compares each result with a prediction. The zero value is ready to use.
type Evaluation struct {
	Swarm *swarm.Choices // may be nil
	scratchStore
	evaluator batcheval.Evaluator
	// tamper, if set by a test, sees each successful result before it is checked.
	tamper func(*kv.BatchRequest, *batcheval.Result)
	// onLateCopy, if set by a test, sees each copy that is sent after an event.
	onLateCopy func(eventKind, *kv.BatchRequest)
}

// evalHistory is a sequence of batches on a range that starts empty.
type evalHistory struct {
	machine
	test     *Evaluation
	replica  fakeReplica
	stored   [maxEvalTxns]storedTxn
	promises promises
	anchors  []keys.Key // by the index of the transaction; 0 is unused
	sent     []*kv.BatchRequest
	sighted  []*kv.Txn // states of transactions that another request may have learned
	requests []func()  // each appends a kind of request to drawn
	drawn    []kv.Request
	calls    int
	events   []txnEvent // since the last call of sendLateCopies
}

// Round implements Test.
func (x *Evaluation) Round(t env.Task, e env.Env, rng *rand.Rand) (calls int, err error) {
	if err := x.prepare(t, e, "evaluation-test"); err != nil {
		return 0, err
	}
	for calls < maxLogged && err == nil {
		r := x.newHistory(t, e, rng)
		r.run(rng)
		calls, err = calls+r.calls, r.err
	}
	return calls, err
}

// newHistory empties the engine, and draws the keys, the first transactions and the replica's state.
func (x *Evaluation) newHistory(t env.Task, e env.Env, rng *rand.Rand) *evalHistory {
	var b storage.Batch
	b.DeleteRange([]byte{0}, []byte{0xff})
	x.engine.Commit(&b, false, nil)
	r := &evalHistory{test: x, anchors: []keys.Key{nil}}
	r.machine = machine{
		task: t, process: e, eng: x.engine, draw: func(n int, _ string) int { return rng.IntN(n) }, model: txnModel{},
		keys: []string{"b", "c", "b\x00", "d"}[:1+rng.IntN(4)], span: keys.Span{Key: keys.Key("b"), EndKey: keys.Key("e")},
		floor: hlc.Timestamp{Wall: 100}, spread: 2 << rng.IntN(4),
	}
	r.replica = fakeReplica{
		process: quietProcess{Process: e}, engine: x.engine, expiration: evalExpiration / 2 << rng.IntN(3),
		desc: kv.RangeDescriptor{
			RangeID: evalRange, StartKey: r.span.Key, EndKey: r.span.EndKey,
			Replicas: []kv.ReplicaDescriptor{{NodeID: evalNode, StoreID: 1, ReplicaID: 1}}, NextReplicaID: 2,
		},
	}
	r.replica.clock = hlc.NewClock(&r.replica.process, evalMaxOffset)
	r.tick()
	for _, name := range r.keys {
		r.model.key(name)
	}
	for range max(1, rng.IntN(4)) {
		r.txns, r.seqs = append(r.txns, r.newTxn()), append(r.seqs, 0)
	}
	for range rng.IntN(6) {
		r.disturb()
	}
	return r
}

// run makes the calls, each followed by its late copies. Most histories are short, because locks
// accumulate and refuse later batches.
func (r *evalHistory) run(rng *rand.Rand) {
	r.test.Swarm.BeginRound()
	r.requests = drawMix(r.test.Swarm.Source("requests", rng.IntN), r.dataRequests())
	mix := drawMix(r.test.Swarm.Source("calls", rng.IntN), []action{
		{6, r.sendInTxn}, {7, r.sendEnd}, {4, r.sendPlain}, {2, r.sendToFollower}, {3, r.sendAgain}, {2, r.sendHeartbeat}, {2, r.sendRefresh},
		{3, r.sendPush}, {2, r.sendRecovery}, {3, r.sendResolve}, {3, r.pushIntent}, {1, r.sendGC}, {1, r.sendBulk},
		{4, r.tick}, {4, r.disturb}, {2, r.begin}, {2, r.move}, {1, r.rollback}, {1, r.retry}, {1, r.beginWithRecord},
		{1, r.abandonBatch}, {2, r.sendFence},
	})
	for n := 4 + rng.IntN(6<<rng.IntN(5)); n > 0 && r.err == nil; n-- {
		mix[rng.IntN(len(mix))]()
		r.sendLateCopies()
	}
}

// send evaluates a batch, checks the result against earlier responses and the prediction, and
// applies it if there is no error. It returns the transaction of the response.
func (r *evalHistory) send(ba *kv.BatchRequest, follower bool) *kv.Txn {
	if err := ba.Validate(); err != nil {
		r.fail("%s is refused: %v", ba, err)
		return nil
	}
	r.calls++
	r.replica.leaseEnd = cmp.Or(r.optionalTime(2), hlc.Max)
	in := batcheval.Input{Batch: ba, Txn: ba.Txn.Clone(), Began: r.replica.clock.Now(), Follower: follower, Waited: r.chance(4)}
	in.MaxCommandBytes = oneOf[int64](&r.machine, "command size", 0, 0, 0, 4<<10, 8<<10)
	if in.Waited {
		in.Began = in.Began.Backward(r.time("began"))
	}
	if in.Txn != nil && !follower {
		in.Txn.Observe(evalNode, in.Began)
	}
	noteInput(r.process, in)
	before := ba.Encode(nil)
	res, err := r.test.evaluator.Evaluate(&r.replica, in)
	result := "ok"
	if err != nil {
		result = err.Kind.String()
	}
	request := lazyText(func() string { return describeBatch(in) + " by " + describeTxn(in.Txn) })
	r.log("%s: %s at %v", request, result, res.Timestamp)
	if !bytes.Equal(before, ba.Encode(nil)) {
		r.fail("evaluation has changed the batch, which its sender may use again")
	}
	if err == nil && r.test.tamper != nil {
		r.test.tamper(ba, res)
	}
	if err == nil {
		broken := r.promises.observe(ba, res.Responses, res.Txn)
		if broken != nil {
			r.fail("%v", broken)
		}
	}
	p := newPrediction(r, in, res)
	if p.check(err); err == nil && r.err == nil {
		r.checkLatches(p)
		r.checkLockEffects(p)
		r.replica.apply(res)
		r.stats.Add(res.Stats)
		r.model, r.stored = p.data, p.stored
		r.checkTxns(p)
		r.checkVersions()
		r.checkStats()
		r.sighted = append(r.sighted, res.Effects.Heard...)
		r.noteOutcomes(res.Effects.Heard)
	}
	if !slices.Contains(r.sent, ba) {
		r.sent = append(r.sent, ba)
	}
	return res.Txn
}

func describeBatch(in batcheval.Input) (text string) {
	ba := in.Batch
	for _, q := range ba.Requests {
		text += fmt.Sprintf("%s#%d ", kv.FormatRequest(q), q.Seq())
	}
	return text + fmt.Sprintf("(%s, %d keys, %d bytes, can forward %t, follower %t)", ba.WaitPolicy, ba.MaxKeys, ba.MaxBytes, ba.CanForwardReadTS, in.Follower)
}

func describeTxn(t *kv.Txn) string {
	if t == nil {
		return "no transaction"
	}
	return fmt.Sprintf("txn %d (%s, %s, epoch %d, reads at %v, writes at %v)", t.ID[0], t.Isolation, t.Status, t.Epoch, t.ReadTS, t.WriteTS)
}

// checkTxns compares the records, the abort span, the markers and the GC threshold with the prediction.
func (r *evalHistory) checkTxns(p *prediction) {
	if r.replica.threshold != p.threshold {
		r.fail("the GC threshold is %v, want %v", r.replica.threshold, p.threshold)
	}
	if !slices.EqualFunc(p.res.Effects.Heard, p.announced, sameProgress) {
		r.fail("waiting pushers learn of %v, want %v", p.res.Effects.Heard, p.announced)
	}
	for i := 1; i < len(r.anchors); i++ {
		id, want := kv.TxnID{byte(i)}, p.stored[i]
		key := mvcc.EncodeKey(nil, keys.TxnRecordKey(r.anchors[i], id), hlc.Timestamp{})
		var record *kv.Txn
		value, ok, err := r.eng.Get(key)
		if ok {
			record, err = batcheval.DecodeRecord(key, value)
		}
		if r.succeeded(err) && !sameRecord(record, want.record) {
			r.fail("the record of txn %d is %s, want %s", i, describeRecord(record), describeRecord(want.record))
		}
		if _, poisoned, err := r.eng.Get(keys.AbortSpanKey(evalRange, id)); r.succeeded(err) && poisoned != want.poisoned {
			r.fail("txn %d is in the abort span: %t, want %t", i, poisoned, want.poisoned)
		}
		if r.replica.markers[i] != p.markers[i] {
			r.fail("the markers of txn %d are %+v, want %+v", i, r.replica.markers[i], p.markers[i])
		}
	}
}

// checkLatches verifies that the batch declares each key and record that it reads or changes.
func (r *evalHistory) checkLatches(p *prediction) {
	var declared concurrency.Request
	declared.Set(p.in.Batch, p.now)
	need := func(k keys.Key, write bool) {
		covers := func(l concurrency.Latch) bool {
			return l.Span.ContainsKey(k) && (!write || l.Access == concurrency.Write)
		}
		if !slices.ContainsFunc(declared.Latches, covers) {
			r.fail("the batch has no latch for %s (writes: %t)", k, write)
		}
	}
	for _, k := range p.read {
		need(k, false)
	}
	for _, k := range p.acquired {
		need(k, true)
	}
	for _, name := range r.keys {
		if !r.model[name].equal(p.data[name]) {
			need(keys.Key(name), true)
		}
	}
	for i := 1; i < len(r.anchors); i++ {
		if r.stored[i].record != p.stored[i].record || r.replica.markers[i] != p.markers[i] {
			need(keys.TxnRecordKey(r.anchors[i], kv.TxnID{byte(i)}), true)
		}
	}
}

// checkLockEffects verifies that the lock table learns of each lock that is acquired or resolved, and
// of no resolution that did not happen.
func (r *evalHistory) checkLockEffects(p *prediction) {
	fx := &p.res.Effects
	for _, k := range p.acquired {
		if !p.onePhase && !slices.ContainsFunc(fx.Acquired, func(l kv.Lock) bool { return l.Key.Equal(k) }) {
			r.fail("the lock table does not learn of the lock on %s", k)
		}
	}
	var updated []kv.LockUpdate
	for _, u := range fx.Updated {
		if !r.span.Contains(u.Span) {
			r.fail("the batch resolves locks in %s, outside of its range", u.Span)
		}
		for _, name := range p.data.within(u.Span) {
			u.Span = keys.Span{Key: keys.Key(name)}
			updated = append(updated, u)
		}
	}
	same := func(a, b kv.LockUpdate) bool {
		return a.Span.ContainsKey(b.Span.Key) && a.Txn.ID == b.Txn.ID && a.Status == b.Status && a.Txn.WriteTS == b.Txn.WriteTS
	}
	if !slices.EqualFunc(updated, p.resolved, same) {
		r.fail("the lock table learns of the updates %v, want %v", updated, p.resolved)
	}
	for _, u := range p.resolved {
		// A write that was rolled back has read its key, and leaves no version that would protect the read.
		if u.Status == kv.Committed && len(u.IgnoredSeqs) > 0 && !slices.ContainsFunc(fx.Seen, func(s kv.LockUpdate) bool { return same(s, u) }) {
			r.fail("the timestamp cache does not learn of %v", u)
		}
	}
}
