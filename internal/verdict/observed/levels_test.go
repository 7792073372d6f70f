package observed

import (
	"strings"
	"testing"

	"simulacrum/checker"
	"simulacrum/checker/history"
)

// TestLevels judges one transaction that commits at 50. Others write a and b at 10. At 30 they
// update a, delete b and insert c, which is acknowledged at the true time 35.
func TestLevels(t *testing.T) {
	at := func(wall int64) history.Timestamp { return history.Timestamp{Wall: wall} }
	get := func(statement int32, key string, snapshot, version int64) Read {
		return Read{Key: key, Rows: []Row{{Key: key, TS: at(version)}}, Statement: statement, TS: at(snapshot), Begin: 20}
	}
	lock := func(key string, version int64, l Lock) Read {
		r := get(1, key, version, version)
		r.Lock = l
		return r
	}
	scan := func(r Read, end string) Read { r.End = end; return r }
	late := func(r Read) Read { r.Begin = 40; return r }
	update := func(statement int32) []Write { return []Write{{Key: "a", Statement: statement}} }
	for _, c := range []struct {
		name   string
		level  Level
		reads  []Read
		writes []Write
		want   string // a part of the violation, or ""
	}{
		{"non-repeatable read", ReadCommitted, []Read{get(1, "a", 20, 10), get(2, "a", 40, 30)}, nil, ""},
		{"non-repeatable read", RepeatableRead, []Read{get(1, "a", 20, 10), get(2, "a", 40, 30)}, nil, "above its own timestamp"},
		{"lost update", ReadCommitted, []Read{get(1, "a", 20, 10)}, update(2), ""},
		{"lost update", RepeatableRead, []Read{get(1, "a", 20, 10)}, update(2), "after the first's snapshot"},
		{"write skew", RepeatableRead, []Read{get(1, "a", 20, 10)}, []Write{{Key: "d", Statement: 2}}, ""},
		{"write skew", Serializable, []Read{get(1, "a", 20, 10)}, []Write{{Key: "d"}}, "missed"},
		{"update without a recheck", ReadCommitted, []Read{get(1, "a", 20, 10)}, update(1), "lost the second's update"},
		{"update with a recheck", ReadCommitted, []Read{get(1, "a", 20, 10), lock("a", 30, RowLocked)}, update(1), ""},
		{"recheck with a subquery", ReadCommitted, []Read{get(1, "a", 20, 10), lock("a", 30, RowLocked), get(1, "a", 20, 10)}, update(1), ""},
		{"old version", ReadCommitted, []Read{get(1, "a", 40, 10)}, nil, "missed"},
		{"phantom", ReadCommitted, []Read{scan(get(1, "a", 40, 30), "z")}, nil, "phantom"},
		{"scan before the insert", ReadCommitted, []Read{scan(get(1, "b", 20, 10), "z")}, nil, ""},
		{"old snapshot", ReadCommitted, []Read{late(get(1, "a", 20, 10))}, nil, "stale"},
		{"old snapshot", RepeatableRead, []Read{late(get(1, "a", 20, 10))}, nil, ""},
		{"lost lock", ReadCommitted, []Read{lock("a", 10, RowLocked)}, nil, "had locked a"},
		{"released lock", ReadCommitted, []Read{lock("a", 10, Released)}, nil, ""},
		{"update under a key lock", ReadCommitted, []Read{lock("a", 10, KeyLocked)}, nil, ""},
		{"delete under a key lock", ReadCommitted, []Read{lock("b", 10, KeyLocked)}, nil, "deleted it"},
		{"commit below a snapshot", ReadCommitted, []Read{get(1, "c", 60, 30)}, update(2), "below one of its snapshots"},
	} {
		v, _ := Judge([]Txn{
			{Begin: 1, End: 15, TS: at(10), Writes: []Write{{Key: "a"}, {Key: "b"}}},
			{Begin: 25, End: 35, TS: at(30), Writes: []Write{{Key: "a"}, {Key: "b", Delete: true}, {Key: "c"}}},
			{Begin: 20, End: 55, TS: at(50), Level: c.level, Reads: c.reads, Writes: c.writes},
		}, Options{})
		if details := strings.Join(v.Details, "\n"); (v.Valid == checker.OK) != (c.want == "") || !strings.Contains(details, c.want) {
			t.Errorf("%s at level %d: got %s, want %q\n%s", c.name, c.level, v.Summary, c.want, details)
		}
	}
}

// Two keys print alike. The explanation of a violation on a third key must not join them into a cycle.
func TestKeysWithEqualNames(t *testing.T) {
	insert := func(key string, at int64) Txn {
		return Txn{Begin: at, End: at + 1, TS: history.Timestamp{Wall: at}, Writes: []Write{{Key: key}},
			Reads: []Read{{Key: key, Rows: []Row{{Key: key, Absent: true}}}}}
	}
	v, _ := Judge([]Txn{insert("1/t", 10), insert("2/t", 20), insert("3/u", 30), insert("3/u", 40)}, Options{Name: func(key string) string { return key[1:] }})
	if details := strings.Join(v.Details, "\n"); v.Valid != checker.Violation || strings.Contains(details, "/t") {
		t.Errorf("%s\n%s", v.Summary, details)
	}
}
