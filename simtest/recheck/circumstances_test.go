package recheck

import (
	"maps"
	"slices"
	"strings"
	"testing"
	"time"

	"simulacrum/checker/history"
	"simulacrum/nemesis"
	"simulacrum/simtest/harness"
	"simulacrum/simtest/run"
)

func TestOrderNeedsSuccessfulOperationsAroundAFaultWithAnEffect(t *testing.T) {
	for _, c := range []struct {
		write, read history.Outcome
		effects     int64
		want        bool
	}{
		{history.OK, history.OK, 1, true},
		{history.Info, history.OK, 1, false},
		{history.OK, history.Fail, 1, false},
		{history.OK, history.OK, 0, false},
	} {
		h := &history.History{Ops: []history.Op{
			{Call: 1, Return: 2, Outcome: c.write, Actions: []history.Action{{F: history.Write, Key: "x"}}},
			{Call: 4, Return: 5, Outcome: c.read, Actions: []history.Action{{F: history.Read, Key: "x"}}},
		}}
		orders := circumstances{}
		orders.addOrders(h, []nemesis.Report{{Fault: nemesis.Fault{Kind: nemesis.Crash}, Hits: []nemesis.Hit{{At: 3, Count: c.effects}}}})
		if (len(orders) > 0) != c.want {
			t.Errorf("%+v: the orders are %v", c, orders)
		}
	}
}

func TestRequiredCircumstancesSetTheFailuresApart(t *testing.T) {
	// failing returns a run that reaches the names a second apart, and has its violation after the fourth.
	failing := func(names ...string) *Trial {
		t := trialOf(run.WordViolation, run.WordOK)
		t.details = &runDetails{reached: circumstances{}, violatedAt: 4 * time.Second, outcome: &harness.Outcome{}}
		for i, name := range names {
			t.details.reached[name] = time.Duration(i+1) * time.Second
		}
		return t
	}
	busy, branch := failing(), failing("every statement of a.sql")
	busy.Result.Operations = []run.OpCount{{Kind: "read", OK: 20}}
	passing := trialOf(run.WordOK, run.WordOK)
	for _, c := range []struct {
		name       string
		runs       []*Trial // each is made ten times
		each, some string
	}{
		{"all failures had it", []*Trial{failing("probe: 1", "probe: 2"), failing("probe: 2", "probe: 3"), passing}, "check: a; probe: 2", ""},
		{"the last probes before the violation", []*Trial{failing("probe: 1", "probe: 2", "probe: 3", "probe: 4", "probe: 5"), passing},
			"check: a; probe: 4; probe: 3; probe: 2", "probe: 1"},
		{"only probes are limited", []*Trial{failing("fault: crash", "probe: 1", "probe: 2", "probe: 3"), passing},
			"check: a; probe: 3; probe: 2; probe: 1; fault: crash", ""},
		{"a fix may add a rare branch", []*Trial{branch, branch}, "check: a", "every statement of a.sql"},
		{"a quarter to a half of the work", []*Trial{busy}, "check: a; successful operations: at least 8", "operation: read"},
		{"another violation is no pass", []*Trial{branch, trialOf(run.WordOK, run.WordViolation)}, "check: a", "every statement of a.sql"},
	} {
		failure := originOf(c.runs[0])
		x := newContrast(failure)
		for _, trial := range slices.Repeat(c.runs, 10) {
			x.add(trial, trial.Result.FailsLike(failure))
		}
		if each, some := strings.Join(x.eachRun(), "; "), strings.Join(x.someRun(x.eachRun()), "; "); each != c.each || some != c.some {
			t.Errorf("%s: each run needs %q and some run %q, want %q and %q", c.name, each, some, c.each, c.some)
		}
	}
}

func TestSymptomsAreNoFormerDoubts(t *testing.T) {
	x, trial := newContrast(keptFailure()), trialOfLetter('D')
	trial.Result.Doubts = append(trial.Result.Doubts, run.Doubt{Name: "leak", Symptom: true})
	x.add(trial, false)
	if want := map[string]int{"early exit": 1}; !maps.Equal(x.doubts, want) {
		t.Errorf("the doubts are %v, want %v", x.doubts, want)
	}
}

// A fix of a guest, or of a narrowed case, may take any other path through the database.
func TestRunReachesOnlyProbesOfTheCodeUnderTest(t *testing.T) {
	writes, all := circumstances{"probe: writes": time.Second}, circumstances{"probe: writes": time.Second, "probe: role: leader": 0}
	y := &toy{}
	guest := y.scenario(t, "")
	guest.spec.Sections = append(guest.spec.Sections, &guests{})
	for name, c := range map[string]struct {
		*scenario
		want circumstances
	}{
		"with faults":    {y.scenario(t, plan("at T+5s pause n1 for 1ms")), all},
		"without faults": {y.scenario(t, ""), writes},
		"no section":     {(&toy{isPlain: true}).scenario(t, ""), all},
		"guest":          {guest, nil},
	} {
		got := replay(t, c.scenario).details.reached
		maps.DeleteFunc(got, func(name string, _ time.Duration) bool { return !strings.HasPrefix(name, probePrefix) })
		if !maps.Equal(got, c.want) {
			t.Errorf("%s: the run reached %v, want %v", name, got, c.want)
		}
	}
}

func TestChangedScriptsWaiveProbesAndOperations(t *testing.T) {
	s := (&toy{}).scenario(t, "")
	for changed, want := range map[bool]string{false: "probe: deleted", true: "probe: deleted; probe: writes; operation: write"} {
		s.scriptsChanged = changed
		names := []string{"probe: deleted", "probe: writes", "operation: write", "fault: crash"}
		if got := strings.Join(slices.DeleteFunc(names, func(name string) bool { return !s.isObsolete(name) }), "; "); got != want {
			t.Errorf("changed scripts %t: %q are waived, want %q", changed, got, want)
		}
	}
}
