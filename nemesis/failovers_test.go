package nemesis

import (
	"fmt"
	"testing"
	"time"
)

// Only a fault that follows the work from node to node, and takes out a node that has just taken
// over, restarts the liveness bound.
func TestAbortedFailovers(t *testing.T) {
	failovers := []Failover{{"n1", 10 * time.Second}, {"n2", 20 * time.Second}}
	hit := func(node string, ms time.Duration) Hit { return Hit{At: ms * time.Millisecond, Node: node, Count: 1} }
	for _, test := range []struct {
		fault string
		hit   Hit
		want  string
	}{
		{`at probe "p" any #1 crash for 1s`, hit("n1", 10100), "10s-10.1s"},
		{`at probe "p" any #1 pause for 1s`, hit("n2", 20000), "20s-20s"},
		{`at probe "p" any #1 crash for 1s`, hit("n2", 10100), ""}, // not the new holder
		{`at probe "p" any #1 crash for 1s`, hit("n1", 13000), ""}, // it had time to serve
		{`at probe "p" any #1 crash for 1s`, hit("n1", 9900), ""},
		{`at probe "p" any #1 slow-cpu for 1s factor=2`, hit("n1", 10100), ""},
		{`at probe "p" n1 #1 crash for 1s`, hit("n1", 10100), ""},
		{"at probe \"p\" any #1 crash for 1s\nat T+10.1s crash n1 for 100ms", hit("n1", 10200), ""}, // it had lost the role
		{`at T+10.1s crash n1 for 1s`, hit("", 10100), ""},
	} {
		p, err := ParsePlan(test.fault)
		if err != nil {
			t.Fatal(err)
		}
		var reports []Report
		for _, f := range p.Faults {
			reports = append(reports, Report{Fault: f, Done: 1, Hits: []Hit{test.hit}})
		}
		got := ""
		for _, s := range AbortedFailovers(reports, failovers, Model{Topology: threeRegions, End: time.Minute}) {
			got += fmt.Sprintf("%v-%v", s.From, s.To.Truncate(time.Millisecond))
		}
		if got != test.want {
			t.Errorf("%s, %+v: excused %q, want %q", test.fault, test.hit, got, test.want)
		}
	}
}
