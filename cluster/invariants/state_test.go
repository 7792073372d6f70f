package invariants_test

import (
	"testing"
	"time"

	"simulacrum/checker/history"
	"simulacrum/db/concurrency"
	"simulacrum/db/hlc"
	"simulacrum/db/keys"
	"simulacrum/db/kv"
	"simulacrum/db/mvcc"
	"simulacrum/db/replica"
	"simulacrum/db/storage"
	"simulacrum/internal/host/soak"
)

// close has the leaseholder close a timestamp, and a replica learn of it.
func (l *logged) close(ts hlc.Timestamp) {
	l.w.Closes(l.r, ts)
	l.w.KnowsClosed(l.r, ts)
}

// follower returns a replica of the range that does not have the lease.
func (l *logged) follower() *replica.Replica {
	d := l.whole.Replicas[0]
	if d == l.r.Self() {
		d = l.whole.Replicas[1]
	}
	return l.cluster.ServerOf(d.NodeID).Replica(l.whole.RangeID)
}

func (l *logged) acknowledge(ts hlc.Timestamp) {
	l.w.ClocksAlwaysWithin = true
	l.w.Acknowledged(&history.Op{Outcome: history.OK, TS: history.Timestamp{Wall: ts.Wall}})
}

// The cluster has run for 20 s. Its lease began at about 3 s, has closed up to 9 s after that, and ends
// 18.7 s after it.
func TestStateInvariants(t *testing.T) {
	soak.Slow(t)
	k := keys.Span{Key: clientKey("k")}
	for _, c := range []struct {
		name string
		do   func(l *logged)
		want string
	}{
		{"write above closed", func(l *logged) { l.close(l.at(15_000)); l.put("x", l.at(15_001), nil) }, ""},
		{"write at closed", func(l *logged) { l.close(l.at(15_000)); l.put("x", l.at(15_000), nil) }, "was closed up to"},
		{"closed without a promise", func(l *logged) { l.w.KnowsClosed(l.r, l.at(15_000)) }, "have closed only up to"},
		{"closed before the writes are applied", func(l *logged) {
			l.w.Closes(l.r, l.at(15_000))
			l.follower().State().LeaseAppliedIndex = l.r.State().LeaseAppliedIndex
			l.r.State().LeaseAppliedIndex++
			l.w.Closes(l.r, l.at(15_001))
			l.w.KnowsClosed(l.follower(), l.at(15_001))
		}, "but it was closed at lease index"},
		{"closed after the writes are applied", func(l *logged) {
			l.w.Closes(l.r, l.at(15_000))
			l.follower().State().LeaseAppliedIndex = l.r.State().LeaseAppliedIndex
			l.r.State().LeaseAppliedIndex++
			l.w.Closes(l.r, l.at(15_001))
			l.w.KnowsClosed(l.follower(), l.at(15_000))
		}, ""},
		{"closed beyond the lease", func(l *logged) { l.close(l.at(30_000)) }, "may elect another leader"},
		{"merge forgets closed", func(l *logged) {
			l.split(nil)
			l.close(l.at(15_000))
			l.merge(l.at(14_000), concurrency.ReadSummary{})
		}, "missing from the read summary of its freeze"},
		{"follower read", func(l *logged) { l.w.Read(l.follower(), k, l.at(1), kv.NewTxn(kv.TxnID{1}, "", 1, l.at(1), l.at(500))) }, ""},
		{"follower read ignores uncertainty", func(l *logged) {
			l.w.Read(l.follower(), k, l.at(1), kv.NewTxn(kv.TxnID{1}, "", 1, l.at(1), l.at(15_000)))
		}, "must see all writes up to"},
		{"snapshot leaves keys without a replica", func(l *logged) {
			first := l.cluster.ServerOf(l.r.Self().NodeID).Replica(1)
			w := mvcc.Writer{Batch: &storage.Batch{}}
			w.PutNew(clientKey("k"), l.at(1), []byte("v"))
			w.Batch.DeleteRange(mvcc.EncodeSpan(keys.RangeLocalSpan(keys.Span{Key: first.Desc().EndKey, EndKey: keys.Max})))
			first.Engine().Commit(w.Batch, false, nil)
			l.w.SnapshotApplied(first, 0)
		}, "but no replica for it"},
		{"write after a split", func(l *logged) { l.split(nil); l.put("x", l.at(15_000), nil) }, "outside of"},
		{"read of another range", func(l *logged) {
			l.w.Read(l.cluster.Nodes()[0].Server().Replica(1), k, l.at(1), nil)
		}, "does not own"},
		{"commit with a quorum", func(l *logged) { l.w.Synced(l.r, 900); l.w.Synced(l.follower(), 900); l.w.Committed(l.r, 900) }, ""},
		{"commit without a quorum", func(l *logged) { l.w.Synced(l.r, 900); l.w.Committed(l.r, 900) }, "without a quorum"},
		{"Raft counts other voters", func(l *logged) {
			fewer := l.whole
			fewer.Replicas = fewer.Replicas[:2]
			l.r.State().Desc = &fewer
			l.w.SnapshotApplied(l.r, l.index)
			l.w.Settled(l.r)
		}, "Raft needs majorities"},
		{"incomplete replica", func(l *logged) {
			var b storage.Batch
			b.Delete(keys.HardStateKey(l.whole.RangeID))
			l.eng.Commit(&b, false, nil)
			l.split(nil)
		}, "could not restart"},
		{"state only in memory", func(l *logged) {
			l.r.State().GCThreshold = l.at(1)
			l.split(nil)
			l.w.Settled(l.r)
		}, "in its engine"},
		{"timestamp cache misses a read", func(l *logged) {
			l.w.ClocksAlwaysWithin = true
			l.w.Read(l.r, k, l.at(17_500), nil)
			l.w.SnapshotApplied(l.r, l.index)
			l.w.Settled(l.r)
		}, "missing from the timestamp cache"},
		{"absorbed without a merge", func(l *logged) { l.w.MergeApplied(l.follower(), l.r) }, "never merged"},
		{"read in stasis", func(l *logged) {
			lease := l.r.State().Lease
			l.cluster.StepClock(l.cluster.NodeOf(l.r.Self().NodeID).Name(), 1800*time.Millisecond)
			l.w.Served(l.r, k, l.at(1), lease.Sequence)
		}, "may elect another leader"},
		{"acknowledged past", func(l *logged) { l.acknowledge(l.at(15_000)) }, ""},
		{"acknowledged future", func(l *logged) { l.acknowledge(l.at(21_000)) }, "no clock has reached"},
	} {
		t.Run(c.name, func(t *testing.T) {
			l := newLogged(t)
			c.do(l)
			l.want(c.want)
		})
	}
}
