package sqltest_test

import (
	"errors"
	"testing"
	"time"

	"simulacrum/cluster/sqltest"
	"simulacrum/db/hlc"
	"simulacrum/db/keys"
	"simulacrum/db/kv"
	"simulacrum/db/kvclient"
	"simulacrum/db/rules"
	"simulacrum/sim/env"
)

// txnScript runs KV transactions in one task. Its methods report errors to the test.
type txnScript struct {
	*testing.T
	task   env.Task
	env    env.Env
	db     *kv.DB
	clock  *hlc.Clock
	router kv.Sender
}

var weakKeyA, weakKeyB = keys.TablePrefix(1000), keys.TablePrefix(1001)

func runTxnScript(t *testing.T, probe env.Probe, script func(s txnScript)) {
	w := sqltest.ReadCommitted(t, 3)
	w.Do(func(task env.Task, e env.Env, db *kv.DB) error {
		_, err := db.Put(task, weakKeyA, []byte("old"))
		node := w.Cluster.Nodes()[0].Server()
		script(txnScript{t, task, e, db, node.Clock(), node.Router()})
		return err
	})
	if probe != "" {
		w.ExpectProbes(probe)
	}
}

func (s txnScript) ok(errs ...error) {
	s.Helper()
	if err := errors.Join(errs...); err != nil {
		s.Error(err)
	}
}

func (s txnScript) begin(level kv.Isolation) *kv.TxnHandle {
	tx, err := s.db.Begin(s.task, kv.TxnOptions{Isolation: level, MixedLevels: true})
	s.ok(err)
	return tx
}

// A writer with an old timestamp must not commit below a transaction that had locked its key. That
// also holds if the holder commits together with its only write.
func TestReleasedLockIsRead(t *testing.T) {
	for _, writes := range [][]kv.Request{nil, {&kv.PutRequest{Key: weakKeyB}}} {
		runTxnScript(t, rules.ReleasedLockMarkedRead, func(s txnScript) {
			writer, holder := s.begin(kv.Serializable), s.begin(kv.ReadCommitted)
			_, err := holder.GetLocked(s.task, weakKeyA, kv.Locking{Lock: kv.LockShared, Durability: kv.Replicated})
			s.ok(err)
			_, err = holder.CommitWith(s.task, kv.Header{}, writes...)
			s.ok(err, writer.Put(s.task, weakKeyA, nil), writer.Commit(s.task))
			if w, h := writer.CommitTimestamp(), holder.CommitTimestamp(); w.LessEq(h) {
				s.Errorf("the key was written at %s, but was locked until %s", w, h)
			}
		})
	}
}

func TestRepeatableReadFirstCommitterWins(t *testing.T) {
	runTxnScript(t, rules.WriteTooOld, func(s txnScript) {
		tx := s.begin(kv.RepeatableRead)
		s.ok(tx.EnsureSnapshot(s.task))
		_, putErr := s.db.Put(s.task, weakKeyA, nil)
		_, getErr := s.db.Get(s.task, weakKeyA) // moves the next write above the new version
		s.ok(putErr, getErr)
		if err := tx.Put(s.task, weakKeyA, nil); err == nil || kv.AsError(err).Kind != kv.WriteTooOld {
			s.Errorf("a blind write over a newer version returned %v", err)
		}
		if tx.Commit(s.task) == nil {
			s.Error("the transaction committed after its error")
		}
	})
}

func TestWeakCommitRenewsDeadline(t *testing.T) {
	runTxnScript(t, rules.CommitDeadlineRenewed, func(s txnScript) {
		for _, extension := range []time.Duration{time.Minute, 0} {
			tx := s.begin(kv.ReadCommitted)
			s.ok(tx.Put(s.task, weakKeyA, nil))
			deadline := tx.Txn().WriteTS.Next()
			tx.OnCommit(func(env.Task) error {
				tx.SetDeadline(deadline)
				deadline = deadline.Add(extension)
				return nil
			})
			if err := tx.Commit(s.task); (err == nil) != (extension > 0) {
				s.Errorf("with a deadline that grows by %s, the commit returned %v", extension, err)
			}
		}
	})
}

// interceptedDB returns a DB whose transactions call hook before each batch. A response of the hook
// replaces that of the cluster.
func (s txnScript) interceptedDB(hook func(ba *kv.BatchRequest) *kv.BatchResponse) *kv.DB {
	below := kv.SenderFunc(func(t env.Task, ba *kv.BatchRequest) *kv.BatchResponse {
		if br := hook(ba); br != nil {
			return br
		}
		return s.router.Send(t, ba)
	})
	return s.db.WithTxns(kvclient.NewTxns(s.env, s.clock, below, 1))
}

func TestWeakReadersDoNotStarveSerializableWriter(t *testing.T) {
	runTxnScript(t, rules.RefreshedAheadOfReaders, func(s txnScript) {
		reader := s.begin(kv.ReadCommitted)
		s.db = s.interceptedDB(func(ba *kv.BatchRequest) *kv.BatchResponse {
			if end := ba.EndTxn(); end != nil && end.Commit {
				_, err := reader.Get(s.task, weakKeyA)
				s.ok(err)
			}
			return nil
		})
		writer := s.begin(kv.Serializable)
		_, err := writer.Get(s.task, weakKeyB)
		s.ok(err, writer.Put(s.task, weakKeyA, nil), writer.Commit(s.task))
	})
}

