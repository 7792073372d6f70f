package replica

import (
	"testing"

	"go.etcd.io/raft/v3/raftpb"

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
