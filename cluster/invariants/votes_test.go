package invariants

import (
	"testing"

	"simulacrum/db/kv"
)

func TestStoredVoteIsComparedWithLastVote(t *testing.T) {
	w := New()
	w.Voted(1, kv.ReplicaDescriptor{ReplicaID: 2}, 7, 3)
	for _, c := range []struct {
		term uint64
		vote kv.ReplicaID
		lost bool
	}{{7, 3, false}, {8, 0, false}, {7, 0, true}, {6, 3, true}} {
		if got := w.promises.lostVote(identity{1, 2}, c.term, c.vote); (got != "") != c.lost {
			t.Errorf("term %d, vote %d: got %q, want lost = %t", c.term, c.vote, got, c.lost)
		}
	}
}
