package report

import (
	"bytes"
	"strings"
	"testing"
	"time"
)

// Between two times of a fault nothing was wrong, and nobody was down when it was another's
// turn: each has a bar of its own. A fault that never began has none, and is told of with the
// reason.
func TestEachTimeHasItsBar(t *testing.T) {
	r := &Report{SimTime: 20 * time.Second, Topology: []Node{{Name: "n1"}, {Name: "n2"}, {Name: "n3"}}, Faults: []Fault{
		{Line: "drain n1,n2 for 3s stagger=7s", Family: "process", Effects: 2, Spells: []Spell{{Targets: []string{"n1"}, End: 3e9}, {Targets: []string{"n2"}, Start: 7e9, End: 10e9}}},
		{Line: "crash n2 times=2", Family: "process", Effects: 2, Spells: []Spell{{Targets: []string{"n2"}, Start: 1e9, End: 2e9}, {Targets: []string{"n2"}, Start: 15e9, End: 16e9}}},
	}}
	var got []string
	for _, row := range r.timeline() {
		text := row.Name
		for _, b := range row.Bars {
			text += " " + b.X + "+" + b.W
		}
		got = append(got, text)
	}
	if want := "n1 0.000%+15.000%; n2 5.000%+5.000% 35.000%+15.000% 75.000%+5.000%; n3"; strings.Join(got, "; ") != want {
		t.Errorf("got %q, want %q", got, want)
	}
	r.Faults = []Fault{{Line: "at probe x n3 #9 crash", Family: "process", Nothing: "n3 reached the probe 4 times"}}
	var b bytes.Buffer
	if err := r.HTML(&b); err != nil {
		t.Fatal(err)
	}
	if page := b.String(); !strings.Contains(page, "n3 reached the probe 4 times") || strings.Contains(page, "No fault was planned") || strings.Contains(page, `<rect class="fam-`) {
		t.Error("a fault that never began is left out, or drawn")
	}
}
