package sweep

import (
	"fmt"
	"strings"
	"testing"

	"simulacrum/simtest/run"
)

func TestPrintUnused(t *testing.T) {
	entries := []run.Entry{{Name: "a"}, {Name: "b"}, {Name: "c"}}
	catalog := []run.Section{{Title: "knobs", Entries: entries}, {Title: "rules", Entries: entries, Coverage: true}}
	for unreached, want := range map[string]string{"a c x": "\nrules never used: 2 of 3\n  a; c\n", "a b c": "", "x": ""} {
		var out strings.Builder
		if printUnused(&out, catalog, strings.Fields(unreached), true); out.String() != want {
			t.Errorf("unreached %s: %q", unreached, out.String())
		}
	}
}

func TestUnusedRules(t *testing.T) {
	catalog := []run.Section{{Title: "rules", Coverage: true, Entries: []run.Entry{
		{Name: "a", Doc: "First rule"}, {Name: "b", Doc: "Second rule"}, {Name: "a", Doc: "Third rule"},
	}}}
	sum := &summary{Probes: 3, Unreached: []string{"a", "c"}}
	var out strings.Builder
	printUnused(&out, catalog, sum.Unreached, true)
	if want := "\nrules never used: 2 of 3\n  First rule\n  Third rule\n"; out.String() != want {
		t.Errorf("text: got %q, want %q", out.String(), want)
	}
	if got, want := fmt.Sprint(unreachedSections(catalog, sum)), "[{probes 1 [c]} {rules 3 [First rule Third rule]}]"; got != want {
		t.Errorf("page: got %s, want %s", got, want)
	}
	unheld := &summary{Probes: 1, Unreached: []string{"message: vote"}}
	if got, want := fmt.Sprint(unreachedSections(nil, unheld)), "[{probes 1 [message: vote (held or dropped by a fault)]}]"; got != want {
		t.Errorf("page: got %s, want %s", got, want)
	}
	if got, want := fmt.Sprint(unusedSections(catalog, sum.Unreached)), "[{rules 3 [{a First rule false} {a Third rule false}]}]"; got != want {
		t.Errorf("JSON: got %s, want %s", got, want)
	}
}

func TestNoCoverageHidesUnusedRules(t *testing.T) {
	var sum summary
	sum.merge(summarize([]*run.Result{{Seed: 1, NoCoverage: true}, {Seed: 2}}, nil))
	if catalog := new(sweeping).coverageCatalog(&sum); catalog != nil {
		t.Errorf("got %v", catalog)
	}
}

func TestUnreachedAlwaysFailsASmallSweep(t *testing.T) {
	for always, want := range map[bool]int{true: run.ExitVacuous, false: run.ExitOK} {
		sum := &summary{}
		sum.add(&run.Result{Scenario: "a", Goals: []run.EventCount{{Kind: `"sorted"`, Wanted: true, Always: always}}})
		if sum.judge(true); sum.Exit != want {
			t.Errorf("with Always = %t the exit code is %d, want %d", always, sum.Exit, want)
		}
	}
}
