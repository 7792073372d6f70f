package nemesis

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"simulacrum/sim/env"
)

func TestTriggers(t *testing.T) {
	newRig().check(t, []runCase{
		// Only the visits of the named point, range and role count. A wait is no probe.
		{`at probe "p" any #2 on r2 stop`, "1s n1 p r2; 1s n1 q r2; 2s n2 p r1; 3s n3 p r2", "3s stop n3; 5s start n3", ""},
		{`at probe "p" any #1 as leader stop`, "1s n2 role:leader; 1s n1 p; 2s n2 p", "2s stop n2; 5s start n2", ""},
		{`at wait "latch" any #2 stop` + "\n" + `at probe "t/latch" any #1 crash`, "1s n1 t/latch; 1s n1 t/lock; 2s n2 t/latch", "2s stop n2; 5s start n2", "probe 0 times"},
		// Nothing begins or counts after the window.
		{`at probe "p" any #1 stop`, "6s n1 p", "", "probe 0 times"},
		{`at wait "w" any #1 stop`, "6s n1 t/w", "", "probe 0 times"},
		{`at probe "p" any #1 delay 1s stop`, "1s n1 p; 1.5s n2 p", "2s stop n1; 5s start n1", ""},
		{`at probe "p" any #1 delay 1s stop`, "4.5s n1 p", "", "the fault window ended during the delay"},
		{`at probe "p" any #1 stop for 1s times=2 every=2s`, "1s n1 p", "1s stop n1; 2s start n1", "only 1 of its 2 repetitions began"},
		// A first visit is always a candidate for a wildcard, and repetitions stay at the chosen point.
		{`at probe "*" any #2 stop for 1s times=2 every=2s`, "0s n1 a; 1s n1 b; 3s n2 c; 3s n3 b", "1s stop n1; 2s start n1; 3s stop n3; 4s start n3", `probe "b" any #1`},
		{`at probe "a*b*" any #2 stop`, "1s n1 xb; 1s n1 axb; 1s n1 ax", "", "the wildcard found 1 candidates"},
		{`at probe "*" any #2 stop`, "1s n1 a", "", "\n" + `at probe "*" any #2`},
		{`at probe "*" any #30 stop`, strings.Repeat("1s n1 hot;", 60), "", "the wildcard found"},
	})
}

func TestHolds(t *testing.T) {
	const storm, untilAny = `at wait "*" any #1 hold for 1s times=200 every=2s`, `at probe "p" any #1 hold for 2s until probe "*"`
	var rare string
	for i := range 60 {
		rare += fmt.Sprintf("2s n1 rare%d;", i)
	}
	newRig().check(t, []runCase{
		{`at probe "p" any #1 hold for 1s`, "1s n1 p callback", "", "reached only by callbacks"},
		// Only a probe on the same range ends a hold, and that is no shortfall.
		{`at probe "p" any #1 hold for 9s until probe "q"`, "0s n1 q r1; 1s n1 p r1; 2s n2 q r2; 2s n2 x r1; 3s n2 q r1", "1s hold t1; 3s heal hold t1", "{What: "},
		{untilAny, "1s n1 p;" + rare, "1s hold t1; 2s heal hold t1", `until probe "rare`},
		{`at probe "p" any #1 hold for 2s until probe "other*"`, "1s n1 p;" + rare, "1s hold t1; 3s heal hold t1", ""},
		{untilAny, strings.Repeat("0s n1 hot;", rareVisits) + "1s n1 p; 2s n1 hot", "1s hold t1; 3s heal hold t1", ""},
		// A storm waits until a point is hot.
		{storm, strings.Repeat("0s n1 t/w;", hotVisits) + strings.Repeat("1s n1 t/w;", 100), "1s hold t1; 2s heal hold t1", ""},
	})
}

func TestRoles(t *testing.T) {
	const leaders = "0s n1 role:leader; 0s n2 role:leader r1; 0s n3 role:leader r2;"
	newRig().check(t, []runCase{
		// A role is that of the named range, of the trigger's range, or the last one announced.
		{`at T+1s stop role:leader/r1`, leaders, "1s stop n2; 5s start n2", ""},
		{`at probe "p" any #1 stop role:leader`, leaders + "1s n1 p r1", "1s stop n2; 5s start n2", ""},
		{`at T+1s stop role:leader`, leaders, "1s stop n3; 5s start n3", ""},
		{`at probe "p" any #1 stop role:leader`, leaders + "1s n2 p r3", "1s stop n1; 5s start n1", ""},
		{`at probe "p" any #1 split role:range`, "1s n1 p r3", `1s range r3: kind 4 to ""`, ""},
		{`at probe "p" any #1 partition one-way any,n2|role:leader,role:others`, leaders + "1s n1 p r1", "1s cut n1,n2>n3,n4,n5 mode 0; 5s heal cut n1,n2>n3,n4,n5 mode 0", ""},
		// A fault does not begin if a role is vacant, or a side would be empty.
		{`at T+1s stop role:leader`, "", "", vacantRole},
		{`at probe "p" any #1 split role:range`, "1s n1 p", "", vacantRole},
		{`at T+1s partition halves n3|role:leader`, leaders, "", vacantRole},
		// Each repetition has its own target, so one that is missed leaves the fault partial.
		{"at T+0s stop n2\nat T+1s stop role:leader for 1s times=2 every=2s", leaders + "2s n2 role:leader", "0s stop n2; 1s stop n3; 2s start n3; 3s stop n2; 5s start n2", "Partial:true"},
	})
}

// In a regular expression or a shell pattern, only a lone * is a wildcard.
func TestHasWildcards(t *testing.T) {
	for trigger, want := range map[string]bool{`probe "a*"`: true, `wait "a*"`: true, `log "*"`: true, `log "a*"`: false, `sync "*.wal"`: false} {
		if got := planOf(t, "at "+trigger+" any #1 crash").HasWildcards(); got != want {
			t.Errorf("%s: got %v", trigger, got)
		}
	}
}

func TestPatternsOfPlan(t *testing.T) {
	p := planOf(t, `at log "*" after T+1s crash
		at func "*" after T+3s crash
		at func "*" after T+2s crash
		at func "*" after T+4s crash
		at func "f[" crash
		at log "^ready$" crash`).Patterns()
	if got := p.FirstChoice(); got != 2*time.Second {
		t.Errorf("the first choice of a function is at %v", got)
	}
	if got := p.Line([]byte("ready")); len(got) != 1 {
		t.Errorf("a line that is both named and chosen reaches %q", got)
	}
	// A long line is cut after a whole word, if there is a separator.
	long := strings.Repeat("x", maxTemplate+5)
	for line, want := range map[string]string{long + " tail": long + " ", long: long + "$"} {
		if got := p.Line([]byte(line)); got[0] != env.Probe("log matching ^"+want) {
			t.Errorf("%q reaches %q", line, got)
		}
	}
}
