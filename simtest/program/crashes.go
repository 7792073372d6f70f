package program

import (
	"cmp"
	"encoding/json"
	"fmt"
	"maps"
	"slices"
	"strings"

	"simulacrum/simtest/internal/crashcheck"
	"simulacrum/simtest/internal/crashwire"
	"simulacrum/simtest/internal/guest"
	"simulacrum/simtest/run"
)

// crashStatesPerSeed is the default of crash.Options.States for one seed.
const crashStatesPerSeed = 250

// CrashTarget returns the test binary for package crash. It is of no use to other packages.
func (ts *Tests) CrashTarget() crashcheck.Target {
	p := ts.process
	return crashcheck.Target{
		Program: p.program.Program, Omissions: p.program.omissions, Sources: ts.sources, GuestEnv: ts.environ,
		Args: p.spec.Args, Env: p.spec.Env, Dir: ts.dir, Tags: ts.Tags, Scratch: ts.Scratch,
		Watch: func(progress *guest.Progress, name string) func() { return watch(progress, name, p.patience) },
	}
}

// crashCalls holds the calls of package crash in one seed.
type crashCalls struct {
	pending []crashwire.Call
	results map[string]crashwire.Result
}

// attach returns a test binary's configuration with the results so far, and collects its other calls.
func (c *crashCalls) attach(cfg guest.Config) guest.Config {
	if len(c.results) > 0 {
		text, _ := json.Marshal(c.results) // they hold only strings
		cfg.Env = append(cfg.Env, crashwire.ResultsVariable+"="+string(text))
	}
	cfg.Taps = map[string]func([]byte){crashwire.Device: func(text []byte) {
		var call crashwire.Call
		if err := json.Unmarshal(text, &call); err == nil {
			c.pending = append(c.pending, call)
		}
	}}
	return cfg
}

// runWithCrashTests is like runOnce. If the tests call package crash, it runs those crash tests, and
// then the binary again with their results. They take too long for one event of its simulation.
func (ts *Tests) runWithCrashTests(seed uint64, flags []string, limits *testLimits, calls *crashCalls) (*TestRun, error) {
	for {
		r, err := ts.runOnce(seed, flags, limits, calls)
		if err != nil {
			return r, err
		}
		if len(calls.pending) == 0 {
			calls.addResults(r)
			return r, nil
		}
		known := len(calls.results)
		calls.check(ts.CrashTarget(), seed)
		if len(calls.results) == known || len(calls.results) > maxCrashTests {
			return r, errCrashResults
		}
	}
}

// maxCrashTests limits the calls of package crash in one package.
const maxCrashTests = 1000

var errCrashResults = fmt.Errorf("the crash tests do not find their results: keep their names and the environment the same in each run, and have at most %d", maxCrashTests)

// check runs the pending calls.
func (c *crashCalls) check(target crashcheck.Target, seed uint64) {
	if c.results == nil {
		c.results = map[string]crashwire.Result{}
	}
	for _, call := range c.pending {
		call.Seed += seed
		call.Schedules = cmp.Or(call.Schedules, 1)
		call.States = cmp.Or(call.States, crashStatesPerSeed)
		if _, done := c.results[call.Key()]; !done {
			c.results[call.Key()] = crashcheck.Check(target, call)
		}
	}
	c.pending = nil
}

// addResults adds the results that the tests do not print themselves.
func (c *crashCalls) addResults(r *TestRun) {
	for _, key := range slices.Sorted(maps.Keys(c.results)) {
		test, _, _ := strings.Cut(key, " ")
		switch result := c.results[key]; result.Verdict {
		case crashwire.Passed:
			r.TestNotes = append(r.TestNotes, TestNote{Key: "crash " + key, Text: test + ": " + result.String()})
		case crashwire.Unknown, crashwire.Vacuous:
			lines := strings.Split(result.Text, "\n")
			r.Verdicts = append(r.Verdicts, run.Verdict{Check: "crash test " + test, Verdict: string(result.Verdict), Summary: lines[0], Details: lines[1:]})
			r.Judge()
		}
	}
}
