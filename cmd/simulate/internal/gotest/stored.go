package gotest

import (
	"cmp"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"sync"

	"github.com/BurntSushi/toml"

	"simulacrum/nemesis"
	"simulacrum/simtest/cli/output"
	"simulacrum/simtest/program"
	"simulacrum/simtest/recheck"
	"simulacrum/simtest/run"
	"simulacrum/simtest/spec"
)

// storedTest is the file of a failing seed.
type storedTest struct {
	Seed   uint64       `toml:"seed"`
	Test   invocation   `toml:"test"`
	Origin *spec.Origin `toml:"origin"`
}

// invocation holds the arguments of simulate test for one package, without seeds.
type invocation struct {
	Package string   `toml:"package"`
	Flags   []string `toml:"flags"`          // each as -NAME=VALUE
	Args    []string `toml:"args,omitempty"` // after -args
}

func (in invocation) options() (*options, error) {
	return parse(slices.Concat(in.Flags, []string{in.Package, "-args"}, in.Args))
}

// with returns the invocation with another value of a flag.
func (in invocation) with(name, value string) invocation {
	prefix := "-" + name + "="
	in.Flags = slices.DeleteFunc(slices.Clone(in.Flags), func(f string) bool { return strings.HasPrefix(f, prefix) })
	in.Flags = append(in.Flags, prefix+value)
	return in
}

var unsafeInName = regexp.MustCompile(`[^\w.]+`)

// name returns the name under which runs of the package are stored.
func (in invocation) name() string { return "test-" + unsafeInName.ReplaceAllString(in.Package, "-") }

// invocationOf returns the given flags without their quotes for the shell.
func (o *options) invocationOf(pkg string) invocation {
	in := invocation{Package: pkg, Flags: []string{}, Args: o.args}
	unquote := strings.NewReplacer(`'\''`, "'", "'", "")
	for _, f := range o.repeated {
		if !strings.HasPrefix(f, "-out=") {
			in.Flags = append(in.Flags, unquote.Replace(f))
		}
	}
	return in
}

func (s storedTest) encode() (string, error) {
	var text strings.Builder
	e := toml.NewEncoder(&text)
	e.Indent = ""
	err := e.Encode(s)
	return text.String(), err
}

func (s storedTest) write(folder string) error {
	text, err := s.encode()
	if err = cmp.Or(err, run.CheckFolder(folder)); err != nil {
		return err
	}
	return os.WriteFile(filepath.Join(folder, recheck.TestFile), []byte(text), 0o600) // flags may have secrets
}

// store writes the folder of a failing seed, and prints how to keep it. The failure matters more than its
// folder, so an error is only a warning.
func (t *tester) store(p *printer, r *program.TestRun, module, dir string) {
	result, _ := judgeTests(r)
	if !result.Violated() {
		return
	}
	s := storedTest{r.Seed, t.invocationOf(p.pkg), run.NewOrigin(result, run.CurrentBuild(dir, module))}
	folder := filepath.Join(t.out, fmt.Sprintf("%s-%d", s.Test.name(), r.Seed))
	if err := s.write(folder); err != nil {
		t.console.Warn("the failure is not stored: " + err.Error())
		return
	}
	p.printf("before you change the code: %s keep %s\n", t.console.Name(), run.Quote(folder))
}

// testLine matches the lines in which package testing reports the start and the result of a test.
var testLine = regexp.MustCompile(`(?:=== (RUN)  |--- (PASS|FAIL|SKIP):) (\S+)`)

// The prefixes of a test's name as a check, and as a circumstance.
const testCheck, testStarted = "test ", "started: "

