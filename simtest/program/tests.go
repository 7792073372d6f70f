package program

import (
	"bytes"
	"errors"
	"fmt"
	"path/filepath"
	"slices"
	"time"

	"simulacrum/checker"
	"simulacrum/nemesis"
	"simulacrum/sim/env"
	"simulacrum/simtest"
	"simulacrum/simtest/internal/guest"
	"simulacrum/simtest/run"
	"simulacrum/simtest/world"
)

const (
	// maxTestOutput limits the output that is kept of one seed. The end is kept.
	maxTestOutput = 16 << 20
	// testBinaryName is the name of the test binary, which is in the root directory.
	testBinaryName = "program.test"
	// pausingSeeds is one in how many seeds draws pauses with Tests.DrawsPauses.
	pausingSeeds = 4
)

// Tests runs the compiled tests of a Go package on one simulated machine without faults.
type Tests struct {
	// FailOnLeaks makes it a violation if any goroutine that the tests have started does not end.
	// Otherwise only deadlocks and large leaks are violations, and the rest are notes.
	FailOnLeaks bool
	// Waive names the topics that may stay unjudged.
	Waive checker.Waivers
	// DrawsPauses lets every fourth seed pause goroutines, although the program has NoPauses.
	DrawsPauses bool
	// Tags are the build tags of the binary, with which crash tests build it natively.
	Tags string
	// Scratch is a folder in which crash tests keep that native binary; "": each of them builds it.
	Scratch string

	process *process
	sources *guest.Sources
	root    string // the host's folder of the sources
	environ []string
	limit   time.Duration
	dir     string // of the package

	keepsTimes bool // see guest.Sources.KeepTimes
}

// TestRun is the result of one seed.
type TestRun struct {
	*run.Result
	// Exited reports whether the tests ended within the limit, and Status is their exit status.
	Exited bool
	Status int
	// Output holds their standard output and standard error.
	Output []byte
	// TimedOut is set if -test.timeout has expired, and NoTests if no test matched the flags, all
	// of them skipped themselves, or TestMain ran none.
	TimedOut, NoTests bool
	// Elapsed is the virtual time of the tests, without the wait for their goroutines to end.
	Elapsed time.Duration
	// TestNotes describe skipped tests, and goroutines that outlived the tests without failing them.
	TestNotes []TestNote

	// Completed names the tests and subtests that passed or failed, and Skipped has the others.
	Completed []string
	Skipped   []SkippedTest
	// Undecided names the tests that passed without a program or a file that go test would give them.
	// Each has the verdict unknown, from the check "test NAME".
	Undecided []string
	// ToCompare names the top-level tests that may have failed because of the portable code of the packages
	// in Portable. Only go test can show whether they fail with the code for Linux too.
	ToCompare, Portable []string
	// Paused is set if the seed has drawn pauses: see Tests.DrawsPauses.
	Paused bool
	// MissingVariables are the environment variables that the program looked for in vain.
	MissingVariables []string
	// Machine is what the seed has drawn besides the schedule.
	Machine guest.Machine
	// Switches are the last goroutine switches before the first failure, or else before the end.
	Switches []guest.Switch
}

// LoadTests prepares a test binary that build.Program.BuildTests has compiled. The tests see a copy
// of the module that contains dir, start in that folder, and may run for limit of virtual time.
func LoadTests(spec Program, dir string, limit time.Duration) (*Tests, error) {
	if err := spec.check(); err != nil {
		return nil, err
	}
	p, err := newProcess(&spec, "")
	if err != nil {
		return nil, err
	}
	dir, err = filepath.Abs(dir)
	if err != nil {
		return nil, err
	}
	root, _ := findModule(dir)
	sources, environ, err := moduleSources(dir)
	if err != nil {
		return nil, err
	}
	return &Tests{process: p, sources: sources, root: root, environ: environ, limit: limit, dir: dir}, p.prepare()
}

