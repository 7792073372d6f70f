package scenarios

import (
	"path/filepath"
	"slices"
	"testing"

	"simulacrum/internal/app/outside"
	"simulacrum/internal/host/soak"
)

// A recorded session shrinks to the connections and faults without which it does not fail.
func TestSessionsShrink(t *testing.T) {
	soak.Slow(t)
	log := filepath.Join(t.TempDir(), "outside.log")
	l, err := outside.Create(log)
	if err == nil {
		err = l.Add([]outside.Input{
			{Events: 1, Conn: 1, Kind: outside.Open, Node: "n1", From: "us-east"}, {Events: 2, Conn: 2, Kind: outside.Open, Node: "n1", From: "us-east"},
			{Events: 3, Kind: outside.Fault, Text: "crash n1 for 1s"}, {Events: 4, Conn: 3, Kind: outside.Open, Node: "n1", From: "us-east"}, {Events: 5, Kind: outside.End},
		})
	}
	if err == nil {
		err = l.Close()
	}
	if err != nil {
		t.Fatal(err)
	}
	s, err := Load("live")
	if err != nil {
		t.Fatal(err)
	}
	s.Outside = log
	least := Shrink(s, func(s *Scenario) bool { return !slices.Contains(s.Without, "c2") })
	if want := []string{"c1", "#3", "c3"}; !slices.Equal(least.Without, want) {
		t.Errorf("left out are %v, want %v", least.Without, want)
	}
}
