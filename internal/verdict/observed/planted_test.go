package observed

import (
	"fmt"
	"math/rand/v2"
	"testing"

	"simulacrum/checker"
	"simulacrum/checker/history"
)

// losing returns serial transactions on a store that does not apply the write of the lost-th.
func losing(seed uint64, lost int) []Txn {
	rng := rand.New(rand.NewPCG(seed, 1))
	rows := []Row{{Key: "0", Absent: true}, {Key: "1", Absent: true}}
	txns := make([]Txn, 1+rng.IntN(12))
	for i := range txns {
		at, k := int64(10*i+10), rng.IntN(len(rows))
		x := Txn{Client: fmt.Sprint(i), Begin: at, End: at + 1, TS: history.Timestamp{Wall: at}}
		if rng.IntN(2) == 0 {
			x.Reads = []Read{{Key: rows[k].Key, Rows: []Row{rows[k]}}}
		} else {
			x.Writes = []Write{{Key: rows[k].Key, Delete: rng.IntN(4) == 0}}
			if i != lost {
				rows[k].TS, rows[k].Absent = x.TS, x.Writes[0].Delete
			}
		}
		txns[i] = x
	}
	return txns
}

// The covered writes are those whose loss makes the check fail. Without any, nothing is judged.
func TestCoveredWrites(t *testing.T) {
	for seed := range uint64(200) {
		txns := losing(seed, -1)
		want := checker.Sensitivity{Noticed: "a lost write"}
		for i := range txns {
			want.Writes += len(txns[i].Writes)
			if v, _ := Judge(losing(seed, i), Options{}); v.Valid == checker.Violation {
				want.Covered++
			}
		}
		v, _ := Judge(txns, Options{})
		untested := v.Unjudged && v.Sensitivity.Untested != ""
		if v.Valid != checker.OK || untested != (want.Covered == 0) || !untested && *v.Sensitivity != want {
			t.Fatalf("seed %d: %v%v; want %v", seed, v, v.Sensitivity, &want)
		}
	}
}
