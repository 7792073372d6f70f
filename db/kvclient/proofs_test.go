package kvclient

import (
	"testing"
	"time"

	"simulacrum/db/hlc"
	"simulacrum/db/kv"
	"simulacrum/sim/env"
)

// Recovery can commit a staged transaction before its proofs arrive. A delayed copy of an earlier write
// can then leave a new intent, which a proof finds too high or which a pusher removes with an abort span
// entry. Neither shows that the commit failed, and a retry would apply the transaction twice.
func TestLateProofDoesNotRefuteStagedCommit(t *testing.T) {
	ba := parallelCommit()
	ba.Requests = []kv.Request{&kv.QueryIntentRequest{Key: ba.Txn.Key, ErrorIfMissing: true}, ba.EndTxn()}
	foundAt := func(wall int64) *kv.BatchResponse {
		br := &kv.BatchResponse{Txn: ba.Txn.Clone(), Responses: []kv.Response{&kv.QueryIntentResponse{Found: true}}}
		br.Txn.WriteTS.Wall = wall
		return br
	}
	staged := &kv.BatchResponse{Txn: ba.Txn, Responses: []kv.Response{&kv.EndTxnResponse{StagingTS: hlc.Timestamp{Wall: 150}}}}
	refused := kv.ErrorResponse(kv.RetryError(kv.RetrySerializable, "pushed"))
	aborted := kv.ErrorResponse(kv.AbortedError(kv.AbortRecordFound, "its intents were removed"))
	for _, test := range []struct {
		name       string
		proof, end *kv.BatchResponse
		ambiguous  bool
	}{
		{"intent at the staging timestamp", foundAt(150), staged, false},
		{"intent above the staging timestamp", foundAt(200), staged, true},
		{"high intent, not staged", foundAt(200), refused, false},
		{"aborted", aborted, staged, true},
		{"aborted, not staged", aborted, refused, false},
		{"missing intent, for which the committer reads the record", kv.ErrorResponse(kv.Errorf(kv.IntentMissing, "")), staged, false},
	} {
		withGateway(t, func(task env.Task, _ *toy, g *toyGateway) {
			groups := []*group{{ba: with(ba, ba.Requests[:1]), at: []int{0}, proof: true}, {ba: with(ba, ba.Requests[1:]), at: []int{1}}}
			groups[0].done.Resolve(test.proof, nil)
			groups[1].done.Resolve(test.end, nil)
			br := (&Router{p: g.p}).gather(task, ba, groups, g.p.Mono()+time.Second, true)
			if got := br.Err != nil && br.Err.Ambiguous(); got != test.ambiguous {
				t.Errorf("%s: got %v, want ambiguous = %t", test.name, br.Err, test.ambiguous)
			}
		})
	}
}
