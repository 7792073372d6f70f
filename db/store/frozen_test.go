package store

import (
	"testing"
	"time"

	"simulacrum/db/codec"
	"simulacrum/db/concurrency"
	"simulacrum/db/keys"
	"simulacrum/db/kv"
	"simulacrum/db/replica"
	"simulacrum/sim/env"
)

// The right side of a merge closes nothing above what it has told the left side, which may write
// there. Its log may be truncated meanwhile.
func TestFrozenClosesNothing(t *testing.T) {
	r := newRules(t, 3, shortLag)
	right := r.at.store.Replica(1)
	txn := r.begin(r.now())
	txn.Key = keys.RangeDescriptorKey(right.Desc().StartKey)
	r.ok(txn, &kv.DeleteRequest{RequestHeader: numbered(1), Key: txn.Key})
	subsumed := r.ok(nil, &kv.SubsumeRequest{Right: *right.Desc(), Txn: txn.TxnMeta}).Responses[0].(*kv.SubsumeResponse)
	rd := codec.MakeReader(subsumed.Reads)
	told := concurrency.DecodeReadSummary(&rd).Low
	r.run(time.Second)
	var done env.Promise[*kv.Error]
	r.at.proc.Go("truncate", func(t env.Task) { done.Resolve(right.TruncateLog(t), nil) })
	r.until(time.Second, done.Ready)
	if err, _ := done.Value(); err != nil {
		t.Fatal(err)
	}
	r.run(time.Second)
	if closed := r.follower().store.Replica(1).Closed(); told.Less(closed) {
		t.Errorf("followers read up to %s, and the left side was told of %s", closed, told)
	}
}

// mergeHost is a store that lets the test decide the outcome of a merge.
type mergeHost struct {
	*Store
	committed env.Promise[bool]
}

func (h *mergeHost) MergeOutcome(t env.Task, _ *replica.Replica, _ kv.TxnMeta) (bool, *kv.Error) {
	committed, err := h.committed.Wait(t, "merge outcome", -1)
	if err != nil {
		return false, kv.AsError(err)
	}
	return committed, nil
}

// A request to the right side of a merge waits until the outcome is known, its deadline passes or
// the replica is gone. It is served only if the merge aborts.
func TestRequestWaitsForMerge(t *testing.T) {
	for _, tc := range []struct {
		name  string
		event func(*ruleCluster, *mergeHost)
		want  string
	}{
		{"aborted", func(_ *ruleCluster, h *mergeHost) { h.committed.Resolve(false, nil) }, `"0"`},
		{"committed", func(_ *ruleCluster, h *mergeHost) { h.committed.Resolve(true, nil) }, kv.RangeNotFound.String()},
		{"deadline", func(r *ruleCluster, _ *mergeHost) { r.run(time.Second) }, kv.Timeout.String()},
		{"replica removed", func(_ *ruleCluster, h *mergeHost) { h.Replica(1).Remove(replica.NeverAgain) }, kv.RangeNotFound.String()},
		{"store failed", func(_ *ruleCluster, h *mergeHost) { h.Abandon() }, kv.RangeNotFound.String()},
	} {
		t.Run(tc.name, func(t *testing.T) {
			r := newRules(t, 1, nil)
			host := &mergeHost{Store: r.at.store}
			host.rcfg.Host = host
			right := host.Replica(1)
			txn := r.begin(r.now())
			txn.Key = keys.RangeDescriptorKey(right.Desc().StartKey)
			r.ok(txn, &kv.DeleteRequest{RequestHeader: numbered(1), Key: txn.Key})
			r.ok(nil, &kv.SubsumeRequest{Right: *right.Desc(), Txn: txn.TxnMeta})
			read := r.at.send(time.Second, get("first"))
			if r.run(100 * time.Millisecond); read.Ready() {
				t.Fatal("the read did not wait for the merge")
			}
			tc.event(r, host)
			r.until(10*time.Millisecond, read.Ready)
			br, _ := read.Value()
			r.want("read", result(br), tc.want)
		})
	}
}

// The refresh comes after the summary of reads, and may be above it.
func TestRefreshOfMergeIsNotReportedAsRead(t *testing.T) {
	r := newRules(t, 1, nil)
	served := r.recordServed()
	right := r.at.store.Replica(1)
	txn := r.begin(r.now())
	txn.Key = keys.RangeDescriptorKey(right.Desc().StartKey)
	refresh := &kv.RefreshRequest{Key: txn.Key, RefreshFrom: txn.ReadTS.Prev()}
	r.ok(txn, &kv.DeleteRequest{RequestHeader: numbered(1), Key: txn.Key})
	r.ok(txn, refresh)
	r.ok(nil, &kv.SubsumeRequest{Right: *right.Desc(), Txn: txn.TxnMeta})
	r.ok(txn, refresh)
	r.want("reported reads", len(served.timestamps), 1)
}
