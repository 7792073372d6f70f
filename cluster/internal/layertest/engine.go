package layertest

import (
	"bytes"
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
	"time"

	"simulacrum/db/storage"
	"simulacrum/internal/base/swarm"
	"simulacrum/sim/env"
)

const (
	engineKeys    = 120
	callsPerRound = 40
	maxViews      = 6
)

// contents has the value of each key by its number, or nil.
type contents [engineKeys][]byte

// engineKey returns "k" and n in three digits. It avoids fmt, because each read needs many keys.
func engineKey(n int) []byte {
	return []byte{'k', '0' + byte(n/100), '0' + byte(n/10%10), '0' + byte(n%10)}
}

// Engine tests the storage engine against an array. The zero value is ready to use.
type Engine struct {
	Swarm *swarm.Choices // may be nil
	Host  Host           // if nil, no write or sync fails
	callLog
	// possible are the contents after each commit, from the last durable one on. dropped counts
	// those before it.
	possible []*contents
	dropped  int
	values   int // counts the values, so that they differ

	task   env.Task
	rng    *rand.Rand
	env    env.Env // the incarnation that has opened engine
	fs     *failingFS
	engine *storage.Engine
	views  []view
	stores int // counts the stores, each of which has its own directory

	store    testStore
	storeEnv *storeEnv
	mounted  env.Env // storeEnv, with encryption if the store has it; nil before prepareOpen
	dir      string  // of the engine, in mounted

	writeErrors writeErrors

	// These shape the batches of one round.
	firstKey, keyCount int
	deleteRangeOneIn   int
	sizeClasses        int
}

// view is an open snapshot or iterator, which must keep showing the same contents.
type view struct{ check, close func() }

// Round implements Test. The first round of an incarnation recovers the store.
func (x *Engine) Round(t env.Task, e env.Env, rng *rand.Rand) (calls int, err error) {
	x.task, x.rng = t, rng
	if x.stores == 0 {
		x.newStore()
	}
	if x.env != e {
		x.env, x.views, x.mounted = e, nil, nil
		x.drawWriteErrors()
		x.open()
	}
	x.Swarm.BeginRound()
	size := x.Swarm.Source("sizes", rng.IntN)
	x.keyCount, x.deleteRangeOneIn = engineKeys>>size(4), 6<<size(4)
	x.sizeClasses = 5 + size(8)
	x.firstKey = x.rng.IntN(engineKeys - x.keyCount + 1)
	mix := drawMix(x.Swarm.Source("calls", rng.IntN), []action{
		{40, x.commit}, {3, x.ingest}, {8, x.sync}, {12, x.pause}, {4, x.flush}, {2, x.compact}, {1, x.reclaim},
		{4, x.openSnapshot}, {2, x.openIterator}, {4, x.closeView}, {16, x.read}, {2, x.scanFailingDisk},
	})
	smallDisk := x.err == nil && rng.IntN(6) == 0
	if smallDisk {
		x.shrinkDisk()
	}
	for ; calls < callsPerRound && x.err == nil; calls++ {
		mix[rng.IntN(len(mix))]()
	}
	if x.err == nil && smallDisk {
		x.restoreDisk()
	}
	x.writeErrors.endRound()
	if x.err == nil && rng.IntN(12) == 0 {
		x.reopen()
	}
	if x.err != nil {
		return calls, fmt.Errorf("%w\nwith these settings: %s", x.err, x.storeEnv)
	}
	return calls, nil
}

func (x *Engine) current() *contents { return x.possible[len(x.possible)-1] }

// open opens the store with new options. It checks that the store has the contents after some
// commit, and all that were durable.
func (x *Engine) open() {
	x.log("open")
	err := x.prepareOpen()
	if !x.succeeded(err) {
		return
	}
	noteInput(x.env, x.store.options)
	x.engine, err = storage.Open(x.task, x.mounted, x.dir, x.store.options)
	if !x.succeeded(err) {
		return
	}
	got := x.scanAll(x.engine, x.current())
	if !slices.ContainsFunc(x.possible, func(c *contents) bool { return got.difference(c) == "" }) {
		x.fail("the store has recovered neither its last durable commit nor one of the %d later ones: %s", len(x.possible)-1, got.difference(x.possible[0]))
	}
	x.dropped, x.possible = x.dropped+len(x.possible), []*contents{got}
}

// reopen closes the store, checks that it refuses strangers, and opens it or a new one. In an old store
// every key overlaps some table, which hides the shortcuts for empty levels and spans.
func (x *Engine) reopen() {
	for len(x.views) > 0 {
		x.closeView()
	}
	x.close()
	x.writeErrors.disarm() // the refusals below must have their own reasons
	if x.err != nil {
		return
	}
	if storage.EncryptionRequired(x.storeEnv) {
		x.openWithoutKey()
	}
	if storage.WatermarkEnabled(x.storeEnv) {
		x.openAsStranger()
	}
	if x.rng.IntN(3) > 0 {
		x.log("start an empty store")
		x.storeEnv.cancelTasks()
		x.newStore()
	}
	x.open()
}