// runOnce runs the test binary with one seed and the given flags.
func (ts *Tests) runOnce(seed uint64, flags []string, limits *testLimits, crashes *crashCalls) (*TestRun, error) {
	r := &TestRun{}
	s := &simtest.System{
		Name: "test", Regions: []simtest.Region{{Nodes: 1}}, Faults: []nemesis.Family{}, Duration: ts.limit,
		Node: func(t env.Task, e env.Env) error { return ts.node(t, e, seed, flags, r, limits, crashes) }, Monitor: monitorIn,
		Finished: func(*world.World) bool { return r.Exited },
	}
	var err error
	r.Result, err = run.Once(simtest.Systems{s}, run.Request{Scenario: s.Name, Seed: seed, Stacks: true, Waive: ts.Waive}, false)
	if err != nil {
		return r, err
	}
	if r.Exited {
		r.Stacks = ""
	} else {
		r.Elapsed = time.Duration(r.Virtual)
	}
	return r, nil
}

// node runs the test binary, and fills in r and limits.
func (ts *Tests) node(t env.Task, e env.Env, seed uint64, flags []string, r *TestRun, limits *testLimits, crashes *crashCalls) error {
	*r, *limits = TestRun{}, testLimits{} // the harness executes a run again to explain a violation
	spec := ts.process.spec
	args := append([]string{testBinaryName}, flags...)
	if i := slices.Index(args, "-test.shuffle=on"); i >= 0 { // package testing would use the time, which seeds share
		args[i] = fmt.Sprint("-test.shuffle=", int64(seed))
	}
	observer := &testObserver{leakDetector: ts.process.leakDetector(e), run: r, strict: ts.FailOnLeaks}
	skips := &skipCollector{root: ts.root, module: ts.sources.Module, run: r, clues: map[string]SkippedTest{}}
	host := &testHost{root: ts.root, dir: ts.dir, disk: e.FS(), limits: limits}
	sources := *ts.sources
	sources.Host = host
	sources.KeepTimes = ts.keepsTimes
	control := func() *guest.Control { return &monitorOf(e).incarnations[e.Name()].control }
	process := *ts.process
	r.Paused = ts.DrawsPauses && seed%pausingSeeds == 0
	if r.Paused {
		process.schedule.NoPauses = false
	}
	_, err := process.execute(t, e, crashes.attach(guest.Config{
		Args: args, Testing: observer.observe, Ending: observer.ending, TestClue: skips.addClue, Sources: &sources,
		Limit: func(l guest.Limit) {
			limits.reached(l)
			if host.wouldProvide(l, control()) {
				limits.withhold(l)
			}
		},
		TestState: func(test string, state guest.TestState) {
			limits.setState(test, state)
			skips.setState(test, state)
		},
		TestFailing: func(test string, preceding *guest.RecentSubstitute) { limits.blame(test, "", preceding) },
		Substitute: func(s guest.Substitute) {
			limits.substituteRan(s)
			monitorOf(e).limits.addSubstitute(s)
		},
		Machine:  func(m guest.Machine) { r.Machine = m },
		Switches: func(last []guest.Switch) { r.Switches = last },
		// Go uses the first value of a name.
		Env: slices.Concat(ts.environ, spec.Env, []string{"HOME=/", "PATH=/usr/bin:/bin", "USER=guest", "HOSTNAME=" + e.Name()}),
		Output: func(_ int, text []byte) {
			world.Write(e, text)
			if beginsCrash(text) {
				limits.crashedIn = control().Test()
			}
			if r.Output = append(r.Output, text...); len(r.Output) > 2*maxTestOutput {
				_, end, _ := bytes.Cut(r.Output[len(r.Output)-maxTestOutput:], []byte("\n"))
				r.Output = append([]byte("... earlier output is left out\n"), end...)
			}
		},
	}), func() bool { return false }, nil)
	if exit := (*guest.Exit)(nil); errors.As(err, &exit) {
		r.Status, err = exit.Code, nil
		if _, stack := runtimeFailure(string(r.Output)); stack != "" {
			limits.blame(limits.crashedIn, stack, exit.Substitute)
		}
	}
	r.Exited = err == nil
	observer.exited()
	return err
}
