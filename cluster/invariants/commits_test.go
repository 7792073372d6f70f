package invariants

import (
	"testing"

	"simulacrum/db/hlc"
	"simulacrum/db/keys"
	"simulacrum/db/kv"
	"simulacrum/db/replica"
)

func TestDeniedCommits(t *testing.T) {
	at := hlc.Timestamp{Wall: 5}
	var recent recentCommits
	recent.add(7, []replica.Commit{{ID: keys.TxnID{1}, At: at}})
	for _, tc := range []struct {
		name          string
		index         uint64
		at            hlc.Timestamp
		known, denied bool
	}{
		{name: "remembered", index: 8, at: at, known: true},
		{name: "unknown", index: 8},
		{name: "not applied yet", index: 6, known: true},
		{name: "denied", index: 8, known: true, denied: true},
	} {
		_, denied := recent.denied(tc.index, func(*kv.TxnMeta) (hlc.Timestamp, bool) { return tc.at, tc.known })
		if denied != tc.denied {
			t.Errorf("%s: denied = %t, want %t", tc.name, denied, tc.denied)
		}
	}
}
