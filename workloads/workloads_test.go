package workloads

import (
	"bytes"
	"fmt"
	"math/rand/v2"
	"slices"
	"sort"
	"strings"
	"testing"
	"time"

	"simulacrum/checker"
	"simulacrum/checker/history"
	_ "simulacrum/internal/host/roomy"
	"simulacrum/internal/host/soak"
	"simulacrum/internal/verdict/guarantee"
	"simulacrum/sim"
	"simulacrum/sim/env"
	"simulacrum/workloads/driver"
)

// store is a database of one key-value map with all its versions. It executes each
// batch at one instant, between the request's way there and the answer's way back,
// and breaks one promise if told to.
type store struct {
	s        *sim.Sim
	rng      *rand.Rand
	versions map[string][]version
	dirty    map[string][]byte // what open transactions have written
	last     driver.Timestamp
	defect   string
	writes   int
}

type version struct {
	ts    driver.Timestamp
	value []byte
}

// endpoint is one client's KV.
type endpoint struct {
	*store
	name string
}

func (e *endpoint) Name() string    { return e.name }
func (e *endpoint) Gateway() string { return "n1" }

func (e *endpoint) Do(t env.Task, ops []driver.Op, opt driver.Options) (driver.Result, error) {
	trouble := e.rng.IntN(100)
	if trouble == 0 {
		return driver.Result{}, fmt.Errorf("no gateway: %w", driver.ErrFailed)
	}
	if err := t.Sleep(time.Duration(1+e.rng.IntN(40)) * time.Millisecond); err != nil || trouble == 1 {
		return driver.Result{}, fmt.Errorf("timed out: %w", driver.ErrAmbiguous)
	}
	if opt.AtTimestamp != (driver.Timestamp{}) && e.defect == "the past is refused" {
		return driver.Result{}, fmt.Errorf("too long ago: %w", driver.ErrFailed)
	}
	res, err := e.execute(ops, opt.AtTimestamp)
	if t.Sleep(time.Duration(1+e.rng.IntN(40))*time.Millisecond) != nil || trouble == 2 {
		return driver.Result{}, fmt.Errorf("timed out: %w", driver.ErrAmbiguous)
	}
	return res, err
}

func (s *store) at(key []byte, ts driver.Timestamp) []byte {
	if s.defect == "old keys are forgotten" && s.forgotten(key) {
		return nil
	}
	list := s.versions[string(key)]
	for i := len(list) - 1; i >= 0; i-- {
		if !ts.Less(list[i].ts) {
			return list[i].value
		}
	}
	return nil
}

// forgotten reports that the key was written last when clients were still at work, and
// that they no longer are.
func (s *store) forgotten(key []byte) bool {
	list := s.versions[string(key)]
	return s.s.Now() > sim.Time(12*time.Second) && len(list) > 0 && list[len(list)-1].ts.Wall < int64(6*time.Second)
}

func (s *store) execute(ops []driver.Op, at driver.Timestamp) (driver.Result, error) {
	ts := s.tick()
	read := ts
	if at != (driver.Timestamp{}) {
		ts, read = at, at
	} else if s.defect == "stale reads" && s.rng.IntN(20) == 0 {
		read = driver.Timestamp{Wall: ts.Wall - int64(300*time.Millisecond)}
	}
	res := driver.Result{Timestamp: ts}
	writes := map[string][]byte{}
	var order []string
	put := func(key, value []byte) { writes[string(key)] = value; order = append(order, string(key)) }
	for i, op := range ops {
		var r driver.OpResult
		switch op.Kind {
		case driver.Get:
			r.Value = s.at(op.Key, read)
		case driver.Put:
			put(op.Key, op.Value)
		case driver.Delete:
			put(op.Key, nil)
		case driver.CPut:
			if actual := s.at(op.Key, ts); !bytes.Equal(actual, op.Expect) && s.defect != "blind cas" {
				return driver.Result{}, &driver.ConditionError{Index: i, Actual: actual, Timestamp: ts}
			}
			put(op.Key, op.Value)
		case driver.Increment:
			old, _ := driver.Decode(s.at(op.Key, ts))
			n, _ := old.Int()
			r.Int = n + op.Delta
			if s.defect == "double increment" && s.rng.IntN(20) == 0 {
				r.Int += op.Delta
			}
			put(op.Key, driver.EncodeInt(r.Int))
		case driver.Scan, driver.ReverseScan:
			var keys []string
			for k := range s.versions {
				if k >= string(op.Key) && k < string(op.End) && s.at([]byte(k), read) != nil {
					keys = append(keys, k)
				}
			}
			sort.Strings(keys)
			if op.Kind == driver.ReverseScan && s.defect != "scan order" {
				slices.Reverse(keys)
			}
			for _, k := range keys {
				r.Rows = append(r.Rows, driver.Row{Key: []byte(k), Value: s.at([]byte(k), read)})
			}
		}
		res.Ops = append(res.Ops, r)
	}
	for _, k := range order {
		s.writes++
		if s.defect == "lost writes" && s.writes%100 == 0 {
			continue
		}
		s.versions[k] = append(s.versions[k], version{ts, writes[k]})
	}
	return res, nil
}

