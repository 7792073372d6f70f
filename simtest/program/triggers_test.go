package program

import (
	"strings"
	"testing"

	"simulacrum/internal/host/soak"
	"simulacrum/simtest/run"
)

// checkpointer returns the "checkpoint" command of testdata/tool, which only a hold can stop in the
// middle of a step.
func checkpointer() Program {
	p := tool("checkpoint")
	p.NoPauses = true
	return p
}

func TestHoldDelaysOneGoroutine(t *testing.T) {
	soak.Slow(t)
	const hold = `at func "main.finishStep" n1 #4 hold for 2s`
	wantLog(t, checkpointer(), hold, run.ExitOK, `^T\+1\.[01]\S+  open steps: 1\nT\+3\.[01]\S+  open steps: 0\n$`)
	r := once(t, alone(t, checkpointer(), hold, `at func "main.finishStep" n1 #4 delay 1s crash for 100ms`), 1)
	if r.Exit != run.ExitSafety || r.Faults[0].Effects != 1 {
		t.Errorf("a crash during the hold: exit code %d, %+v", r.Exit, r.Faults)
	}
}

// A wildcard chooses a point that the program reaches, and the plan that names it gives the same run.
func TestWildcardsChoosePatterns(t *testing.T) {
	soak.Slow(t)
	for _, c := range []struct {
		program      Program
		plan, chosen string
	}{
		{checkpointer(), `at func "*" any #1 after T+0.100s hold for 1s`, `at func "main.finishStep" any #1 after`},
		{tool("terminate", "default"), `at log "*" any #2 crash for 1s`, `at log "^synced$" any #1`},
		{tool("terminate", "default"), `at sync "*" any #1 power-loss for 1s`, `at sync "/state.wal" any #1`},
	} {
		r := once(t, alone(t, c.program, c.plan), 1)
		bound := r.Faults[0]
		if !strings.HasPrefix(bound.Fault, c.chosen) || bound.Effects != 1 {
			t.Errorf("%s became %+v", c.plan, bound)
		}
		if again := once(t, alone(t, c.program, bound.Fault), 1); again.Trace != r.Trace {
			t.Errorf("%s gives another trace than %s", bound.Fault, c.plan)
		}
	}
}

func TestSeedsCrashDuringHolds(t *testing.T) {
	soak.Slow(t)
	s := alone(t, checkpointer())
	sc := s.Scenario()
	sc.Faults.Families, sc.Faults.Kinds = []string{"process"}, []string{"crash", "hold"}
	s.SetScenario(sc)
	for seed := range uint64(20) {
		if runUnreported(t, s, run.Request{Seed: seed + 1}).Exit == run.ExitSafety {
			return
		}
	}
	t.Error("no seed has left half a step in the checkpoint")
}
