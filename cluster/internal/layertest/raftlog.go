package layertest

import (
	"bytes"
	"math"
	"math/rand/v2"
	"slices"

	"go.etcd.io/raft/v3"
	"go.etcd.io/raft/v3/raftpb"

	"simulacrum/db/replica"
	"simulacrum/db/storage"
	"simulacrum/sim/env"
)

// RaftLog compares a replica's log and entry cache with raft.MemoryStorage. The zero value is ready to use.
type RaftLog struct {
	callLog
	env    env.Env // the incarnation that has opened engine
	engine *storage.Engine
	fs     *failingFS
	rng    *rand.Rand

	subject replica.StandaloneLog
	model   *raft.MemoryStorage
	batch   storage.Batch
	term    uint64
	// lent are earlier results of Entries with their copies. Raft keeps such slices in its messages.
	lent [][2][]raftpb.Entry
}

// Round implements Test.
func (x *RaftLog) Round(t env.Task, e env.Env, rng *rand.Rand) (calls int, err error) {
	if x.env != e {
		x.fs = &failingFS{FS: e.FS()}
		if x.engine, err = storage.Open(t, failingEnv{e, x.fs}, "raft-log-test", storage.Options{}); err != nil {
			return 0, err
		}
		x.env = e
	}
	if err := x.engine.Compact(t); err != nil { // reads would have to skip the entries of earlier rounds
		return 0, err
	}
	x.rng, x.model, x.lent, x.lines = rng, raft.NewMemoryStorage(), nil, nil
	x.open()
	mix := drawMix(rng.IntN, []action{{6, x.appendEntries}, {3, x.overwrite}, {2, x.truncate}, {1, x.applySnapshot}, {1, x.reopen}})
	for next := x.applySnapshot; calls < maxLogged/2 && x.err == nil; next = mix[rng.IntN(len(mix))] {
		x.batch.Reset()
		if next(); !x.batch.Empty() {
			x.engine.Commit(&x.batch, false, nil)
		}
		x.check()
		calls++
	}
	if x.err == nil {
		x.readFromFailingDisk(t)
	}
	x.subject.Close()
	return calls, x.err
}

func (x *RaftLog) open() {
	limit := x.rng.Int64N(64 << x.rng.IntN(7))
	x.log("open with a cache of %d bytes", limit)
	var err error
	x.subject, err = replica.OpenStandaloneLog(exitingProcess{x.env}, x.engine, 1, limit)
	x.succeeded(err)
}

func (x *RaftLog) reopen() {
	x.subject.Close()
	x.open()
}

// bounds returns the first and the last index. Neither implementation returns an error for them.
func bounds(s raft.Storage) (first, last uint64) {
	first, _ = s.FirstIndex()
	last, _ = s.LastIndex()
	return first, last
}

// between draws a number from lo to hi inclusive.
func (x *RaftLog) between(lo, hi uint64) uint64 { return lo + x.rng.Uint64N(hi+1-lo) }

func (x *RaftLog) appendEntries() {
	_, last := bounds(x.model)
	x.write(last + 1)
}

func (x *RaftLog) overwrite() {
	first, last := bounds(x.model)
	x.term++
	x.write(x.between(first, last+1))
}

func (x *RaftLog) write(index uint64) {
	entries := make([]raftpb.Entry, 1+x.rng.IntN(5))
	for i := range entries {
		x.term += x.rng.Uint64N(5) / 4
		entries[i] = raftpb.Entry{Index: index + uint64(i), Term: x.term, Type: raftpb.EntryType(x.rng.IntN(len(raftpb.EntryType_name)))}
		if size := x.rng.IntN(2 << x.rng.IntN(8)); size > 0 {
			entries[i].Data = bytes.Repeat([]byte{byte(x.rng.Uint32())}, size)
		}
	}
	x.log("append %d entries at %d, up to term %d", len(entries), index, x.term)
	x.succeeded(x.model.Append(entries))
	x.subject.Append(&x.batch, entries)
}

// truncate may repeat an earlier truncation, which must have no effect.
func (x *RaftLog) truncate() {
	first, last := bounds(x.model)
	index := x.between(first-2, last)
	term, _ := x.model.Term(index) // 0 if it is truncated already
	x.log("truncate up to %d", index)
	if x.subject.Truncate(&x.batch, index, term); index >= first {
		x.succeeded(x.model.Compact(index))
	}
}

func (x *RaftLog) applySnapshot() {
	first, last := bounds(x.model)
	x.term++
	at := raftpb.SnapshotMetadata{Index: x.between(first, last+3), Term: x.term}
	x.log("snapshot at %d, term %d", at.Index, at.Term)
	x.succeeded(x.model.ApplySnapshot(raftpb.Snapshot{Metadata: at}))
	x.subject.Reset(&x.batch, at.Index, at.Term)
}

// check compares the log with the model.
func (x *RaftLog) check() {
	x.checkBounds(x.subject)
	if x.err == nil {
		x.checkTerms()
		x.checkEntries()
	}
}

func (x *RaftLog) checkBounds(log raft.Storage) {
	first, last := bounds(x.model)
	if gotFirst, gotLast := bounds(log); gotFirst != first || gotLast != last {
		x.fail("the log has the entries %d to %d, want %d to %d", gotFirst, gotLast, first, last)
	}
}

func (x *RaftLog) checkTerms() {
	first, last := bounds(x.model)
	for i := first - 2; i <= last+1; i++ {
		want, wantErr := x.model.Term(i)
		if got, err := x.subject.Term(i); got != want || err != wantErr {
			x.fail("Term(%d) = %d, %v; want %d, %v", i, got, err, want, wantErr)
		}
	}
}

func (x *RaftLog) checkEntries() {
	first, last := bounds(x.model)
	for _, size := range []uint64{x.between(0, 300), math.MaxUint64} {
		lo := x.between(first-1, last)
		hi := x.between(lo+1, last+1)
		want, wantErr := x.model.Entries(lo, hi, size)
		got, err := x.subject.Entries(lo, hi, size)
		if err != wantErr || !slices.EqualFunc(got, want, sameEntry) {
			x.fail("Entries(%d, %d, %d) differs from the model: %d entries, %v; want %d, %v", lo, hi, size, len(got), err, len(want), wantErr)
		}
		_ = append(got, raftpb.Entry{}) // Raft appends its unstable entries to a result
		x.lent = append(x.lent[max(0, len(x.lent)-8):], [2][]raftpb.Entry{got, slices.Clone(got)})
	}
	for _, l := range x.lent {
		if !slices.EqualFunc(l[0], l[1], sameEntry) {
			x.fail("an earlier result of Entries from index %d has changed", l[1][0].Index)
		}
	}
}

func sameEntry(a, b raftpb.Entry) bool {
	return a.Index == b.Index && a.Term == b.Term && a.Type == b.Type && bytes.Equal(a.Data, b.Data)
}
