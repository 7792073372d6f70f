package workloads

import (
	"regexp"
	"slices"
	"strconv"
	"strings"
	"testing"

	"simulacrum/checker"
	"simulacrum/checker/history"
	"simulacrum/workloads/driver"
)

var mention = regexp.MustCompile(`\bop (\d+)\b`)

// checkProof runs a workload's checks on only the operations that a violation's first example
// lists. Package plant tests the examples that rest on stored versions.
func checkProof(t *testing.T, w driver.Workload, h *history.History, v checker.Verdict) {
	t.Helper()
	proven := []string{"counter", "set", "list-append", "rw-register", "bank", "long-fork", "g2", "monotonic", "sequential"}
	if v.Valid != checker.Violation || !slices.Contains(proven, v.Check) || strings.Contains(v.Details[0], "these stored versions:") {
		return
	}
	named := map[string]bool{}
	for _, m := range mention.FindAllStringSubmatch(v.Details[0], -1) {
		named[m[1]] = true
	}
	part := &history.History{Ops: slices.DeleteFunc(slices.Clone(h.Ops), func(op history.Op) bool { return !named[strconv.Itoa(op.ID)] })}
	fails := func(again checker.Verdict) bool { return again.Check == v.Check && again.Valid == checker.Violation }
	if !slices.ContainsFunc(w.Check(part, driver.Context{}), fails) || strings.Contains(v.Details[0], "on the whole history") {
		t.Errorf("the listed operations do not fail %s:\n%s", v.Check, v.Details[0])
	}
}
