package report

import (
	"testing"

	"simulacrum/checker/history"
)

func TestHarmlessFaultDoesNotEndTheStartup(t *testing.T) {
	read := []history.Action{{F: history.Read, Key: "k"}}
	h := &history.History{Ops: []history.Op{
		{ID: 0, Client: "c1", Call: 0, Return: 9e9, Outcome: history.OK, Actions: read},
		{ID: 1, Client: "c1", Call: 9e9, Return: 9.1e9, Outcome: history.OK, Actions: read},
	}}
	for harmless, want := range map[bool]int{true: 0, false: 1} {
		r := &Report{History: h, Faults: []Fault{{Harmless: harmless, Spells: []Spell{{Start: 1e9, End: 2e9}}}}}
		if got := len(r.uptime(func(string) bool { return true }).Outages); got != want {
			t.Errorf("harmless %t: %d outages, want %d", harmless, got, want)
		}
	}
}
