package harness

import (
	"testing"
	"time"

	"simulacrum/checker"
	"simulacrum/checker/history"
	"simulacrum/simtest/spec"
)

func TestStalledOperationIsWithinTheOutage(t *testing.T) {
	o := &Outcome{End: 1000, History: &history.History{Ops: []history.Op{
		{ID: 0, Call: 10, Return: 12}, {ID: 1, Call: 20, Return: 25}, {ID: 2, Call: 50, Return: 90},
	}}}
	o.Resolved = &spec.Resolved{Liveness: time.Minute}
	if op := o.stalledOperation(&checker.Verdict{Since: 5, Until: 30}); op == nil || op.ID != 1 {
		t.Errorf("got %v, want operation 1", op)
	}
}