// Without the oracle, snapshots and commits must allow for a gateway whose clock differs by the
// maximum offset. With it, neither waits.
func TestTimestampOracle(t *testing.T) {
	runTxnScript(t, rules.OracleUnavailable, func(s txnScript) {
		available := true
		s.db = s.interceptedDB(func(ba *kv.BatchRequest) *kv.BatchResponse {
			if ba.Txn == nil && !available {
				return kv.ErrorResponse(kv.Errorf(kv.Timeout, "no oracle"))
			}
			return nil
		})
		offset := s.clock.MaxOffset()
		for _, available = range []bool{true, false} {
			reader, began := s.begin(kv.RepeatableRead), s.clock.Now()
			s.ok(reader.EnsureSnapshot(s.task))
			if at := reader.ReadTimestamp(); at.Less(began.Add(offset)) != available {
				s.Errorf("oracle available: %t; a snapshot requested at %s is at %s", available, began, at)
			}
			for _, level := range []kv.Isolation{kv.Serializable, kv.ReadCommitted} {
				writer := s.begin(level)
				s.ok(writer.Put(s.task, weakKeyA, nil), writer.Commit(s.task))
				if at, now := writer.CommitTimestamp(), s.clock.Now(); now.Less(at.Add(offset)) != available {
					s.Errorf("oracle available: %t; a %s commit at %s was acknowledged at %s", available, level, at, now)
				}
			}
		}
	})
}

// A snapshot that is taken without the oracle may be ahead of the oracle's clock. A later transaction
// must not read below it, so the reader publishes it, or waits until all clocks have passed it.
func TestReaderPublishesItsOwnSnapshot(t *testing.T) {
	for _, answers := range [][]bool{{true}, {false, true}, {false, false}} {
		runTxnScript(t, "", func(s txnScript) {
			asked := 0
			s.db = s.interceptedDB(func(ba *kv.BatchRequest) *kv.BatchResponse {
				if ba.Txn != nil {
					return nil
				}
				asked++
				if asked <= len(answers) && answers[asked-1] {
					return nil
				}
				return kv.ErrorResponse(kv.Errorf(kv.Timeout, "no oracle"))
			})
			reader := s.begin(kv.ReadCommitted)
			_, err := reader.Get(s.task, weakKeyA)
			s.ok(err, reader.Commit(s.task))
			waited := reader.ReadTimestamp().Add(s.clock.MaxOffset()).LessEq(s.clock.Now())
			if asked != len(answers) || waited == answers[len(answers)-1] {
				s.Errorf("the oracle answers %v: it was asked %d times, and the commit waited: %t", answers, asked, waited)
			}
		})
	}
}

// A routine takes a later snapshot than its statement. The commit must publish it, although SaveStep
// has restored the earlier one.
func TestReaderPublishesNestedSnapshot(t *testing.T) {
	runTxnScript(t, "", func(s txnScript) {
		asked := 0
		s.db = s.interceptedDB(func(ba *kv.BatchRequest) *kv.BatchResponse {
			if ba.Txn != nil {
				return nil
			}
			if asked++; asked == 2 {
				return kv.ErrorResponse(kv.Errorf(kv.Timeout, "no oracle"))
			}
			return nil
		})
		reader := s.begin(kv.ReadCommitted)
		reader.NextStatement()
		s.ok(reader.EnsureSnapshot(s.task))
		restore, _ := reader.SaveStep()
		reader.NextStatement()
		_, err := reader.Get(s.task, weakKeyA)
		restore()
		s.ok(err, reader.Commit(s.task))
		if asked != 3 {
			s.Errorf("the oracle was asked %d times, want twice for snapshots and once at the commit", asked)
		}
	})
}

// A statement skips a row that was deleted after its snapshot. Its transaction must then commit after
// that deletion, also if the deletion's timestamp is ahead of the clocks. Otherwise a parent could be
// deleted at a timestamp at which its children still exist.
func TestCommitFollowsDeletionOfSkippedRow(t *testing.T) {
	for _, keyIsLocked := range []bool{false, true} {
		runTxnScript(t, "", func(s txnScript) {
			tx, other := s.begin(kv.ReadCommitted), s.begin(kv.ReadCommitted)
			row := kv.RowAt(s.clock.Now())
			s.ok(tx.Put(s.task, weakKeyB, nil))
			// A read in the future moves the deletion above it. Only the deleter waits for that time to pass.
			future, deleter := s.clock.Now().Add(200*time.Millisecond), s.begin(kv.ReadCommitted)
			s.router.Send(s.task, &kv.BatchRequest{Header: kv.Header{Timestamp: future}, Requests: []kv.Request{&kv.GetRequest{Key: weakKeyA}}})
			s.env.Go("deleter", func(task env.Task) {
				_, err := deleter.CommitWith(task, kv.Header{}, &kv.DeleteRequest{Key: weakKeyA})
				s.ok(err)
			})
			s.ok(s.task.Sleep(50 * time.Millisecond))
			if keyIsLocked { // the request is then answered while it waits
				s.ok(other.Put(s.task, weakKeyA, []byte("next row")))
				_, err := other.GetLocked(s.task, weakKeyA, kv.Locking{Lock: kv.LockExclusive})
				s.ok(err)
			}
			br, err := tx.Batch(s.task, kv.Header{}, &kv.GetRequest{Key: weakKeyA, Row: &row, Locking: kv.Locking{Lock: kv.LockExclusive}})
			s.ok(err, tx.Commit(s.task))
			if change := br.Responses[0].(*kv.GetResponse).Change; change == nil || tx.CommitTimestamp().LessEq(future) {
				s.Errorf("the change is %v after %s, and the commit is at %s", change, future, tx.CommitTimestamp())
			}
			other.Rollback(s.task)
			s.ok(s.task.Sleep(time.Second)) // for the deleter
		})
	}
}
