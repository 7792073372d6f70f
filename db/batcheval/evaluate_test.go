package batcheval

import (
	"testing"
	"time"

	"simulacrum/db/concurrency"
	"simulacrum/db/hlc"
	"simulacrum/db/keys"
	"simulacrum/db/kv"
	"simulacrum/db/mvcc"
	"simulacrum/db/storage"
	"simulacrum/sim"
	"simulacrum/sim/disk"
	"simulacrum/sim/env"

	"github.com/cockroachdb/pebble/v2/vfs"
)

type testEnv struct {
	*sim.Proc
	env.Network
	fs vfs.FS
}

func (e testEnv) FS() vfs.FS { return e.fs }

// fake is a leaseholder of a range of all keys, whose state a test sets.
type fake struct {
	env      env.Process
	clock    *hlc.Clock
	engine   *storage.Engine
	desc     kv.RangeDescriptor
	lease    kv.Lease
	gc       hlc.Timestamp
	reads    *concurrency.TimestampCache
	closed   hlc.Timestamp
	promised hlc.Timestamp
	requests *concurrency.Sequencer
}

func (f *fake) Env() env.Process                              { return f.env }
func (f *fake) NodeID() kv.NodeID                             { return 1 }
func (f *fake) Clock() *hlc.Clock                             { return f.clock }
func (f *fake) Engine() *storage.Engine                       { return f.engine }
func (f *fake) Desc() *kv.RangeDescriptor                     { return &f.desc }
func (f *fake) Lease() *kv.Lease                              { return &f.lease }
func (f *fake) LeaseCovers(hlc.Timestamp) bool                { return true }
func (f *fake) GCThreshold() hlc.Timestamp                    { return f.gc }
func (f *fake) Reads() ReadCache                              { return f.reads }
func (f *fake) Closed() hlc.Timestamp                         { return f.closed }
func (f *fake) PromisedClosed() hlc.Timestamp                 { return f.promised }
func (f *fake) Observable() hlc.Timestamp                     { return hlc.Timestamp{} }
func (f *fake) Requests() Requests                            { return f.requests }
func (f *fake) TxnExpiration() time.Duration                  { return 5 * time.Second }
func (f *fake) CommittedAt(*kv.TxnMeta) (hlc.Timestamp, bool) { return hlc.Timestamp{}, false }
func (f *fake) CheckChange(*kv.RangeDescriptor) error         { return nil }
func (f *fake) RightSide(*kv.MergeTrigger) (RightSide, error) { return RightSide{}, nil }

func wall(ns int64) hlc.Timestamp { return hlc.Timestamp{Wall: ns} }

// withFake runs fn with a leaseholder whose engine is empty.
func withFake(t *testing.T, fn func(env.Task, *fake)) {
	t.Helper()
	withFakeKnobs(t, nil, fn)
}

// withFakeKnobs is like withFake, but overrides the given knobs.
func withFakeKnobs(t *testing.T, knobs map[string]int64, fn func(env.Task, *fake)) {
	t.Helper()
	s := sim.New(sim.Config{Seed: 1, Knobs: knobs})
	defer s.Close()
	p := s.Machine("n1", sim.MachineConfig{}).Start("test")
	e := testEnv{Proc: p, fs: disk.New(s, "n1", disk.Config{}).Mount(p)}
	task := e.Go("test", func(task env.Task) {
		eng, err := storage.Open(task, e, "store", storage.Options{Stem: mvcc.Stem, Prefix: mvcc.Prefix})
		if err != nil {
			t.Error(err)
			return
		}
		fn(task, &fake{env: e, clock: hlc.NewClock(e, 50), engine: eng,
			desc:     kv.RangeDescriptor{RangeID: 7, StartKey: keys.Min, EndKey: keys.Max},
			reads:    concurrency.NewTimestampCache(concurrency.CacheLimits{}, hlc.Timestamp{}),
			requests: concurrency.NewSequencer(&concurrency.Config{Tunables: &concurrency.Tunables{}})})
		if err := eng.Close(task); err != nil {
			t.Error(err)
		}
	})
	for !task.Done() && s.Step() {
	}
	for _, f := range s.Findings() {
		t.Fatalf("%s\n%s", f.String(), f.Stack)
	}
	if !task.Done() {
		t.Fatal("the test waits for ever")
	}
}

