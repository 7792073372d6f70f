package storage

import (
	"fmt"
	"maps"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"
	"time"

	"simulacrum/db/storage/crypt"
	_ "simulacrum/internal/host/roomy"
	"simulacrum/sim"
	"simulacrum/sim/disk"
	"simulacrum/sim/env"

	"github.com/cockroachdb/pebble/v2/vfs"
)

// small makes everything happen every few commits.
var small = map[string]int64{
	"storage.memtable": 8 << 10, "storage.log.file": 6 << 10, "storage.log.buffer": 256,
	"storage.block": 128, "storage.table": 4 << 10, "storage.level.base": 16 << 10,
	"storage.level.factor": 3, "storage.level0.tables": 2, "storage.cache": 4 << 10, "storage.manifest": 1 << 10,
}

// testEnv is a process with a disk and no network.
type testEnv struct {
	*sim.Proc
	env.Network
	fs vfs.FS
}

func (e testEnv) FS() vfs.FS { return e.fs }

// world is one machine with one disk.
type world struct {
	t testing.TB
	s *sim.Sim
	m *sim.Machine
	d *disk.Disk
	p *sim.Proc
	e env.Env

	prefix    func([]byte) int // Options.Prefix
	owner     Owner
	starts    int
	encrypted env.Env // of this incarnation, once it has opened the store
}

func newWorld(t testing.TB, seed uint64, knobs map[string]int64) *world {
	w := &world{t: t, s: sim.New(sim.Config{Seed: seed, Knobs: knobs, Seams: map[string]int{"*": 256}})}
	w.m = w.s.Machine("n1", sim.MachineConfig{})
	w.d = disk.New(w.s, "n1", disk.Config{})
	t.Cleanup(w.s.Close)
	w.start()
	return w
}

func (w *world) start() {
	w.starts++
	w.encrypted = nil
	w.p = w.m.Start("test")
	w.e = testEnv{Proc: w.p, fs: w.d.Mount(w.p)}
}

// crash ends the incarnation, with the power or without.
func (w *world) crash(power bool) {
	w.m.Kill("test")
	if power {
		w.d.PowerLoss()
	} else {
		w.d.CrashProcess()
	}
	w.start()
}

// run runs fn as a task of the process until it ends or the process dies.
func (w *world) run(fn func(t env.Task)) {
	w.t.Helper()
	task := w.e.Go("test", fn)
	for p := w.p; !task.Done() && p.Alive(); {
		if !w.s.Step() {
			w.t.Fatal("nothing left to happen, and the task waits")
		}
	}
	if p := w.p; !p.Alive() && strings.Contains(p.Reason(), "storage") {
		w.t.Fatal(p.Reason())
	}
	w.check()
}

func (w *world) check() {
	w.t.Helper()
	for _, f := range w.s.Findings() {
		w.t.Fatalf("%s\n%s", f.String(), f.Stack)
	}
}

// stemOfTests makes strangers neighbours, and parts those who belong together: what is
// found must not depend on it.
func stemOfTests(key []byte) int { return len(key) * 2 / 3 }

// storeKeys returns the keys of this incarnation if the world is encrypted. Every third one has a new key.
func (w *world) storeKeys() (keys []crypt.Key) {
	for n := w.starts / 3; n >= 0 && EncryptionRequired(w.e); n-- {
		keys = append(keys, crypt.Key{1, byte(n)})
	}
	return keys
}

func (w *world) tryOpen(t env.Task) (*Engine, error) {
	if w.encrypted == nil {
		e, err := Encrypt(w.e, w.storeKeys())
		if err != nil {
			return nil, err
		}
		w.encrypted = e
	}
	return Open(t, w.encrypted, "data/store", Options{Stem: stemOfTests, Prefix: w.prefix, Owner: w.owner})
}

// variant is a combination of the engine's optional features.
type variant struct {
	name   string
	knobs  map[string]int64
	prefix func([]byte) int
}

