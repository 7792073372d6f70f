package observed

import (
	"testing"

	"simulacrum/checker"
	"simulacrum/checker/history"
)

// A write at timestamp 30 is acknowledged late. One reader sees it and returns at the true time 40.
// Another reads at timestamp 20.
func TestReadsDoNotGoBackwards(t *testing.T) {
	at := func(wall int64) history.Timestamp { return history.Timestamp{Wall: wall} }
	get := func(version int64, absent bool) []Read {
		return []Read{{Key: "a", Rows: []Row{{Key: "a", TS: at(version), Absent: absent}}}}
	}
	for _, c := range []struct {
		name                   string
		level                  Level
		writerEnd, secondBegin int64
		deletes, past, skewed  bool
		want                   checker.Valid
	}{
		{name: "slow writer", writerEnd: 90, secondBegin: 50, want: checker.Violation},
		{name: "weak readers", level: ReadCommitted, writerEnd: 90, secondBegin: 50, want: checker.Violation},
		{name: "lost response", writerEnd: history.Never, secondBegin: 50, want: checker.Violation},
		{name: "deletion", writerEnd: 90, secondBegin: 50, deletes: true, want: checker.Violation},
		{name: "concurrent readers", writerEnd: 90, secondBegin: 40, want: checker.OK},
		{name: "first reader at a fixed timestamp", writerEnd: 90, secondBegin: 50, past: true, want: checker.OK},
		{name: "clocks beyond their bounds", writerEnd: 90, secondBegin: 50, skewed: true, want: checker.OK},
	} {
		v, _ := Judge([]Txn{
			{Begin: 1, End: 15, TS: at(10), Writes: []Write{{Key: "a"}}},
			{Begin: 25, End: c.writerEnd, TS: at(30), Writes: []Write{{Key: "a", Delete: c.deletes}}},
			{Begin: 35, End: 40, TS: at(35), Level: c.level, Stale: c.past, Reads: get(30, c.deletes)},
			{Begin: 36, End: 70, TS: at(36), Level: c.level, Reads: get(30, c.deletes)},
			{Begin: c.secondBegin, End: 60, TS: at(20), Level: c.level, Reads: get(10, false)},
		}, Options{SkewExceeded: c.skewed})
		if v.Valid != c.want {
			t.Errorf("%s: %s", c.name, v)
		}
	}
}

// An ambiguous error acknowledges neither the writes of a transaction nor the versions that it read.
func TestAmbiguousCommitExposesNothing(t *testing.T) {
	at := func(wall int64) history.Timestamp { return history.Timestamp{Wall: wall} }
	get := func(key string, version int64) Read { return Read{Key: key, Rows: []Row{{Key: key, TS: at(version)}}} }
	v, _ := Judge([]Txn{
		{Begin: 1, End: 15, TS: at(10), Writes: []Write{{Key: "a"}, {Key: "b"}}},
		{Begin: 25, End: 90, TS: at(30), Writes: []Write{{Key: "a"}}},
		{Begin: 35, End: 40, Reads: []Read{get("a", 30)}, Writes: []Write{{Key: "b"}}},
		{Begin: 50, End: 60, TS: at(20), Reads: []Read{get("a", 10), get("b", 10)}},
		{Begin: 91, End: 95, TS: at(50), Reads: []Read{get("b", 35)}},
	}, Options{})
	if v.Valid != checker.OK {
		t.Error(v)
	}
}