// run has ten clients work for ten seconds, two of which die and come back. It also checks the
// proof of each violation.
func run(t *testing.T, seed uint64, name, defect string) (*history.History, []checker.Verdict, driver.Final) {
	t.Helper()
	p := driver.Params{Slots: 4, Keys: 12, Counters: 4, Think: soak.Size(50*time.Millisecond, 20*time.Millisecond), Txn: driver.Defaults().Txn}
	p.Txn.Away = 500 * time.Millisecond
	if name == "registers" {
		p.Txn.Add, p.Txn.Increment, p.Txn.Nested = 4, 4, 40
	}
	w, err := Builtin().New(name, p)
	if err != nil {
		t.Fatal(err)
	}
	s := sim.New(sim.Config{Seed: seed})
	defer s.Close()
	db := &store{s: s, rng: s.Rand("store"), versions: map[string][]version{}, dirty: map[string][]byte{}, defect: defect}
	rec := history.NewRecorder()
	begin, end := false, sim.Time(10*time.Second)
	client := func(name string) *driver.Client {
		return &driver.Client{KV: &endpoint{db, name}, Recorder: rec, Rand: s.Rand(name),
			Now: func() int64 { return int64(s.Now()) }, Done: func() bool { return s.Now() >= end && begin }}
	}
	var final driver.Final
	s.Go("driver", func(task env.Task) {
		if err := w.Setup(task, client("c0")); err != nil {
			t.Error(err)
		}
		begin = true
		for i := range 10 {
			m := s.Machine(fmt.Sprintf("c%d", i+1), sim.MachineConfig{})
			start := func() {
				m.Start("client").Go("client", func(task env.Task) { w.Run(task, client(m.Name())) })
			}
			start()
			if i < 2 {
				s.Schedule(time.Duration(3+i)*time.Second, "kill", func() { m.Kill("test"); start() })
			}
		}
		if err := task.Sleep(12 * time.Second); err != nil {
			t.Error(err)
		}
		end += sim.Time(time.Hour)
		final = w.Final(task, client("c0"))
	})
	s.RunUntil(sim.Time(60 * time.Second))
	for _, f := range s.Findings() {
		t.Fatal(f)
	}
	h := rec.History()
	verdicts := w.Check(h, driver.Context{Versions: db.applied()})
	for _, v := range verdicts {
		checkProof(t, w, h, v)
	}
	return h, verdicts, final
}

// On a store that keeps its promises every workload passes, with something to
// show for it; dead clients leave operations open; the same seed gives the same
// history. Idle clients ask the store for nothing, so nothing is served or judged.
func TestHonestStore(t *testing.T) {
	for _, name := range Builtin().Names() {
		if Builtin().SpeaksSQL(name) || slices.Contains([]string{"calls", "engine", "mvcc", "evaluation", "concurrency", "raft-log", "adversary", "waits"}, name) {
			continue // the store has no SQL, transaction handles or engine; package scenarios runs these
		}
		slots := 4
		if name == "idle" {
			slots = 0
		}
		h, verdicts, final := run(t, 1, name, "")
		for _, v := range verdicts {
			if v.Valid != checker.OK {
				t.Errorf("%s: %s", name, v)
			}
		}
		if final.Served != slots || final.Slots != slots || final.Missing != "" {
			t.Errorf("%s: %+v", name, final)
		}
		if (len(h.Ops) > 0) != (slots > 0) || (len(verdicts) > 0) != (slots > 0) {
			t.Errorf("%s: %d operations and %d verdicts for %d slots", name, len(h.Ops), len(verdicts), slots)
		}
		var text strings.Builder
		if err := history.WriteJSONL(&text, h); err != nil {
			t.Fatal(err)
		}
		again, _, _ := run(t, 1, name, "")
		var other strings.Builder
		if err := history.WriteJSONL(&other, again); err != nil || text.String() != other.String() {
			t.Errorf("%s: two runs of one seed differ", name)
		}
		t.Logf("%s: %d operations", name, len(h.Ops))
	}
}

