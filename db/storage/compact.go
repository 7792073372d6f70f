package storage

import (
	"errors"
	"fmt"
	"slices"

	"simulacrum/sim/env"
)

// runFlush is the flush task: memtables that are full become tables of level 0,
// oldest first.
func (e *Engine) runFlush(t env.Task) {
	for {
		if len(e.state.mems) > 1 {
			if err := e.flushOldest(t); err != nil {
				e.env.Fatal(err)
			}
			e.lookForCompactions()
			e.announce()
			continue
		}
		if e.closing {
			break
		}
		if err := t.Park("storage: nothing to flush", -1); err != nil {
			e.env.Fatal(fmt.Errorf("storage: flush task: %w", err))
		}
	}
	e.flusher = nil
	e.announce()
}

// flushOldest writes the oldest memtable. The order is what makes a crash harmless:
// the table and its directory entry are durable before the manifest names it, and
// the manifest is durable before the log that held the same commits is removed.
func (e *Engine) flushOldest(t env.Task) error {
	m := e.state.mems[len(e.state.mems)-1]
	metas, err := e.writeTables(t, mergeJob{mems: []*memtable{m}})
	if err != nil {
		return err
	}
	ed := &edit{seq: m.lastSeq, added: m.placed(metas)}
	e.env.Probe(ProbeTableWritten)
	err = e.switchTo(t, ed, func() error {
		mems := e.state.mems[:len(e.state.mems)-1]
		levels, err := e.addFlushed(m, metas)
		if err == nil {
			e.install(&state{mems: slices.Clone(mems), levels: levels})
		}
		return err
	})
	if err != nil {
		return err
	}
	if err := e.advanceMarker(m.lastSeq); err != nil {
		return err
	}
	e.removeOldLogs()
	e.wal.setDurable(m.lastSeq)
	return nil
}

// switchTo makes an edit durable and then, in the same turn, the state follow it.
func (e *Engine) switchTo(t env.Task, ed *edit, install func() error) error {
	if len(ed.added) > 0 {
		if err := e.syncDir(e.dir); err != nil {
			return fmt.Errorf("storage: sync %s: %w", e.dir, err)
		}
	}
	t.Yield("storage: tables written, before manifest")
	if err := e.manifestTurn.Acquire(t, "storage: manifest", -1); err != nil {
		return err
	}
	defer e.manifestTurn.Release()
	l := &e.manifest.l
	ed.log = l.log
	if ed.seq > l.seq {
		// A flush: what follows it is in the next memtable, and so in its log.
		ed.log = e.state.mems[len(e.state.mems)-2].log
	}
	ed.seq = max(ed.seq, l.seq)
	if err := e.logEdit(ed); err != nil {
		return err
	}
	e.env.Probe(ProbeManifestSynced)
	return install()
}

// Flush writes everything committed so far to tables and waits for it.
func (e *Engine) Flush(t env.Task) error {
	if !e.mem.empty() {
		e.rotate()
	}
	upTo := e.mem
	return e.await(t, func() bool { return e.state.mems[len(e.state.mems)-1] == upTo || upTo.refs == 0 })
}

// Compact flushes, merges all tables into the last level if the disk has room for that, and
// waits for it.
func (e *Engine) Compact(t env.Task) error {
	if err := e.Flush(t); err != nil {
		return err
	}
	e.wantAll = true
	e.lookForCompactions()
	return e.await(t, func() bool { return !e.wantAll })
}

// Reclaim starts the compactions that free the space of deleted data. Otherwise deletions wait
// in the memtable and in level 0 until enough is written, which may be never.
func (e *Engine) Reclaim() {
	if !e.mem.empty() {
		e.rotate()
	}
	e.reclaims, e.draining = true, true
	e.trial.allowed = true
	e.lookForCompactions()
}

// lookForCompactions wakes the compaction task, unless it has ended with the engine.
func (e *Engine) lookForCompactions() {
	if e.compactor != nil {
		e.compactor.Wake()
	}
}

// runCompaction is the compaction task. It runs one job at a time, and parks if none can run.
func (e *Engine) runCompaction(t env.Task) {
	for !e.closing {
		e.spaceNeeded = 0
		job, ok := e.pick()
		if ok && !e.fits(job) {
			ok = e.beginTrial()
		}
		if !ok {
			e.wantAll, e.compacting = false, false
			e.endStall()
			e.announce()
			if err := t.Park("storage: nothing to compact", -1); err != nil {
				e.env.Fatal(fmt.Errorf("storage: compaction task: %w", err))
			}
			continue
		}
		e.compacting = true
		err := e.compact(t, job)
		e.trial.end(err)
		if err != nil && !errors.Is(err, errNoSpace) && !IsDamage(err) {
			e.env.Fatal(err)
		}
		e.endStall()
	}
	e.compactor = nil
	e.announce()
}

