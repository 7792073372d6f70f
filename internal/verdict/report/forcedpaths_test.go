package report

import (
	"strings"
	"testing"
)

func TestNodeRowsShowOnlyFaultsThatHitThem(t *testing.T) {
	forced := Fault{Kind: "buggify", Line: "a path", Spells: []Spell{{Targets: []string{"n1", "n2"}, Start: 1e9, End: 9e9}}}
	crash := Fault{Kind: "crash", Spells: []Spell{{Targets: []string{"n2"}, Start: 2e9, End: 3e9}, {Start: 4e9, End: 5e9, Missed: true}}}
	r := &Report{Topology: []Node{{Name: "n1"}, {Name: "n2"}}, Faults: []Fault{forced, forced, crash, forced}}
	rows := r.timeline()
	if len(rows) != 3 || len(rows[0].Bars) != 0 || len(rows[1].Bars) != 1 || len(rows[2].Bars) != 1 || strings.Count(rows[2].Bars[0].Hint, "a path") != 3 {
		t.Errorf("%+v", rows)
	}
}
