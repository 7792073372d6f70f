package bubble

import (
	"slices"
	"testing"
)

// Two calls on one line have different addresses, like two inlined copies of one call.
func TestSameLinesIgnoresAddresses(t *testing.T) {
	first, second := CurrentCallers(), CurrentCallers()
	third := CurrentCallers()
	if slices.Equal(first, second) {
		t.Fatal("two calls have the same address")
	}
	if !first.SameLines(second) {
		t.Error("two calls on one line differ")
	}
	if first.SameLines(third) {
		t.Error("calls on two lines are the same")
	}
}