// openAsStranger checks that the closed store refuses another node, and a node of another cluster.
func (x *Engine) openAsStranger() {
	options := x.store.options
	if x.rng.IntN(2) == 0 {
		options.Owner.Node++
	} else {
		options.Owner.Cluster++
	}
	x.log("open as %+v", options.Owner)
	_, err := storage.Open(x.task, x.mounted, x.dir, options)
	if err == nil || !strings.Contains(err.Error(), "the file belongs to") {
		x.fail("opening the store of %+v as %+v returned %v, want a refusal that names the owner", x.store.options.Owner, options.Owner, err)
	}
}

// acknowledgement returns a function that records the commits so far as durable.
func (x *Engine) acknowledgement() func() {
	position := x.dropped + len(x.possible) - 1
	return func() {
		if position > x.dropped {
			x.possible, x.dropped = x.possible[position-x.dropped:], position
		}
	}
}

func (x *Engine) makeDurable(name string, call func(env.Task) error) {
	if x.log("%s", name); x.succeeded(call(x.task)) {
		x.acknowledgement()()
	}
}

func (x *Engine) flush()   { x.makeDurable("flush", x.engine.Flush) }
func (x *Engine) compact() { x.makeDurable("compact", x.engine.Compact) }

func (x *Engine) reclaim() {
	x.log("reclaim")
	x.engine.Reclaim()
}

// sync requests a sync, and does not wait for it.
func (x *Engine) sync() {
	if x.log("sync"); x.rng.IntN(2) == 0 {
		x.engine.Commit(&storage.Batch{}, true, x.acknowledgement())
	} else {
		x.engine.OnDurable(x.engine.Seq(), x.acknowledgement())
	}
}

// pause lets the engine's own tasks run.
func (x *Engine) pause() { x.succeeded(x.task.Sleep(time.Microsecond << x.rng.IntN(12))) }

// drawKey returns a key of this round. Rounds with few keys write tables that do not overlap.
func (x *Engine) drawKey() int { return x.firstKey + x.rng.IntN(x.keyCount) }

// drawSpan returns the numbers of the bounds of a span, whose width is drawn on a logarithmic scale.
func (x *Engine) drawSpan() (lo, hi int) {
	middle, reach := x.drawKey(), x.rng.IntN(1<<x.rng.IntN(8))
	return max(0, middle-reach), min(engineKeys, middle+reach+1)
}

// put adds a value to a batch and to its contents. Sizes range from empty to more than a memtable.
func (x *Engine) put(b *storage.Batch, c *contents, key int) {
	x.values++
	// Only some values are padded with zeros, because a lost sector reads as zeros too.
	padding := []byte{byte(x.values % 8)}
	c[key] = bytes.Repeat(padding, x.rng.IntN(8<<x.rng.IntN(x.sizeClasses)))
	copy(c[key], fmt.Sprint(x.values))
	b.Put(engineKey(key), c[key])
}

// drawBatch returns a batch, and the contents after it.
func (x *Engine) drawBatch() (*storage.Batch, *contents) {
	b, next, text := x.engine.NewBatch(), *x.current(), "batch"
	for range 1 + x.rng.IntN(6) {
		switch key := x.drawKey(); {
		case x.rng.IntN(x.deleteRangeOneIn) == 0:
			lo, hi := x.drawSpan()
			b.DeleteRange(engineKey(lo), engineKey(hi))
			clear(next[lo:hi])
			text += fmt.Sprintf(", delete [%d, %d)", lo, hi)
		case x.rng.IntN(8) == 0:
			b.Delete(engineKey(key))
			next[key], text = nil, fmt.Sprint(text, ", delete ", key)
		default:
			x.put(b, &next, key)
			text += fmt.Sprintf(", put %d = %d", key, x.values)
		}
	}
	x.log("%s", text)
	return b, &next
}

func (x *Engine) commit() {
	b, next := x.drawBatch()
	if x.rng.IntN(8) == 0 {
		x.checkReader("an overlay", x.engine.NewOverlay(b), next)
	}
	x.apply(b, next)
}

func (x *Engine) apply(b *storage.Batch, next *contents) {
	if x.possible = append(x.possible, next); x.rng.IntN(4) == 0 {
		x.engine.Commit(b, true, x.acknowledgement())
	} else {
		x.engine.Commit(b, false, nil)
	}
}

// ingest commits a batch with a staged table, as a Raft snapshot does, or abandons the table.
func (x *Engine) ingest() {
	b, next := x.drawBatch()
	stage := x.engine.NewStage()
	defer stage.Drop()
	lo, hi := x.drawSpan()
	x.log("stage keys of [%d, %d), with values from %d", lo, hi, x.values+1)
	for key := lo; key < hi; {
		var part storage.Batch
		for end := min(hi, key+1+x.rng.IntN(30)); key < end; key += 1 + x.rng.IntN(2) {
			x.put(&part, next, key)
		}
		x.succeeded(stage.Add(x.task, part.Repr()))
	}
	if x.rng.IntN(4) == 0 {
		x.log("abandon the batch and the stage")
		return
	}
	stage.Finish()
	b.Attach(stage)
	x.apply(b, next)
}