// apply evaluates a batch and, if that succeeds, commits its writes to the engine.
func (f *fake) apply(in Input) (*Result, *kv.Error) {
	res, err := Evaluate(f, in)
	if err == nil && !res.Batch.Empty() {
		f.engine.Commit(&res.Batch, false, nil)
	}
	return res, err
}

// batchOf returns a non-transactional batch.
func batchOf(requests ...kv.Request) Input {
	return Input{Batch: &kv.BatchRequest{Requests: requests}}
}

var key = keys.ClientStart

func put(txn *kv.Txn) Input {
	ba := &kv.BatchRequest{Header: kv.Header{Txn: txn}, Requests: []kv.Request{&kv.PutRequest{Key: key, Value: []byte("v")}}}
	if txn == nil {
		ba.Timestamp = wall(500)
	}
	return Input{Batch: ba, Txn: txn}
}

// A write is evaluated above what is closed, with a transaction and without.
func TestWritesAboveWhatIsClosed(t *testing.T) {
	withFake(t, func(_ env.Task, f *fake) {
		f.promised = wall(900)
		for _, txn := range []*kv.Txn{nil, {TxnMeta: kv.TxnMeta{ID: kv.TxnID{1}, Key: key, WriteTS: wall(500)}, ReadTS: wall(500)}} {
			res, err := Evaluate(f, put(txn))
			if err != nil || res.WriteTS.LessEq(f.promised) {
				t.Errorf("transaction %v: written at %s, closed to %s: %v", txn, res.WriteTS, f.promised, err)
			}
		}
	})
}

// An evaluation leaves the replica as it was: only what its result says does that change.
func TestEvaluationChangesNothing(t *testing.T) {
	withFake(t, func(_ env.Task, f *fake) {
		res, err := Evaluate(f, put(nil))
		if err != nil || res.Batch.Empty() || res.Stats.Live != 1 {
			t.Fatalf("put: %v, stages %d bytes, live %d", err, res.Batch.Size(), res.Stats.Live)
		}
		get := Input{Batch: &kv.BatchRequest{Header: kv.Header{Timestamp: wall(1000)}, Requests: []kv.Request{&kv.GetRequest{Key: key}}}}
		exists := func() bool {
			res, err := Evaluate(f, get)
			if err != nil {
				t.Fatal(err)
			}
			return res.Responses[0].(*kv.GetResponse).Exists
		}
		if exists() {
			t.Error("the write is there before it is applied")
		}
		f.engine.Commit(&res.Batch, false, nil)
		if !exists() {
			t.Error("the write is not there after it was applied")
		}
		if m := f.reads.Max(keys.Span{Key: key}); !m.TS.IsEmpty() {
			t.Errorf("the evaluation has marked its read: %s", m.TS)
		}
	})
}

// What the intents of a transaction mean for the lock table comes with the result.
func TestEffectsOfAWrite(t *testing.T) {
	withFake(t, func(_ env.Task, f *fake) {
		txn := &kv.Txn{TxnMeta: kv.TxnMeta{ID: kv.TxnID{1}, Key: key, WriteTS: wall(500)}, ReadTS: wall(500)}
		res, err := Evaluate(f, put(txn))
		if err != nil || len(res.Effects.Acquired) != 1 || !res.Effects.Acquired[0].Key.Equal(key) {
			t.Fatalf("a write of a transaction: %v, locks %v", err, res.Effects.Acquired)
		}
		f.engine.Commit(&res.Batch, false, nil)
		res, err = Evaluate(f, put(nil))
		if err == nil || err.Kind != kv.LockConflict || len(res.Conflicts) != 1 || res.Conflicts[0].Txn.ID != txn.ID {
			t.Errorf("a write of somebody else: %v, waits for %v", err, res.Conflicts)
		}
	})
}
