package invariants_test

import (
	"testing"
	"time"

	"simulacrum/checker"
	"simulacrum/cluster"
	"simulacrum/cluster/invariants"
	"simulacrum/db/concurrency"
	"simulacrum/db/hlc"
	"simulacrum/db/keys"
	"simulacrum/db/kv"
	"simulacrum/db/mvcc"
	"simulacrum/db/replica"
	"simulacrum/db/storage"
	"simulacrum/workloads/driver"
)

// logged applies commands of its own to the clients' range of a watched cluster.
type logged struct {
	*testing.T
	cluster *cluster.Cluster
	w       *invariants.Watcher
	r       *replica.Replica
	eng     *storage.Engine
	index   uint64
	whole   kv.RangeDescriptor
}

func newLogged(t *testing.T) *logged {
	var c *cluster.Cluster
	l := &logged{T: t}
	c, l.w = watched(t)
	l.cluster = c
	var n *cluster.Node
	n, l.r = holder(t, c)
	l.eng, l.index, l.whole = n.Server().Engine(), l.r.State().AppliedIndex, *l.r.Desc()
	return l
}

// at is so many milliseconds after the lease began.
func (l *logged) at(ms int64) hlc.Timestamp {
	return l.r.State().Lease.Start.Add(time.Duration(ms) * time.Millisecond)
}

func clientKey(k string) keys.Key { return append(keys.ClientStart.Clone(), k...) }

// apply applies a command, with what write writes.
func (l *logged) apply(c replica.Command, write func(b *storage.Batch)) {
	var b storage.Batch
	if write != nil {
		write(&b)
	}
	l.index++
	c.ID, c.LeaseSequence, c.MaxLeaseIndex, c.WriteTS, c.Batch = replica.CommandID(l.index), l.r.State().Lease.Sequence, l.index, l.at(0), b.Repr()
	l.r.State().LeaseAppliedIndex = l.index
	l.w.Applied(l.r, l.index, &c, replica.Applied)
	l.eng.Commit(&b, false, nil)
}

// put writes a key for a transaction, or for nobody.
func (l *logged) put(k string, ts hlc.Timestamp, txn *kv.Txn) {
	l.apply(replica.Command{Kind: replica.KindWrite}, func(b *storage.Batch) {
		w := mvcc.Writer{Reader: l.eng.NewOverlay(b), Batch: b, Txn: txn, Local: ts}
		if err := w.Put(clientKey(k), ts, driver.EncodeInt(7)); err != nil {
			l.Fatal(err)
		}
	})
}

// sides are the range as a split at key m leaves it.
func (l *logged) sides() (left, right kv.RangeDescriptor) {
	left, right = l.whole, l.whole
	left.EndKey, left.Generation = clientKey("m"), left.Generation+1
	right.StartKey, right.RangeID, right.Generation = left.EndKey, 99, left.Generation
	return left, right
}

// split divides the range at key m.
func (l *logged) split(write func(b *storage.Batch)) {
	left, right := l.sides()
	l.apply(replica.Command{Kind: replica.KindSplit, Split: &replica.Split{SplitTrigger: kv.SplitTrigger{Left: left, Right: right}}}, write)
}

// merge undoes that. The right side has said reads when it stopped.
func (l *logged) merge(frozen hlc.Timestamp, reads concurrency.ReadSummary) {
	left, right := l.sides()
	reads.Raise(frozen)
	l.apply(replica.Command{Kind: replica.KindMerge, Merge: &replica.Merge{MergeTrigger: kv.MergeTrigger{
		Left: kv.Merged(&left, &right), Right: right, Subsumed: kv.SubsumeResponse{FreezeStart: frozen, Reads: reads.Encode(nil)}}}}, nil)
}

// want asks for a problem that says part, or for none.
func (l *logged) want(part string) {
	l.Helper()
	if part != "" {
		wantProblem(l.T, l.w, part)
	} else if v := l.w.Verdicts()[0]; v.Valid != checker.OK {
		l.Errorf("nothing is wrong: %s", v)
	}
}