// judgeTests returns the result of a seed with a verdict for each test, and the tests that started
// and were not skipped. Only verbose output names those that passed.
func judgeTests(r *program.TestRun) (result *run.Result, started []string) {
	result = new(*r.Result)
	// Undecided tests count as skipped, so that they do not keep the fix of another test from being shown.
	result.Verdicts = slices.DeleteFunc(slices.Clone(r.Verdicts), func(v run.Verdict) bool { return strings.HasPrefix(v.Check, testCheck) })
	add := func(check string, failed bool, summary string) {
		v := run.Verdict{Check: check, Verdict: run.WordOK, Liveness: check == "timeout"}
		if failed {
			v.Verdict, v.Summary = run.WordViolation, summary
		}
		result.Verdicts = append(result.Verdicts, v)
	}
	var failed []string
	for _, m := range testLine.FindAllStringSubmatch(string(r.Output), -1) {
		switch name := m[3]; m[1] + m[2] {
		case "RUN":
			started = append(started, testStarted+name)
		case "SKIP":
			started = slices.DeleteFunc(started, func(s string) bool { return s == testStarted+name })
		case "PASS":
			add(testCheck+name, false, "")
		case "FAIL":
			failed = append(failed, name)
		}
	}
	timedOut := !r.Exited || r.TimedOut
	hasStatus := !timedOut && r.Status != 0
	for _, name := range failed {
		// A parent fails with any of its subtests, and so does not distinguish their bugs.
		if hasStatus && !slices.ContainsFunc(failed, func(other string) bool { return strings.HasPrefix(other, name+"/") }) {
			add(testCheck+name, true, "failed")
		}
	}
	add("timeout", timedOut, "the tests did not end in time")
	add("exit", hasStatus && len(failed) == 0, "the test binary failed")
	result.Judge()
	return result, started
}

// testBinary is the compiled package of a stored test.
type testBinary struct {
	module []byte
	dir    string
	build  spec.Build
	// original has the flags that the user gave, or is nil if they are unknown.
	original *spec.Original

	mu     sync.Mutex
	loaded map[string]*program.Tests // by flags
}

// withTemporaryModule calls use with the name of a file that is removed afterwards.
func withTemporaryModule(use func(file string) error) error {
	scratch, err := os.MkdirTemp("", "simulate-test-")
	if err != nil {
		return err
	}
	defer os.RemoveAll(scratch)
	return use(filepath.Join(scratch, "tests.wasm"))
}

// load returns the tests with the flags of an invocation.
func (b *testBinary) load(in invocation) (tests *program.Tests, err error) {
	b.mu.Lock()
	defer b.mu.Unlock()
	key := fmt.Sprintf("%q", in.Flags)
	if known := b.loaded[key]; known != nil {
		return known, nil
	}
	o, err := in.options()
	if err != nil {
		return nil, err
	}
	err = withTemporaryModule(func(file string) (err error) {
		if err := os.WriteFile(file, b.module, 0o600); err != nil {
			return err
		}
		tests, err = program.LoadTests(o.program(file), b.dir, o.limit()+settleTime)
		return err
	})
	if err != nil {
		return nil, &run.UsageError{What: err.Error()}
	}
	tests.FailOnLeaks, tests.Waive = o.leaks, o.waive
	tests.DrawsPauses = o.drawsPauses
	tests.Tags = o.tags
	b.loaded[key] = tests
	return tests, nil
}

// LoadStored reads the file of a failing seed for recheck or keep, and builds its package as seen from the
// working directory.
func LoadStored(c *output.Console, file string) (*recheck.Case, error) {
	text, err := nemesis.ReadText(file)
	if err != nil {
		return nil, err
	}
	var s storedTest
	t := &tester{console: c}
	err = spec.Decode(text, &s, func() (key toml.Key, err error) {
		if s.Seed == 0 || s.Test.Package == "" || strings.HasPrefix(s.Test.Package, "-") || s.Origin == nil {
			return toml.Key{"test"}, errors.New("a stored test needs a seed, a package and [origin]: simulate test writes one for each failure")
		}
		t.options, err = s.Test.options()
		if err != nil {
			return toml.Key{"test", "flags"}, err
		}
		return s.Origin.Validate()
	})
	if err != nil {
		return nil, spec.InFile(file, err)
	}
	b := &testBinary{loaded: map[string]*program.Tests{}}
	err = withTemporaryModule(func(module string) (err error) {
		b.dir, err = t.build(s.Test.Package, module)
		if err != nil {
			return &run.UsageError{File: file, What: err.Error(), Remedy: "run the command in a module in which the package builds"}
		}
		b.build = run.CurrentBuild(b.dir, module)
		b.module, err = os.ReadFile(module)
		return err
	})
	return s.newCase(b), err
}

