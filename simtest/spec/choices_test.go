package spec

import (
	"fmt"
	"strings"
	"testing"
)

func plainScenario() *Scenario {
	s := variedScenario()
	s.Vary, s.Network = Variation{}, Network{}
	return s
}

func parseChoices(text string) (*Scenario, error) {
	return Parse("[vary.choices]\n"+text, plainScenario())
}

func TestSeedsDrawEveryValidCombinationOfChoices(t *testing.T) {
	s, err := parseChoices(`
		size = ['', 'topology.region = [{name = "one", nodes = 1, clients = 1}]']
		faults = ['faults.strength = 2', 'faults.plan = ["at T+1s crash n2"]']`)
	if err != nil {
		t.Fatal(err)
	}
	if back, err := Parse(s.String(), plainScenario()); err != nil || len(*back.Vary.Choices) != 2 {
		t.Fatalf("%v\n%s", err, s)
	}
	drawn := map[string]bool{}
	for seed := range uint64(40) {
		r := s.Resolve(seed, "test")
		drawn[fmt.Sprintf("%d nodes, %d faults, strength %d", len(r.Topology.Nodes), len(r.Plan.Faults), r.Scenario.Faults.Strength)] = true
	}
	// There is no n2 among 1 node.
	if want := "map[1 nodes, 0 faults, strength 2:true 12 nodes, 0 faults, strength 2:true 12 nodes, 1 faults, strength 1:true]"; fmt.Sprint(drawn) != want {
		t.Errorf("drawn: %v\nwant:  %s", drawn, want)
	}
}

func TestWrongChoices(t *testing.T) {
	for text, want := range map[string]string{
		`a = []`:                                      "line 2: the choice a has 0 options",
		`a = ['', 'faults.strenght = 2']`:             "line 2: option 2 of the choice a",
		`a = ['faults.strength = 9']`:                 "strength",
		`a = ['faults.strength =']`:                   "option 1",
		`a = ['vary.min-nodes = 1']`:                  "cannot set",
		`a = ['faults.forks = ["T+1s"]']`:             "not a fork",
		`a = ['faults.forks = ["T+2s:1", "T+1s:1"]']`: "sort them",
	} {
		if _, err := parseChoices(text); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%s: %v, want %q", text, err, want)
		}
	}
}
