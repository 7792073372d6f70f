package invariants

import (
	"testing"

	"simulacrum/db/batcheval"
	"simulacrum/db/hlc"
	"simulacrum/db/keys"
	"simulacrum/db/kv"
)

func TestResponsePromises(t *testing.T) {
	span := func(from, to string) keys.Span { return keys.Span{Key: keys.Key(from), EndKey: keys.Key(to)} }
	ts := hlc.Timestamp{Wall: 10}
	scan, reverse := kv.WithSpan(&kv.ScanRequest{}, span("a", "z")), kv.WithSpan(&kv.ReverseScanRequest{}, span("a", "z"))
	for i, c := range []struct {
		request  kv.Request
		response kv.Response
		cached   keys.Span
		kept     bool
	}{
		{scan, &kv.ScanResponse{Resume: span("m", "z")}, span("a", "m"), true},
		{scan, &kv.ScanResponse{Resume: span("m", "z")}, span("a", "l\x00"), false},
		{scan, &kv.ScanResponse{Resume: span("a", "z")}, span("x", "y"), true},
		{reverse, &kv.ReverseScanResponse{Resume: span("a", "m")}, span("m", "z"), true},
		{reverse, &kv.ReverseScanResponse{Resume: span("a", "m")}, span("n", "z"), false},
		{&kv.EndTxnRequest{Commit: true, Deadline: ts.Next()}, nil, keys.Span{}, true},
		{&kv.EndTxnRequest{Commit: true, Deadline: ts}, nil, keys.Span{}, false},
	} {
		res := &batcheval.Result{Timestamp: ts, Responses: []kv.Response{c.response}, Txn: kv.NewTxn(kv.TxnID{1}, "", 1, ts, ts)}
		got := checkResponse(&kv.BatchRequest{Requests: []kv.Request{c.request}}, res, func(s keys.Span) (hlc.Timestamp, bool) {
			if c.cached.Contains(s) {
				return ts, true
			}
			return hlc.Timestamp{}, true
		})
		if (got == "") != c.kept {
			t.Errorf("case %d: got %q, want kept = %t", i, got, c.kept)
		}
	}
}

func TestPointReadsMustReachTimestampCache(t *testing.T) {
	key, at := keys.Key("k"), hlc.Timestamp{Wall: 10}
	res := &batcheval.Result{Timestamp: at, Responses: []kv.Response{&kv.QueryIntentResponse{}}}
	for _, q := range []kv.Request{&kv.GetRequest{Key: key}, &kv.RefreshRequest{Key: key}, &kv.QueryIntentRequest{Key: key, Txn: kv.TxnMeta{WriteTS: at}}} {
		for _, mark := range []hlc.Timestamp{at, at.Prev()} {
			problem := checkResponse(&kv.BatchRequest{Requests: []kv.Request{q}}, res, func(keys.Span) (hlc.Timestamp, bool) { return mark, true })
			if (problem == "") != (mark == at) {
				t.Errorf("%s at %s, with a mark at %s: %q", q.Method(), at, mark, problem)
			}
		}
	}
}
