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
