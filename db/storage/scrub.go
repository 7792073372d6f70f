package storage

import (
	"bytes"
	"errors"
	"slices"
	"time"

	"simulacrum/sim/env"
)

// With storage.scrub.interval set, a damaged data block does not end the process:
//
//	scrubber, read or compaction ──► Damaged ──► the owner restores the keys elsewhere ──► Discard
//	                                    │                                                     │
//	              reads of the block fail; compaction pauses            compaction drops the block
//
// Without it the same reads return plain errors, and a compaction that meets one is fatal.

// Rare points of the scrubber.
const (
	ProbeDamageFound     env.Probe = "storage: damaged block found"
	ProbeDamageDiscarded env.Probe = "storage: damaged block discarded"
)

const (
	// scrubRate is the number of bytes per second that the scrubber reads.
	scrubRate = 16 << 20
	// scrubChunk is the number of bytes that it reads between two pauses.
	scrubChunk = 64 << 10
	// rereads is how often a failed read is repeated before the block counts as damaged.
	rereads = 8
	// discardPoll is how often Discard checks whether older snapshots are closed.
	discardPoll = 50 * time.Millisecond
)

// Damage is a data block that cannot be read, on a device that otherwise works. It is the error of
// every read that needs the block.
type Damage struct {
	Lo, Hi []byte // all keys of the block lie in [Lo, Hi)
	Err    error

	table     *table
	block     int
	discarded bool
}

// Error implements error.
func (d *Damage) Error() string { return d.Err.Error() }

// Unwrap returns the error of the read.
func (d *Damage) Unwrap() error { return d.Err }

// Resolved reports whether the block was discarded, or its table has left the store.
func (d *Damage) Resolved() bool { return d.discarded || d.table.gone }

// IsDamage reports whether err comes from a block that Damaged lists or has listed. The caller can
// fail its own operation and continue, because the rest of the store is intact.
func IsDamage(err error) bool {
	var d *Damage
	return errors.As(err, &d)
}

// Damaged returns the damaged blocks that are not resolved, in the order of their discovery.
func (e *Engine) Damaged() []*Damage {
	var all []*Damage
	for _, d := range e.damage {
		if !d.Resolved() {
			all = append(all, d)
		}
	}
	return all
}

// Discard deletes all keys in [d.Lo, d.Hi), applies keep in the same commit, and lets compaction
// drop the block. The caller must have no further use for the other keys in that span.
func (e *Engine) Discard(t env.Task, d *Damage, keep *Batch) error {
	var b Batch
	b.DeleteRange(d.Lo, d.Hi)
	if err := b.AppendRepr(keep.Repr()); err != nil {
		return err
	}
	// Without the block, older versions of its keys would reappear. So the deletion must be
	// durable first, and visible to every snapshot.
	deleted := e.seq + 1
	if err := e.CommitDurably(t, &b, "storage: discard"); err != nil {
		return err
	}
	for !e.unpinned(deleted) {
		if err := t.Sleep(discardPoll); err != nil {
			return err
		}
	}
	d.discarded, d.table.rewrite = true, true
	e.env.Probe(ProbeDamageDiscarded)
	e.lookForCompactions()
	return nil
}

// damageAt returns the known damage of data block i, or nil.
func (t *table) damageAt(i int) *Damage {
	for _, d := range t.e.damage {
		if d.table == t && d.block == i {
			return d
		}
	}
	return nil
}

// isDiscarded reports whether compaction must skip data block i.
func (t *table) isDiscarded(i int) bool {
	d := t.damageAt(i)
	return d != nil && d.discarded
}

// retryBlock handles a failed read of data block i. It returns nil if another attempt has read the
// block into k, and a *Damage if the fault is in this block and not in the whole device.
func (t *table) retryBlock(i int, h handle, k *block, err error) error {
	e := t.e
	if e.limits.scrub == 0 || e.cache.aside {
		return err
	}
	if d := t.damageAt(i); d != nil {
		return d
	}
	for range rereads {
		if err = t.readBlock(h, k); err == nil {
			return nil
		}
	}
	if _, deviceErr := readFile(e.fs, e.path(currentName)); deviceErr != nil {
		return err
	}
	// The versions of one key may span two blocks, so the last key of the previous one is included.
	d := &Damage{Lo: t.lo, Hi: append(bytes.Clone(t.index.at(i).key), 0), Err: err, table: t, block: i}
	if i > 0 {
		d.Lo = bytes.Clone(t.index.at(i - 1).key)
	}
	e.damage = append(slices.DeleteFunc(e.damage, func(o *Damage) bool { return o.table.refs == 0 }), d)
	e.env.Log("%v; the keys in [%q, %q) are lost here", err, d.Lo, d.Hi)
	e.env.Probe(ProbeDamageFound)
	return d
}

// loadWithRetries reads the metadata of a table. With the scrubber, it repeats a read that fails.
func (t *table) loadWithRetries() error {
	err := t.load()
	for n := 0; err != nil && t.e.limits.scrub > 0 && n < rereads; n++ {
		t.held = 0
		err = t.load()
	}
	return err
}

// pickRewrite returns the job that replaces a table with discarded blocks or damaged metadata.
func (e *Engine) pickRewrite() (mergeJob, bool) {
	s := e.state
	for n, tables := range s.levels {
		i := slices.IndexFunc(tables, func(t *table) bool { return t.rewrite })
		switch {
		case i < 0:
		case n == 0:
			return pickInto(s, 0, tables), true
		default:
			job := mergeJob{output: n}
			job.add(n, tables[i:i+1])
			return job, true
		}
	}
	return mergeJob{}, false
}

// runScrubber verifies all tables, pauses, and starts again. It holds no references, so it never
// keeps an obsolete table on the disk.
func (e *Engine) runScrubber(t env.Task) {
	for t.Sleep(e.limits.scrub) == nil && !e.closing {
		for _, tb := range slices.Concat(e.state.levels[:]...) {
			if e.scrubTable(t, tb) != nil {
				return
			}
		}
	}
}

// scrubTable reads a table from the file, bypassing the block cache. It returns an error only if
// the task was cancelled.
func (e *Engine) scrubTable(t env.Task, tb *table) error {
	if tb.gone || e.closing {
		return nil
	}
	// The index, filter and range deletions are in memory, so a rewrite repairs them without loss.
	if err := (&table{tableMeta: tb.tableMeta, name: tb.name, f: tb.f, e: e}).loadWithRetries(); err != nil && !tb.rewrite {
		e.env.Log("%v; the table will be rewritten", err)
		tb.rewrite = true
		e.lookForCompactions()
	}
	var k block
	var unpaced int64
	for i := 0; tb.index != nil && i < tb.index.count && !tb.gone && !e.closing; i++ {
		h, err := tb.blockHandle(i)
		if err == nil {
			if err = tb.readBlock(h, &k); err != nil {
				err = tb.retryBlock(i, h, &k, err)
			}
		}
		if err != nil && !IsDamage(err) {
			e.env.Fatal(err)
		}
		e.stats.ScrubbedBytes += int64(h.size)
		if unpaced += int64(h.size); unpaced >= scrubChunk || i == tb.index.count-1 {
			if err := t.Sleep(time.Duration(unpaced * int64(time.Second) / scrubRate)); err != nil {
				return err
			}
			unpaced = 0
		}
	}
	return nil
}
