package adversary

import (
	"fmt"
	"strings"
	"testing"

	"simulacrum/db/hlc"
	"simulacrum/db/keys"
	"simulacrum/db/kv"
)

// example is a correct history: the writer puts a=1 at 10, and the reader scans at 20 and puts b=2 at 30.
type example struct {
	model
	writer, reader *attempt
	scan           *kv.ScanResponse
	logged         map[kv.TxnID]hlc.Timestamp
}

func at(wall int64) hlc.Timestamp { return hlc.Timestamp{Wall: wall} }

func newExample() *example {
	e := &example{logged: map[kv.TxnID]hlc.Timestamp{}, scan: &kv.ScanResponse{Rows: []kv.KeyValue{{Key: clientKey("a"), Value: encode(1)}}}}
	e.model = newModel(func(id kv.TxnID) (hlc.Timestamp, bool) { return e.logged[id], !e.logged[id].IsEmpty() })
	e.writer, e.reader = e.put("a", 1, 10), e.put("b", 2, 30)
	scan := &batch{requests: []kv.Request{kv.WithSpan(&kv.ScanRequest{}, keySpan())}, responses: []kv.Response{e.scan}, readTS: at(20)}
	e.reader.batches = []*batch{scan, e.reader.batches[0]}
	return e
}

func (e *example) put(key string, value, ts int64) *attempt {
	id := kv.TxnID{byte(value)}
	e.logged[id] = at(ts)
	e.addVersion(clientKey(key), version{ts: at(ts), value: value, writer: id})
	b := &batch{requests: []kv.Request{&kv.PutRequest{Key: clientKey(key), Value: encode(value)}}, responses: []kv.Response{&kv.PutResponse{}}, readTS: at(ts)}
	return e.add(&attempt{txn: kv.TxnMeta{ID: id}, batches: []*batch{b}, outcome: committed, commitTS: at(ts)})
}

func TestModelFindsViolations(t *testing.T) {
	for _, c := range []struct {
		name, want string
		change     func(*example)
	}{
		{"correct", "<nil>", func(*example) {}},
		{"ambiguous commit", "<nil>", func(e *example) { e.writer.outcome, e.writer.batches[0].responses = unknown, nil }},
		{"write skew at a weak level", "<nil>", func(e *example) { e.put("c", 3, 25); e.reader.txn.Isolation = kv.RepeatableRead }},
		{"missed refresh", "want 3", func(e *example) { e.put("c", 3, 25) }},
		{"missing row", "want 1", func(e *example) { e.scan.Rows = nil }},
		{"repeated row", "out of order", func(e *example) { e.scan.Rows = append(e.scan.Rows, e.scan.Rows...) }},
		{"short scan", outOfBounds, func(e *example) { e.scan.Resume = keys.Span{Key: clientKey("b"), EndKey: keySpan().EndKey} }},
		{"definite error", "saw it fail", func(e *example) { e.writer.outcome = uncommitted }},
		{"earlier epoch", "no committed attempt", func(e *example) { e.writer.outcome = restarted }},
		{"rolled-back write", "no committed attempt", func(e *example) { e.writer.batches[0].undoneAt = 1 }},
		{"lost write", "no version", func(e *example) { delete(e.versions, string(clientKey("b"))) }},
		{"deadline", "deadline", func(e *example) { e.reader.deadline = at(30) }},
		{"stale read", "acknowledged write (event 1)\n", func(e *example) { e.put("c", 3, 40).acknowledged, e.reader.began = 1, 2 }},
		{"lost lock", lostLock, func(e *example) {
			e.put("a", 3, 25)
			e.reader.txn.Isolation = kv.ReadCommitted
			e.reader.batches[0].requests[0].(*kv.ScanRequest).Locking = kv.Locking{Lock: kv.LockShared, Durability: kv.Replicated}
		}},
	} {
		e := newExample()
		c.change(e)
		if got := fmt.Sprint(e.check(at(100))); !strings.Contains(got, c.want) {
			t.Errorf("%s: got %s, want %q", c.name, got, c.want)
		}
	}
}

// keep and sweeps recognize a failure by the first line of its description.
func TestWrongResponsesShareTheirFirstLine(t *testing.T) {
	missing, repeated := newExample(), newExample()
	missing.scan.Rows = nil
	repeated.scan.Rows = append(repeated.scan.Rows, repeated.scan.Rows...)
	repeated.reader.txn.Isolation = kv.RepeatableRead
	first, _, _ := strings.Cut(fmt.Sprint(missing.check(at(100))), "\n")
	if second := fmt.Sprint(repeated.check(at(100))); !strings.HasPrefix(second, first+"\n") {
		t.Errorf("the descriptions are %q and %q", first, second)
	}
}
