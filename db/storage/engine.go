package storage

import (
	"errors"
	"fmt"
	"math/rand/v2"
	"strings"

	"simulacrum/db/rules"
	"simulacrum/sim/env"

	"github.com/cockroachdb/pebble/v2/vfs"
)

// Options changes how an engine works. The zero value is the ordinary one.
type Options struct {
	// NoCompaction leaves tables where flushes put them, for tests and tools that
	// compact by hand.
	NoCompaction bool
	// Stem is how many of a key's bytes it has in common with those that are written
	// and read in turn with it, as the versions of one value or the entries of one log.
	// Whatever it says, keys are found; if it is right, they are found without a search.
	// Nil: all.
	Stem func(key []byte) int
	// Prefix returns the length of the part of a key that Bloom filters hash. With it, filters
	// also serve Front, and every key in a span passed to Front must have the prefix of the span's
	// start. The function is part of the table format: a store must not be opened with a
	// different one. If it is nil, filters hash whole keys and serve only Get.
	Prefix func(key []byte) int
	// Owner makes Open refuse the files of other nodes.
	Owner Owner
}

// Engine is one store, in one directory, of one incarnation of a process.
type Engine struct {
	env     env.Env
	fs      vfs.FS
	dir     string
	opts    Options
	limits  limits
	heights *rand.Rand // of memtable towers

	seq        uint64 // of the last commit
	mem        *memtable
	state      *state
	snapshots  Snapshot // ring, oldest first after it
	openIters  int
	cache      *blockCache
	codec      codec
	stats      Stats
	unrecorded Stats // takes the counts of reads under Aside

	spareWriters []*tableWriter // that have finished
	spareSources []*sourceSet   // of closed iterators
	noSources    sourceSet      // stays empty

	// Where front stands. It keeps them here to allocate nothing.
	frontMem   memIter
	frontTable tableIter

	wal          wal
	logs         []uint64 // log files that exist or will, oldest first
	manifest     manifest
	manifestTurn env.Semaphore
	nextFile     uint64
	marker       syncMarker
	watermark    watermarkFile
	switched     bool  // CURRENT may name a manifest that this engine wrote
	spaceNeeded  int64 // by the compaction that did not fit on the disk
	shortage     shortage
	trial        trial
	damage       []*Damage // in the order of discovery
	prefetches   bool
	boundaries   BoundaryFilter // may be nil

	flusher    env.Task
	compactor  env.Task
	cursors    [numLevels][]byte // where the next compaction of a level begins
	waiting    []env.Task        // for a flush or compaction to end
	closing    bool
	stopped    bool // its tasks have ended
	closed     bool
	wantAll    bool // Compact is waiting
	reclaims   bool // Reclaim was called, and deletions may remain in level 0
	draining   bool // tiered compaction follows the leveled rules until Reclaim is served
	compacting bool // the compaction task is working on a job
	stalled    bool // the log task is waiting for compaction
}

// Open opens the store in dir, or makes one. It replays the log into tables, so
// that what Open shows is durable. An error names the file, and says at which
// offset durable bytes are damaged (CorruptionError).
func Open(t env.Task, e env.Env, dir string, o Options) (*Engine, error) {
	s := &Engine{
		env: e, fs: e.FS(), dir: dir, opts: o, limits: readLimits(e),
		heights: e.Rand("memtable"), manifestTurn: env.Semaphore{Free: 1}, nextFile: 1,
	}
	if s.opts.Stem == nil {
		s.opts.Stem = func(key []byte) int { return len(key) }
	}
	s.snapshots.prev, s.snapshots.next = &s.snapshots, &s.snapshots
	s.cache = newBlockCache(s.limits.cache, e.Memory)
	s.wal.e = s
	s.prefetches = !limitPageCache(s.fs, s.limits.pageCache) || s.limits.pageCache > 0
	if err := s.recover(t); err != nil {
		s.abandon()
		return nil, err
	}
	s.wal.task = e.Go("storage: log", s.wal.run)
	s.flusher = e.Go("storage: flush", s.runFlush)
	s.compactor = e.Go("storage: compaction", s.runCompaction)
	if s.limits.scrub > 0 {
		e.Go("storage: scrubber", s.runScrubber)
	}
	return s, nil
}

