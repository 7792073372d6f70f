package layertest

import (
	"crypto/sha256"
	"errors"
	"fmt"
	"math/bits"
	"math/rand/v2"
	"slices"
	"strings"
	"time"

	"simulacrum/db/storage"
	"simulacrum/db/storage/crypt"
	"simulacrum/sim/env"
)

const (
	// encryptionKnob is the only knob that must not change between two starts of a store.
	encryptionKnob = "storage.encryption"
	// maxForcedOneIn keeps the ordinary path common in most stores where a rare one is forced.
	maxForcedOneIn = 8
)

// smallTreeKnobs returns sizes with which the few keys of the test fill several levels.
func smallTreeKnobs() map[string]int64 {
	return map[string]int64{"storage.memtable": 8 << 10, "storage.table": 4 << 10, "storage.level.base": 8 << 10, "storage.level.factor": 2}
}

// drawKnob returns a value for any knob of the engine, so a new knob needs no code here.
func drawKnob(rng *rand.Rand, k *env.Knob) int64 {
	small, shapesTree := smallTreeKnobs()[k.Name]
	isFeature := k.Default == 0
	switch {
	case shapesTree && rng.IntN(8) > 0:
		return small
	case isFeature && rng.IntN(3) > 0, !isFeature && rng.IntN(3) == 0:
		return k.Default
	case k.Min == 0 && k.Max == 1:
		return 1 - k.Default
	case rng.IntN(8) == 0:
		return []int64{k.Min, k.Max}[rng.IntN(2)]
	case k.Time:
		// An engine stays open for tens of milliseconds. Periodic work must happen within that
		// time, even if the knob's minimum is longer.
		return int64(time.Millisecond) << rng.IntN(6)
	}
	width := k.Max - k.Min
	return k.Min + rng.Int64N(width+1)>>rng.IntN(bits.Len64(uint64(width)))
}

// storeEnv is the environment of one store in one incarnation. It supplies drawn knobs and forced
// paths, which do not affect the node's own store.
type storeEnv struct {
	failingEnv
	rng    *rand.Rand
	knobs  map[string]int64
	forced []env.Probe
	tasks  []env.Task
	// forcedOneIn is the inverse of the rate at which the forced paths are taken.
	forcedOneIn int

	onProbe func(env.Probe)
	onFatal func(error) // need not return
}

// Probe reports a probe to the test, and then to the simulator.
func (e *storeEnv) Probe(p env.Probe) {
	e.onProbe(p)
	e.Env.Probe(p)
}

// Fatal ends the process. The exit is a violation unless the test has caused it.
func (e *storeEnv) Fatal(reason error) {
	e.onFatal(reason)
	e.Env.Fatal(reason)
}

// Knob returns the scenario's value of k if it has one, and otherwise the drawn value.
func (e *storeEnv) Knob(k *env.Knob) int64 {
	drawn := *k
	if value, ok := e.knobs[k.Name]; ok {
		drawn.Default = value
	}
	return e.Env.Knob(&drawn)
}

// Go starts a task, and records it for cancelTasks.
func (e *storeEnv) Go(label string, fn func(env.Task)) env.Task {
	task := e.Env.Go(label, fn)
	e.tasks = append(e.tasks, task)
	return task
}

// cancelTasks ends the tasks that outlive a closed engine, such as the key rotation.
func (e *storeEnv) cancelTasks() {
	for _, task := range e.tasks {
		task.Cancel(env.ErrCanceled)
	}
}

// Buggify reports whether the test or a fault forces a rare path. It implements env.Hooks with
// the three methods below.
func (e *storeEnv) Buggify(path env.Probe) bool {
	if slices.Contains(e.forced, path) && e.rng.IntN(e.forcedOneIn) == 0 {
		e.Probe(path)
		return true
	}
	return env.Buggify(e.Env, path)
}

func (e *storeEnv) SetRange(id int64) int64                 { return env.SetRange(e.Env, id) }
func (e *storeEnv) Intercepts(kind env.Probe) bool          { return env.Intercepts(e.Env, kind) }
func (e *storeEnv) Postpone(kind env.Probe, deliver func()) { env.Postpone(e.Env, kind, deliver) }

// String lists the knobs that differ from their defaults, and the forced paths.
func (e *storeEnv) String() string {
	var parts []string
	for _, k := range storage.Knobs() {
		if value := e.Knob(k); value != k.Default {
			parts = append(parts, fmt.Sprintf("%s = %d", k.Name, value))
		}
	}
	for _, path := range e.forced {
		parts = append(parts, string(path))
	}
	return strings.Join(parts, ", ")
}

