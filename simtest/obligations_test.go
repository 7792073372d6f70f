package simtest

import (
	"bytes"
	"cmp"
	"errors"
	"strings"
	"testing"
	"time"

	"simulacrum/checker/history"
	"simulacrum/internal/host/soak"
	"simulacrum/nemesis"
	"simulacrum/sim"
	"simulacrum/sim/env"
	"simulacrum/simtest/cli"
	"simulacrum/simtest/cli/output"
	"simulacrum/simtest/run"
)

const unreachedFault = `at probe "never" any #1 crash for 1s`

func TestCommandsAccountForWhatWasWritten(t *testing.T) {
	soak.Slow(t)
	const cutShort = "duration = \"20s\"\nfaults = { to = \"8s\", plan = ['at T+3s pause n1 for 4s'] }\n"
	for _, c := range []struct {
		scenario, flags string
		exit            int
		text            string
	}{
		{"faults.plan = ['" + unreachedFault + "']", "", run.ExitOK, "not tested: fault"},
		{"faults.plan = ['" + unreachedFault + "']", "-seeds 1-1", run.ExitOK, "not tested: fault"},
		{"faults.plan = ['" + unreachedFault + "']", "-seeds 1-2", run.ExitVacuous, "not tested in any of 2 runs: fault"},
		{`faults = { families = ["process"], from = "2s", to = "2s", probes = false }`, "-seeds 1-2", run.ExitVacuous, "no drawn fault had an effect"},
		{cutShort, "-details", run.ExitOK, "met: fault `at T+3.000s pause n1 for 4s`"},
		{strings.Replace(cutShort, "8s", "4s", 1), "", run.ExitVacuous, "cut it short"},
		{cutShort, "-duration 15s", run.ExitOK, "warning"},
		{cutShort + `slo.longest-outage = "3.5s"`, "-duration 15s", run.ExitVacuous, "cut it short"},
		{cutShort + `slo = { warmup = "9s", availability = "99%" }`, "", run.ExitOK, "starts in the warm-up"},
		{"seed = 3\nnetwork.between-regions = \"9ms\"", "", run.ExitOK, "network.between-regions has no effect"},
		{`settle = "9s"`, "-details", run.ExitOK, "settle is a limit"},
		{`faults = { to = "3s", plan = ['at probe "boot" n1 #1 pause for 9s'] }`, "", run.ExitVacuous, "cut it short"},
		{`faults = { to = "3s", plan = ['at probe "boot" n1 #1 pause for 1ms times=5 every=2ms'] }`, "-seeds 1-2", run.ExitOK, "partly tested"},
		{"faults.plan = ['" + unreachedFault + "']", "-plan " + tempFile(t, "plan.txt", "at T+3s pause n1 for 1s"), run.ExitOK, "leaves out 1 of its written faults"},
		{`vary.choices.faults = ['', 'faults.plan = ["at T+2s pause n1 for 1s"]']`, "-plan " + tempFile(t, "other.txt", "at T+3s pause n1 for 1s"), run.ExitUsage, "choice faults of [vary.choices] would replace -plan"},
		{`vary.choices.races = ['', 'faults = {races = 1}']`, "-plan " + tempFile(t, "third.txt", "at T+3s pause n1 for 1s"), run.ExitUsage, "since it sets faults.races"},
		{`vary.choices.length = ['', 'duration = "20s"']`, "-duration 15s", run.ExitUsage, "would replace -duration"},
		{`vary.choices.length = ['', 'duration = "20s"']`, "-duration 15s -as-written", run.ExitOK, ""},
		{"faults.plan = ['at T+3s pause n1 for 1s']\n" + `vary.choices.other = ['faults.plan = []']`, "", run.ExitVacuous, "every option of the choice other"},
		{"faults.plan = ['at T+3s pause n1 for 1s']\n" + `vary.choices.other = ['', 'faults.plan = []']`, "-seeds 1-4", run.ExitOK, ""},
		{`vary.choices.many = ['', '', '']`, "-seeds 1-2", run.ExitOK, "none of 2 runs had these of its 3 alternatives"},
		{`vary.choices.many = ['', '', '']`, "-seeds 1-1 -as-written", run.ExitOK, "not tested: the options of many"},
		{"", "-plan a.txt -plan b.txt", run.ExitUsage, "a run has one plan"},
		{"", "-seed 1 -seed 2", run.ExitOK, "-seed 1 has no effect"},
		{"", "-as-written", run.ExitOK, "-as-written has no effect"},
		{"", "-list", run.ExitOK, "-scenario has no effect"},
		{"", "-json -details", run.ExitOK, "-details has no effect"},
	} {
		var out bytes.Buffer
		command := cli.Runs{Console: &output.Console{Out: &out, Err: &out, Now: time.Now}, Runner: Systems{probedCounter()},
			Build: func() (string, error) { return "build", nil }}
		exit := command.Main(append(strings.Fields(c.flags), "-scenario", tempFile(t, "s.toml", c.scenario), "-out", t.TempDir()))
		if exit != c.exit || !strings.Contains(out.String(), c.text) {
			t.Errorf("%s with %q: exit %d, want %d and %q:\n%s", c.scenario, c.flags, exit, c.exit, c.text, &out)
		}
	}
}

