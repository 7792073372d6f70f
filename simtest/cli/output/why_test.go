package output

import (
	"strings"
	"testing"

	"simulacrum/simtest/run"
)

func TestWhyHidesTimersAndPings(t *testing.T) {
	r := &run.Result{Why: []string{
		"event 1: boot",
		"event 2: tick",
		"event 3: heartbeat | to n2, 4 bytes: ping 7",
		"event 4: net.deliver | from n1: raft r2 1->2 MsgHeartbeat term 6 index 0/0",
		"event 5: net.deliver | from n2: pong 7 | to c1, 9 bytes: answer to 3",
		"event 6: timeout",
	}}
	for all, want := range map[bool]string{false: "156", true: "123456"} {
		var b strings.Builder
		reportWhy(&b, run.Request{Why: 6}, r, all)
		got := ""
		for line := range strings.Lines(b.String()) {
			if rest, ok := strings.CutPrefix(line, "  event "); ok {
				got += rest[:1]
			}
		}
		if got != want || strings.Contains(b.String(), "hidden (3 events)") == all {
			t.Errorf("all=%t shows the events %s, want %s:\n%s", all, got, want, &b)
		}
	}
}

// A violation that is only known at the end of a run has no event that is worth asking about.
func TestWhyIsSuggestedOnlyForLocatedViolations(t *testing.T) {
	var b strings.Builder
	(&Console{}).reportVerdicts(&b, run.Request{}, &run.Result{}, []run.Verdict{
		{Check: "a", Verdict: run.WordViolation, Event: 7},
		{Check: "b", Verdict: run.WordViolation, Event: 8, Unlocated: true},
	})
	if got := b.String(); !strings.Contains(got, "-why 7") || strings.Contains(got, "-why 8") {
		t.Error(got)
	}
}
