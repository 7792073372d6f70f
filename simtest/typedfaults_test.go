package simtest

import (
	"strings"
	"testing"
	"time"

	"pgregory.net/rapid"

	"simulacrum/simtest/fault"
)

// A counter that does not store its value fails after the drawn fault, which is the only one.
func TestCheckWithTypedFaults(t *testing.T) {
	if inChild() {
		s := counter(false)
		s.Duration = 4 * time.Second
		s.DrawFaults = func(t *rapid.T, l fault.Layout) []fault.Fault {
			return []fault.Fault{fault.Any(l, fault.PowerLoss).Draw(t, "fault")}
		}
		Check(t, s)
		return
	}
	out := child(t, "^TestCheckWithTypedFaults$", "-rapid.seed=1", "-rapid.shrinktime=0s")
	for _, want := range []string{"safety violation", "draw fault: fault.Fault{Kind: fault.PowerLoss", " power-loss "} {
		if !strings.Contains(out, want) {
			t.Fatalf("the output lacks %q:\n%s", want, out)
		}
	}
}