// newCase returns the case of a stored test, whose package has been compiled.
func (s storedTest) newCase(b *testBinary) *recheck.Case {
	if s.Origin.Original == nil && s.Origin.Rate == nil { // keep has not changed the flags
		s.Origin.Original = &spec.Original{Scenario: s.Test.Package, Flags: s.Test.Flags}
	}
	b.original = s.Origin.Original
	c := &recheck.Case{Name: s.Test.name(), Subject: &testSubject{b, s.Test}, Seed: s.Seed, Origin: s.Origin}
	if b.original == nil {
		return c
	}
	whole := s.Test
	whole.Flags = b.original.Flags
	c.Original = &testSubject{b, whole.with("v", "true")}
	for _, flag := range s.Test.Flags {
		if flag != "-v=true" && !slices.Contains(whole.Flags, flag) {
			c.Pinned = append(c.Pinned, flag)
		}
	}
	return c
}

// testSubject is an invocation of a package's tests. It implements recheck.Subject.
type testSubject struct {
	binary *testBinary
	in     invocation
}

func (s *testSubject) with(flag, value string) *testSubject {
	return &testSubject{s.binary, s.in.with(flag, value)}
}

// Run implements recheck.Subject.
func (s *testSubject) Run(seed uint64) (*recheck.Trial, error) {
	tests, err := s.binary.load(s.in)
	if err != nil {
		return nil, err
	}
	r, err := tests.Run(seed)
	if err != nil {
		return nil, err
	}
	t := &recheck.Trial{Subject: s}
	t.Result, t.Reached = judgeTests(r)
	t.Result.Scenario = s.in.Package
	for _, test := range r.Undecided {
		t.Skipped = append(t.Skipped, testCheck+test)
	}
	for _, test := range r.Skipped {
		t.Skipped = append(t.Skipped, testCheck+test.Name)
	}
	return t, nil
}

// Candidates implements recheck.Subject. They run the failing test or all tests, with each scheduler.
// They are verbose, so that a skipped or removed test does not count as passed.
func (s *testSubject) Candidates(failing *recheck.Trial, _ func(*recheck.Trial) bool, _ recheck.Budget) (all []recheck.Subject) {
	whole := s.with("v", "true")
	selections := []*testSubject{whole}
	if name := whole.suspect(failing); name != "" {
		selections = []*testSubject{whole.only(name), whole}
	}
	for _, tests := range selections {
		all = append(all, tests)
		for _, scheduler := range []string{"uniform", "priority", "starve"} {
			all = append(all, tests.with("scheduler", scheduler))
		}
	}
	return all
}

// suspect returns the test that failed, or else the last one that started, which is the likely place
// of a deadlock. It returns "" if there is neither. The subject must be verbose.
func (s *testSubject) suspect(failing *recheck.Trial) string {
	for _, v := range failing.Result.Verdicts {
		if name, isTest := strings.CutPrefix(v.Check, testCheck); isTest && v.Verdict == run.WordViolation {
			return name
		}
	}
	verbose, err := s.Run(failing.Result.Seed)
	if err != nil || len(verbose.Reached) == 0 {
		return ""
	}
	return strings.TrimPrefix(verbose.Reached[len(verbose.Reached)-1], testStarted)
}

// only returns the subject that runs one test or subtest.
func (s *testSubject) only(name string) *testSubject {
	return s.with("run", "^"+strings.ReplaceAll(regexp.QuoteMeta(name), "/", "$/^")+"$")
}

// Store implements recheck.Subject.
func (s *testSubject) Store(t *recheck.Trial, q run.Request) (string, error) {
	o, err := s.in.options()
	if err != nil {
		return "", err
	}
	t.Result.Origin = run.NewOrigin(t.Result, s.binary.build)
	t.Result.Origin.Original = s.binary.original
	return o.again(q.Program, s.in.Package, t.Result.Seed), storedTest{t.Result.Seed, s.in, t.Result.Origin}.write(q.Out)
}

// Encode implements recheck.Subject.
func (s *testSubject) Encode(t *recheck.Trial, failure *spec.Origin, _ string) (string, error) {
	return storedTest{t.Result.Seed, s.in, recheck.KeptOrigin(run.NewOrigin(t.Result, s.binary.build), failure)}.encode()
}
