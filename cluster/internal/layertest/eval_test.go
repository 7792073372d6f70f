package layertest

import (
	"strings"
	"testing"

	"simulacrum/db/batcheval"
	"simulacrum/db/hlc"
	"simulacrum/db/kv"
	"simulacrum/internal/host/soak"
)

func TestEvaluationNoticesWrongResults(t *testing.T) {
	soak.Slow(t)
	for want, tamper := range map[string]func(*batcheval.Result){
		"want a timestamp from":        func(r *batcheval.Result) { r.Timestamp = r.Timestamp.Prev() },
		"is closed":                    func(r *batcheval.Result) { r.WriteTS = hlc.Timestamp{} },
		"statistics":                   func(r *batcheval.Result) { r.Stats.Live++ },
		"the GC threshold is":          func(r *batcheval.Result) { r.GCThreshold = hlc.Timestamp{} },
		"does not learn of the lock":   func(r *batcheval.Result) { r.Effects.Acquired = nil },
		"learns of the updates":        func(r *batcheval.Result) { r.Effects.Updated = nil },
		"the timestamp cache does not": func(r *batcheval.Result) { r.Effects.Seen = nil },
		"waiting pushers":              func(r *batcheval.Result) { r.Effects.Heard = nil },
		"the markers of":               func(r *batcheval.Result) { r.Effects.Tombstones = nil },
	} {
		x := &Evaluation{tamper: func(_ *kv.BatchRequest, r *batcheval.Result) { tamper(r) }}
		if err := firstMismatch(t, x, 100); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("got %v, want a mismatch with %q", err, want)
		}
	}
}

// A fence reports an intent that a late write has moved. Without that, its transaction would commit below it.
func TestEvaluationNoticesFenceThatMissesMovedIntent(t *testing.T) {
	soak.Slow(t)
	x := &Evaluation{tamper: func(ba *kv.BatchRequest, r *batcheval.Result) {
		m := ba.Requests[0].Method()
		if ba.Txn != nil && (m == kv.ResolveIntent || m == kv.ResolveIntentRange) {
			r.Txn.WriteTS = ba.Txn.WriteTS
		}
	}}
	if err := firstMismatch(t, x, 400); err == nil || !strings.Contains(err.Error(), "the response has") {
		t.Errorf("got %v, want a mismatch in the transaction of a response", err)
	}
}
