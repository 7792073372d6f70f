package replica

import (
	"testing"

	"go.etcd.io/raft/v3/raftpb"

	"simulacrum/db/storage"
	"simulacrum/sim/env"
)

// A truncation subtracts the average size for each entry, so it underestimates a large last entry.
func TestLogSizeStaysPositiveWhenLargeEntryIsReplaced(t *testing.T) {
	r, _ := holding()
	r.cfg.Env = unmeteredEnv{r.cfg.Env}
	l := raftLog{r: r, cacheLimit: 1 << 20}
	l.push(raftpb.Entry{Index: 1, Term: 1})
	l.push(raftpb.Entry{Index: 2, Term: 1, Data: make([]byte, 1000)})
	l.bytes = 500
	if l.cut(2); l.bytes <= 0 {
		t.Errorf("a log with one entry has %d bytes", l.bytes)
	}
}

type unmeteredEnv struct{ env.Process }

func (unmeteredEnv) Memory(int64) {}

func (unmeteredEnv) Probe(env.Probe) {}

// Entries 2 to 4 are cached when a new leader overwrites the log from entry 1.
func TestAppendBelowCacheEvictsEntries(t *testing.T) {
	r, _ := holding()
	r.cfg.Env = unmeteredEnv{r.cfg.Env}
	l := raftLog{r: r, cacheLimit: 3 * entryOverhead}
	for i := range uint64(4) {
		l.push(raftpb.Entry{Index: i + 1, Term: 1})
	}
	l.cut(1)
	l.push(raftpb.Entry{Index: 1, Term: 2})
	if len(l.cache) != 1 {
		t.Errorf("the cache serves overwritten entries: %v", l.cache)
	}
}

func TestAppendReplacesConflictingTail(t *testing.T) {
	r, _ := holding()
	r.cfg.Env = unmeteredEnv{r.cfg.Env}
	var l raftLog
	l.init(r, 1<<20)
	l.append(new(storage.Batch), []raftpb.Entry{{Index: 1, Term: 1}, {Index: 2, Term: 1}, {Index: 3, Term: 1}})
	l.append(new(storage.Batch), []raftpb.Entry{{Index: 2, Term: 2}})
	got, err := l.Entries(1, 3, 1<<20)
	if err != nil || len(got) != 2 || got[0].Index != 1 || got[1].Term != 2 {
		t.Errorf("got %v, %v, want entry 1 of term 1 and entry 2 of term 2", got, err)
	}
}
