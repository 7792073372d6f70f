package storage

import (
	"bytes"
	"errors"
	"fmt"
	"strings"
	"testing"

	"simulacrum/db/storage/crypt"
	"simulacrum/internal/host/soak"
	"simulacrum/sim"
	"simulacrum/sim/disk"
	"simulacrum/sim/disk/crashtest"
	"simulacrum/sim/env"

	"github.com/cockroachdb/pebble/v2/vfs"
)

// runOn runs fn as a task of a process whose file system is fs.
func runOn(t testing.TB, fs vfs.FS, knobs map[string]int64, fn func(*world, env.Task)) {
	w := &world{t: t, s: sim.New(sim.Config{Seed: 1, Knobs: knobs})}
	defer w.s.Close()
	w.p = w.s.Machine("n1", sim.MachineConfig{}).Start("test")
	w.e = testEnv{Proc: w.p, fs: fs}
	w.run(func(task env.Task) { fn(w, task) })
}

// shortHistory commits, flushes, stages, compacts, reopens and closes. It acknowledges sequence numbers.
func shortHistory(w *world, task env.Task, rec *crashtest.Recorder, l *commitLog) {
	e, rng := w.open(task), testRand()
	for step := range 8 {
		var b Batch
		var staged []Op
		if fill(rng, &b, 6); step == 4 {
			for staged == nil {
				staged = fillStage(task, rng, e, &b, 6)
			}
		}
		ops := append(cloneOps(b.Ops()), staged...)
		e.Commit(&b, false, nil)
		l.commits = append(l.commits, commitRecord{e.Seq(), ops})
		if step%3 != 0 {
			must(w.t, e.CommitDurably(task, &Batch{}, "test"))
			rec.Acknowledge(int64(e.Seq()))
		}
		switch step {
		case 1, 3:
			must(w.t, e.Flush(task))
		case 5:
			must(w.t, e.Compact(task))
		}
	}
	must(w.t, e.Close(task))
}

// verifyImage opens the store on fs, and checks that it holds a prefix of the commits with all
// acknowledged ones.
func verifyImage(t *testing.T, fs vfs.FS, v variant, l commitLog, acknowledged int64) (err error) {
	runOn(t, fs, v.knobs, func(w *world, task env.Task) {
		w.prefix, w.starts = v.prefix, 3 // with a new store key
		var e *Engine
		if e, err = w.tryOpen(task); err != nil {
			return
		}
		if e.Seq() < uint64(acknowledged) || !l.truncate(e.Seq()) {
			err = fmt.Errorf("recovered to sequence number %d", e.Seq())
			return
		}
		sameAs(t, e, l.model(e.Seq()))
	})
	return err
}

// Every state that a power loss can leave recovers. So does every state that a second power loss
// can leave during the recovery from some of them; -effort 20 tries all.
func TestEveryCrashImage(t *testing.T) {
	soak.Slow(t)
	all := variants()
	for i, v := range all {
		if *effort == 1 && i != 0 && i != len(all)-1 {
			continue
		}
		t.Run(v.name, func(t *testing.T) {
			v.knobs = with(v.knobs, map[string]int64{"storage.manifest": 0})
			rec, l, nested := crashtest.NewRecorder(disk.Config{}), commitLog{}, 0
			runOn(t, rec, v.knobs, func(w *world, task env.Task) {
				w.prefix = v.prefix
				shortHistory(w, task, rec, &l)
			})
			count := 0
			n, err := rec.Check(20_000, func(image *crashtest.Image) error {
				if count++; count%max(1, 200 / *effort / *effort) != 0 {
					return verifyImage(t, image.FS(), v, l, image.Acknowledged)
				}
				recovery := image.Recorder()
				if err := verifyImage(t, recovery, v, l, image.Acknowledged); err != nil {
					return err
				}
				n, err := recovery.Check(20_000, func(second *crashtest.Image) error {
					return verifyImage(t, second.FS(), v, l, second.Acknowledged)
				})
				nested += n
				return err
			})
			must(t, err)
			t.Logf("%d images, and %d during recovery", n, nested)
		})
	}
}

