package layertest

import (
	"fmt"
	"math/rand/v2"
	"slices"

	"simulacrum/db/hlc"
	"simulacrum/db/keys"
	"simulacrum/db/kv"
	"simulacrum/db/mvcc"
	"simulacrum/db/storage"
	"simulacrum/internal/base/swarm"
	"simulacrum/sim/env"
)

// scratchStore is an engine whose contents matter for one round only.
type scratchStore struct {
	env    env.Env // the incarnation that has opened engine
	engine *storage.Engine
	fs     *failingFS
}

// prepare opens the engine in dir if e has not done so yet.
func (s *scratchStore) prepare(t env.Task, e env.Env, dir string) (err error) {
	if s.env != e {
		s.fs = &failingFS{FS: e.FS()}
		if s.engine, err = storage.Open(t, failingEnv{e, s.fs}, dir, storage.Options{Stem: mvcc.Stem, Prefix: mvcc.Prefix}); err != nil {
			return err
		}
		s.env = e
	}
	return s.engine.Compact(t) // reads would have to skip the entries of earlier rounds
}

// MVCC runs checkMVCC once in each round. The zero value is ready to use.
type MVCC struct {
	Swarm *swarm.Choices // may be nil
	scratchStore
}

// Round implements Test.
func (x *MVCC) Round(t env.Task, e env.Env, rng *rand.Rand) (calls int, err error) {
	if err := x.prepare(t, e, "mvcc-test"); err != nil {
		return 0, err
	}
	return checkMVCC(t, &x.scratchStore, x.Swarm, func(n int, _ string) int { return rng.IntN(n) })
}

// checkMVCC empties the engine, and then lets a few transactions read, write, lock, roll
// back, fence, restart and end in any order. It compares each result, all versions and the statistics with a
// model. draw returns a number below n.
func checkMVCC(t env.Task, s *scratchStore, choices *swarm.Choices, draw func(n int, label string) int) (calls int, err error) {
	var b storage.Batch
	b.DeleteRange(mvcc.EncodeSpan(allKeys()))
	s.engine.Commit(&b, false, nil)
	m := &machine{task: t, process: s.env, eng: s.engine, draw: draw, model: txnModel{}, settled: map[txnEpoch]kv.Settled{},
		span: allKeys(), spread: 30, keys: []string{"b", "b\x00", "\x01", "c", "d"}}
	choices.BeginRound()
	source := func(name string) func(int) int { return choices.Source(name, func(n int) int { return draw(n, name) }) }
	m.keys = m.keys[:1+source("keys")(len(m.keys))]
	for n := range 1 + source("transactions")(3) {
		m.txns = append(m.txns, m.beginTxn(kv.TxnID{byte(n + 1)}))
		m.seqs = append(m.seqs, 0)
	}
	mix := drawMix(source("weights"), []action{
		{6, m.txnWrite}, {2, m.plainWrite}, {4, m.replay}, {2, m.deleteRange}, {2, m.acquire}, {2, m.rollback}, {1, m.restart},
		{2, m.move}, {5, m.resolve}, {2, m.resolveLate}, {1, m.collect}, {3, m.get}, {4, m.scan}, {2, m.refresh}, {2, m.query},
		{2, func() { m.readFromFailingDisk(s.fs) }}, {1, m.abandonWrite}, {1, m.fence}, {1, m.settle},
	})
	for n := 1 + draw(maxLogged, "calls"); calls < n && m.err == nil; calls++ {
		mix[draw(len(mix), "action")]()
		m.checkVersions()
		m.checkStats()
	}
	return calls, m.err
}

// machine is an engine, the model of its versions, and the transactions that use it.
type machine struct {
	callLog
	task    env.Task
	process env.Process
	eng     *storage.Engine
	draw    func(n int, label string) int
	model   txnModel
	keys    []string
	txns    []*kv.Txn
	seqs    []int32         // the last sequence number of each transaction
	done    []operation     // the successful writes of transactions
	by      []int           // the transaction of each of done
	records []kv.LockUpdate // earlier states of the transactions, which a pusher may have read
	copies  []func()        // each repeats an earlier request of a transaction, as it was sent
	settled map[txnEpoch]kv.Settled
	stats   mvcc.Stats
	span    keys.Span     // contains keys, and nothing else that the engine stores
	floor   hlc.Timestamp // drawn timestamps are above it, by at most spread
	spread  int
}

