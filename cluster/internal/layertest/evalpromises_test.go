package layertest

import (
	"strings"
	"testing"

	"simulacrum/db/hlc"
	"simulacrum/db/kv"
)

func TestPromisesToClients(t *testing.T) {
	type exchange func(*promises) error
	txn := func(status kv.TxnStatus, wall int64) *kv.Txn {
		return &kv.Txn{TxnMeta: kv.TxnMeta{ID: kv.TxnID{1}, WriteTS: hlc.Timestamp{Wall: wall}}, Status: status}
	}
	send := func(q kv.Request, response kv.Response, result *kv.Txn) exchange {
		ba := batchOf(q)
		ba.Txn = result
		return func(p *promises) error { return p.observe(ba, []kv.Response{response}, result) }
	}
	end := func(q *kv.EndTxnRequest, result *kv.Txn) exchange {
		return send(q, &kv.EndTxnResponse{StagingTS: result.WriteTS, Undone: !q.Commit}, result)
	}
	push := func(result *kv.Txn) exchange {
		return send(&kv.PushTxnRequest{Pushee: result.TxnMeta, PushTo: result.WriteTS}, &kv.PushTxnResponse{Pushee: *result}, nil)
	}
	refute := func(wall int64) exchange {
		result := txn(kv.Aborted, wall)
		return send(&kv.RecoverTxnRequest{Txn: result.TxnMeta}, &kv.RecoverTxnResponse{Recovered: *result}, nil)
	}
	first, retry := &kv.EndTxnRequest{Commit: true}, &kv.EndTxnRequest{Commit: true}
	stage, commit, abort := end(first, txn(kv.Staging, 5)), end(first, txn(kv.Committed, 5)), push(txn(kv.Aborted, 5))
	forwarded := func(p *promises) error {
		return p[1].ended(retry, hlc.Timestamp{Wall: 5}, &kv.EndTxnResponse{}, txn(kv.Committed, 6))
	}
	for _, tc := range []struct {
		name           string
		earlier, later exchange
		want           string
	}{
		{"push aborts a staged commit", stage, abort, "may have been acknowledged"},
		{"copy moves a staged commit", stage, end(first, txn(kv.Staging, 6)), "may have been acknowledged"},
		{"undivided attempt moves it", stage, forwarded, "may have been acknowledged"},
		{"retry moves it", stage, end(retry, txn(kv.Staging, 6)), ""},
		{"recovery refutes it", stage, refute(5), ""},
		{"recovery of another attempt", stage, refute(4), "may have been acknowledged"},
		{"commit after an abort", abort, commit, "reported as aborted"},
		{"forgotten commit", commit, abort, ""},
		{"second commit", commit, end(first, txn(kv.Committed, 6)), "at both"},
		{"rollback of a commit", commit, end(&kv.EndTxnRequest{}, txn(kv.Aborted, 5)), "is undone"},
		{"commit at a push", push(txn(kv.Pending, 5)), stage, ""},
		{"commit below a push", push(txn(kv.Pending, 6)), stage, "has pushed it"},
	} {
		var p promises
		if err := tc.earlier(&p); err != nil {
			t.Fatalf("%s: %v", tc.name, err)
		}
		err := tc.later(&p)
		if (err == nil) != (tc.want == "") || err != nil && !strings.Contains(err.Error(), tc.want) {
			t.Errorf("%s: got %v, want %q", tc.name, err, tc.want)
		}
	}
}
