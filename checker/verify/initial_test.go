package verify_test

import (
	"testing"

	"simulacrum/checker/graph"
	"simulacrum/checker/history"
	"simulacrum/checker/verify"
)

func TestCommitsAcceptsInitialValue(t *testing.T) {
	o := graph.Options{Isolation: graph.ReadCommitted, Initial: func(string) history.Value { return history.Int(0) }}
	for read, valid := range []bool{true, false} {
		h := &history.History{Ops: []history.Op{{Outcome: history.OK, Actions: []history.Action{{F: history.Read, Key: "x", Result: history.Int(int64(read))}}}}}
		if err := verify.Commits(h, []int{0}, o); (err == nil) != valid {
			t.Errorf("a read of %d from a key that starts at 0: %v", read, err)
		}
	}
}
