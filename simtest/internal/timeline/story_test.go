package timeline

import (
	"reflect"
	"slices"
	"testing"

	"simulacrum/checker/history"
	"simulacrum/internal/verdict/report"
)

func TestStoryHasLastAttemptsRivalsAndLeases(t *testing.T) {
	r := NewRecorder(Subject{Ops: []history.Op{{ID: 1}, {ID: 2}}})
	r.Readable = func(text string) string { return text }
	r.opOfTxn = map[string]int{"aborted": 1, "first": 1, "second": 2, "rival": 3}
	for _, s := range []report.TxnStep{
		{Kind: report.StepRead, Txn: "aborted", Key: "k", Text: "old attempt"},
		{Kind: report.StepRead, Txn: "first", Key: "k", Text: "old epoch"},
		{Kind: report.StepRead, Txn: "first", Epoch: 1, Key: "k", Range: 1, Text: "read"},
		{Kind: report.StepRead, Txn: "first", Epoch: 1, Key: "other", Text: "other key"},
		{Kind: report.StepLease, Range: 1, Text: "lease"},
		{Kind: report.StepLease, Range: 2, Text: "other lease"},
		{Kind: report.StepWrite, Txn: "rival", Key: "k", Text: "rival"},
		{Kind: report.StepWrite, Txn: "second", Key: "k", Text: "write"},
	} {
		s.Code = reflect.ValueOf(NewRecorder)
		r.steps = append(r.steps, step{TxnStep: s, op: noOp})
	}
	var got []string
	for _, e := range r.storyEntries() {
		if !e.Minor {
			got = append(got, e.Text)
		}
	}
	if want := []string{"op 1 (txn first) read", "lease", "op 3 (txn rival) rival", "op 2 (txn second) write"}; !slices.Equal(got, want) {
		t.Errorf("got %q, want %q", got, want)
	}
}
