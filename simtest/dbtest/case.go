package dbtest

import (
	"cmp"
	"database/sql"
	"errors"
	"fmt"
	"strings"
	"time"

	"github.com/jackc/pgx/v5/pgxpool"
	"pgregory.net/rapid"

	"simulacrum/checker"
	"simulacrum/cluster/fixture"
	"simulacrum/internal/app/pgtrack"
	"simulacrum/scenarios"
	"simulacrum/simtest/cli/output"
	"simulacrum/simtest/dbtest/internal/bubble"
	"simulacrum/simtest/dbtest/internal/stepper"
)

// testCase is one execution of a test function, or of Config.Setup, on a new cluster.
type testCase struct {
	monitor  *bubble.Monitor
	resolved *scenarios.Resolved
	snapshot *fixture.Snapshot // nil for Config.Setup
	driver   *driver

	panicked any    // the value with which the test function has panicked, or nil
	stack    string // where it has
	leak     error  // connections or goroutines that outlived the case
}

// newCase prepares a case. The caller must call execute.
func newCase(m *bubble.Monitor, cfg Config, r *scenarios.Resolved, opt scenarios.Options, cache *stepper.Cache) *testCase {
	d := &driver{stepper: stepper.New(r, opt, cache), epoch: time.Unix(r.Scenario.Epoch, 0), timeLimit: cmp.Or(cfg.TimeLimit, defaultTimeLimit)}
	d.traffic = traffic{tally: new(pgtrack.Tally), retries: map[string]retries{}}
	d.lastUsed, d.requests = map[string]*conn{}, new(Requests)
	return &testCase{monitor: m, resolved: r, snapshot: opt.Snapshot, driver: d}
}

// execute calls inBubble, which must create a bubble and call start there. It returns the value of a
// panic, which is how rapid reports failures.
func (x *testCase) execute(inBubble func()) (panicked any) {
	defer x.driver.stepper.Close()
	defer func() {
		panicked = recover()
		if isLeakPanic(panicked) {
			// This panic of synctest replaces the test's own, which is the likely cause of the leak.
			panicked = x.panicked
			x.leak = cmp.Or(x.leak, fmt.Errorf("goroutines are still running %v after the end of the case: stop them with t.Context or t.Cleanup\n%s", exitTime, x.driver.bubble.Describe()))
		}
	}()
	inBubble()
	return nil
}

// isLeakPanic reports whether synctest has panicked because blocked goroutines outlived a bubble.
func isLeakPanic(value any) bool {
	err, ok := value.(error)
	return ok && strings.HasPrefix(err.Error(), "deadlock: main bubble goroutine has exited")
}

// cleanupTB is a *testing.T or a *rapid.T.
type cleanupTB interface {
	rapid.TB
	Cleanup(func())
}

// start boots the cluster. It stops after the test's own cleanups, which may still use it.
func (x *testCase) start(t cleanupTB) *Cluster {
	d := x.driver
	d.wake, d.done = make(chan struct{}, 1), make(chan struct{})
	voters := d.boot()
	model := x.resolved.Model()
	model.Groups = append(model.Groups, voters...) // the schema may have placed them otherwise
	d.faults.layout.Model, d.faults.layout.SQL = model, true
	d.bubble = x.monitor.Enter()
	c := &Cluster{t: t, driver: d, inSetup: x.snapshot == nil, dbs: map[string]*sql.DB{}, pools: map[string]*pgxpool.Pool{}}
	for _, r := range x.resolved.Scenario.Topology.Regions {
		c.regions = append(c.regions, r.Name)
	}
	t.Cleanup(func() { x.leak = c.close(isRapidSkip(x.panicked)) })
	go d.run()
	return c
}

// call runs a property, and records how and where it panics.
func (x *testCase) call(t *rapid.T, property func(*rapid.T, *Cluster)) {
	c := x.start(t)
	defer func() {
		x.panicked = recover()
		if x.panicked == nil {
			return
		}
		x.stack = bubble.Stack()
		if call := c.failedCall; call != nil && !isRapidSkip(call.value) {
			x.stack = call.stack + x.stack
		}
		panic(x.panicked)
	}()
	property(t, c)
}

// markMet marks the faults that the application has met, and returns their number.
func (x *testCase) markMet() (count int) {
	d := x.driver
	for i, in := range d.faults.sent {
		effect, ok := d.outcome.Effects[i]
		in.met = ok && d.traffic.met(in.fault, effect)
		if in.met {
			count++
		}
	}
	return count
}

// checkCauses identifies each failed check, without the times and values that shrinking changes.
func checkCauses(o *stepper.Outcome, invariants []string) (causes []string) {
	for _, v := range o.Verdicts {
		if v.Valid != checker.Violation && v.Valid != checker.Unknown {
			continue
		}
		cause := v.Check
		if v.Check == scenarios.CheckRaces {
			cause = v.Summary
		}
		for _, query := range invariants {
			if strings.HasSuffix(v.Summary, query) {
				cause += ": " + query
			}
		}
		causes = append(causes, cause)
	}
	return causes
}

// failedChecks returns an error that explains the checks which have failed or reached no verdict. A
// vacuous verdict is no failure of a single case. o may be nil.
func failedChecks(o *stepper.Outcome) error {
	if o == nil {
		return nil
	}
	var b strings.Builder
	for _, v := range o.Verdicts {
		switch v.Valid {
		case checker.Violation:
			fmt.Fprintf(&b, "the check %q failed: %s\n", v.Check, v.Summary)
		case checker.Unknown:
			fmt.Fprintf(&b, "the check %q reached no verdict: %s\n", v.Check, v.Summary)
		default:
			continue
		}
		output.Details(&b, v.Summary, v.Details)
	}
	if b.Len() == 0 {
		return o.Err
	}
	return errors.New(strings.ReplaceAll(strings.TrimSpace(b.String()), "with -accept, or in [races]", "in Config.AcceptRaces"))
}

// leftUnjudged returns an error that lists what the checks have left unjudged, or nil. o may be nil.
func leftUnjudged(o *stepper.Outcome) error {
	if o == nil || len(o.Unjudged) == 0 {
		return nil
	}
	var b strings.Builder
	for _, r := range o.Unjudged {
		fmt.Fprintf(&b, "\n  topic %q: %s", r.Name, r.Text)
	}
	return fmt.Errorf("no check failed, but something was left unjudged:%s\n"+
		"If a race is harmless, match its name in Config.AcceptRaces. To rely on your own assertions instead, add the topic to Config.Waive", &b)
}
