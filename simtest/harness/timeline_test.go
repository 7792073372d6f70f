package harness

import (
	"testing"

	"simulacrum/checker"
	"simulacrum/simtest/run"
)

func TestOnlyAnApplicationsOwnFailureHasNoTimeline(t *testing.T) {
	application := &run.Result{Design: &run.Design{Application: true}}
	invariant, stale := &run.Finding{Kind: checker.BrokenInvariant}, &run.Finding{Kind: checker.StaleRead}
	if isAboutNodes(invariant, application) || !isAboutNodes(stale, application) || !isAboutNodes(invariant, &run.Result{}) {
		t.Error("only the application's broken invariant must have no timeline")
	}
}
