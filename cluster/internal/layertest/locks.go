package layertest

import (
	"math"
	"slices"
	"time"

	"simulacrum/db/concurrency"
	"simulacrum/db/hlc"
	"simulacrum/db/keys"
	"simulacrum/db/kv"
	"simulacrum/sim/env"
)

// lockTest sends requests through a concurrency.Sequencer, and plays the replica around it. Pushes that
// wait never return, since in a cluster their outcome hides a lost wake-up.
type lockTest struct {
	*bench
	cfg      concurrency.Config
	seq      *concurrency.Sequencer
	keys     []keys.Key
	mixed    bool
	lease    int64
	lastID   byte
	txns     []*kv.Txn
	held     []kv.Lock
	requests []*lockRequest
	copies   []func() // each repeats an earlier request or update
}

const (
	maxLockRequests = 6
	// lockReadTS is the timestamp of all reads. Transactions begin below it, and may be pushed above it.
	lockReadTS = 3
)

// checkLocks checks exclusion and wake-ups in a lock table with drawn limits and delays.
func checkLocks(b *bench) {
	x := &lockTest{bench: b, keys: b.points(), mixed: b.rng.IntN(4) == 0}
	x.cfg = concurrency.Config{Env: b.env, Clock: hlc.NewClock(b.env, 0), Transactions: x,
		Tunables: &concurrency.Tunables{LockLimit: b.rng.IntN(2) * (1 + b.rng.IntN(4)), LivenessDelay: x.drawPushDelay(), DeadlockDelay: x.drawPushDelay()}}
	noteInput(b.env, x.cfg)
	x.seq = concurrency.NewSequencer(&x.cfg)
	for range 2 + b.rng.IntN(4) {
		x.txns = append(x.txns, x.begin())
	}
	b.log("a lock table with the limit %d; MixedLevels: %t", x.cfg.Tunables.LockLimit, x.mixed)
	b.run([]action{{12, x.arrive}, {6, x.finishOne}, {2, x.cancelOne}, {4, x.endTxn}, {4, x.resolve}, {2, x.push}, {2, x.rollBack},
		{1, x.restart}, {1, x.changeLease}, {1, x.splitAndMerge}, {4, x.deliverCopy}}, x.check)
	for len(x.requests) > 0 {
		x.cancel(x.requests[0])
	}
	for len(x.held) > 0 {
		x.update(kv.LockUpdate{Span: allKeys(), Txn: x.held[0].Txn, Status: kv.Aborted})
	}
	if x.err == nil && !x.settle(func() bool { return x.seq.Latches().Len()+x.seq.Locks().Len() == 0 }) {
		x.fail("all requests and transactions have ended, but the sequencer is not empty:\n%s", x.seq)
	}
}

// drawDuration returns the time of up to some dozen calls.
func (x *lockTest) drawDuration() time.Duration { return time.Microsecond << x.rng.IntN(7) }

// drawPushDelay mostly returns a delay that never ends, because its timer could hide a lost wake-up.
func (x *lockTest) drawPushDelay() time.Duration {
	if x.rng.IntN(8) > 0 {
		return time.Hour
	}
	return x.drawDuration() - time.Microsecond
}

// deliverCopy repeats any earlier request or update, whatever has become of its transaction or the lease.
func (x *lockTest) deliverCopy() {
	if len(x.copies) > 0 && len(x.requests) < maxLockRequests {
		x.log("a late copy arrives")
		x.copies[x.rng.IntN(len(x.copies))]()
	}
}

// begin returns a transaction with the next ID, and a drawn priority and isolation level. Some
// transactions have renewed their MinTS.
func (x *lockTest) begin() *kv.Txn {
	x.lastID++
	ts := hlc.Timestamp{Wall: lockReadTS}
	txn := kv.NewTxn(kv.TxnID{x.lastID}, "", 1, ts, ts)
	txn.Key, txn.MixedLevels, txn.WriteTS.Wall = letter(0), x.mixed, 1
	txn.MinTS.Wall = 1 + x.rng.Int64N(lockReadTS) // it orders the holders of a row
	if x.rng.IntN(8) == 0 {
		txn.Priority = []int32{kv.MinPriority, kv.MaxPriority}[x.rng.IntN(2)]
	}
	if x.mixed {
		txn.Isolation = []kv.Isolation{kv.Serializable, kv.RepeatableRead, kv.ReadCommitted}[x.rng.IntN(3)]
	}
	if x.rng.IntN(8) == 0 {
		x.log("%s is aborted before its first lock, and renews its MinTS", kv.FormatTxnID(txn.ID))
		x.seq.OnTxnUpdated(abortedBeforeRenewal(txn))
	}
	return txn
}

