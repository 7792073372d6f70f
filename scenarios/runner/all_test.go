package runner

import (
	"slices"
	"testing"

	"simulacrum/simtest/cli/flags"
)

// A scenario that is not part of all can still be added by its name.
func TestAllLeavesOutRedundantScenarios(t *testing.T) {
	o := flags.Options{Scenarios: append([]string{"all"}, notInAll...)}
	if err := o.Resolve(Scenarios{}); err != nil {
		t.Fatal(err)
	}
	inAll := len(Scenarios{}.Scenarios()) - len(notInAll)
	if added := o.Scenarios[inAll:]; !slices.Equal(added, notInAll) {
		t.Errorf("the names added %q to all, want %q", added, notInAll)
	}
}
