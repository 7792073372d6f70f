package txnwatch

import (
	"strconv"
	"testing"

	"simulacrum/checker"
	"simulacrum/db/hlc"
	"simulacrum/db/keys"
	"simulacrum/db/kv"
	"simulacrum/sim"
)

// observedWriter makes the calls with which a gateway reports a writing transaction to a Recorder.
type observedWriter struct {
	conn     *Follower
	observer kv.TxnObserver
	txn      kv.Txn
}

func beginObservedWriter(t *testing.T) (*Recorder, *observedWriter) {
	s := sim.New(sim.Config{Seed: 1})
	t.Cleanup(s.Close)
	p := New(Config{Sim: s, PrintKey: strconv.Quote})
	conn := &Follower{recorder: p, client: "c1", gateway: "n1"}
	return p, &observedWriter{conn: conn, observer: conn.Begin()}
}

func userTableKey(name string) keys.Key { return append(firstKey.Clone(), name...) }

func (w *observedWriter) put(name string) {
	ba := &kv.BatchRequest{Requests: []kv.Request{&kv.PutRequest{Key: userTableKey(name)}}}
	w.observer.Sends(ba, &w.txn)
	w.txn.Sequence++
	w.observer.Answered(ba, &kv.BatchResponse{Responses: []kv.Response{&kv.PutResponse{}}}, &w.txn, w.txn.Sequence)
}

// sendEndTxn sends a commit or a rollback, and returns a function that fails it.
func (w *observedWriter) sendEndTxn(commit bool) (fail func(kv.ErrorKind)) {
	if commit {
		w.conn.Commit(false, nil)
	}
	ba := &kv.BatchRequest{Requests: []kv.Request{&kv.EndTxnRequest{Commit: commit}}}
	w.observer.Sends(ba, &w.txn)
	return func(kind kv.ErrorKind) {
		w.observer.Answered(ba, kv.ErrorResponse(kv.Errorf(kind, "injected")), &w.txn, w.txn.Sequence)
	}
}

// observeRead reports another client's read at timestamp 20. It finds the version at the given
// timestamp, or no row if that is 0.
func observeRead(p *Recorder, name string, version int64) {
	conn := &Follower{recorder: p, client: "c2", gateway: "n2"}
	conn.BeforeRead()
	conn.Read(userTableKey(name), &kv.GetResponse{Exists: version > 0, Timestamp: hlc.Timestamp{Wall: version}}, hlc.Timestamp{Wall: 20}, nil)
}

// A gateway that dies during a commit sends a rollback, which is refused. The commit may still
// succeed, so the refusal is not its outcome.
func TestRefusedRollbackLeavesCommitAmbiguous(t *testing.T) {
	p, w := beginObservedWriter(t)
	w.put("a")
	w.sendEndTxn(true)
	failRollback := w.sendEndTxn(false)
	failRollback(kv.TransactionStatus)
	w.conn.End(nil)
	if len(p.ended) != 1 {
		t.Fatalf("%d transactions were recorded, want 1", len(p.ended))
	}
	if x := p.ended[0]; x.Failed || !x.TS.IsZero() || len(x.Writes) != 1 {
		t.Errorf("recorded failed=%t with %d writes at %v, want an unknown outcome with 1 write", x.Failed, len(x.Writes), x.TS)
	}
}

// A write that was rolled back to a savepoint is not part of a commit, even if the gateway never
// learns that the commit succeeded.
func TestAmbiguousCommitExcludesRolledBackWrites(t *testing.T) {
	for _, test := range []struct {
		name       string
		rolledBack bool
		answered   bool
		want       checker.Valid
	}{
		{"gateway dies", true, false, checker.OK},
		{"ambiguous result", true, true, checker.OK},
		{"write is lost", false, false, checker.Violation},
	} {
		t.Run(test.name, func(t *testing.T) {
			p, w := beginObservedWriter(t)
			w.put("a")
			w.put("b")
			if test.rolledBack {
				w.txn.IgnoredSeqs = []kv.SeqRange{{Start: 2, End: 2}}
			}
			if failCommit := w.sendEndTxn(true); test.answered {
				failCommit(kv.Ambiguous)
				w.conn.End(nil)
			}
			observeRead(p, "a", 10)
			observeRead(p, "b", 0)
			if v, _, _ := p.Judge(false); v.Valid != test.want {
				t.Errorf("readers see only the first write: got %s, want %v", v, test.want)
			}
		})
	}
}
