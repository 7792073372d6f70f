package invariants

import (
	"testing"

	"simulacrum/db/kv"
)

// In each step, replica 2 has applied index 100, and demotes replica 1.
func TestNewVotersFollowTheLog(t *testing.T) {
	for _, tc := range []struct {
		name    string
		synced  []uint64 // from replica 1 on
		allowed bool
	}{
		{"both of two follow", []uint64{50, 101, 101}, true},
		{"one of two is silent since the start", []uint64{101, 101, 100}, false},
		{"one of three lags", []uint64{101, 101, 100, 50}, true},
		{"two of three lag", []uint64{101, 101, 99, 50}, false},
	} {
		n := int32(len(tc.synced))
		w, next := New(), rangeWithVoters(n)
		w.space = newKeyspace([]*kv.RangeDescriptor{rangeWithVoters(n)})
		next.Replicas[0].Type = kv.VoterDemoting
		l := w.rangeLog(next.RangeID)
		l.durable.synced = append([]uint64{0}, tc.synced...)
		l.steps = []changeStep{{next: next, by: 2, applied: 100}}
		w.checkNewVoters(l, next)
		if (len(w.problems) == 0) != tc.allowed {
			t.Errorf("%s: problems %q", tc.name, w.problems)
		}
	}
}