// Each defect is noticed by the check that is about it. For the defects in violated, the anomalies
// must also refute exactly the listed guarantees.
func TestBrokenStores(t *testing.T) {
	soak.Slow(t)
	const serializable = "strict serializability; serializability; no stale reads; "
	const readCommitted = serializable + "snapshot isolation; monotonic atomic view; read committed; "
	// Only the longer run also loses a write that a check of contents notices.
	lostContents := soak.Size("", "correct contents; ")
	violated := map[string]string{
		"register with stale reads":              "linearizability; consistent order",
		"register with lost writes":              "linearizability; durability; consistent order",
		"increments with double increment":       "correct contents",
		"set with lost writes":                   "durability; correct contents",
		"append with snapshot isolation":         serializable + "consistent order",
		"append with stale snapshots":            "strict serializability; no stale reads",
		"append with rollbacks are ignored":      readCommitted + "consistent order; valid responses",
		"registers with limits are ignored":      "valid responses",
		"registers with lost writes":             readCommitted + "durability; " + lostContents + "consistent order",
		"bank with no validation":                serializable + "snapshot isolation; application invariants; consistent order",
		"sequential with old keys are forgotten": readCommitted + "durability; correct contents",
	}
	for _, c := range []struct{ workload, defect, check string }{
		{"register", "stale reads", "register"},
		{"register", "lost writes", "register"},
		{"register", "blind cas", "register"},
		{"register", "scan order", "well-formed"},
		{"increments", "double increment", "counter"},
		{"increments", "lost writes", "counter"},
		{"set", "lost writes", "set"},
		{"mixed", "lost writes", "set"},
		{"mixed", "double increment", "counter"},
		{"append", "no validation", "list-append"},
		{"append", "snapshot isolation", "list-append"},
		{"append", "phantoms", "list-append"},
		{"append", "dirty reads", "list-append"},
		{"append", "stale snapshots", "list-append"},
		{"append", "rollbacks are ignored", "list-append"},
		{"append", "lost writes", "transaction-witness"},
		{"append", "torn commits", "transaction-witness"},
		{"registers", "no validation", "rw-register"},
		{"registers", "snapshot isolation", "rw-register"},
		{"registers", "phantoms", "rw-register"},
		{"registers", "dirty reads", "rw-register"},
		{"registers", "stale snapshots", "rw-register"},
		{"registers", "lost writes", "transaction-witness"},
		{"registers", "own writes are missed", "well-formed"},
		{"registers", "limits are ignored", "well-formed"},
		{"registers", "rollbacks are ignored", "rw-register"},
		{"registers", "rollbacks are ignored", "set"},
		{"registers", "rollbacks are ignored", "counter"},
		{"registers", "rollbacks are ignored", "well-formed"},
		{"registers", "the past is now", "transaction-witness"},
		{"bank", "no validation", "bank"},
		{"bank", "torn commits", "bank"},
		{"bank", "the past is now", "transaction-witness"},
		{"long-fork", "lost writes", "rw-register"},
		{"g2", "phantoms", "g2"},
		{"g2", "snapshot isolation", "g2"},
		{"monotonic", "no validation", "monotonic"},
		{"monotonic", "phantoms", "monotonic"},
		{"sequential", "lost writes", "sequential"},
		{"append", "old keys are forgotten", "kept"},
		{"sequential", "old keys are forgotten", "kept"},
	} {
		// What is rolled back, and mattered, is rare: one run may be without it.
		found := false
		var verdicts []checker.Verdict
		for seed := uint64(2); seed <= 4 && !found; seed++ {
			_, verdicts, _ = run(t, seed, c.workload, c.defect)
			for _, v := range verdicts {
				found = found || v.Check == c.check && v.Valid == checker.Violation
			}
		}
		if !found {
			t.Errorf("%s with %s: %s saw nothing:\n%v", c.workload, c.defect, c.check, verdicts)
		}
		got := guarantee.Judge(verdicts, checker.Circumstances{}).Phrase(guarantee.Violated)
		if want, listed := violated[c.workload+" with "+c.defect]; listed && got != want {
			t.Errorf("%s with %s violates\n%s, want\n%s", c.workload, c.defect, got, want)
		}
	}
}