// variants returns every combination of features, each on top of the small limits.
func variants() []variant {
	base := with(small, map[string]int64{"storage.filter.bits": 0, "storage.block": 300})
	all := []variant{{name: "plain", knobs: base}}
	add := func(features ...variant) {
		for _, v := range all {
			for _, f := range features {
				next := variant{strings.TrimPrefix(v.name+"+"+f.name, "plain+"), with(v.knobs, f.knobs), v.prefix}
				if f.prefix != nil {
					next.prefix = f.prefix
				}
				all = append(all, next)
			}
		}
	}
	filter := map[string]int64{"storage.filter.bits": 10}
	add(variant{name: "filter", knobs: filter}, variant{"prefix", filter, func(k []byte) int { return min(len(k), 4) }})
	add(variant{name: "zstd", knobs: map[string]int64{"storage.compression": 1}})
	add(variant{name: "tiered", knobs: map[string]int64{"storage.compaction.tiered": 1}})
	add(variant{name: "encrypted", knobs: map[string]int64{"storage.encryption": 1, "storage.encryption.rotation": int64(3 * time.Millisecond)}})
	add(variant{name: "slow", knobs: map[string]int64{"storage.compaction.rate": 1 << 20, "storage.stall.tables": 1,
		"storage.stall.max": int64(time.Millisecond), "storage.pagecache": 16 << 10}})
	add(variant{name: "checked", knobs: map[string]int64{WatermarkKnob: 1, "storage.log.marker": 1, "storage.scrub.interval": int64(5 * time.Millisecond)}})
	return all
}

// variantStride selects the variants of a quick run. It shares no factor with the number of choices
// of any feature, so that each two features still meet.
const variantStride = 5

func (v variant) world(t testing.TB, seed uint64) *world {
	w := newWorld(t, seed, v.knobs)
	w.prefix = v.prefix
	return w
}

// with returns the knobs of base, overridden by those of more.
func with(base, more map[string]int64) map[string]int64 {
	m := maps.Clone(base)
	maps.Copy(m, more)
	return m
}

func (w *world) open(t env.Task) *Engine {
	e, err := w.tryOpen(t)
	if err != nil {
		w.t.Fatalf("open: %v", err)
	}
	return e
}

// commitLog is what was committed, to compare a recovered store with.
type commitLog struct {
	commits []commitRecord
	acked   uint64
}

type commitRecord struct {
	seq uint64 // after it
	ops []Op
}

// truncate forgets the commits after seq, and reports whether seq ends one.
func (l *commitLog) truncate(seq uint64) bool {
	for n := len(l.commits); n > 0 && l.commits[n-1].seq > seq; n-- {
		l.commits = l.commits[:n-1]
	}
	return seq == 0 && len(l.commits) == 0 || len(l.commits) > 0 && l.commits[len(l.commits)-1].seq == seq
}

// model is the map that the commits up to seq make.
func (l *commitLog) model(seq uint64) map[string]string {
	m := map[string]string{}
	for _, c := range l.commits {
		if c.seq <= seq {
			applyOps(m, c.ops)
		}
	}
	return m
}

func applyOps(m map[string]string, ops []Op) {
	for _, op := range ops {
		switch op.Kind {
		case "put":
			m[string(op.Key)] = string(op.Value)
		case "delete":
			delete(m, string(op.Key))
		case "delete-range":
			maps.DeleteFunc(m, func(k, _ string) bool { return k >= string(op.Key) && k < string(op.Value) })
		}
	}
}

func testKey(rng *rand.Rand, keys int) []byte { return fmt.Appendf(nil, "k%04d", rng.IntN(keys)) }

// fill adds a few random operations to b.
func fill(rng *rand.Rand, b *Batch, keys int) {
	for n := 1 + rng.IntN(5); n > 0; n-- {
		switch rng.IntN(12) {
		case 0, 1:
			b.Delete(testKey(rng, keys))
		case 2:
			lo, hi := testKey(rng, keys), testKey(rng, keys)
			if string(lo) < string(hi) && rng.IntN(3) > 0 {
				hi = append(slices.Clone(lo), 'x') // mostly narrow
			}
			b.DeleteRange(lo, hi)
		default:
			v := make([]byte, rng.IntN(200))
			for i := range v[:len(v)>>(len(v)%3)] { // the rest is zeros, so that some blocks compress
				v[i] = byte(rng.Uint32())
			}
			b.Put(testKey(rng, keys), v)
		}
	}
}

