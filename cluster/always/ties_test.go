package always

import (
	"testing"

	"simulacrum/db/hlc"
	"simulacrum/db/keys"
)

// Transactions that share a timestamp form one state. No reader can see one without the other, so
// an invariant is never evaluated between them, whichever a replica applied first.
func TestTransactionsAtOneTimestampFormOneState(t *testing.T) {
	first, tie := hlc.Timestamp{Wall: 1}, hlc.Timestamp{Wall: 5}
	r := NewRecord(nil)
	r.row(keys.Key("west")).versions = []version{{ts: tie, exists: true, by: keys.TxnID{2}, event: 20}}
	r.row(keys.Key("east")).versions = []version{{ts: first, exists: true, event: 10}, {ts: tie, by: keys.TxnID{1}, event: 30}}
	commits, s := r.commits(), newStore(nil)
	if len(commits) != 2 {
		t.Fatalf("%d states, want 2", len(commits))
	}
	for _, c := range commits {
		if s.apply(c); s.rows.Len() != 1 {
			t.Errorf("%d rows at %s, want 1", s.rows.Len(), c.Timestamp)
		}
	}
}