func allKeys() keys.Span { return keys.Span{Key: keys.Local, EndKey: keys.Key("z")} }

func oneOf[T any](m *machine, label string, values ...T) T { return values[m.draw(len(values), label)] }

func (m *machine) keyName() string { return oneOf(m, "key", m.keys...) }

func (m *machine) time(label string) hlc.Timestamp {
	return hlc.Timestamp{Wall: m.floor.Wall + 1 + int64(m.draw(m.spread, label))}
}

// beginTxn returns a transaction with a drawn timestamp and isolation level.
func (m *machine) beginTxn(id kv.TxnID) *kv.Txn {
	ts := m.time("begin")
	t := kv.NewTxn(id, "", 1, ts, ts)
	t.Isolation = oneOf(m, "isolation", kv.Serializable, kv.Serializable, kv.Serializable, kv.RepeatableRead, kv.ReadCommitted)
	t.MixedLevels = t.Isolation.Weak() || m.draw(4, "mixed levels") == 0
	return t
}

// readStrength returns the strength of a locking read.
func (m *machine) readStrength() kv.LockStrength {
	return oneOf(m, "strength", append(rowLocks(), kv.LockShared, kv.LockExclusive, kv.LockProbe)...)
}

// checkVersions compares the engine's versions and intents with the model's.
func (m *machine) checkVersions() {
	it := m.eng.NewIter(mvcc.EncodeSpan(m.span))
	defer it.Close()
	versions, intents := map[string][]mvcc.Value{}, map[string]bool{}
	for ok := it.First(); ok; ok = it.Next() {
		k, v, bare, err := mvcc.DecodeVersion(it.Key(), slices.Clone(it.Value()))
		if m.succeeded(err); bare {
			record, err := mvcc.DecodeRecord(it.Key(), it.Value())
			intents[string(k)] = m.succeeded(err) && record.Intent != nil
		} else {
			versions[string(k)] = append(versions[string(k)], v)
		}
	}
	m.succeeded(it.Err())
	for _, name := range m.keys {
		k := m.model.key(name)
		if want := k.stored(); intents[name] != (k.intent != nil) || !slices.EqualFunc(versions[name], want, sameVersion) {
			m.fail("%q has %s (intent: %t), want %s (intent: %t)", name, describeVersions(versions[name]), intents[name], describeVersions(want), k.intent != nil)
		}
	}
}

func sameVersion(a, b mvcc.Value) bool {
	return a.Exists == b.Exists && slices.Equal(a.Bytes, b.Bytes) && a.Timestamp == b.Timestamp && a.Local == b.Local
}

func describeVersions(versions []mvcc.Value) (texts []string) {
	for _, v := range versions {
		texts = append(texts, fmt.Sprintf("%v, local %v;", v, v.Local))
	}
	return texts
}

// checkStats compares the sum of the writers' statistics with a recount, and that with the model.
func (m *machine) checkStats() {
	counted, err := mvcc.ComputeStats(m.eng, m.span)
	if m.succeeded(err) && counted != m.stats {
		m.fail("statistics: counted %+v, kept %+v", counted, m.stats)
	}
	want := counted
	want.Keys, want.Live, want.Versions, want.Intents, want.Locks = 0, 0, 0, 0, 0
	for _, name := range m.keys {
		k := m.model.key(name)
		stored := k.stored()
		want.Versions += int64(len(stored))
		want.Intents += int64(len(stored) - len(k.versions))
		want.Locks += int64(len(k.locks))
		if want.Keys += int64(min(len(stored), 1)); len(stored) > 0 && stored[0].Exists {
			want.Live++
		}
	}
	if counted != want {
		m.fail("statistics: counted %+v, want %+v", counted, want)
	}
}