// limitPageCache passes the limit to the file system below all wrappers, if that models a page
// cache, and reports whether it does. The simulated disk charges device time for reads that miss it.
func limitPageCache(fs vfs.FS, bytes int64) bool {
	for ; fs != nil; fs = fs.Unwrap() {
		if c, ok := fs.(interface{ LimitPageCache(bytes int64) }); ok {
			if bytes > 0 {
				c.LimitPageCache(bytes)
			}
			return true
		}
	}
	return false
}

func (e *Engine) path(name string) string { return e.fs.PathJoin(e.dir, name) }

// newFile takes the next file number.
func (e *Engine) newFile() uint64 {
	e.nextFile++
	return e.nextFile - 1
}

// NewBatch returns an empty batch.
func (e *Engine) NewBatch() *Batch { return &Batch{} }

// CommitDurably is Commit for a task that has to wait until b is durable. The label says for
// what, in traces. An error says that the wait was ended, and not what became of b.
func (e *Engine) CommitDurably(t env.Task, b *Batch, label string) error {
	var synced env.Promise[struct{}]
	e.Commit(b, true, func() { synced.Resolve(struct{}{}, nil) })
	_, err := synced.Wait(t, label, -1)
	return err
}

// Commit applies b, which every later read sees, and queues its record for the
// log. It never waits. When sync is true, done (may be nil) is called once the
// record and all before it are durable; otherwise at once. done must not wait. The
// batch is the caller's again when Commit returns.
//
// Commit of an empty batch with sync is a barrier: done is called when everything
// committed before is durable.
func (e *Engine) Commit(b *Batch, sync bool, done func()) {
	if e.closing {
		panic("storage: Commit after Close")
	}
	b.sealStage()
	if n := b.Len(); n > 0 {
		if b.Size() > maxRecord {
			panic(fmt.Sprintf("storage: batch of %d bytes", b.Size()))
		}
		if e.mem.used()+2*int64(b.Size()) > 1<<31 && !e.mem.empty() {
			e.rotate() // positions in a memtable have 32 bits
		}
		e.buggifyBoundary(b)
		base := e.seq + 1
		e.seq += uint64(n)
		e.stats.CommittedBytes += int64(b.Size())
		e.wal.append(b.data, base, e.seq)
		e.mem.apply(b.data, base, e.unread)
		e.env.Charge(env.ClassKey, int64(n))
		e.env.Charge(env.ClassByte, int64(b.Size()))
		e.account(e.mem)
		if b.stage != nil {
			e.showStaged(b.stage.t)
			b.stage.t, b.stage = nil, nil
			e.rotate()
		} else if e.mem.used() >= e.limits.memtable {
			e.rotate()
		} else if e.wal.off >= e.limits.logFile {
			e.nextLog()
		} else {
			e.buggifyCommit()
		}
	}
	if sync {
		e.wal.wait(e.seq, done, true)
	} else if done != nil {
		done()
	}
}

// unread reports that no reader stands at seq or later: what a later commit covers
// need not be kept for anyone.
func (e *Engine) unread(seq uint64) bool {
	return e.openIters == 0 && (e.snapshots.prev == &e.snapshots || e.snapshots.prev.seq < seq)
}

func (e *Engine) account(m *memtable) {
	if held := m.held(); held != m.accounted {
		e.env.Memory(held - m.accounted)
		m.accounted = held
	}
}

// rotate sets the memtable aside to be flushed and starts a new one, whose records
// begin a new log file.
func (e *Engine) rotate() {
	log := e.nextLog()
	full := e.mem
	e.mem = newMemtable(e.heights, e.opts.Stem, log, e.seq)
	e.mem.reserve(full)
	s := &state{mems: append([]*memtable{e.mem}, e.state.mems...), levels: e.state.levels}
	e.install(s)
	e.account(e.mem)
	if e.flusher != nil {
		e.flusher.Wake()
	}
}

// nextLog has the next records begin a log file, and returns its number. One that has no
// record yet does: it was not created, and nobody could remove it.
func (e *Engine) nextLog() uint64 {
	if e.wal.off > 0 {
		e.logs = append(e.logs, e.wal.rotate())
	}
	return e.wal.file
}

// Seq is the sequence number of the last commit: the number of operations ever
// committed.
func (e *Engine) Seq() uint64 { return e.seq }

// DurableSeq is the sequence number up to which everything survives a power loss.
func (e *Engine) DurableSeq() uint64 { return e.wal.durable }

