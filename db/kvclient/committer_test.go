package kvclient

import (
	"slices"
	"testing"
	"time"

	"simulacrum/db/hlc"
	"simulacrum/db/keys"
	"simulacrum/db/kv"
	"simulacrum/sim/env"
)

// withGateway runs fn as a client of a toy cluster whose ranges begin at the first key, c and f.
func withGateway(t *testing.T, fn func(env.Task, *toy, *toyGateway)) {
	t.Helper()
	f := newToy(t, 1, []time.Duration{0}, nil, "c", "f")
	g, done := f.gateways[0], false
	g.p.Go("client", func(task env.Task) {
		fn(task, f, g)
		done = true
	})
	f.s.RunUntil(f.s.Now().Add(time.Minute))
	if findings := f.s.Findings(); len(findings) > 0 || !done {
		t.Fatalf("client finished: %t, findings: %v", done, findings)
	}
}

// parallelCommit returns a commit with one write in flight.
func parallelCommit() *kv.BatchRequest {
	key, start := keys.Key("a"), hlc.Timestamp{Wall: 100}
	txn := kv.NewTxn(kv.TxnID{1}, "", 1, start, start)
	txn.Key = key
	return &kv.BatchRequest{Header: kv.Header{Txn: txn, CanForwardReadTS: true}, Requests: []kv.Request{
		&kv.EndTxnRequest{Key: key, Commit: true, InFlight: []kv.SequencedWrite{{Key: key, Sequence: 1}}},
	}}
}

// An intent of a parallel commit may be missing because others have already committed the
// transaction. The commit may be reported as failed only if the record rules that out.
func TestMissingIntentOfParallelCommit(t *testing.T) {
	record := func(status kv.TxnStatus) *kv.BatchResponse {
		found := &kv.QueryTxnResponse{Exists: true, Txn: *parallelCommit().Txn}
		found.Txn.Status = status
		return &kv.BatchResponse{Responses: []kv.Response{found}}
	}
	noRecord := &kv.BatchResponse{Responses: []kv.Response{&kv.QueryTxnResponse{}}}
	for _, c := range []struct {
		name   string
		status kv.TxnStatus // in the response to the commit
		query  *kv.BatchResponse
		want   string
	}{
		{"committed by recovery", kv.Staging, record(kv.Committed), "committed"},
		{"aborted by recovery", kv.Staging, record(kv.Aborted), kv.TransactionAborted.String()},
		{"still staging", kv.Staging, record(kv.Staging), kv.IntentMissing.String()},
		{"staged record is gone", kv.Staging, noRecord, kv.Ambiguous.String()},
		{"never staged", kv.Pending, noRecord, kv.IntentMissing.String()},
		{"record is unavailable", kv.Staging, kv.ErrorResponse(kv.Errorf(kv.Timeout, "no leaseholder")), kv.Ambiguous.String()},
	} {
		withGateway(t, func(task env.Task, _ *toy, g *toyGateway) {
			l := committer{c: &coordinator{s: g.txns}, next: kv.SenderFunc(func(env.Task, *kv.BatchRequest) *kv.BatchResponse { return c.query })}
			ba := parallelCommit()
			failed := &kv.BatchResponse{Err: kv.Errorf(kv.IntentMissing, "a"), Txn: ba.Txn.Clone()}
			failed.Txn.Status = c.status
			br, got := l.missing(task, ba, failed), "not committed"
			if br.Err != nil {
				got = br.Err.Kind.String()
			} else if br.Txn.Status == kv.Committed {
				got = "committed"
			}
			if got != c.want {
				t.Errorf("%s: got %s, want %s", c.name, got, c.want)
			}
		})
	}
}

// All rollbacks that settle an ambiguous commit share one time limit, and may not move the
// transaction's read timestamp.
func TestRollbacksOfAmbiguousCommitShareDeadline(t *testing.T) {
	withGateway(t, func(task env.Task, _ *toy, g *toyGateway) {
		doubt := kv.ErrorResponse(kv.Errorf(kv.Ambiguous, "no answer"))
		limit, attempts := g.p.Mono()+g.txns.set.timeout, 0
		l := committer{c: &coordinator{s: g.txns}, next: kv.SenderFunc(func(task env.Task, ba *kv.BatchRequest) *kv.BatchResponse {
			attempts++
			if left := limit - g.p.Mono(); ba.Deadline != left || ba.CanForwardReadTS || ba.EndTxn().Commit {
				t.Errorf("attempt %d: %s with deadline %s, want a rollback with %s", attempts, ba, ba.Deadline, left)
			}
			if err := task.Sleep(g.txns.set.timeout/3 + 1); err != nil {
				t.Error(err)
			}
			return doubt
		})}
		if br := l.findOut(task, parallelCommit(), doubt); br != doubt || attempts != 3 {
			t.Errorf("got %v after %d attempts, want the ambiguous result after 3", br.Err, attempts)
		}
	})
}