// fillStage attaches a stage of a few puts to b, with what b does to the same keys before it, and
// returns those puts. Now and then the stage comes to nothing.
func fillStage(t env.Task, rng *rand.Rand, e *Engine, b *Batch, keys int) []Op {
	lo, hi := rng.IntN(keys), rng.IntN(keys)
	if lo > hi {
		lo, hi = hi, lo
	}
	b.DeleteRange(fmt.Appendf(nil, "k%04d", lo), fmt.Appendf(nil, "k%04d", hi))
	s, ops := e.NewStage(), []Op(nil)
	for n := lo; n < hi; {
		var part Batch
		for end := min(hi, n+1+rng.IntN(40)); n < end; n++ {
			if rng.IntN(3) > 0 {
				part.Put(fmt.Appendf(nil, "k%04d", n), make([]byte, rng.IntN(200)))
			}
		}
		if err := s.Add(t, part.Repr()); err != nil {
			panic(err)
		}
		ops = append(ops, part.Ops()...)
	}
	if rng.IntN(4) == 0 {
		s.Drop()
		return nil
	}
	s.Finish()
	b.Attach(s)
	return cloneOps(ops)
}

func cloneOps(ops []Op) []Op {
	for i := range ops {
		ops[i].Key, ops[i].Value = slices.Clone(ops[i].Key), slices.Clone(ops[i].Value)
	}
	return ops
}

// sameAs compares everything in r with the model, forwards, backwards and by Get.
func sameAs(t testing.TB, r Reader, want map[string]string) {
	t.Helper()
	keys := slices.Sorted(maps.Keys(want))
	it := r.NewIter(nil, nil)
	defer it.Close()
	n := 0
	for ok := it.First(); ok; ok = it.Next() {
		if n >= len(keys) || string(it.Key()) != keys[n] || string(it.Value()) != want[keys[n]] {
			t.Fatalf("forwards, %d: %q is not in the model in this place", n, it.Key())
		}
		n++
	}
	if n != len(keys) || it.Err() != nil {
		t.Fatalf("forwards: %d keys of %d, %v", n, len(keys), it.Err())
	}
	for ok := it.Last(); ok; ok = it.Prev() {
		n--
		if n < 0 || string(it.Key()) != keys[n] || string(it.Value()) != want[keys[n]] {
			t.Fatalf("backwards, %d: %q is not in the model in this place", n, it.Key())
		}
	}
	if n != 0 || it.Err() != nil {
		t.Fatalf("backwards: %d keys missing, %v", n, it.Err())
	}
	for _, k := range keys {
		if v, ok, err := r.Get([]byte(k)); err != nil || !ok || string(v) != want[k] {
			t.Fatalf("get %q: %v %v", k, ok, err)
		}
	}
}

// workload commits at random until it is killed.
func (w *world) workload(l *commitLog, rng *rand.Rand, e *Engine) func(env.Task) {
	return func(t env.Task) {
		b := e.NewBatch()
		for {
			b.Reset()
			fill(rng, b, 300)
			var staged []Op
			if rng.IntN(20) == 0 {
				staged = fillStage(t, rng, e, b, 300)
			}
			ops := append(cloneOps(b.Ops()), staged...)
			before := e.Seq()
			e.Commit(b, false, nil)
			seq := e.Seq()
			if seq == before {
				continue
			}
			l.commits = append(l.commits, commitRecord{seq, ops})
			switch rng.IntN(8) {
			case 0:
				e.Commit(&Batch{}, true, func() { l.acked = max(l.acked, seq) })
			case 1:
				e.OnDurable(seq, func() { l.acked = max(l.acked, seq) })
			}
			l.acked = max(l.acked, e.DurableSeq())
			if rng.IntN(20) == 0 {
				b.Reset()
				b.Put([]byte("synced"), fmt.Appendf(nil, "%d", e.Seq()))
				seq := e.Seq() + 1
				l.commits = append(l.commits, commitRecord{seq, cloneOps(b.Ops())})
				e.Commit(b, true, func() { l.acked = max(l.acked, seq) })
			}
			if rng.IntN(4) == 0 {
				_ = t.Sleep(time.Duration(rng.IntN(300)) * time.Microsecond)
			}
		}
	}
}
