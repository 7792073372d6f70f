package program

import (
	"strings"
	"testing"

	"simulacrum/internal/host/soak"
	"simulacrum/simtest"
	"simulacrum/simtest/run"
)

// requiring returns a system of one program whose scenario requires one event.
func requiring(t *testing.T, p Program, name string, count int64) *simtest.System {
	t.Helper()
	s := alone(t, p)
	sc := s.Scenario()
	sc.Require = map[string]int64{name: count}
	s.SetScenario(sc)
	return s
}

func TestRequiredProgramEvents(t *testing.T) {
	soak.Slow(t)
	syncer := tool("terminate", "default")
	asserter := tool("asserts",
		sdkEvent("sometimes", "Sometimes", "retried", true, true, true),
		sdkEvent("sometimes", "Sometimes", "timed out", true, true, false))
	for _, c := range []struct {
		program Program
		name    string
		exit    int
		summary string
	}{
		{syncer, "log matching ^syn.ed$", run.ExitOK, "of the required 1"},
		{syncer, "log matching became leader", run.ExitVacuous, `"log matching became leader": 0 of the required 1`},
		{syncer, "sync matching *.wal", run.ExitOK, "of the required 1"},
		{syncer, "sync matching *.sst", run.ExitVacuous, `"sync matching *.sst": 0 of the required 1`},
		{asserter, "assertion: retried", run.ExitOK, "of the required 1"},
		{asserter, "assertion: timed out", run.ExitVacuous, `"assertion: timed out": 0 of the required 1`},
		{asserter, "assertion: retryed", run.ExitVacuous, `(did you mean "assertion: retried"?)`},
	} {
		r := runUnreported(t, requiring(t, c.program, c.name, 1), run.Request{Seed: 1})
		if v := verdictOf(t, r, "require"); r.Exit != c.exit || !strings.HasSuffix(v.Summary, c.summary) {
			t.Errorf("%s: exit %d, want %d: %s", c.name, r.Exit, c.exit, v.Summary)
		}
		if plain := runUnreported(t, alone(t, c.program), run.Request{Seed: 1}); plain.Trace != r.Trace {
			t.Errorf("requiring %q changed the trace", c.name)
		}
	}
}

func TestInvalidProgramRequirements(t *testing.T) {
	for name, want := range map[string]string{
		"log matching (":     "use a regular expression",
		"log matching *":     "use a regular expression",
		"sync matching [":    "use a pattern for some files",
		"assertion: retried": "counts once in a run",
		"retried":            `starts with one of ["assertion: " "log matching " "sync matching "]`,
	} {
		s := requiring(t, tool("asserts"), name, 2)
		if err := (simtest.Systems{s}).Check(run.Request{Scenario: s.Name, Seed: 1}); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%s: got %v, want %s", name, err, want)
		}
	}
}
