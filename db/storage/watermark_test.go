package storage

import (
	"errors"
	"fmt"
	"math/rand/v2"
	"path"
	"slices"
	"strings"
	"syscall"
	"testing"

	"github.com/cockroachdb/pebble/v2/vfs"

	"simulacrum/db/storage/crypt"
	"simulacrum/internal/host/soak"
	"simulacrum/nemesis"
	"simulacrum/sim/env"
)

func (w *world) files() nemesis.Files {
	files := nemesis.Files{}
	for v := range w.d.Walk() {
		if !v.Dir {
			files[v.Path] = v.Bytes()
		}
	}
	return files
}

func memoryFS(t *testing.T, files nemesis.Files) vfs.FS {
	w := newWorld(t, 1, nil)
	fs := w.d.Mount(nil)
	for name, content := range files {
		must(t, fs.MkdirAll(path.Dir(name), 0o700))
		f, err := fs.Create(name, writeCategory)
		must(t, err)
		_, err = f.Write(content)
		must(t, errors.Join(err, f.Close()))
	}
	return fs
}

// writeTwin writes tables and logs whose names and sizes are the same for every node. It returns the
// files after each commit, and the final contents.
func writeTwin(t *testing.T, knobs map[string]int64, node uint64, commits int) (copies []nemesis.Files, want map[string]string) {
	w := newWorld(t, 1, knobs)
	w.owner, want = Owner{1, node}, map[string]string{}
	w.run(func(task env.Task) {
		e := w.open(task)
		for i := range commits {
			var b Batch
			b.Put(numberedKey(i), fmt.Appendf(nil, "value of n%d", node))
			applyOps(want, b.Ops())
			must(t, e.CommitDurably(task, &b, "test"))
			switch i % 5 {
			case 1:
				must(t, e.Flush(task))
			case 2:
				e.nextLog()
			}
			copies = append(copies, w.files())
		}
	})
	return copies, want
}

// After any damage to any file, Open fails with a corruption or shows all commits.
func TestEveryDamageOfEveryFile(t *testing.T) {
	for variant := range 4 {
		knobs := map[string]int64{WatermarkKnob: 1, "storage.encryption": int64(variant % 2)}
		commits := 7 + 3*(variant/2) // ends with a flush, or with two logs
		copies, want := writeTwin(t, knobs, 1, commits)
		foreign, _ := writeTwin(t, knobs, 2, commits)
		store := copies[commits-1]
		opens := func(t *testing.T, files nemesis.Files) (opened bool) {
			runOn(t, memoryFS(t, files), knobs, func(w *world, task env.Task) {
				w.owner = Owner{1, 1}
				e, err := w.tryOpen(task)
				opened = err == nil
				if opened {
					sameAs(t, e, want)
				} else if !strings.Contains(err.Error(), "is corrupt at offset") && !errors.Is(err, crypt.ErrNotEncrypted) {
					t.Errorf("not reported as damage: %v", err)
				}
			})
			return opened
		}
		if !opens(t, store) || opens(t, foreign[commits-1]) {
			t.Fatal("the intact store was refused, or that of another node was accepted")
		}
		for _, name := range store.Paths() {
			for _, damage := range nemesis.Damages() {
				sources := foreign[commits-1:]
				if damage == nemesis.FileOlder {
					sources = copies
				}
				t.Run(fmt.Sprint(variant, name, " ", damage), func(t *testing.T) {
					for _, source := range sources {
						opens(t, damage.Apply(store, source, name))
					}
				})
			}
		}
	}
}

// The watermark refuses no store that a crash or a power loss has left.
func TestCrashesWithWatermark(t *testing.T) {
	soak.Slow(t)
	for seed := range uint64(2 * *effort) {
		knobs := small
		if seed%2 == 1 {
			knobs = drawKnobs(rand.New(rand.NewPCG(seed, 2)))
		}
		crashes(t, newWorld(t, seed, with(knobs, map[string]int64{WatermarkKnob: 1})), seed, 20, 500)
	}
}

// A build without the watermark leaves the file behind, and writes tables without an owner.
func TestStaleWatermark(t *testing.T) {
	copies, want := writeTwin(t, map[string]int64{WatermarkKnob: 1}, 1, 10)
	fs := memoryFS(t, copies[9])
	for _, on := range []int64{0, 0, 1} {
		runOn(t, fs, map[string]int64{WatermarkKnob: on}, func(w *world, task env.Task) {
			w.owner = Owner{1, 1}
			sameAs(t, w.open(task), want)
		})
	}
}

func TestFailedRecoveryLeavesNoFiles(t *testing.T) {
	w := newWorld(t, 1, nil)
	w.run(func(task env.Task) {
		var b Batch
		b.Put([]byte("k"), make([]byte, 40<<10))
		must(t, w.open(task).CommitDurably(task, &b, "test"))
	})
	before := w.files().Paths()
	for free := int64(0); ; free += 4 << 10 {
		w.crash(false)
		full := w.d.Full(free)
		var err error
		w.run(func(task env.Task) { _, err = w.tryOpen(task) })
		full.Heal()
		if err == nil && free > 0 {
			return
		}
		if after := w.files().Paths(); !errors.Is(err, syscall.ENOSPC) || !slices.Equal(before, after) {
			t.Fatalf("with %d free bytes: %v; the files %v became %v", free, err, before, after)
		}
	}
}

// Refused starts must not drop the data key of a file that is missing.
func TestEncryptedTableCanBePutBack(t *testing.T) {
	knobs := map[string]int64{WatermarkKnob: 1, "storage.encryption": 1}
	copies, _ := writeTwin(t, knobs, 1, 2)
	paths := copies[1].Paths()
	table := paths[slices.IndexFunc(paths, func(p string) bool { return strings.HasSuffix(p, ".sst") })]
	fs := memoryFS(t, copies[1])
	open := func() (err error) {
		runOn(t, fs, knobs, func(w *world, task env.Task) { _, err = w.tryOpen(task) })
		return err
	}
	must(t, open()) // all other files get a new key
	must(t, fs.Remove(table))
	if open() == nil {
		t.Fatal("the store opens without its table")
	}
	writeSampleFile(t, fs, path.Base(table), copies[1][table])
	must(t, open())
}