// A store that refuses all reads of the past breaks no promise, and the run says little.
func TestRefusedPastIsVacuous(t *testing.T) {
	for _, name := range []string{"register", "mixed"} {
		_, verdicts, _ := run(t, 2, name, "the past is refused")
		i := slices.IndexFunc(verdicts, func(v checker.Verdict) bool { return v.Check == "vacuity" })
		if v := verdicts[i]; v.Valid != checker.Vacuous || !strings.Contains(v.Summary, "no read of the past") {
			t.Errorf("%s: %s", name, v)
		}
	}
}

// Batches and scans stay within one slot, so that no range boundary cuts them.
func TestSplitsSeparateSlots(t *testing.T) {
	w, err := Builtin().New("mixed", driver.Params{})
	if err != nil {
		t.Fatal(err)
	}
	splits := w.Splits()
	if len(splits) != 11 {
		t.Fatalf("%d splits of 12 slots", len(splits))
	}
	count := make([]int, 12)
	for _, k := range w.Universe() {
		count[sort.Search(len(splits), func(i int) bool { return bytes.Compare(splits[i], []byte(k)) > 0 })]++
	}
	for i, n := range count {
		if n != 3+1+1 {
			t.Errorf("slot %d has %d of registers, counters and sets", i, n)
		}
	}
}

// Parameters that make no sense are refused with what would.
func TestParams(t *testing.T) {
	for _, p := range []driver.Params{{Slots: 100}, {Keys: -1}, {Hot: 50}, {HotPercent: 101}, {Mix: driver.Mix{Read: -1}}} {
		if _, err := Builtin().New("mixed", p); err == nil {
			t.Errorf("%+v was accepted", p)
		}
	}
	if _, err := Builtin().New("bank", driver.Params{Keys: 1, Hot: -1}); err == nil || !strings.Contains(err.Error(), "at least 2") {
		t.Errorf("a bank with one account: %v", err)
	}
	if _, err := Builtin().New("no such", driver.Params{}); err == nil || !strings.Contains(err.Error(), "register") {
		t.Errorf("an unknown workload: %v", err)
	}
}

// unserved refuses the first transactions that ask whether a slot is served.
type unserved struct {
	*endpoint
	refusals int
}

func (u *unserved) Txn(t env.Task, o driver.TxnOptions, fn func(driver.Tx) error) (driver.TxnResult, error) {
	if o.Name == "touch" && u.refusals > 0 {
		u.refusals--
		return driver.TxnResult{}, driver.ErrFailed
	}
	return u.endpoint.Txn(t, o, fn)
}

// Who asks whether a slot is served asks until it is, however often that is in vain.
func TestTouchedUntilServed(t *testing.T) {
	w, err := Builtin().New("registers", driver.Params{Txn: driver.Defaults().Txn})
	if err != nil {
		t.Fatal(err)
	}
	s := sim.New(sim.Config{Seed: 1})
	defer s.Close()
	db := &store{s: s, rng: s.Rand("store"), versions: map[string][]version{}, dirty: map[string][]byte{}}
	const refusals = 100
	kv := &unserved{&endpoint{db, "c1"}, refusals}
	c := &driver.Client{KV: kv, Recorder: history.NewRecorder(), Rand: s.Rand("c1"),
		Now: func() int64 { return int64(s.Now()) }, Done: func() bool { return false }}
	s.Go("client", func(task env.Task) {
		var o driver.Outcome
		for kv.refusals == refusals && task.Err() == nil {
			o = w.(*driver.Transactional).Step(task, c)
		}
		if kv.refusals > 0 || !o.OK() {
			t.Errorf("the client gave up after %d refusals: %v", refusals-kv.refusals, o.Err)
		}
	})
	s.RunUntil(sim.Time(time.Hour))
	for _, f := range s.Findings() {
		t.Fatal(f)
	}
	if kv.refusals == refusals {
		t.Error("no slot was asked for")
	}
}
