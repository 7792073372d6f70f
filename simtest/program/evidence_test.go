package program

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	"simulacrum/internal/host/soak"
	"simulacrum/internal/verdict/guarantee/guaranteetest"
	"simulacrum/simtest/internal/guest"
	"simulacrum/simtest/run"
)

// A run either fails for a defect, or states what it has excused or not tested.
func TestExcusesAndGaps(t *testing.T) {
	soak.Slow(t)
	const pause, crash = "at T+1s pause n1 for 10ms", "at T+3s crash n1 for 100ms"
	const full = "at T+1.5s disk-full n1 for 1s"
	clientless := func(p Program, plan ...string) *File {
		f := failingFile(p, plan...)
		f.Client = Requests{}
		f.Topology.Region[0].Clients = 0
		return f
	}
	twoPanics := func(allowed string) *File {
		f := clientless(tool("defect", "two-panics"))
		f.Program.AllowPanic = allowed
		return f
	}
	forgetful := func(noEffect string) *File {
		f := failingFile(tool("fail", "-not-found"), crash)
		f.Client.NoEffect = noEffect
		f.Client.Keys = 10
		return f
	}
	eof, hangs, hints, upgrades, slow := tool("fail", "-fatal=index: unexpected EOF"), tool("defect", "none"), tool("fail"), tool("fail"), tool("terminate", "continue")
	hangs.Ready = "GET /health"
	hints.Env = []string{"HINTS=1"}
	upgrades.Upgrades = []string{upgrades.Module + upgrades.Package}
	slow.Grace = "500ms"
	muted := tool("asserts", sdkEvent("always", "Always", "m", false, true, false), sdkEvent("sometimes", "Sometimes", "m", true, true, false))
	for _, c := range []struct {
		name string
		file *File
		exit int
		text string // of a warning, a doubt or a verdict
	}{
		{"EOF without a connection", clientless(eof, pause), run.ExitSafety, "unexpected EOF"},
		{"EOF with a connection", failingFile(tool("fail", "-writes=hang", "-fatal=EOF"), pause), run.ExitLiveness, "excused as a network error"},
		{"panic after a disk error", clientless(tool("defect", "late-panic"), full), run.ExitUnknown, "caused this panic: unrelated"},
		{"panic after a logged disk error", clientless(tool("defect", "logged-panic"), full), run.ExitOK, "earlier disk error: panic: closed"},
		{"runtime error after a disk error", clientless(tool("defect", "late-index"), full), run.ExitSafety, "index out of range"},
		{"first panic allowed", twoPanics("first"), run.ExitSafety, "panic: second"},
		{"second panic allowed", twoPanics("second"), run.ExitSafety, "panic: first"},
		{"both panics allowed", twoPanics("first|second"), run.ExitOK, ""},
		{"lock cycle at a crash", clientless(tool("defect", "deadlock"), crash), run.ExitUnknown, "possible deadlock"},
		{"lock cycle at the end", clientless(tool("defect", "deadlock")), run.ExitUnknown, "possible deadlock"},
		{"cycle of two at the end", clientless(tool("defect", "cycle")), run.ExitUnknown, "likely deadlock"},
		{"leak at a crash", clientless(tool("defect", "leak"), crash), run.ExitSafety, "20 goroutines"},
		{"leak at the end", clientless(tool("defect", "leak")), run.ExitSafety, "20 goroutines"},
		{"early exit", clientless(tool("defect", "exit")), run.ExitUnknown, "early exit a server exited by itself"},
		{"slow shutdown", clientless(slow, "at T+1s stop n1 for 1s"), run.ExitOK, "unfinished shutdown"},
		{"never ready", clientless(hangs), run.ExitOK, "not tested: start"},
		{"never listens", clientless(tool("defect", "none")), run.ExitOK, "{program never listened"},
		{"listens", clientless(tool("fail")), run.ExitOK, "carried out 1 of"},
		{"no upgrade", clientless(upgrades), run.ExitOK, "not tested: upgrades"},
		{"upgrade", clientless(upgrades, "at T+1s upgrade n1 for 100ms"), run.ExitOK, "carried out 3 of"},
		{"early hints", failingFile(hints), run.ExitOK, ""},
		{"no-effect for a class", forgetful("^4"), run.ExitSafety, ""},
		{"no-effect for 404", forgetful("^404"), run.ExitLiveness, "a lost key"},
		{"shared message", clientless(muted), run.ExitUnknown, "a false Sometimes"},
	} {
		t.Run(c.name, func(t *testing.T) {
			s, err := c.file.System()
			if err != nil {
				t.Fatal(err)
			}
			r := runUnreported(t, s, run.Request{Seed: 1})
			if text := fmt.Sprint(r.Warnings, r.Doubts, r.Verdicts, r.Internal); r.Exit != c.exit || !strings.Contains(text, c.text) {
				t.Errorf("exit code %d, want %d and %q in: %s", r.Exit, c.exit, c.text, text)
			}
			if strings.HasPrefix(c.name, "leak") {
				guaranteetest.WantViolated(t, r.Guarantees, "No leaked goroutines")
			}
		})
	}
}

func TestNoteOnSkippedSubtests(t *testing.T) {
	c := skipCollector{run: &TestRun{}}
	c.setState("TestA/1", guest.TestSkipped)
	c.setState("TestB/1", guest.TestSkipped)
	for _, test := range []string{"TestA", "TestB/2", "TestB", "TestC"} {
		c.setState(test, guest.TestPassed)
	}
	if notes := c.run.TestNotes; len(notes) != 1 || !strings.HasPrefix(notes[0].Text, "TestA passed") {
		t.Errorf("got %v, want a note on TestA", notes)
	}
}

func TestIdlePartitionMakesSweepVacuous(t *testing.T) {
	soak.Slow(t)
	r := once(t, machines(t, 2, Faults{Families: []string{}, Plan: []string{"at T+1s partition halves n1|n2 for 1s"}}, "defect", "none"), 1)
	var tally run.Tally
	for runs := 1; runs <= run.EnoughRuns; runs++ {
		tally.Add(r.Obligations)
		if slices.ContainsFunc(tally, run.ObligationCount.Vacuous) != (runs == run.EnoughRuns) {
			t.Fatalf("after %d runs: %v", runs, tally)
		}
	}
}
