package nemesis

import (
	"fmt"
	"slices"
	"testing"
	"time"
)

// three regions of one node, with a client in each.
var threeRegions = Topology{
	Nodes:   []Place{{Name: "n1", Region: "east", Zone: "a"}, {Name: "n2", Region: "west", Zone: "a"}, {Name: "n3", Region: "north", Zone: "a"}},
	Clients: []Place{{Name: "c1", Region: "east", Zone: "a"}, {Name: "c2", Region: "west", Zone: "a"}, {Name: "c3", Region: "north", Zone: "a"}},
	Ranges:  2,
}

// distances are those of threeRegions: the north is far away.
func distances(a, b string) time.Duration {
	if a == "north" || b == "north" {
		return 140 * time.Millisecond
	}
	return 60 * time.Millisecond
}

// A fault excuses the clients that it cuts off from who can serve, and everybody only while a
// range that really was there had no quorum. Nothing is excused for longer than that.
func TestExcuses(t *testing.T) {
	all := []Voters{{Nodes: []string{"n1", "n2", "n3"}, To: time.Minute}}
	for _, test := range []struct {
		plan   string
		voters []Voters
		lapses string // of a quorum
		cut    string // clients
	}{
		{"at T+10s crash n1 for 5s", all, "", ""},
		{"at T+10s partition isolate region:east for 5s", all, "", "c1 10s-15s"},
		{"at T+10s partition isolate n1 for 5s", all, "", ""}, // c1 has others to ask
		{"at T+10s partition isolate c2 for 5s", all, "", "c2 10s-15s"},
		{"at T+10s partition isolate c2 for 5s\nat T+12s crash n1 for 1s", all, "", "c2 10s-15s"},
		{"at T+10s partition halves c1|c2 for 1s times=2 every=2s", all, "", ""}, // no voter is on a flapping link
		{"at T+10s partition halves n1,c1|n2 for 5s", all, "", ""},
		{"at T+10s partition one-way region:east|region:west,region:north for 5s", all, "", "c1 10s-15s"},
		{"at T+10s partition isolate region:east for 5s\nat T+12s crash n2 for 5s", all, "no quorum of n1,n2,n3 12s-15s", "c1 10s-12s"},
		{"at T+10s power-loss n1,n2 for 5s", all, "no quorum of n1,n2,n3 10s-15s", ""},
		{"at T+10s power-loss n1,n2 for 5s", []Voters{{Nodes: []string{"n1", "n2", "n3"}, To: 12 * time.Second}, {Nodes: []string{"n3"}, From: 12 * time.Second, To: time.Minute}},
			"no quorum of n1,n2,n3 10s-12s", ""},
		{"at T+10s crash n1 for 5s", []Voters{{Nodes: []string{"n1", "n2", "lost"}, To: time.Minute}}, "no quorum of n1,n2,lost 10s-15s", ""},
		{"at T+10s partition isolate n1 for 1500ms times=2 every=2500ms", all, "partition every 2.5s 10s-11.5spartition every 2.5s 12.5s-14s", ""},
		{"at T+10s reset region:east times=50 every=200ms", all, "", "c1 10s-20s"},
		{"at T+10s reset region:east times=50 every=200ms\nat T+12s crash n2 for 5s", all, "no quorum of n1,n2,n3 12s-17s", "c1 10s-12sc1 17s-20s"},
		{"at T+10s reset region:east times=25 every=400ms", all, "", ""}, // the west is near enough
		{"at T+10s reset all times=25 every=400ms\nat T+12s crash n2 for 5s", all, "no quorum of n1,n2,n3 12s-17s", "c3 10s-12sc3 17s-20s"},
		{"at T+10s reset all times=20 every=700ms\nat T+12s crash n2 for 5s", all, "", ""}, // writes are answered
		{"at T+10s lease-transfer all times=50 every=100ms", all, "", ""},
		{"at T+10s leader-transfer all times=50 every=100ms", all, "leader-transfer every 100ms 10s-15s", ""},
		// n3 reaches both ranges, but n2 cannot renew an epoch lease.
		{"at T+10s partition halves n1|n2 for 5s", []Voters{{Nodes: []string{"n1"}, To: time.Minute, Liveness: true}, {Nodes: []string{"n2"}, To: time.Minute}},
			"the quorum of n2 was cut off from the liveness range 10s-15s", ""},
		{"at T+10s partition halves n1|n2 for 5s", []Voters{{Nodes: []string{"n1"}, To: time.Minute}, {Nodes: []string{"n2"}, To: time.Minute}}, "", ""},
		{"at T+10s partition halves n1|n2 for 5s", []Voters{{Nodes: []string{"n1"}, To: time.Minute, Liveness: true}, all[0]}, "", ""},
		{"at T+10s clock-offset n1 for 5s by=1s", all, "clocks were 1s apart 10s-15s", ""},
	} {
		p, err := ParsePlan(test.plan)
		if err != nil {
			t.Fatal(err)
		}
		e := p.Excuses(Model{Topology: threeRegions, RoundTrip: distances, End: 40 * time.Second, MaxOffset: 500 * time.Millisecond}, test.voters)
		lapses, cut := "", ""
		for _, s := range e.Spans {
			if !s.Available {
				lapses += fmt.Sprintf("%s %v-%v", s.Why, s.From, s.To)
			}
		}
		for _, c := range threeRegions.Clients {
			for _, s := range e.CutOff[c.Name] {
				cut += fmt.Sprintf("%s %v-%v", c.Name, s.From, s.To)
			}
		}
		if lapses != test.lapses || cut != test.cut {
			t.Errorf("%s\nlapses %q, not %q\ncut off %q, not %q", test.plan, lapses, test.lapses, cut, test.cut)
		}
		if n := len(e.Spans); e.Spans[0].From != 0 || e.Spans[n-1].To != 40*time.Second || slices.ContainsFunc(e.Spans, func(s Span) bool { return s.From >= s.To }) {
			t.Errorf("%s: %+v", test.plan, e.Spans)
		}
	}
}
