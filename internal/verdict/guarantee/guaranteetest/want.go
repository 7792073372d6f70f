// Package guaranteetest is for tests that run a mutant or a toy system against a guarantee.
// TestEachGuaranteeHasAFaultySystem requires that a test which imports it names each guarantee.
package guaranteetest

import (
	"slices"
	"strings"
	"testing"

	"simulacrum/internal/verdict/guarantee"
)

// WantViolated fails a test unless a run has violated exactly the wanted guarantees. states is the
// field Guarantees of its result, and want joins the names with ", " in the order of reports.
func WantViolated(t testing.TB, states map[string]string, want string) {
	t.Helper()
	var names []string
	for name, state := range states {
		if state == guarantee.Violated.String() {
			names = append(names, name)
		}
	}
	slices.SortFunc(names, guarantee.Compare)
	if got := strings.Join(names, ", "); got != want {
		t.Errorf("the run violates %q, want %q", got, want)
	}
}
