package main

import (
	"strings"
	"testing"
	"time"
)

func TestPastBugsStateTheirHarm(t *testing.T) {
	bugs, err := ReadMutants("bugs")
	if err != nil {
		t.Fatal(err)
	}
	for _, m := range bugs {
		if m.Harms == "" {
			t.Errorf("%s: add the line harms: clients, operations or checks", m.File)
		}
	}
}

func TestHalvesHoldTheBugsThatHarmClients(t *testing.T) {
	// The SHA-256 sums of a, b and e begin with 0xca, 0x3e and 0x3f.
	bugs := []Mutant{{ID: "a", Harms: harmsClients}, {ID: "b", Harms: harmsChecks}, {ID: "e", Harms: harmsClients}}
	for only, want := range map[string]string{"first-half": "a", "second-half": "e"} {
		got, err := selectMutants(bugs, only, "bugs")
		if err != nil || len(got) != 1 || got[0].ID != want {
			t.Errorf("-only %s selects %v (%v), want %s", only, got, err, want)
		}
	}
}

func TestEachHarmHasItsSummary(t *testing.T) {
	caught := []Block{{First: &Outcome{}, CPU: time.Second}}
	scores := []Score{
		{Mutant: Mutant{ID: "a", Harms: harmsChecks}, Blocks: caught},
		{Mutant: Mutant{ID: "b", Harms: harmsClients}, Blocks: caught},
		{Mutant: Mutant{ID: "c", Harms: harmsClients}, Blocks: []Block{{}}},
	}
	var summary strings.Builder
	printMedianCost(&summary, scores)
	if !strings.Contains(summary.String(), "1 of 2 bugs that harm clients") {
		t.Errorf("summary: %q", summary.String())
	}
}
