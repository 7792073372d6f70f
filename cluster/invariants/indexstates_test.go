package invariants

import (
	"testing"

	"simulacrum/checker"
	"simulacrum/db/hlc"
	"simulacrum/db/sql/catalog"
	"simulacrum/db/sql/plan"
)

// TestIndexStates checks that two versions may be in use at once only if each maintains the indexes
// that the other reads.
func TestIndexStates(t *testing.T) {
	for _, tc := range []struct {
		older, newer catalog.State
		want         checker.Valid
	}{
		{catalog.Absent, catalog.DeleteOnly, checker.OK},
		{catalog.WriteOnly, catalog.Public, checker.OK},
		{catalog.Public, catalog.WriteOnly, checker.OK},
		{catalog.DeleteOnly, catalog.Public, checker.Violation},
		{catalog.Public, catalog.Absent, checker.Violation},
	} {
		s := NewSchema()
		for i, state := range []catalog.State{tc.older, tc.newer} {
			table := &catalog.Table{Header: catalog.Header{ID: 105, Version: uint64(i + 1)}}
			if state != catalog.Absent {
				table.Indexes = []catalog.Index{{ID: 2, Name: "i", State: state}}
			}
			s.Published(table)
			s.Committed("n1/1", hlc.Timestamp{Wall: int64(i + 1)}, nil, []plan.Version{{ID: 105, Version: table.Version}})
		}
		s.Committed("n2/1", hlc.Timestamp{Wall: 3}, []plan.Version{{ID: 105, Version: 1}}, nil)
		if v := s.Verdict(); v.Valid != tc.want {
			t.Errorf("from state %d to %d: got %v, want %v", tc.older, tc.newer, v, tc.want)
		}
	}
}

func TestOlderVersionAfterBackfill(t *testing.T) {
	older, newer := plan.Version{ID: 105, Version: 1}, plan.Version{ID: 105, Version: 2}
	for commit, want := range map[int64]checker.Valid{15: checker.OK, 25: checker.Violation} {
		s := NewSchema()
		s.Committed("n1/1", hlc.Timestamp{Wall: 10}, nil, []plan.Version{newer})
		s.BackfillBegan(hlc.Timestamp{Wall: 30}, newer)
		s.BackfillBegan(hlc.Timestamp{Wall: 20}, newer)
		s.Committed("n2/1", hlc.Timestamp{Wall: commit}, []plan.Version{older}, nil)
		if v := s.Verdict(); v.Valid != want {
			t.Errorf("commit at %d, backfill from 20: got %v, want %v", commit, v, want)
		}
	}
}
