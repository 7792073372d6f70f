package runner

import (
	"os"
	"regexp"
	"slices"
	"testing"

	"simulacrum/db/rules"
	"simulacrum/db/server"
)

// A sweep counts only the probes that the server lists.
func TestProbesOfRulesAreListed(t *testing.T) {
	known := append(server.Probes(), server.CoverageProbes()...)
	for _, r := range rules.All() {
		if !slices.Contains(known, r.Probe) {
			t.Errorf("%q: there is no probe %q", r.Text, r.Probe)
		}
	}
	declarations, err := os.ReadFile("../../db/rules/probes.go")
	if err != nil {
		t.Fatal(err)
	}
	declared := regexp.MustCompile(`\w+ +env.Probe =`).FindAll(declarations, -1)
	if inTable := len(rules.Probes()); len(declared) != inTable {
		t.Errorf("package rules declares %d probes, and its table has %d", len(declared), inTable)
	}
}
