package kvclient

import (
	"testing"

	"simulacrum/db/hlc"
	"simulacrum/db/keys"
	"simulacrum/db/kv"
)

// A commit whose response was lost may have succeeded. If the retry then fails, or writes above the
// first attempt's timestamp, the result must be ambiguous: otherwise the coordinator would restart
// or refresh a transaction that is already committed.
func TestResultOfRetriedCommit(t *testing.T) {
	key, start := keys.Key("a"), hlc.Timestamp{Wall: 100}
	txn := kv.NewTxn(kv.TxnID{1}, "", 1, start, start)
	txn.Key = key
	responses := []kv.Response{&kv.PutResponse{}, &kv.EndTxnResponse{}}
	success := func(status kv.TxnStatus, writeTS hlc.Timestamp) *kv.BatchResponse {
		updated := txn.Clone()
		updated.Status, updated.WriteTS = status, writeTS
		return &kv.BatchResponse{Responses: responses, Txn: updated}
	}
	for _, c := range []struct {
		name      string
		retry     *kv.BatchResponse
		ambiguous bool // if the first response was lost
	}{
		{"transaction unchanged", &kv.BatchResponse{Responses: responses}, false},
		{"staged at the same timestamp", success(kv.Staging, start), false},
		{"staged at a higher timestamp", success(kv.Staging, start.Next()), true},
		{"committed at a higher timestamp", success(kv.Committed, start.Next()), false},
		{"aborted", kv.ErrorResponse(kv.AbortedError(kv.AbortReplay, "replay")), true},
		{"must restart", kv.ErrorResponse(kv.RetryError(kv.RetrySerializable, "pushed")), true},
	} {
		t.Run(c.name, func(t *testing.T) {
			for _, first := range []reply{replyLost, replyNotSent} {
				f, _ := newScriptedCluster(t, first, reply{br: c.retry})
				br, _ := f.do(&kv.BatchRequest{Header: kv.Header{Txn: txn}, Requests: []kv.Request{
					&kv.PutRequest{RequestHeader: kv.RequestHeader{Sequence: 1}, Key: key},
					&kv.EndTxnRequest{RequestHeader: kv.RequestHeader{Sequence: 2}, Key: key, Commit: true,
						InFlight: []kv.SequencedWrite{{Key: key, Sequence: 1}}},
				}})
				if c.ambiguous && first == replyLost {
					if br.Err == nil || !br.Err.Ambiguous() {
						t.Errorf("after %v: got %v, want an ambiguous result", first.err, br.Err)
					}
				} else if br.Err != c.retry.Err {
					t.Errorf("after %v: got %v, want %v", first.err, br.Err, c.retry.Err)
				}
				if br.Txn != c.retry.Txn {
					t.Errorf("after %v: got transaction %v, want %v", first.err, br.Txn, c.retry.Txn)
				}
			}
		})
	}
}
