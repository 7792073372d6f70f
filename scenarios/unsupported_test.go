package scenarios

import (
	"slices"
	"testing"

	"simulacrum/checker/history"
	runs "simulacrum/simtest/run"
)

// After the splits, the database rejects most batches of writes.
func TestBatchAcrossRangesIsUnsupported(t *testing.T) {
	x := shortTailRun(t, "100ms", "at T+3s split all times=5 every=1s")
	if out := finished(x); out.Exit != runs.ExitOK {
		t.Errorf("exit code %d", out.Exit)
	}
	if !slices.ContainsFunc(x.life.Recorder.History().Ops, func(op history.Op) bool { return op.Err == history.Unsupported }) {
		t.Error("the history has no unsupported request")
	}
}