// abortedBeforeRenewal returns an earlier state of a transaction, in which its record was refused. A
// coordinator without locks then tries again under the same ID, with a later MinTS.
func abortedBeforeRenewal(txn *kv.Txn) *kv.Txn {
	earlier := txn.Clone()
	earlier.Status, earlier.MinTS = kv.Aborted, txn.MinTS.Prev()
	return earlier
}

// PushTxn implements concurrency.Transactions. The pushee is always alive.
func (x *lockTest) PushTxn(t env.Task, _ *kv.PushTxnRequest, policy kv.WaitPolicy) (*kv.Txn, *kv.Error) {
	if policy == kv.WaitError {
		return nil, kv.Errorf(kv.TransactionPush, "the pushee is alive")
	}
	return nil, kv.Errorf(kv.Timeout, "%v", t.Sleep(time.Hour))
}

// QueryTxn implements concurrency.Transactions.
func (x *lockTest) QueryTxn(t env.Task, _ *kv.QueryTxnRequest) (*kv.QueryTxnResponse, *kv.Error) {
	return nil, kv.Errorf(kv.Timeout, "%v", t.Sleep(time.Hour))
}

// ResolveLocks implements concurrency.Transactions.
func (x *lockTest) ResolveLocks(_ env.Task, updates []kv.LockUpdate) *kv.Error {
	for _, u := range updates {
		if x.active(u.Txn.ID) {
			x.fail("a request resolves the locks of an active transaction: %s", u)
		}
		x.update(u)
	}
	return nil
}

func (x *lockTest) active(id kv.TxnID) bool {
	return slices.ContainsFunc(x.txns, func(txn *kv.Txn) bool { return txn.ID == id })
}

// update applies u to the model and to the sequencer, and keeps it for deliverCopy.
func (x *lockTest) update(u kv.LockUpdate) {
	x.log("update %s", u)
	x.copies = append(x.copies, func() { x.update(u) })
	var kept []kv.Lock
	for _, l := range x.held {
		if l.Txn.ID == u.Txn.ID && u.Span.ContainsKey(l.Key) {
			if u.Status.Finalized() || l.Txn.Epoch < u.Txn.Epoch || l.Txn.Epoch == u.Txn.Epoch && kv.SeqIgnored(u.IgnoredSeqs, l.Txn.Sequence) {
				continue
			}
			l.Txn.WriteTS = l.Txn.WriteTS.Forward(u.Txn.WriteTS)
		}
		kept = append(kept, l)
	}
	x.held = kept
	x.seq.OnLockUpdated(&u)
}

// idleTxn draws a transaction, cancels its requests, and returns its index.
func (x *lockTest) idleTxn() int {
	i := x.rng.IntN(len(x.txns))
	for _, r := range slices.Clone(x.requests) {
		if r.txn.ID == x.txns[i].ID {
			x.cancel(r)
		}
	}
	return i
}

// endTxn may leave locks behind, and may announce the end as the range of the record would.
func (x *lockTest) endTxn() {
	i := x.idleTxn()
	txn := x.txns[i]
	txn.Status, x.txns[i] = []kv.TxnStatus{kv.Committed, kv.Aborted}[x.rng.IntN(2)], x.begin()
	if x.rng.IntN(3) == 0 {
		x.log("the record of %s is final", kv.FormatTxnID(txn.ID))
		x.seq.OnTxnUpdated(txn)
	}
	x.update(kv.UpdateOf(txn, []keys.Span{allKeys(), x.drawSpan()}[x.rng.IntN(2)]))
}

