package mvcc

import (
	"testing"

	"simulacrum/db/kv"
)

func TestOnlyKeptWriteAfterLockUpdatesKey(t *testing.T) {
	lock := Held{Txn: kv.TxnMeta{Sequence: 2}, Strength: kv.LockForUpdate}
	intent := &Intent{Txn: kv.TxnMeta{Sequence: 4}, History: []Past{{Sequence: 1}, {Sequence: 3}}}
	record := &Record{Intent: intent, Locks: []Held{lock}}
	for _, c := range []struct {
		rolledBack []kv.SeqRange
		want       bool
	}{
		{nil, true},
		{[]kv.SeqRange{{Start: 4, End: 4}}, true},
		{[]kv.SeqRange{{Start: 3, End: 4}}, false},
	} {
		notes := record.notesAtCommit(c.rolledBack)
		if got := notes != nil && notes.keyUpdated; got != c.want {
			t.Errorf("without the writes %v, keyUpdated is %t", c.rolledBack, got)
		}
	}
}
