package program

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	"simulacrum/internal/host/soak"
	"simulacrum/internal/verdict/guarantee/guaranteetest"
	"simulacrum/simtest/run"
)

func sdkEvent(kind, display, message string, hit, mustHit, condition bool) string {
	return fmt.Sprintf(`{"antithesis_assert": {"assert_type": %q, "display_type": %q, "message": %q, "hit": %v, "must_hit": %v, "condition": %v,`+
		` "details": {"n": 7}, "location": {"file": "/src/log.go", "begin_line": 12}}}`, kind, display, message, hit, mustHit, condition)
}

func TestAssertionsAreVerdicts(t *testing.T) {
	soak.Slow(t)
	for _, c := range []struct{ event, failure string }{
		{sdkEvent("always", "Always", "sorted", true, true, true), ""},
		{sdkEvent("always", "Always", "sorted", true, true, false), `Always("sorted") failed at log.go:12`},
		{sdkEvent("always", "Always", "only declared", false, true, false), ""},
		{sdkEvent("reachability", "Unreachable", "no leader", true, false, false), `Unreachable("no leader") failed`},
		{sdkEvent("sometimes", "Sometimes", "retried", true, true, false), ""},
	} {
		for _, env := range [][]string{nil, {sdkOutputVariable + "=/dev/stderr"}, {sdkOutputVariable + "=sdk.json"}} {
			p := tool("asserts", c.event)
			p.Env = env
			r := runUnreported(t, alone(t, p), run.Request{Seed: 1})
			if c.failure != "" {
				guaranteetest.WantViolated(t, r.Guarantees, "Assertions of the program")
			}
			v := verdictOf(t, r, "assertions")
			if failed := c.failure != ""; (v.Exit() == run.ExitSafety) != failed || !strings.Contains(v.Summary, c.failure) || failed && !strings.Contains(v.Details[0], `{"n": 7}`) {
				t.Errorf("%s with %v: %+v", c.event, env, v)
			}
		}
	}
}

func TestAssertionsAreGoals(t *testing.T) {
	soak.Slow(t)
	r := once(t, alone(t, tool("asserts",
		sdkEvent("sometimes", "Sometimes", "a", true, true, false), sdkEvent("sometimes", "Sometimes", "a", true, true, true),
		sdkEvent("sometimes", "Sometimes", "b", true, true, false),
		sdkEvent("reachability", "Reachable", "c", true, true, true), sdkEvent("reachability", "Reachable", "d", false, true, true),
		sdkEvent("always", "Always", "e", true, true, true), sdkEvent("always", "Always", "f", false, true, false),
		sdkEvent("always", "AlwaysOrUnreachable", "g", false, false, false), sdkEvent("reachability", "Unreachable", "h", false, false, false),
		`{"antithesis_setup": {"status": "complete"}}`)), 1)
	want := []run.EventCount{{Kind: `"a"`, Count: 1, Wanted: true}, {Kind: `"b"`, Wanted: true}, {Kind: `"c"`, Count: 1, Wanted: true}, {Kind: `"d"`, Wanted: true},
		{Kind: `"e"`, Count: 1, Wanted: true, Always: true}, {Kind: `"f"`, Wanted: true, Always: true}}
	if !slices.Equal(r.Goals, want) || r.Exit != run.ExitOK || !strings.Contains(output(t, r), "antithesis_setup") {
		t.Errorf("exit code %d, goals %v, log:\n%s", r.Exit, r.Goals, output(t, r))
	}
}