// OnDurable calls fn once, later, when everything up to seq is durable. It asks
// for no sync: see Commit of an empty batch.
func (e *Engine) OnDurable(seq uint64, fn func()) { e.wal.wait(seq, fn, false) }

// Get implements Reader.
func (e *Engine) Get(k []byte) ([]byte, bool, error) { return e.get(nil, e.seq, k) }

// NewIter implements Reader.
func (e *Engine) NewIter(lo, hi []byte) *Iter { return e.newIter(e.state, nil, e.seq, lo, hi) }

// Front implements Reader.
func (e *Engine) Front(lo, hi []byte) (k, v []byte, ok bool, err error) {
	return e.front(nil, e.seq, lo, hi)
}

// get looks through the sources from newest to oldest, and stops at the first that
// knows the key: older ones only have older entries of it.
func (e *Engine) get(extra *memtable, seq uint64, k []byte) ([]byte, bool, error) {
	e.env.Charge(env.ClassKey, 1)
	e.readStats().PointReads++
	s, p := e.state, filterProbe{key: k}
	if extra != nil {
		if v, found, ok := getMem(extra, k, seq); found {
			return v, ok, nil
		}
	}
	for _, m := range s.mems {
		if m.above != nil {
			if v, found, ok, err := getTable(m.above, &p, seq); found || err != nil {
				return v, ok, err
			}
		}
		if v, found, ok := getMem(m, k, seq); found {
			return v, ok, nil
		}
	}
	for _, t := range s.levels[0] {
		if v, found, ok, err := getTable(t, &p, seq); found || err != nil {
			return v, ok, err
		}
	}
	for n := 1; n < numLevels; n++ {
		tables := s.levels[n]
		if i := findTable(tables, k); i < len(tables) {
			if v, found, ok, err := getTable(tables[i], &p, seq); found || err != nil {
				return v, ok, err
			}
		}
	}
	return nil, false, nil
}

// getMem looks for k in one source: found says that the source decides, ok that
// there is a value.
func getMem(m *memtable, k []byte, seq uint64) (v []byte, found, ok bool) {
	v, t, hit := m.get(k, seq)
	if hit && t.seq() > m.lastRangeDel {
		return decide(v, t, hit, 0)
	}
	return decide(v, t, hit, m.dels.cover(k, seq))
}

func getTable(tb *table, p *filterProbe, seq uint64) (v []byte, found, ok bool, err error) {
	k := p.key
	if !tb.contains(k) {
		return nil, false, false, nil
	}
	if !tb.mayContain(p) {
		deleted := tb.dels.cover(k, seq) > 0 // filters do not cover range deletions
		if deleted {
			tb.e.env.Probe(rules.DeletionDespiteFilter)
		}
		return nil, deleted, false, nil
	}
	tb.e.readStats().TableSearches++
	v, t, hit, err := tb.get(k, seq)
	if err != nil {
		return nil, false, false, err
	}
	v, found, ok = decide(v, t, hit, tb.dels.cover(k, seq))
	return v, found, ok, nil
}

func decide(v []byte, t trailer, hit bool, cover uint64) ([]byte, bool, bool) {
	if !hit {
		return nil, cover > 0, false
	}
	if t.kind() != kindPut || cover > t.seq() {
		return nil, true, false
	}
	return v, true, true
}

// Close flushes, ends the engine's tasks and closes its files. Iterators must have
// been closed before. The error is that of the wait, if the task was cancelled.
func (e *Engine) Close(t env.Task) error {
	if e.closed {
		return errors.New("storage: closed twice")
	}
	if !e.stopped {
		if err := e.Stop(t); err != nil {
			return err
		}
	}
	e.closed = true
	e.abandon()
	return nil
}

// Stop does the part of Close that waits: it flushes and ends the engine's tasks. The engine can
// still be read, and Close then returns without waiting.
func (e *Engine) Stop(t env.Task) error {
	if e.closing {
		return errors.New("storage: closed twice")
	}
	if err := e.Flush(t); err != nil {
		return err
	}
	if e.closing { // by another task, while this one flushed
		return errors.New("storage: closed twice")
	}
	e.closing, e.wal.finish = true, true
	for _, task := range []env.Task{e.flusher, e.compactor, e.wal.task} {
		task.Wake()
	}
	// The tasks wake whoever waits here as the last thing they do.
	if err := e.await(t, func() bool { return e.flusher == nil && e.compactor == nil && e.wal.task == nil }); err != nil {
		return err
	}
	e.stopped = true
	return nil
}

