package report

import (
	"bytes"
	"encoding/json"
	"fmt"
	"html"
	"os"
	"path/filepath"
	"strings"
	"testing"
)

// samplePlaces is a map of the sample's nine nodes, one of which joins late and one of
// which is down for a while.
func samplePlaces(rep *Report) *Places {
	p := &Places{
		Outages:    []Outage{{"r4", 40e9, 49e9, "2 of 3 voters missing: n4 (power lost), n5 (power lost)"}},
		Moves:      []Move{{9e9, "r3", "split", "r3 begins at \"m\"", ""}, {12e9, "r3", "allocator", "s1: rebalance +s9 voter, -s1 voter: done", "diversity; diversity 0.92 -> diversity 1.00"}},
		Tree:       []Leaf{{"r1", "/Min", "/Table", 3, []string{"(n1,s1):1", "(n4,s4):2", "(n7,s7):3"}, "n1", 4000, true}, {"r2", "/Table", "/Max", 1, []string{"(n1,s1):1"}, "", 70, false}},
		Earlier:    []Tree{{20e9, []Leaf{{"r1", "/Min", "/Max", 1, []string{"n1", "n8 (learner)"}, "n8", 3000, true}}}},
		Recoveries: []Recovery{{Name: "power-loss region:eu-west", What: "region", At: 40e9, Restored: 52e9}, {Name: "crash n2", What: "node", At: 8e9}},
	}
	for at := int64(0); at < 80e9; at += 1e9 {
		m := Moment{At: at, Ranges: 20}
		if at >= 40e9 && at < 52e9 {
			m.Lack = 5
		}
		if at >= 40e9 && at < 49e9 {
			m.Down = 1
		}
		for i := range rep.Topology {
			m.Loads = append(m.Loads, Load{Here: i != 8 || at >= 30e9, Up: (i != 1 || at < 8e9 || at >= 14e9) && (i != 8 || at >= 30e9), Replicas: 3 + i%3, Leases: i % 4})
		}
		p.Moments = append(p.Moments, m)
	}
	return p
}

// The page shows the map of copies and leases with a row for each node, in which a node
// that is down or not there yet looks it, and one for the ranges that under-replicated; outages, movements with their reasons, the tree
// and recoveries are there, and in results.json as they were given.
func TestPlaces(t *testing.T) {
	rep := sample(300)
	dir := t.TempDir()
	if err := rep.Write(dir); err != nil {
		t.Fatal(err)
	}
	page, err := os.ReadFile(filepath.Join(dir, "index.html"))
	if err != nil {
		t.Fatal(err)
	}
	page = []byte(html.UnescapeString(string(page)))
	for _, want := range []string{"n9, 0 s to 30 s: not part of the cluster", "n2, 8 s to 14 s: down", "n1, 0 s to",
		"ranges, 0 s to 40 s: 0 of 20 under-replicated", "ranges, 40 s to 49 s: 5 of 20 under-replicated, 1 without a quorum", "ranges, 49 s to 52 s: 5 of 20 under-replicated, 0 without",
		"2 of 3 voters missing: n4 (power lost)", "diversity 0.92 -> diversity 1.00", "power-loss region:eu-west", "after 12.0 s", "2 ranges at the end", "1 ranges at 20 s", "n1 n8 (learner)", `n4 <small title="zone a">a</small>`} {
		if !bytes.Contains(page, []byte(want)) {
			t.Errorf("the page does not say %q", want)
		}
	}
	if n := strings.Count(string(page), `class="place-down"`); n != 1 {
		t.Errorf("%d blocks are down", n)
	}
	raw, err := os.ReadFile(filepath.Join(dir, "results.json"))
	if err != nil {
		t.Fatal(err)
	}
	var back struct{ Places *Places }
	if err := json.Unmarshal(raw, &back); err != nil || fmt.Sprint(*back.Places) != fmt.Sprint(*rep.Places) {
		t.Errorf("%v: %+v", err, back.Places)
	}
	rep.Places = nil
	var b bytes.Buffer
	if err := rep.HTML(&b); err != nil || strings.Contains(b.String(), "h-places") {
		t.Errorf("nobody looked, and the page has a map (%v)", err)
	}
}

// Of many outages the page shows those that were not over at the end and the longest, and of many
// movements the last, and those of ranges that were out at the end. All are in order of time.
func TestPlacesAtTheEnd(t *testing.T) {
	rep := sample(300)
	end := rep.Places.Moments[len(rep.Places.Moments)-1].At
	out, moves := []Outage{{"r7", 1e9, 9e9, "long"}}, []Move{{0, "r9", "split", "the first of r9", ""}}
	for i := range int64(2 * shownMoves) {
		out = append(out, Outage{"r8", i * 9e7, i*9e7 + 1e7, "short"})
		moves = append(moves, Move{i * 9e7, "r8", "split", fmt.Sprint("move ", i), ""})
	}
	rep.Places.Outages, rep.Places.Moves = append(out, Outage{"r9", end - 1e8, end, "open"}), moves
	var p page
	p.places(rep)
	s := p.Places
	if n := len(s.Outages); n != shownOutages || s.Outages[0].Cause != "long" || s.Outages[n-1].Cause != "open" || s.MoreOutages != len(out)+1-n {
		t.Errorf("%d outages and %d more, from %v to %v", n, s.MoreOutages, s.Outages[0], s.Outages[n-1])
	}
	last := moves[len(moves)-1]
	if n := len(s.Moves); n != shownMoves || s.Moves[0].Range != "r9" || s.Moves[n-1] != last || s.MoreMoves != len(moves)-n {
		t.Errorf("%d moves and %d more, from %v to %v", n, s.MoreMoves, s.Moves[0], s.Moves[n-1])
	}
}
