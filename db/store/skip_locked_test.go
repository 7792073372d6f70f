package store

import (
	"testing"
	"time"

	"simulacrum/db/kv"
	"simulacrum/sim/env"
)

func TestSkipLockedSkipsOnlyOpenTransactions(t *testing.T) {
	exclusive := kv.Locking{Lock: kv.LockExclusive}
	locks := []struct {
		name    string
		request kv.Request
	}{
		{"intent", write(1, "k", "new")},
		{"lock in memory", &kv.GetRequest{Key: key("k"), Locking: exclusive}},
	}
	// The commits list no locks, so they leave them unresolved, like those in another range.
	fates := []struct {
		name    string
		skipped bool
		apply   func(r *ruleCluster, holder *kv.Txn)
	}{
		{"open", true, func(*ruleCluster, *kv.Txn) {}},
		{"finished", false, func(r *ruleCluster, holder *kv.Txn) { r.ok(holder, end(2)) }},
		{"abandoned", false, func(r *ruleCluster, _ *kv.Txn) { r.run(6 * time.Second) }},
		{"staging for long", true, func(r *ruleCluster, holder *kv.Txn) { r.stage(holder, "blocked") }},
		{"staging", false, func(r *ruleCluster, holder *kv.Txn) {
			r.stage(holder, "k")
			r.at.proc.Go("coordinator", func(t env.Task) {
				_ = t.Sleep(100 * time.Millisecond)
				r.at.store.Send(t, &kv.BatchRequest{Header: kv.Header{RangeID: 1, Txn: holder}, Requests: []kv.Request{end(10, "k")}})
			})
		}},
	}
	for _, lock := range locks {
		for _, fate := range fates {
			for _, read := range []kv.Request{
				&kv.GetRequest{Key: key("k"), Locking: exclusive},
				&kv.ScanRequest{Key: key("k"), EndKey: key("l"), Locking: exclusive},
			} {
				t.Run(lock.name+"/"+fate.name+"/"+read.Method().String(), func(t *testing.T) {
					r := newRules(t, 1, nil)
					r.ok(nil, put("k", "old"))
					holder := r.begin(r.now())
					r.ok(holder, lock.request)
					fate.apply(r, holder)
					br := r.send(kv.Header{WaitPolicy: kv.WaitSkip}, r.begin(r.now()), read)
					if br.Err != nil {
						t.Fatal(br.Err)
					}
					if get, ok := br.Responses[0].(*kv.GetResponse); ok {
						r.want("skipped", !get.Exists, fate.skipped)
					} else {
						r.want("skipped", len(br.Responses[0].(*kv.ScanResponse).Rows) == 0, fate.skipped)
					}
				})
			}
		}
	}
}

// Otherwise each skipped row would take a request and a push of its own.
func TestSkippedRowsDoNotCountTowardsTheLimit(t *testing.T) {
	r := newRules(t, 1, nil)
	r.ok(nil, put("k1", "v"), put("k2", "v"), put("k3", "v"))
	scan := func(end string) kv.Request {
		return &kv.ScanRequest{Key: key("k"), EndKey: key(end), Locking: kv.Locking{Lock: kv.LockExclusive}}
	}
	r.ok(r.begin(r.now()), scan("k3"))
	br := r.send(kv.Header{WaitPolicy: kv.WaitSkip, MaxKeys: 1}, r.begin(r.now()), scan("l"))
	if br.Err != nil {
		t.Fatal(br.Err)
	}
	if rows := br.Responses[0].(*kv.ScanResponse).Rows; len(rows) != 1 || !rows[0].Key.Equal(key("k3")) {
		t.Errorf("got %v, want k3", rows)
	}
}
