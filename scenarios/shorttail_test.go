package scenarios

import (
	"fmt"
	"slices"
	"testing"
	"time"

	"simulacrum/checker"
	"simulacrum/sim"
	"simulacrum/simtest/harness"
	runs "simulacrum/simtest/run"
	"simulacrum/workloads/driver"
)

// shortTailRun returns a run in three regions whose faults heal at 25 s, and that has not begun.
func shortTailRun(t *testing.T, think, fault string) *run {
	t.Helper()
	s, err := Parse(fmt.Sprintf(`name = "short"
duration = "60s"
workload = {name = "register", think = %q}
faults = {from = "1s", to = "25s", plan = [%q]}
pace.short-tail = true
network.between-regions = "2ms"
topology = {ranges = 1, region = [{name = "a", nodes = 1, clients = 1}, {name = "b", nodes = 1, clients = 1}, {name = "c", nodes = 1, clients = 1}]}`, think, fault))
	if err != nil {
		t.Fatal(err)
	}
	return laidOut(t, s, Options{})
}

const briefCrash = "at T+20s crash n2 for 1s"

func finished(x *run) *runs.Result {
	x.life.Work()
	x.life.Finish()
	return harness.Summarize(runs.Request{}, x.life.Judge())
}

func TestShortTail(t *testing.T) {
	x := shortTailRun(t, "300ms", briefCrash)
	out := finished(x)
	if out.Exit != runs.ExitOK || x.Duration != x.Healed+shortTail || len(x.finals) != 1 || slices.Contains(out.Caveats, noWorkCaveat) {
		t.Errorf("exit code %d with %q; the clients stopped at %v, and %d read at the end", out.Exit, out.Caveats, x.Duration, len(x.finals))
	}
}

func TestRunWithFewSuccessesKeepsItsTail(t *testing.T) {
	x := shortTailRun(t, "3s", briefCrash)
	if x.workUntilHealed(); x.sim.Now() < sim.Time(x.Healed+x.Lease) {
		t.Errorf("the clients stopped at %v after %d successes", x.sim.Now(), successes(x.life.Recorder.History()))
	}
}

func TestRunIsCutAfterAViolation(t *testing.T) {
	x := shortTailRun(t, "300ms", briefCrash)
	x.sim.Schedule(6*time.Second, "violation", func() { x.watch.RuleBroken("a rule of the test") })
	if out := finished(x); out.Exit != runs.ExitSafety || !out.Cut || x.sim.Now() > sim.Time(7*time.Second+aftermath) {
		t.Errorf("exit code %d, at %v", out.Exit, x.sim.Now())
	}
}

func TestSettlingHasALimitOnEvents(t *testing.T) {
	x := shortTailRun(t, "300ms", briefCrash)
	x.life.Work()
	if x.maxEvents <= x.sim.Events() {
		t.Fatalf("the limit is %d after %d events", x.maxEvents, x.sim.Events())
	}
	x.maxEvents = x.sim.Events() + 1
	x.life.Finish()
	o := x.life.Judge()
	isLimit := func(v checker.Verdict) bool { return v.Check == harness.LimitsCheck && v.Valid == checker.Unknown }
	if exit := harness.Summarize(runs.Request{}, o).Exit; exit != runs.ExitUnknown || !slices.ContainsFunc(o.Verdicts, isLimit) {
		t.Errorf("exit code %d, with the verdicts %v", exit, o.Verdicts)
	}
}

func TestRunWithoutSuccessUnderFaultsSaysSo(t *testing.T) {
	out := finished(shortTailRun(t, "300ms", "at T+0s crash n1,n2 for 25s"))
	isCaveat := func(c string) bool { return c == noWorkCaveat || c == startupCaveat }
	if !slices.ContainsFunc(out.Warnings, isCaveat) {
		t.Errorf("an outage from the start has the warnings %q", out.Warnings)
	}
	out = finished(shortTailRun(t, "300ms", "at T+10s crash all for 15s"))
	if !slices.Contains(out.Warnings, noWorkCaveat) || slices.ContainsFunc(out.Exposures, func(x runs.Exposure) bool { return x.AtRisk }) {
		t.Errorf("an outage until healing has the warnings %q and the exposures %v", out.Warnings, out.Exposures)
	}
}

// The final reads of this workload are no operations, so its clients must show the recovery.
func TestWorkloadWithoutKeysKeepsItsTail(t *testing.T) {
	x := shortTailRun(t, "300ms", briefCrash)
	x.workload = withoutKeys{x.workload}
	if x.workUntilHealed(); x.sim.Now() < sim.Time(x.Healed+x.Lease) {
		t.Errorf("the clients stopped at %v", x.sim.Now())
	}
}

type withoutKeys struct{ driver.Workload }

func (withoutKeys) Universe() []string { return []string{"tables"} }