// A value beneath what somebody else has read is found, on whichever range the key is by
// then. What the writer itself has read is no obstacle.
func TestWritesBeneathReadsAreFound(t *testing.T) {
	me, other := kv.TxnID{1}, kv.TxnID{2}
	for _, c := range []struct {
		name    string
		by      kv.TxnID
		written int64
		txn     bool
		want    string
	}{
		{"above", other, 31_001, true, ""},
		{"at the same timestamp", other, 31_000, true, "was read at"},
		{"beneath", other, 30_999, true, "was read at"},
		{"beneath what it has read itself", me, 30_999, true, ""},
		{"in no transaction, above", other, 31_001, false, ""},
		{"in no transaction, beneath", other, 30_999, false, "was read at"},
	} {
		t.Run(c.name, func(t *testing.T) {
			l := newLogged(t)
			l.split(nil)
			l.w.Read(l.r, keys.Span{Key: clientKey("n"), EndKey: clientKey("z")}, l.at(31_000), writer(c.by))
			l.merge(l.at(31_000), concurrency.ReadSummary{})
			var txn *kv.Txn
			if c.txn {
				txn = kv.NewTxn(me, "", 1, l.at(c.written), l.at(c.written))
				txn.Sequence = 1
			}
			l.put("a", l.at(1), nil) // which nobody has read
			l.put("x", l.at(c.written), txn)
			l.want(c.want)
		})
	}
}

// writer is a transaction that has written.
func writer(id kv.TxnID) *kv.Txn {
	return &kv.Txn{TxnMeta: kv.TxnMeta{ID: id, Key: clientKey("a")}}
}

// What the right side of a merge has served, and does not tell the left side, is found.
func TestMergesKnowWhatWasRead(t *testing.T) {
	for _, c := range []struct {
		read int64
		said bool
		want string
	}{{30_999, false, ""}, {31_001, false, "missing from the read summary of its freeze"}, {31_001, true, ""}} {
		l := newLogged(t)
		l.split(nil)
		read, told := keys.Span{Key: clientKey("x")}, concurrency.ReadSummary{}
		l.w.Read(l.r, read, l.at(c.read), writer(kv.TxnID{1}))
		l.w.Read(l.r, keys.Span{Key: clientKey("a")}, l.at(40_000), writer(kv.TxnID{1})) // on the left
		if c.said {
			told.Marks = []concurrency.SpanRead{{Span: read, ReadMark: concurrency.ReadMark{TS: l.at(c.read)}}}
		}
		l.merge(l.at(31_000), told)
		l.want(c.want)
	}
}

// A transaction that was aborted by others, and of whose values some were removed, must be
// kept from where they were: by the range that removed them, and by what comes of that.
func TestWhoLostAValueIsNotServed(t *testing.T) {
	for _, c := range []struct {
		name  string
		after func(l *logged, id kv.TxnID)
		want  string
	}{
		{"refused", func(*logged, kv.TxnID) {}, ""},
		{"served", func(l *logged, id kv.TxnID) { l.w.Read(l.r, keys.Span{Key: clientKey("a")}, l.at(2), writer(id)) }, "after removing that transaction's write"},
		{"asked long ago, before it wrote", func(l *logged, id kv.TxnID) {
			l.w.Read(l.r, keys.Span{Key: clientKey("a")}, l.at(2), &kv.Txn{TxnMeta: kv.TxnMeta{ID: id}})
		}, ""},
		{"served by who has not removed it yet", func(l *logged, id kv.TxnID) {
			l.r.State().LeaseAppliedIndex = 0
			l.w.Read(l.r, keys.Span{Key: clientKey("a")}, l.at(2), writer(id))
		}, ""},
		{"knows", func(l *logged, id kv.TxnID) {
			l.apply(replica.Command{Kind: replica.KindWrite}, func(b *storage.Batch) { b.Delete(keys.AbortSpanKey(l.whole.RangeID, id)) })
			l.w.Read(l.r, keys.Span{Key: clientKey("a")}, l.at(2), writer(id))
		}, ""},
		{"divided, with the note", func(l *logged, id kv.TxnID) {
			l.split(func(b *storage.Batch) { b.Put(keys.AbortSpanKey(99, id), []byte("note")) })
		}, ""},
		{"divided, without", func(l *logged, id kv.TxnID) { l.split(nil) }, "has no abort-span entry for the aborted"},
	} {
		t.Run(c.name, func(t *testing.T) {
			l := newLogged(t)
			txn := kv.NewTxn(kv.TxnID{1}, "", 1, l.at(1), l.at(1))
			txn.Sequence = 1
			l.put("x", l.at(1), txn)
			l.apply(replica.Command{Kind: replica.KindWrite}, func(b *storage.Batch) {
				w := mvcc.Writer{Reader: l.eng.NewOverlay(b), Batch: b}
				if _, err := w.ResolveIntent(clientKey("x"), kv.LockUpdate{Txn: txn.TxnMeta, Status: kv.Aborted}); err != nil {
					l.Fatal(err)
				}
				b.Put(keys.AbortSpanKey(l.whole.RangeID, txn.ID), []byte("note"))
			})
			c.after(l, txn.ID)
			l.want(c.want)
		})
	}
}