// resolve releases one lock of a transaction that has ended.
func (x *lockTest) resolve() {
	for _, i := range x.rng.Perm(len(x.held)) {
		if l := x.held[i]; !x.active(l.Txn.ID) {
			x.update(kv.LockUpdate{Span: keys.Span{Key: l.Key}, Txn: l.Txn, Status: kv.Aborted})
			return
		}
	}
}

// push moves a transaction's locks. The update may come from a pusher that knows an earlier epoch.
func (x *lockTest) push() {
	u := kv.LockUpdate{Span: x.drawSpan(), Txn: x.txns[x.rng.IntN(len(x.txns))].TxnMeta}
	if u.Txn.WriteTS.Wall = lockReadTS - 1 + x.rng.Int64N(3); u.Txn.Epoch > 0 && x.rng.IntN(2) == 0 {
		u.Txn.Epoch, u.IgnoredSeqs = u.Txn.Epoch-1, []kv.SeqRange{{Start: 1, End: maxLogged}}
	}
	x.update(u)
}

func (x *lockTest) rollBack() {
	if txn := x.txns[x.idleTxn()]; txn.Sequence > 0 {
		txn.IgnoredSeqs = kv.AddIgnored(txn.IgnoredSeqs, kv.SeqRange{Start: 1 + x.rng.Int32N(txn.Sequence), End: txn.Sequence})
		x.update(kv.UpdateOf(txn, allKeys()))
	}
}

func (x *lockTest) restart() {
	txn := x.txns[x.idleTxn()]
	txn.Epoch, txn.Sequence, txn.IgnoredSeqs = txn.Epoch+1, 0, nil
	x.update(kv.UpdateOf(txn, allKeys()))
}

func (x *lockTest) changeLease() {
	x.log("the lease changes")
	x.lease++
	x.held = slices.DeleteFunc(x.held, func(l kv.Lock) bool { return l.Durability == kv.Unreplicated })
	x.seq.OnLeaseChanged(x.lease)
}

func (x *lockTest) splitAndMerge() {
	right, span := concurrency.NewSequencer(&x.cfg), keys.Span{Key: x.drawSpan().Key, EndKey: keys.Max}
	x.log("split at %s and merge", span.Key)
	x.seq.OnSplit(right, span)
	x.seq.OnMerge(right)
}

func (x *lockTest) check() {
	if !x.settle(func() bool { return len(x.stuck()) == 0 }) {
		x.fail("request %d waits although nothing is in its way:\n%s", x.stuck()[0].id, x.seq)
	}
}

// stuck returns the waiting requests from which no chain of conflicts leads to a lock or to a ticket.
func (x *lockTest) stuck() []*lockRequest {
	var explained []*lockRequest
	rest := slices.Clone(x.requests)
	for before := -1; before < len(explained); {
		before = len(explained)
		rest = slices.DeleteFunc(rest, func(r *lockRequest) bool {
			ok := r.ticket != nil || slices.ContainsFunc(x.held, r.blockedBy) || slices.ContainsFunc(explained, r.conflicts) || x.mayDeadlock(r)
			if ok {
				explained = append(explained, r)
			}
			return ok
		})
	}
	return rest
}

// mayDeadlock reports whether r may be in a cycle of reservations, which only a push can break. That needs
// a request that overtakes others, as one does at a key that its transaction has locked.
func (x *lockTest) mayDeadlock(r *lockRequest) bool {
	return slices.ContainsFunc(x.requests, r.conflicts) && slices.ContainsFunc(x.held, func(l kv.Lock) bool {
		return l.Txn.ID == r.txn.ID && slices.ContainsFunc(r.parts, func(p lockPart) bool { return p.Lock != kv.LockNone && p.span.ContainsKey(l.Key) })
	})
}

// The remaining methods of Transactions serve only the deadlock detector and shortcuts.

func (*lockTest) ListWaiters(env.Task, []keys.Span) ([]kv.LockWaiter, *kv.Error) { return nil, nil }
func (*lockTest) LocksPerSpan() int                                              { return math.MaxInt }
func (*lockTest) Over(kv.TxnID) bool                                             { return false }
