package storage

import (
	"bytes"
	"encoding/binary"
	"errors"
	"fmt"
	"time"

	"simulacrum/sim/env"
)

// Stage is a table that is written little by little, ahead of the commit that shows it. So a
// commit may put more than one record of the log could hold, or than anybody wants to hold in
// memory, and is atomic nevertheless:
//
//	Add, Add ... Finish     the table is durable, and nobody knows of it
//	Batch.Attach, Commit    the record names the table; whoever replays it finds the file
//	flush                   the manifest names the table, and the log may go
//
// A crash before the record is durable leaves a file that no manifest names, which Open
// removes. The entries have sequence number 0 in the file: nobody can know the commit's when
// they are written. It is kept beside the table (tableMeta), and put in place by who reads.
//
// (Commits of several records would not do: each is in a memtable, and a flush of the first
// would make half of them durable.)
type Stage struct {
	e    *Engine
	w    *tableWriter
	last []byte // the greatest key so far
	t    *table // what has become of it; nil before Finish
}

// NewStage begins a stage. It ends by Drop, or by the commit of a batch that it is attached to.
func (e *Engine) NewStage() *Stage { return &Stage{e: e} }

// stagePace is how much a stage writes in one event.
const stagePace = 64 << 10

// Add writes the operations of batches whose Reprs are given, and waits until the disk has them:
// who is faster than the disk is held up here, and not by one long wait at the end. They must be
// puts, in ascending order of keys from one call to the next. An error says that they are not.
// The disk may fail as it may under a flush, which a wait that ends early would look like: t must
// have no deadline, here and in Finish.
func (s *Stage) Add(t env.Task, reprs ...[]byte) error {
	for _, r := range reprs {
		if err := s.add(t, r); err != nil {
			return err
		}
	}
	if s.w != nil {
		s.must(s.w.f.Sync())
	}
	return nil
}

func (s *Stage) add(t env.Task, r []byte) error {
	if err := checkRepr(r); err != nil || len(r) <= batchHeader {
		return err
	}
	if s.w == nil {
		w, err := s.e.newTable()
		s.must(err)
		s.w = w
	}
	n := 0
	for ops := readBatch(r); ; {
		k, key, val, ok := ops.next()
		if !ok {
			break
		}
		if k != kindPut || bytes.Compare(key, s.last) <= 0 {
			return fmt.Errorf("%w: %s of %q after %q in a stage", errBatch, k, key, s.last)
		}
		s.must(s.w.add(key, val, makeTrailer(0, kindPut)))
		s.last = append(s.last[:0], key...)
		if n += len(key) + len(val) + 8; n >= stagePace {
			s.pause(t, n)
			n = 0
		}
	}
	s.pause(t, n)
	return nil
}

// pause charges for the work and lets others run: see merger.pace.
func (s *Stage) pause(t env.Task, n int) {
	s.e.env.Charge(env.ClassByte, int64(n))
	_ = t.Sleep(time.Microsecond)
}

// Finish makes the table durable as a whole.
func (s *Stage) Finish() {
	if s.w == nil {
		return
	}
	meta, err := s.w.finish(nil)
	s.must(err)
	s.w = nil
	s.e.stats.StagedBytes += meta.size
	s.must(s.e.syncDir(s.e.dir))
	s.t, err = s.e.openTable(meta)
	s.must(err)
	s.e.env.Memory(s.t.held)
	s.e.env.Probe(ProbeStaged)
}

// Drop removes what was written, unless it was committed. It may be called again.
func (s *Stage) Drop() {
	if w := s.w; w != nil {
		s.w = nil
		s.must(w.f.Close())
		s.e.remove(tableName(w.meta.num))
	}
	if t := s.t; t != nil {
		s.t, t.gone = nil, true
		s.e.closeTable(t)
	}
}

// must ends the process when the disk fails, as a flush does.
func (s *Stage) must(err error) {
	if err != nil {
		s.e.env.Fatal(fmt.Errorf("storage: stage: %w", err))
	}
}

// Attach has the commit of b show what is in s, which must be finished. Of a key that b changes
// as well, s has the last word. An Overlay of b does not show it.
func (b *Batch) Attach(s *Stage) { b.stage = s }

// sealStage puts the operation in place that stands for the table.
func (b *Batch) sealStage() {
	if b.stage == nil {
		return
	}
	if b.stage.t == nil {
		if b.stage.w != nil {
			panic("storage: Commit of a stage that is not finished")
		}
		b.stage = nil // nothing was added to it
		return
	}
	m := &b.stage.t.tableMeta
	b.begin(kindTable, m.lo)
	v := binary.AppendUvarint(binary.AppendUvarint(binary.AppendUvarint(nil, m.num), uint64(m.size)), m.entries)
	b.data = appendBytes(b.data, append(v, m.hi...))
}

var errStaged = errors.New("storage: malformed name of a table in the log")

// stagedIn is the table that was committed with a batch, whose last sequence number was seq;
// its size is 0 if there was none.
func stagedIn(repr []byte, seq uint64) (m tableMeta, err error) {
	for r := readBatch(repr); ; {
		k, key, val, ok := r.next()
		if !ok {
			return m, nil
		}
		if k != kindTable {
			continue
		}
		var u [3]uint64
		for i := range u {
			n := 0
			if u[i], n = binary.Uvarint(val); n <= 0 {
				return m, errStaged
			}
			val = val[n:]
		}
		m = tableMeta{num: u[0], size: int64(u[1]), entries: u[2], minSeq: seq, maxSeq: seq, lo: bytes.Clone(key), hi: bytes.Clone(val)}
		if m.size <= 0 || bytes.Compare(m.lo, m.hi) >= 0 {
			return m, errStaged
		}
	}
}

// showStaged puts a table above the newest memtable, which has the rest of its commit and takes
// no other: what is newer than the table must be found before it.
func (e *Engine) showStaged(t *table) {
	t.minSeq, t.maxSeq = e.seq, e.seq
	t.refs = e.mem.refs // each state that lists the memtable will let go of both
	e.mem.above = t
}

// placed lists what a memtable has become in level 0: the tables written of it, and the one
// that was above it.
func (m *memtable) placed(metas []tableMeta) []placedTable {
	var all []placedTable
	for _, meta := range metas {
		all = append(all, placedTable{0, meta})
	}
	if m.above != nil {
		all = append(all, placedTable{0, m.above.tableMeta})
	}
	return all
}

// addFlushed is the levels with that added.
func (e *Engine) addFlushed(m *memtable, metas []tableMeta) ([numLevels][]*table, error) {
	levels := e.state.levels
	if m.above != nil {
		levels[0] = append(levels[0][:len(levels[0]):len(levels[0])], m.above)
	}
	return e.addTables(levels, 0, metas)
}
