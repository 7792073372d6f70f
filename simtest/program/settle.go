package program

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
	"time"

	"simulacrum/simtest/internal/guest"
	"simulacrum/simtest/run"
	"simulacrum/simtest/world"
)

// TestNote is a finding that does not fail the tests.
type TestNote struct {
	// Key is the same for the same finding in other seeds.
	Key  string
	Text string
}

// testObserver follows the events of a test binary, and judges the goroutines that outlive its tests.
type testObserver struct {
	*leakDetector
	run    *TestRun
	strict bool // see Tests.FailOnLeaks

	last       guest.TestEvent
	background uint64            // the highest ID of a goroutine that the initialization of packages started
	remaining  []guest.Goroutine // at the last event
	outputEnd  int               // the length of the output when the tests passed
}

// observe implements guest.Config.Testing. It reports a deadlock that has lasted until the time-out.
func (o *testObserver) observe(event guest.TestEvent, all []guest.Goroutine) {
	o.last, o.remaining = event, all
	switch event {
	case guest.TestsStarted:
		for _, g := range all {
			o.background = max(o.background, g.ID)
		}
	case guest.TestsMissing:
		o.run.NoTests = true
	case guest.TestsTimedOut:
		if d := guest.FindDeadlock(all); d != nil {
			o.record(&o.report.leaks, "deadlock", d.Summary(), d.Stacks())
		} else {
			o.run.TimedOut = true
		}
	case guest.TestsPassed:
		o.run.Elapsed, o.outputEnd = time.Duration(world.Simulation(o.env).Now()), len(o.run.Output)
	}
}

// ending implements guest.Config.Ending. It names a deadlock that may be why the tests gave up waiting.
func (o *testObserver) ending(all []guest.Goroutine) {
	if d := guest.FindDeadlock(all); o.last == guest.TestsStarted && len(d) == 1 {
		o.note("deadlock", "likely "+d.Summary()+"\n"+d.Stacks())
	}
}

// exited is called when the binary has ended. If its tests passed, it judges the remaining goroutines.
func (o *testObserver) exited() {
	r := o.run
	if o.last < guest.TestsIdle && (o.last != guest.TestsPassed || r.Status != 0) {
		r.Elapsed = time.Duration(world.Simulation(o.env).Now())
		return
	}
	// Under go test the process would be gone by now, so a test may leave a watchdog behind.
	if o.last != guest.TestsSettled && (r.Status == 0 || !o.strict) {
		reason, _ := runtimeFailure(string(r.Output[min(o.outputEnd, len(r.Output)):]))
		text := "a goroutine ended the process after the tests, so later leaks and deadlocks were not checked: " +
			cmp.Or(reason, fmt.Sprint("exit status ", r.Status))
		o.note("exit", text)
		// It may be the former panic, and it hides whatever would have followed.
		monitorOf(o.env).addDoubt(run.Doubt{Name: "failure after the tests", Text: text, Check: exitCheck, Symptom: true})
		monitorOf(o.env).addDoubt(run.Doubt{Name: "exit after the tests", Text: text})
		r.Status = 0
	}
	remaining := slices.DeleteFunc(o.remaining, func(g guest.Goroutine) bool {
		return g.State == "running" || strings.HasPrefix(g.Creator, "os/signal.") || o.allows(g)
	})
	if d := guest.FindDeadlock(remaining); d != nil {
		o.record(&o.report.leaks, "deadlock", d.Summary(), d.Stacks())
		return
	}
	for _, group := range groupBy(remaining, func(g guest.Goroutine) string { return g.Creator }) {
		o.judge(group)
	}
}

// judge reports the remaining goroutines of one go statement, as a violation or as a note and a doubt.
func (o *testObserver) judge(group []guest.Goroutine) {
	if o.checkLeaked(group) {
		return
	}
	if group = slices.DeleteFunc(group, func(g guest.Goroutine) bool { return g.ID <= o.background }); len(group) == 0 {
		return
	}
	state := "still alive after the tests"
	if leaked := leakedOf(group); len(leaked) > 0 {
		group, state = leaked, "blocked for ever"
	}
	o.doubtLeak(group)
	first := group[0]
	summary := fmt.Sprintf("%d goroutines created by %s are %s", len(group), first.Creator, state)
	if len(group) == 1 {
		summary = fmt.Sprintf("a goroutine created by %s is %s", first.Creator, state)
	}
	switch {
	case o.strict:
		o.found(&o.report.leaks, first, summary+allowLeakHint)
	case first.Leaked:
		o.note(first.Creator+state, summary+" (-leaks fails on this)\n"+describeGoroutine(first))
	default:
		o.note(first.Creator+state, summary+" (-leaks fails on this)")
	}
}

func (o *testObserver) note(key, text string) {
	o.run.TestNotes = append(o.run.TestNotes, TestNote{key, text})
}
