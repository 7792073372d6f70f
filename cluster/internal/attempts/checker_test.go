package attempts

import (
	"testing"
	"time"

	"simulacrum/checker"
	"simulacrum/db/hlc"
	"simulacrum/db/keys"
	"simulacrum/db/kv"
)

type fakeRun struct{ skewed bool }

func (fakeRun) Moment() (string, uint64) { return "T+0s", 1 }
func (r fakeRun) ReadsMayBeStale() bool  { return r.skewed }

// step is one event of a transaction on the key "b".
type step func(o *observer, txn *kv.Txn)

func answer(seq int32, q kv.Request, r kv.Response) step {
	return func(o *observer, txn *kv.Txn) {
		ba := &kv.BatchRequest{Header: kv.Header{Txn: txn}, Requests: []kv.Request{kv.WithSequence(q, seq)}}
		o.Answered(ba, &kv.BatchResponse{Responses: []kv.Response{r}})
	}
}

func put(seq int32, v string) step {
	return answer(seq, &kv.PutRequest{Key: keys.Key("b"), Value: []byte(v)}, &kv.PutResponse{})
}

func get(seq int32, v string) step {
	return answer(seq, &kv.GetRequest{Key: keys.Key("b")}, &kv.GetResponse{Value: []byte(v), Exists: v != ""})
}

func TestReads(t *testing.T) {
	a, b, c := keys.Key("a"), keys.Key("b"), keys.Key("c")
	emptyScan := answer(1, &kv.ScanRequest{Key: a, EndKey: c}, &kv.ScanResponse{})
	limitedScan := answer(1, &kv.ScanRequest{Key: a, EndKey: c}, &kv.ScanResponse{Resume: keys.Span{Key: b, EndKey: c}})
	reverseScan := answer(1, &kv.ReverseScanRequest{Key: a, EndKey: c}, &kv.ReverseScanResponse{Rows: []kv.KeyValue{{Key: b, Value: []byte("new")}, {Key: a}}})
	deleteKey := answer(1, &kv.DeleteRequest{Key: b}, &kv.DeleteResponse{})
	deleteRange := answer(1, &kv.DeleteRangeRequest{Key: a, EndKey: c}, &kv.DeleteRangeResponse{})
	undo := func(_ *observer, txn *kv.Txn) { txn.IgnoredSeqs = []kv.SeqRange{{Start: 1, End: 1}} }
	weak := func(_ *observer, txn *kv.Txn) { txn.Isolation = kv.ReadCommitted }
	restart := func(o *observer, _ *kv.Txn) { o.Began(0) }
	skew := func(o *observer, _ *kv.Txn) { o.run = fakeRun{skewed: true} }
	for _, test := range []struct {
		name  string
		steps []step
		want  checker.Valid
	}{
		{"own write", []step{put(1, "new"), get(1, "new"), reverseScan, limitedScan}, checker.OK},
		{"own write vanishes", []step{put(1, "new"), get(1, "new"), get(1, "old")}, checker.Violation},
		{"own write vanishes at a weak level", []step{weak, put(1, "new"), get(1, "old")}, checker.Violation},
		{"scan misses own write", []step{put(1, "new"), emptyScan}, checker.Violation},
		{"own deletion vanishes", []step{deleteKey, get(1, "old")}, checker.Violation},
		{"read at an earlier step", []step{put(1, "new"), get(0, "old")}, checker.OK},
		{"undone write is hidden", []step{get(0, "old"), put(1, "new"), undo, get(1, "old")}, checker.OK},
		{"undone write is visible", []step{get(0, "old"), put(1, "new"), undo, get(1, "new")}, checker.Violation},
		{"undone DeleteRange", []step{deleteRange, get(1, ""), undo, get(1, "old")}, checker.OK},
		{"read changes", []step{get(0, "old"), get(0, "new")}, checker.Violation},
		{"read changes at a weak level", []step{weak, get(0, "old"), get(0, "new")}, checker.OK},
		{"next attempt", []step{put(1, "new"), restart, get(1, "old")}, checker.OK},
		{"clocks beyond bounds", []step{skew, put(1, "new"), get(1, "old")}, checker.OK},
	} {
		var check Checker
		var txn kv.Txn
		o := check.Observe(fakeRun{}, 1, 0).(*observer)
		for _, do := range test.steps {
			do(o, &txn)
		}
		if v := check.Verdicts()[0]; v.Valid != test.want {
			t.Errorf("%s: %v", test.name, v)
		}
	}
}

func TestProgress(t *testing.T) {
	const maxOffset = 500 * time.Millisecond
	for _, test := range []struct {
		name     string
		restarts int
		age      time.Duration // of each conflict, when its attempt began
		txn      kv.Txn
		want     checker.Valid
	}{
		{"lasting rival", 100, -time.Millisecond, kv.Txn{}, checker.OK},
		{"rival with a slow clock", 100, maxOffset, kv.Txn{}, checker.OK},
		{"fixed timestamp", 100, time.Second, kv.Txn{ReadTSFixed: true}, checker.OK},
		{"at the bound", maxNeedlessRestarts, time.Second, kv.Txn{}, checker.OK},
		{"above the bound", maxNeedlessRestarts + 1, time.Second, kv.Txn{}, checker.Violation},
	} {
		var check Checker
		o := check.Observe(fakeRun{}, 1, maxOffset)
		for i := range test.restarts {
			began := hlc.Timestamp{Wall: int64(i+1) * int64(time.Minute)}
			o.Began(began.Wall)
			o.Conflicted(&test.txn, began.Add(-test.age), kv.RetryError(kv.RetrySerializable, "pushed"))
		}
		if v := check.Verdicts()[1]; v.Valid != test.want {
			t.Errorf("%s: %v", test.name, v)
		}
	}
}