// A commit must not be acknowledged before its commit wait has ended.
func TestInterruptedCommitWaitIsAmbiguous(t *testing.T) {
	withGateway(t, func(task env.Task, _ *toy, g *toyGateway) {
		tx, err := g.db.Begin(task, kv.TxnOptions{CommitWait: true})
		if err == nil {
			err = tx.Put(task, keys.Key("a"), []byte("v"))
		}
		if err != nil {
			t.Error(err)
			return
		}
		task.SetDeadline(g.p.Mono() + g.clock.MaxOffset()/2)
		if err := kv.AsError(tx.Commit(task)); err == nil || !err.Ambiguous() || g.txns.metrics.CommitWaits != 1 {
			t.Errorf("got %v after %d commit waits, want an ambiguous result", err, g.txns.metrics.CommitWaits)
		}
	})
}

// The writes of a transaction are idempotent, so the part of a batch whose response was lost is resent.
func TestLostPartOfBatchIsResent(t *testing.T) {
	withGateway(t, func(task env.Task, f *toy, g *toyGateway) {
		var sent []string
		f.mishap = func(ba *kv.BatchRequest) string {
			if put, ok := ba.Requests[0].(*kv.PutRequest); ok && len(ba.Requests) == 1 {
				if sent = append(sent, string(put.Key)); len(sent) == 1 {
					return "lost"
				}
			}
			return ""
		}
		tx, err := g.db.Begin(task, kv.TxnOptions{})
		if err == nil {
			_, err = tx.Batch(task, kv.Header{}, &kv.PutRequest{Key: keys.Key("a")}, &kv.PutRequest{Key: keys.Key("d")})
		}
		if err != nil || len(sent) != 3 || sent[2] != sent[0] {
			t.Errorf("sent %q, error %v; want the first part twice", sent, err)
		}
	})
}

// batchLog is a kv.TxnObserver that lists its calls.
type batchLog []string

func (l *batchLog) Sends(ba *kv.BatchRequest, _ *kv.Txn) {
	*l = append(*l, "send "+ba.Requests[0].Method().String())
}

func (l *batchLog) Answered(_ *kv.BatchRequest, _ *kv.BatchResponse, txn *kv.Txn, _ int32) {
	*l = append(*l, txn.Status.String())
}

// An observer sees each batch of the client before it is sent, and the transaction after its response.
func TestObserverSeesBatches(t *testing.T) {
	withGateway(t, func(task env.Task, _ *toy, g *toyGateway) {
		var got batchLog
		tx, err := g.db.Begin(task, kv.TxnOptions{Observer: &got})
		if err == nil {
			err = tx.Put(task, keys.Key("a"), []byte("v"))
		}
		if err == nil {
			err = tx.Commit(task)
		}
		want := batchLog{"send " + kv.Put.String(), kv.Pending.String(), "send " + kv.EndTxn.String(), kv.Committed.String()}
		if err != nil || !slices.Equal(got, want) {
			t.Errorf("got %q, error %v; want %q", got, err, want)
		}
	})
}

// A commit that is found to have succeeded must answer its whole batch. A delete can therefore be
// part of a parallel commit only if it is blind.
func TestOnlyBlindDeletesCommitInParallel(t *testing.T) {
	for _, blind := range []bool{false, true} {
		withGateway(t, func(task env.Task, _ *toy, g *toyGateway) {
			staged := false
			l := committer{c: &coordinator{s: g.txns}, next: kv.SenderFunc(func(_ env.Task, ba *kv.BatchRequest) *kv.BatchResponse {
				staged = len(ba.EndTxn().InFlight) > 0
				br := committedBy(ba, ba.Txn)
				if staged && slices.Contains(br.Responses, nil) {
					t.Errorf("blind=%t: a recovered commit would have the responses %v", blind, br.Responses)
				}
				return br
			})}
			ba := parallelCommit()
			ba.Requests = slices.Insert(ba.Requests, 0, kv.Request(&kv.DeleteRequest{Key: ba.Txn.Key, Blind: blind}))
			l.Send(task, ba)
			if staged != blind {
				t.Errorf("blind=%t: staged=%t", blind, staged)
			}
		})
	}
}
