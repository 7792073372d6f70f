package store

import (
	"slices"
	"testing"

	"simulacrum/db/hlc"
	"simulacrum/db/keys"
	"simulacrum/db/kv"
	"simulacrum/db/replica"
)

// servedRecorder records the timestamps of the reads that a later lease has to respect.
type servedRecorder struct {
	replica.Observer
	timestamps []hlc.Timestamp
}

func (s *servedRecorder) Served(_ *replica.Replica, _ keys.Span, ts hlc.Timestamp, _ int64) {
	s.timestamps = append(s.timestamps, ts)
}

func (r *ruleCluster) recordServed() *servedRecorder {
	served := &servedRecorder{Observer: r.at.store.rcfg.Observer}
	r.at.store.rcfg.Observer = served
	return served
}

// A lease transfer passes on only the timestamp cache. The invariants would blame it for any read in
// the future that is reported with its timestamp, but rightly leaves no mark there.
func TestServedTimestampIsThatOfPromise(t *testing.T) {
	changedRow := &kv.GetRequest{Key: get("k").Span().Key, Row: &kv.RowRef{IfUnchanged: true}}
	changedRow.Lock = kv.LockExclusive
	for _, c := range []struct {
		name     string
		policy   kv.WaitPolicy
		requests []kv.Request
		promises bool
	}{
		{"read", kv.WaitBlock, []kv.Request{get("k")}, true},
		{"lookup", kv.WaitCommitted, []kv.Request{get("k")}, false},
		{"provisional lookup", kv.WaitProvisional, []kv.Request{get("k")}, false},
		{"refused lock", kv.WaitBlock, []kv.Request{changedRow}, false},
		{"refused lock and read", kv.WaitBlock, []kv.Request{changedRow, get("other")}, true},
	} {
		t.Run(c.name, func(t *testing.T) {
			r := newRules(t, 1, nil)
			r.ok(nil, put("k", "old"))
			changedRow.Row.Timestamp = r.now()
			r.ok(nil, put("k", "new"))
			served := r.recordServed()
			txn := r.begin(r.now().Add(maxOffset))
			txn.Isolation = kv.ReadCommitted
			if br := r.send(kv.Header{WaitPolicy: c.policy}, txn, c.requests...); br.Err != nil {
				t.Fatal(br.Err)
			}
			var want hlc.Timestamp
			if c.promises {
				want = txn.ReadTS
			}
			if !slices.Equal(served.timestamps, []hlc.Timestamp{want}) {
				t.Errorf("reported %v, want %v", served.timestamps, want)
			}
			cached, _ := r.at.store.Replica(1).CachedRead(c.requests[len(c.requests)-1].Span())
			r.want("marked in the timestamp cache", txn.ReadTS.LessEq(cached), c.promises)
		})
	}
}