func (e *Engine) compact(t env.Task, job mergeJob) error {
	if job.move {
		return e.moveTable(t, job.inputs[0], job.output)
	}
	e.stats.Compactions++
	e.skipUntouched(&job)
	metas, err := e.writeTables(t, job)
	if err != nil {
		return err
	}
	ed := &edit{}
	for _, in := range job.inputs {
		ed.removed = append(ed.removed, placedTable{in.level, tableMeta{num: in.num}})
	}
	for _, meta := range metas {
		ed.added = append(ed.added, placedTable{job.output, meta})
	}
	e.env.Probe(ProbeCompacted)
	return e.switchTo(t, ed, func() error {
		levels := e.state.levels
		for _, in := range job.inputs {
			in.gone = true
		}
		for n := job.inputs[0].level; n <= job.output; n++ {
			levels[n] = slices.DeleteFunc(slices.Clone(levels[n]), func(t *table) bool { return t.gone })
		}
		levels, err := e.addTables(levels, job.output, metas)
		if err == nil {
			e.install(&state{mems: e.state.mems, levels: levels})
		}
		return err
	})
}

// moveTable puts a table into a deeper level, in which it overlaps nothing, without rewriting it.
func (e *Engine) moveTable(t env.Task, in placedInput, level int) error {
	ed := &edit{
		removed: []placedTable{{in.level, tableMeta{num: in.num}}},
		added:   []placedTable{{level, in.tableMeta}},
	}
	return e.switchTo(t, ed, func() error {
		levels := e.state.levels
		levels[in.level] = slices.DeleteFunc(slices.Clone(levels[in.level]), func(t *table) bool { return t == in.table })
		levels[level] = slices.Insert(slices.Clone(levels[level]), findTable(levels[level], in.lo), in.table)
		e.install(&state{mems: e.state.mems, levels: levels})
		return nil
	})
}

// pick chooses the next compaction.
func (e *Engine) pick() (mergeJob, bool) {
	s := e.state
	if e.limits.scrub > 0 {
		if len(e.Damaged()) > 0 {
			return mergeJob{}, false // Discard wakes the task
		}
		if job, ok := e.pickRewrite(); ok {
			return job, true
		}
	}
	if e.wantAll {
		var job mergeJob
		for n, tables := range s.levels {
			job.add(n, tables)
		}
		job.output = numLevels - 1
		e.wantAll = len(job.inputs) > len(s.levels[job.output])
		if e.wantAll {
			return job, true
		}
	}
	if e.opts.NoCompaction {
		return mergeJob{}, false
	}
	if e.limits.tiered {
		return e.pickTiered()
	}
	return e.pickLeveled()
}

// pickLeveled chooses a level 0 with too many tables, then the upper of the levels that are too
// large, then tables that hold mostly deletions, which would otherwise keep what they delete on
// the disk for as long as nothing pushes them down.
func (e *Engine) pickLeveled() (mergeJob, bool) {
	s := e.state
	if len(s.levels[0]) >= e.limits.level0 {
		// A load in key order flushes disjoint tables, which need no merge. Only the oldest may
		// leave, because Front relies on level 0 being newer than all below it.
		oldest := s.levels[0][len(s.levels[0])-1]
		if job := pickMove(s, 0, oldest); job.move && len(overlapping(0, s.levels[0], oldest.lo, oldest.hi)) == 1 {
			return job, true
		}
		return pickInto(s, 0, s.levels[0]), true
	}
	if e.reclaims {
		if job, ok := e.pickDeletions(); ok {
			return job, true
		}
		e.reclaims = len(s.mems) > 1 // they may be on their way
	}
	limit := e.limits.levelBase
	for n := 1; n < numLevels-1; n++ {
		if totalSize(s.levels[n]) > limit {
			return pickMove(s, n, e.nextInTurn(n)), true
		}
		limit = min(limit*e.limits.levelGrow, 1<<50)
	}
	for n := 1; n < numLevels-1; n++ {
		for _, t := range s.levels[n] {
			if t.rangeDels == 0 && t.deletes*2 < t.entries || !e.unpinned(t.maxSeq) {
				continue
			}
			return pickInto(s, n, []*table{t}), true
		}
	}
	return mergeJob{}, false
}

func totalSize(tables []*table) int64 {
	var size int64
	for _, t := range tables {
		size += t.size
	}
	return size
}

// unpinned reports that no snapshot stands below seq.
func (e *Engine) unpinned(seq uint64) bool {
	first := e.snapshots.next
	return first == &e.snapshots || first.seq >= seq
}

// nextInTurn goes round the tables of a level, so that all its keys get their turn.
func (e *Engine) nextInTurn(level int) *table {
	tables := e.state.levels[level]
	t := tables[0]
	if i := findTable(tables, e.cursors[level]); i < len(tables) {
		t = tables[i]
	}
	e.cursors[level] = t.hi
	return t
}

func (j *mergeJob) add(level int, tables []*table) {
	for _, t := range tables {
		j.inputs = append(j.inputs, placedInput{level, t})
	}
}

// pickMove returns the job that takes one table of level n to the next. It is a move if the table
// overlaps nothing there, and has no deletions that a merge could drop.
func pickMove(s *state, n int, t *table) mergeJob {
	job := pickInto(s, n, []*table{t})
	job.move = len(job.inputs) == 1 && t.deletes == 0 && t.rangeDels == 0
	return job
}

// pickInto merges tables of level n with all of the next that they overlap.
func pickInto(s *state, n int, tables []*table) mergeJob {
	job := mergeJob{output: n + 1}
	job.add(n, tables)
	lo, hi := tables[0].lo, tables[0].hi
	for _, t := range tables {
		if string(t.lo) < string(lo) {
			lo = t.lo
		}
		if string(t.hi) > string(hi) {
			hi = t.hi
		}
	}
	job.add(n+1, overlapping(n+1, s.levels[n+1], lo, hi))
	return job
}
