package txn

import (
	"strings"
	"testing"

	"simulacrum/checker"
	"simulacrum/checker/history"
)

func TestMemoryLimit(t *testing.T) {
	defer func(limit int) { maxSearchBytes = limit }(maxSearchBytes)
	maxSearchBytes = 1 << 20
	// Each order of the concurrent appends is a new state, and none explains the read.
	h := &history.History{}
	for i := range 8 {
		h.Ops = append(h.Ops, history.Op{ID: i, Return: 1, Outcome: history.OK, Actions: []history.Action{{F: history.Append, Key: "x", Arg: history.Int(int64(i))}}})
	}
	h.Ops = append(h.Ops, history.Op{ID: 8, Call: 2, Return: 3, Outcome: history.OK, Actions: []history.Action{{F: history.Read, Key: "x", Result: history.List(1)}}})
	if v := Strict(h, Options{}); v.Valid != checker.Unknown || !strings.Contains(v.Summary, "more than 1 MB") {
		t.Error(v)
	}
}
