package node

import (
	"bytes"
	"encoding/json"
	"slices"
	"testing"

	"simulacrum/db/kv"
	"simulacrum/db/replica"
)

func TestJournalWithPartialEntries(t *testing.T) {
	entry := func(index uint64) string {
		line, _ := json.Marshal(journalEntry{Index: index, Command: (&replica.Command{Kind: replica.KindTruncate}).Encode(nil)})
		return "\n" + string(line) + "\n"
	}
	var file bytes.Buffer
	var got []uint64
	j := NewJournalReader(&file)
	// The writer of entry 2 is killed, and entry 4 is read while it is being written.
	for _, written := range []string{entry(1) + entry(2)[:20], entry(3) + entry(4)[:20], entry(4)[20:]} {
		file.WriteString(written)
		check(t, j.ReadNew(func(_ kv.RangeID, index uint64, _ *replica.Command, _ replica.Rejection) { got = append(got, index) }))
	}
	if !slices.Equal(got, []uint64{1, 3, 4}) {
		t.Errorf("read the entries %v", got)
	}
}
