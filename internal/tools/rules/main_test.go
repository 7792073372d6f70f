package main

import (
	"strings"
	"testing"

	"simulacrum/db/rules"
	"simulacrum/internal/host/soak"
)

// Without code that fires its probe, sweeps would report a rule as unused forever.
func TestEachRuleHasCode(t *testing.T) {
	soak.Slow(t)
	places, err := findProbes()
	if err != nil {
		t.Fatal(err)
	}
	for _, r := range rules.All() {
		if len(places[r.Probe]) == 0 {
			t.Errorf("no code fires the probe %q of the rule %q", r.Probe, r.Text)
		}
	}
	if got := places[rules.LogWriteFailed]; len(got) != 1 || !strings.HasPrefix(got[0], "db/storage/log.go:") {
		t.Errorf("%q is fired at %q, want one place in db/storage/log.go", rules.LogWriteFailed, got)
	}
}
