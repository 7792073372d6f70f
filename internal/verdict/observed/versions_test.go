package observed

import (
	"slices"
	"testing"

	"simulacrum/checker"
	"simulacrum/checker/history"
)

// Two transactions of unknown outcome wrote a, and only the first also wrote b. The version of b
// identifies the writer of a, in whichever order the two are read.
func TestWriterIdentifiedByAnotherKey(t *testing.T) {
	at := func(wall int64) history.Timestamp { return history.Timestamp{Wall: wall} }
	get := func(key string, wall int64) Read { return Read{Key: key, Rows: []Row{{Key: key, TS: at(wall)}}} }
	both := []Write{{Key: "a"}, {Key: "b"}}
	for name, test := range map[string]struct {
		firstRead int64
		want      checker.Valid
	}{"current": {2, checker.OK}, "lost update": {1, checker.Violation}} {
		later := []Read{get("a", 5), get("b", 5)}
		for range 2 {
			v, _ := Judge([]Txn{
				{Begin: 0, End: 1, TS: at(1), Writes: both},
				{Begin: 2, End: 3, TS: at(2), Writes: both},
				{Begin: 4, End: history.Never, Reads: []Read{get("a", test.firstRead)}, Writes: both},
				{Begin: 6, End: history.Never, Writes: both[:1]},
				{Begin: 8, End: 9, TS: at(9), Reads: later},
			}, Options{})
			if v.Valid != test.want {
				t.Errorf("%s, %s read first: %s", name, later[0].Key, v)
			}
			slices.Reverse(later)
		}
	}
}
