package observed

import (
	"slices"
	"testing"

	"simulacrum/checker"
	"simulacrum/checker/history"
)

// Transactions may share a timestamp if writers can be ordered before their readers.
func TestTransactionsAtOneTimestamp(t *testing.T) {
	before, tie := history.Timestamp{Wall: 1}, history.Timestamp{Wall: 5}
	txn := func(write Write, rows ...Row) Txn {
		x := Txn{Begin: 20, End: 30, TS: tie, Writes: []Write{write}}
		for _, row := range rows {
			x.Reads = append(x.Reads, Read{Key: row.Key, Rows: []Row{row}})
		}
		return x
	}
	a, b, c := Write{Key: "a"}, Write{Key: "b"}, Write{Key: "c"}
	for name, test := range map[string]struct {
		tied []Txn
		want checker.Valid
	}{
		"insert after delete": {[]Txn{txn(Write{Key: "a", Delete: true}, Row{Key: "a", TS: before}), txn(b, Row{Key: "a", TS: tie, Absent: true})}, checker.OK},
		"chain of readers":    {[]Txn{txn(a), txn(b, Row{Key: "a", TS: tie}), txn(c, Row{Key: "b", TS: tie})}, checker.OK},
		"two writers":         {[]Txn{txn(a), txn(a)}, checker.Violation},
		"missed write":        {[]Txn{txn(a), txn(b, Row{Key: "a", TS: before})}, checker.Violation},
		"circular reads":      {[]Txn{txn(a, Row{Key: "b", TS: tie}), txn(b, Row{Key: "a", TS: tie})}, checker.Violation},
		"circle of three":     {[]Txn{txn(a, Row{Key: "c", TS: tie}), txn(b, Row{Key: "a", TS: tie}), txn(c, Row{Key: "b", TS: tie})}, checker.Violation},
	} {
		for range 2 {
			txns := append([]Txn{{Begin: 0, End: 10, TS: before, Writes: []Write{a}}}, test.tied...)
			if v, _ := Judge(txns, Options{}); v.Valid != test.want || v.Unjudged {
				t.Errorf("%s: %s", name, v)
			}
			slices.Reverse(test.tied)
		}
	}
}