// testStore is what stays the same, or must be remembered, when a store is opened again.
type testStore struct {
	root      string // the directory with all its files
	options   storage.Options
	knobs     map[string]int64
	storeKeys []crypt.Key // those that may seal the data keys, newest first
}

// drawKeyLength returns a function for Options.Prefix or Options.Stem. It is nil, or groups one key or ten.
func (x *Engine) drawKeyLength() func(key []byte) int {
	length := 2 + x.rng.IntN(3)
	if length == 2 {
		return nil
	}
	return func(key []byte) int { return min(length, len(key)) }
}

// newStore draws the options that are part of a store's format, and empties the model.
func (x *Engine) newStore() {
	x.stores++
	x.store = testStore{root: fmt.Sprint("engine-test-", x.stores), knobs: map[string]int64{}}
	x.store.options.Prefix = x.drawKeyLength()
	x.store.options.Owner = storage.Owner{Cluster: 1 + x.rng.Uint64N(3), Node: 1 + x.rng.Uint64N(3)}
	x.mounted = nil
	x.dropped += len(x.possible)
	x.possible = []*contents{{}}
}

// drawOptions draws all that an operator may change between two starts. So recovery and compaction
// also read files that were written with other settings.
func (x *Engine) drawOptions() {
	for _, k := range storage.Knobs() {
		if _, drawn := x.store.knobs[k.Name]; !drawn || k.Name != encryptionKnob {
			x.store.knobs[k.Name] = drawKnob(x.rng, k)
		}
	}
	x.storeEnv.forced = nil
	x.storeEnv.forcedOneIn = 1 + x.rng.IntN(maxForcedOneIn)
	for _, path := range storage.HookProbes() {
		if strings.HasPrefix(string(path), env.BuggifyPrefix) && x.rng.IntN(8) == 0 {
			x.storeEnv.forced = append(x.storeEnv.forced, path)
		}
	}
	x.store.options.Stem = x.drawKeyLength()
	x.store.options.NoCompaction = x.rng.IntN(16) == 0
	// The limit belongs to the machine, and an engine without one would inherit the previous engine's.
	if cache, ok := x.env.FS().(interface{ LimitPageCache(bytes int64) }); ok {
		cache.LimitPageCache(0)
	}
}

// prepareOpen draws the options of the next start. At the first start of a store in this
// incarnation, it also sets x.mounted and x.dir.
func (x *Engine) prepareOpen() error {
	if x.mounted != nil {
		x.drawOptions()
		return nil
	}
	x.fs = &failingFS{FS: x.env.FS()}
	x.storeEnv = &storeEnv{failingEnv: failingEnv{x.env, x.fs}, rng: x.rng, knobs: x.store.knobs, onProbe: x.maybeFailWrite, onFatal: x.restartIfInjected}
	x.drawOptions()
	if storage.EncryptionRequired(x.storeEnv) {
		return x.mountEncrypted()
	}
	x.mounted, x.dir = x.storeEnv, x.store.root
	return nil
}

// mountEncrypted opens the store's keyring as a node does, often with a new store key.
func (x *Engine) mountEncrypted() (err error) {
	// storage.Encrypt covers a whole file system, which must not include the node's own files.
	x.fs.FS, err = newSubdirFS(x.env.FS(), x.store.root)
	if err != nil {
		return err
	}
	if len(x.store.storeKeys) == 0 || x.rng.IntN(2) == 0 {
		x.log("use a new store key")
		x.store.storeKeys = slices.Insert(x.store.storeKeys, 0, x.drawStoreKey())
	}
	x.mounted, err = storage.Encrypt(x.storeEnv, x.store.storeKeys)
	if err != nil {
		return err
	}
	x.store.storeKeys = x.store.storeKeys[:1] // the operator may now destroy the old keys
	x.dir = "data"
	return nil
}

func (x *Engine) drawStoreKey() crypt.Key { return sha256.Sum256(fmt.Append(nil, x.rng.Uint64())) }

// openWithoutKey checks that the closed, encrypted store refuses a wrong store key, and none.
func (x *Engine) openWithoutKey() {
	x.log("open without the store key")
	_, err := storage.Encrypt(x.storeEnv, []crypt.Key{x.drawStoreKey()})
	if !errors.Is(err, crypt.ErrWrongKey) {
		x.fail("opening the store with another key returned %v, want %v", err, crypt.ErrWrongKey)
	}
	_, err = storage.Open(x.task, x.storeEnv, x.dir, x.store.options)
	if !errors.Is(err, storage.ErrKeyRequired) {
		x.fail("opening the store without a key returned %v, want %v", err, storage.ErrKeyRequired)
	}
}