func TestEncryptedStore(t *testing.T) {
	w := newWorld(t, 1, with(small, map[string]int64{"storage.encryption": 1}))
	w.run(func(task env.Task) { overwrite(t, task, w.open(task), 200, 300, 0) })
	w.crash(true)
	kinds := map[fileKind]bool{}
	for f := range w.d.Walk() {
		k, _ := parseName(f.Path[strings.LastIndexByte(f.Path, '/')+1:])
		kinds[k] = true
		if b := f.Bytes(); bytes.Contains(b, []byte("key000")) || bytes.Contains(b, []byte("value0")) {
			t.Errorf("%s has plain text", f.Path)
		}
	}
	if !kinds[fileLog] || !kinds[fileTable] || !kinds[fileManifest] {
		t.Errorf("some kind of file is missing:\n%v", w.d)
	}
	before := w.d.Digest()
	w.run(func(task env.Task) {
		if _, err := Encrypt(w.e, []crypt.Key{{9}}); !errors.Is(err, crypt.ErrWrongKey) {
			t.Errorf("wrong key: %v", err)
		}
		if _, err := Encrypt(w.e, nil); !errors.Is(err, ErrKeyRequired) {
			t.Errorf("no key: %v", err)
		}
		if _, err := Open(task, w.e, "data/store", Options{}); !errors.Is(err, ErrKeyRequired) {
			t.Errorf("no encryption: %v", err)
		}
	})
	if w.d.Digest() != before {
		t.Error("a refused start changed the disk")
	}
}

// Whatever the device misplaces or loses of a table, a read returns an error or the right value.
func TestMisplacedTableData(t *testing.T) {
	faults := map[string]func(*disk.Disk) *disk.Effect{
		"lost write":        func(d *disk.Disk) *disk.Effect { return d.LostWrite(disk.Trigger{Pattern: "*.sst"}) },
		"misdirected write": func(d *disk.Disk) *disk.Effect { return d.MisdirectedWrite(disk.Trigger{Pattern: "*.sst"}) },
		"misdirected read":  func(d *disk.Disk) *disk.Effect { return d.MisdirectedRead(disk.Trigger{PerMillion: 50_000}) },
		"unreadable":        func(d *disk.Disk) *disk.Effect { return d.UnreadableSectors("*.sst", 2) },
	}
	for name, inject := range faults {
		for seed := range uint64(6) {
			w := newWorld(t, seed, map[string]int64{"storage.cache": 0, "storage.block": 400,
				"storage.compression": int64(seed % 2), "storage.encryption": int64(seed / 3)})
			var effect *disk.Effect
			refused := false
			task := w.e.Go("test", func(task env.Task) {
				e := w.open(task)
				for round := range 2 {
					var b Batch
					for n := round; n < 200; n += 2 {
						b.Put(numberedKey(n), numberedValue(n))
					}
					e.Commit(&b, false, nil)
					must(t, e.Flush(task))
					if round == 0 {
						effect = inject(w.d)
					}
				}
				for n := range 200 {
					v, _, err := e.Get(numberedKey(n))
					if refused = refused || err != nil; err == nil && !bytes.Equal(v, numberedValue(n)) {
						t.Errorf("%s, seed %d: key %d has %q", name, seed, n, v)
					}
				}
			})
			for !task.Done() && w.p.Alive() && w.s.Step() {
			}
			w.check()
			if died := strings.Contains(w.p.Reason(), "is corrupt at offset"); effect.Count() == 0 && name != "unreadable" || effect.Count() > 0 && !refused && !died {
				t.Errorf("%s, seed %d: count %d, no error; process: %q", name, seed, effect.Count(), w.p.Reason())
			}
		}
	}
}
