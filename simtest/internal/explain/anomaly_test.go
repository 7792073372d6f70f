package explain

import (
	"slices"
	"testing"

	"simulacrum/checker/history"
)

func TestWithEarlierWrites(t *testing.T) {
	h := &history.History{}
	for i, action := range []history.Action{
		{F: history.Write, Key: "x"},
		{F: history.Read, Key: "x"},
		{F: history.Write, Key: "y"},
		{F: history.Increment, Key: "x"},
		{F: history.Read, Key: "x"}, // fails
		{F: history.Read, Key: "x"},
	} {
		h.Ops = append(h.Ops, history.Op{ID: i, Call: int64(10 * i), Return: int64(10*i + 5), Outcome: history.OK, Actions: []history.Action{action}})
	}
	h.Ops[4].Outcome = history.Fail
	a, extended := anomaly{ops: h.Ops[5:]}.withEarlierWrites(h)
	var ids []int
	for _, op := range a.ops {
		ids = append(ids, op.ID)
	}
	if !extended || !slices.Equal(ids, []int{5, 3, 1}) {
		t.Errorf("operations %v (%t)", ids, extended)
	}
	if _, extended := (anomaly{ops: h.Ops[3:]}).withEarlierWrites(h); extended {
		t.Error("an anomaly that names a write was extended")
	}
}

func TestBriefNotes(t *testing.T) {
	notes := append(make([]string, 20), "raft r24 MsgVote", "raft r2 MsgVote")
	if got := (anomaly{place: "r2"}).briefNotes(notes); len(got) != 2 || got[0] != notes[21] || got[1] != "... and 21 more" {
		t.Errorf("got %q", got)
	}
}