func TestGoTestsFailIfTheyTestNothing(t *testing.T) {
	soak.Slow(t)
	if inChild() {
		unreached, idle := probedCounter(), probedCounter()
		unreached.Plan, _ = nemesis.ParsePlan(unreachedFault)
		idle.Client = func(env.Task, *Client) error { return nil }
		t.Run("Run", func(t *testing.T) { Run(t, unreached, 1, 2) })
		t.Run("Check", func(t *testing.T) { Check(t, unreached) })
		t.Run("idle", func(t *testing.T) { Check(t, idle) })
		return
	}
	out := child(t, "^TestGoTestsFailIfTheyTestNothing$", "-rapid.seed=1", "-rapid.checks=10")
	if strings.Count(out, "vacuous: not tested in any of") != 2 || !strings.Contains(out, "none of 10 cases got a verdict") {
		t.Errorf("some test was not vacuous:\n%s", out)
	}
}

func TestExitWithoutFaultIsAViolation(t *testing.T) {
	failing := probedCounter()
	work := failing.Client
	failing.Client = func(t env.Task, c *Client) error {
		if c.Name() != "c1" || c.run.Sim.Now() > sim.Time(time.Second) {
			return work(t, c)
		}
		return cmp.Or(t.Sleep(8*time.Second), errors.New("index out of order"))
	}
	for plan, want := range map[string]int{"": run.ExitSafety, "'at T+1s pause n1 for 1s'": run.ExitSafety, "'at T+6s pause n1 for 1s'": run.ExitOK} {
		r, err := Systems{failing}.Run(run.Request{Seed: 1, Scenario: tempFile(t, "s.toml", "duration = \"20s\"\nfaults.plan = ["+plan+"]")})
		if err != nil {
			t.Fatal(err)
		}
		if text := explain(r) + strings.Join(r.Remarks, "\n"); r.Exit != want || !strings.Contains(text, "index out of order") {
			t.Errorf("plan [%s]: exit %d, want %d: %s", plan, r.Exit, want, text)
		}
	}
}

func TestRunMustReadItsWritesBack(t *testing.T) {
	s := probedCounter()
	s.Check = nil
	s.Client = func(t env.Task, c *Client) error {
		for n := int64(0); !c.Done(); n++ {
			c.OK(c.Begin("n1", history.Action{F: history.Write, Key: c.Name(), Arg: history.Int(n)}))
			if err := t.Sleep(20 * time.Millisecond); err != nil {
				return err
			}
			if n%50 == 0 {
				c.OK(c.Begin("n1", history.Action{F: history.Read, Key: c.Name(), Result: history.Int(n)}))
			}
		}
		return nil
	}
	for scenario, want := range map[string]int{"": run.ExitUnknown, `checks.min-read-back = "10%"`: run.ExitOK} {
		r, err := Systems{s}.Run(run.Request{Seed: 1, Scenario: tempFile(t, "s.toml", scenario)})
		if err != nil {
			t.Fatal(err)
		}
		if r.Exit != want {
			t.Errorf("%q: want exit %d: %s", scenario, want, explain(r))
		}
	}
}

func TestFaultsBeforeTheWorkloadDoNotTestIt(t *testing.T) {
	late := probedCounter()
	work := late.Client
	late.Client = func(t env.Task, c *Client) error {
		if err := t.Sleep(5 * time.Second); err != nil {
			return err
		}
		return work(t, c)
	}
	for _, c := range []struct {
		faults string
		exit   int
		warns  bool
	}{
		{`families = ["process"], from = "1s", to = "4s", probes = false`, run.ExitVacuous, true},
		{`families = ["process"], from = "6s", to = "9s", probes = false`, run.ExitOK, false},
		{`plan = ['at T+1s pause n1 for 1s']`, run.ExitOK, true},
		{`plan = ['at T+4s pause n1 for 2s']`, run.ExitOK, false},
	} {
		var out bytes.Buffer
		command := cli.Runs{Console: &output.Console{Out: &out, Err: &out, Now: time.Now}, Runner: Systems{late},
			Build: func() (string, error) { return "build", nil }}
		scenario := tempFile(t, "s.toml", "duration = \"20s\"\nfaults = { "+c.faults+" }")
		exit := command.Main([]string{"-seeds", "1-3", "-scenario", scenario, "-out", t.TempDir()})
		if exit != c.exit || strings.Contains(out.String(), "ended before the workload") != c.warns {
			t.Errorf("%s: exit %d, want %d and a warning: %t\n%s", c.faults, exit, c.exit, c.warns, &out)
		}
	}
}

// A slow set-up is an outage only as far as a fault can have caused it.
func TestObjectivesAndFaultsDuringSetup(t *testing.T) {
	late := probedCounter()
	late.Regions = nil // three nodes, so that one may fail
	work := late.Client
	late.Client = func(t env.Task, c *Client) error {
		if err := t.Sleep(6 * time.Second); err != nil {
			return err
		}
		return work(t, c)
	}
	for fault, want := range map[string]int{
		"clock-drift n2 for 1s ppm=10": run.ExitOK, "pause n2 for 1s": run.ExitUnknown, "pause n1,n2 for 4s": run.ExitLiveness,
	} {
		scenario := "duration = \"20s\"\nslo.longest-outage = \"2s\"\nfaults.plan = ['at T+1s " + fault + "']"
		r, err := Systems{late}.Run(run.Request{Seed: 1, Scenario: tempFile(t, "s.toml", scenario)})
		if err != nil {
			t.Fatal(err)
		}
		if r.Exit != want {
			t.Errorf("%s: want exit %d: %s", fault, want, explain(r))
		}
	}
}