// Closed reports whether Close has finished. A closed engine cannot be read.
func (e *Engine) Closed() bool { return e.closed }

// abandon closes all files and gives the memory back.
func (e *Engine) abandon() {
	if e.state != nil {
		e.release(e.state)
		e.state = nil
	}
	e.cache.drop()
	if e.manifest.f != nil {
		e.manifest.f.Close()
		e.manifest.f = nil
	}
	if e.watermark.f != nil {
		e.watermark.f.Close()
		e.watermark.f = nil
	}
}

// await parks t until ready, which flushes and compactions may make true. It returns an error if
// the task is cancelled, or the engine is closed meanwhile.
func (e *Engine) await(t env.Task, ready func() bool) error {
	for !ready() {
		e.waiting = append(e.waiting, t)
		if err := t.Park("storage: waiting for background work", -1); err != nil {
			return err
		}
		if e.closed { // by a task that ran first, and has released what ready reads
			return errors.New("storage: closed while waiting for background work")
		}
	}
	return nil
}

// announce wakes those in await.
func (e *Engine) announce() {
	for _, t := range e.waiting {
		t.Wake()
	}
	e.waiting = e.waiting[:0]
}

// Metrics is what an engine holds.
type Metrics struct {
	TableBytes    int64
	MemtableBytes int64
	LogBytes      int64 // in the current log file
}

// Metrics returns the present figures.
func (e *Engine) Metrics() Metrics {
	m := Metrics{LogBytes: e.wal.off}
	for _, tables := range e.state.levels {
		for _, t := range tables {
			m.TableBytes += t.size
		}
	}
	for _, mem := range e.state.mems {
		m.MemtableBytes += mem.used()
	}
	return m
}

// Disk is how many bytes the disk has on which the store lies, and how many are free there,
// whoever has taken the others.
func (e *Engine) Disk() (capacity, available int64, err error) {
	u, err := e.fs.GetDiskUsage(e.dir)
	return int64(u.TotalBytes), int64(u.AvailBytes), err
}

// SpaceNeeded returns the free bytes that a postponed compaction waits for, or 0.
func (e *Engine) SpaceNeeded() int64 { return e.spaceNeeded }

// String shows sequence numbers, memtables and levels, for people.
func (e *Engine) String() string {
	var b strings.Builder
	fmt.Fprintf(&b, "seq %d, durable %d, next file %d\n", e.seq, e.wal.durable, e.nextFile)
	for _, m := range e.state.mems {
		if t := m.above; t != nil {
			fmt.Fprintf(&b, "above the next: %s [%q,%q) seq %d: %d entries, %d bytes\n", tableName(t.num), t.lo, t.hi, t.maxSeq, t.entries, t.size)
		}
		fmt.Fprintf(&b, "memtable (%d,%d] log %d: %d entries, %d range deletions, %d bytes\n",
			m.prevSeq, m.lastSeq, m.log, m.entries, len(m.dels.frags), m.used())
	}
	for n, tables := range e.state.levels {
		for _, t := range tables {
			fmt.Fprintf(&b, "L%d %s [%q,%q) seq %d..%d: %d entries, %d deletes, %d range deletions, %d bytes\n",
				n, tableName(t.num), t.lo, t.hi, t.minSeq, t.maxSeq, t.entries, t.deletes, t.rangeDels, t.size)
		}
	}
	return b.String()
}

// remove deletes a file of the store that nothing refers to. That the removal is
// not synced is no harm: a file that comes back is removed again by Open.
func (e *Engine) remove(name string) {
	if err := e.fs.Remove(e.path(name)); err != nil {
		e.env.Fatal(fmt.Errorf("storage: remove %s: %w", name, err))
	}
	e.env.Probe(ProbeFileRemoved)
}

// removeOldLogs removes the log files that the manifest no longer needs, except
// one that the log task still has open or has not come to.
func (e *Engine) removeOldLogs() {
	for len(e.logs) > 1 && e.logs[0] < e.manifest.l.log && e.logs[0] < e.wal.open {
		n := e.logs[0]
		e.logs = e.logs[1:]
		e.remove(logName(n))
	}
}
