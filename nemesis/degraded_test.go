package nemesis

import (
	"testing"
	"time"
)

func TestWhichDegradationsBreakALink(t *testing.T) {
	m := Model{Topology: threeRegions, End: time.Minute, Election: 10 * time.Second, PingTimeout: 1200 * time.Millisecond}
	for plan, connected := range map[string]bool{
		"at T+1s degrade n1 delay=400ms":                                      true,
		"at T+1s degrade n1 delay=200ms loss=1%":                              true,
		"at T+1s degrade n1 delay=400ms loss=1%":                              false,
		"at T+1s degrade n1 delay=300ms\nat T+1s degrade n2 delay=300ms":      false,
		"at T+1s degrade n1 delay=300ms\nat T+1s degrade n3|n4 delay=300ms":   true,
		"at T+1s degrade n1 delay=200ms\nat T+1s degrade all delay=200ms":     true,
		"at T+1s degrade n1 delay=300ms\nat T+1s degrade all loss=1%":         false,
		"at T+1s degrade n1 loss=6%\nat T+1s degrade all loss=6% reorder=10%": false,
	} {
		p, err := ParsePlan(plan)
		if err != nil {
			t.Fatal(err)
		}
		if during := p.Health(m)[1]; during.Connected("n1", "n2") != connected {
			t.Errorf("under %q, n1 and n2 are connected: %t", plan, !connected)
		}
	}
}

func TestReorderingDelaysLongLinks(t *testing.T) {
	for _, c := range []struct {
		fault     string
		election  time.Duration
		near, far bool // whether n1 is connected to n2, and to n3
	}{
		{"reorder=50%", 2 * time.Second, true, true},
		{"reorder=50% delay=250ms", 2 * time.Second, true, false},
		{"reorder=50%", 800 * time.Millisecond, true, false},
		{"reorder=50%", 200 * time.Millisecond, false, false},
		{"reorder=5%", 200 * time.Millisecond, true, true},
		{"reorder=50% delay=400ms", 0, true, true},
	} {
		p, err := ParsePlan("at T+1s degrade all " + c.fault)
		if err != nil {
			t.Fatal(err)
		}
		during := p.Health(Model{Topology: threeRegions, RoundTrip: distances, End: time.Minute, Election: c.election})[1]
		if near, far := during.Connected("n1", "n2"), during.Connected("n1", "n3"); near != c.near || far != c.far {
			t.Errorf("%+v: the near link works: %t, the far one: %t", c, near, far)
		}
	}
}
