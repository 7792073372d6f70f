package gotest

import (
	"cmp"
	"errors"
	"flag"
	"fmt"
	"io"
	"regexp"
	"runtime"
	"slices"
	"strconv"
	"strings"
	"time"

	"simulacrum/checker"
	"simulacrum/simtest/cli/flags"
	"simulacrum/simtest/program"
	"simulacrum/simtest/run"
)

const usage = `usage: simulate test [flags] [PACKAGE...] [-args FLAG...]

Runs the tests of Go packages in the simulator, once for each seed. The seed decides how goroutines
are scheduled, and time is virtual. PACKAGE is as for go test (default .), or a package of any module
with its version, such as golang.org/x/sync/errgroup@latest. A package stops at its first failing seed.

exit codes: 0 ok, 1 internal error, 2 usage or a package that does not compile, 3 a test failed,
            or a data race, deadlock or leak, 4 a test timed out, 6 a limit of the simulator,
            7 no test ran, or a Sometimes or Reachable assertion never held

flags:
`

const (
	defaultSeeds   = "1-10"
	defaultTimeout = 10 * time.Minute
	maxTimeout     = 23 * time.Hour
	// settleTime exceeds the time for which goroutines may run after the tests.
	settleTime = 2 * time.Minute
	// defaultParallel replaces GOMAXPROCS, which some seeds set to 1, and would run parallel tests in turn.
	defaultParallel = 4
)

type options struct {
	seeds           flags.Options // First and Last
	jobs            int
	run, skip, tags string
	scheduler       string
	allowLeak       string
	timeout         time.Duration
	verbose, short  bool
	pauses, json    bool
	drawsPauses     bool // -pauses is not given
	packages, args  []string
	env             environment

	count, parallel        int
	list, shuffle          string
	failFast, fullPath     bool
	allowRace              string
	race, leaks, test2json bool

	cover                       bool
	coverPackages, coverProfile string

	waive    checker.Waivers
	out      string   // the folder for failing seeds
	repeated []string // the given flags that change a run
}

func (o *options) flagSet() *flag.FlagSet {
	f := flag.NewFlagSet("test", flag.ContinueOnError)
	f.SetOutput(io.Discard)
	f.Func("seeds", "`A-B`, the seeds to run (default "+defaultSeeds+")", o.seeds.ParseSeeds)
	f.Func("seed", "run only this `seed`", func(s string) (err error) {
		o.seeds.First, err = flags.ParseSeed(s)
		o.seeds.Last = o.seeds.First
		return err
	})
	f.IntVar(&o.jobs, "jobs", runtime.GOMAXPROCS(0), "seeds that run at the same time")
	f.StringVar(&o.run, "run", "", "run only the tests that match this `regexp`")
	f.StringVar(&o.skip, "skip", "", "skip the tests that match this `regexp`")
	f.StringVar(&o.tags, "tags", "", "build `tags`")
	f.Func("env", "pass the variable `NAME[=VALUE]` to the tests, which inherit none; may be repeated", o.env.add)
	f.BoolVar(&o.verbose, "v", false, "print the output of passing tests too")
	f.BoolVar(&o.short, "short", false, "as for go test")
	f.DurationVar(&o.timeout, "timeout", defaultTimeout, "virtual `time` after which a package's tests fail; 0: the simulator's limit of 23h")
	f.StringVar(&o.scheduler, "scheduler", "drawn", "`strategy` for goroutines: uniform, priority, starve or drawn")
	f.BoolVar(&o.pauses, "pauses", false, "stop goroutines for some virtual time in all seeds, as a loaded machine does; false: in none (default: in every fourth)")
	f.StringVar(&o.allowLeak, "allow-leak", "", "goroutines whose stacks match this `regexp` may outlive the tests")
	f.BoolVar(&o.json, "json", false, "print one line of JSON for each package and seed")
	f.BoolVar(&o.test2json, "test2json", false, "print what go test -json prints, for each package's failing or last seed")
	f.BoolVar(&o.race, "race", false, "detect data races")
	f.StringVar(&o.allowRace, "allow-race", "", "ignore a race if this `regexp` matches a frame of either access")
	f.BoolVar(&o.leaks, "leaks", false, "fail if any goroutine that the tests have started does not end")
	f.Var(&o.waive, "waive", checker.WaiveUsage)
	f.IntVar(&o.count, "count", 1, "run each test `n` times for each seed")
	f.IntVar(&o.parallel, "parallel", defaultParallel, "run up to `n` parallel tests at a time")
	f.StringVar(&o.list, "list", "", "list the tests that match this `regexp`, and run none")
	f.StringVar(&o.shuffle, "shuffle", "off", "`order` of tests: off, on (by the seed), or a number as for go test")
	f.BoolVar(&o.failFast, "failfast", false, "start no further test or package after a failure")
	f.BoolVar(&o.fullPath, "fullpath", false, "print file names with their import paths")
	f.BoolVar(&o.cover, "cover", false, "print the share of statements that any seed has executed")
	f.StringVar(&o.coverPackages, "coverpkg", "", "measure the coverage of these `packages`, not of the tested one; sets -cover")
	f.StringVar(&o.coverProfile, "coverprofile", "", "write a coverage profile to this `file`; sets -cover")
	f.StringVar(&o.out, "out", "simulate-out", "`folder` in which a failing seed is stored, for keep and recheck")
	return f
}

func parse(args []string) (*options, error) {
	o := &options{}
	if err := o.seeds.ParseSeeds(defaultSeeds); err != nil {
		return nil, err
	}
	if i := slices.Index(args, "-args"); i >= 0 {
		args, o.args = args[:i], args[i+1:]
	}
	f := o.flagSet()
	err := f.Parse(args)
	for ; err == nil && f.NArg() > 0; err = f.Parse(f.Args()[1:]) { // flags may follow the packages
		o.packages = append(o.packages, f.Arg(0))
	}
	if err != nil {
		return nil, err
	}
	if len(o.packages) == 0 {
		o.packages = []string{"."}
	}
	o.drawsPauses = true
	f.Visit(func(given *flag.Flag) {
		o.drawsPauses = o.drawsPauses && given.Name != "pauses"
		if !slices.Contains([]string{"seed", "seeds", "jobs", "json", "env"}, given.Name) {
			o.repeated = append(o.repeated, "-"+given.Name+"="+run.Quote(given.Value.String()))
		}
	})
	for _, variable := range o.env { // with its value, since the command may be repeated elsewhere
		o.repeated = append(o.repeated, "-env="+run.Quote(variable))
	}
	o.cover = o.cover || o.coverPackages != "" || o.coverProfile != ""
	return o, o.validate()
}

func (o *options) validate() error {
	for _, pattern := range []string{o.run, o.skip, o.list, o.allowLeak, o.allowRace} {
		if _, err := regexp.Compile(pattern); err != nil {
			return err
		}
	}
	if _, err := strconv.ParseInt(o.shuffle, 10, 64); err != nil && o.shuffle != "on" && o.shuffle != "off" {
		return fmt.Errorf("-shuffle %s: use off, on or a number", o.shuffle)
	}
	switch {
	case o.jobs < 1:
		return fmt.Errorf("-jobs %d: use 1 or more", o.jobs)
	case o.count < 1:
		return fmt.Errorf("-count %d: use 1 or more", o.count)
	case o.parallel < 1:
		return fmt.Errorf("-parallel %d: use 1 or more", o.parallel)
	case o.timeout < 0 || o.timeout > maxTimeout:
		return fmt.Errorf("-timeout %v: use a time from 0 to %v", o.timeout, maxTimeout)
	case o.allowRace != "" && !o.race:
		return errors.New("-allow-race needs -race")
	case o.json && o.test2json:
		return errors.New("-json and -test2json are different formats: use one")
	}
	return nil
}

// limit returns the virtual time that a package's tests may take.
func (o *options) limit() time.Duration { return cmp.Or(o.timeout, maxTimeout) }

// program returns how a test binary is run.
func (o *options) program(module string) program.Program {
	verbose := fmt.Sprint(o.verbose)
	if o.test2json {
		verbose = "test2json"
	}
	args := []string{
		"-test.paniconexit0", "-test.timeout=" + o.timeout.String(), "-test.run=" + o.run, "-test.skip=" + o.skip,
		"-test.v=" + verbose, fmt.Sprint("-test.short=", o.short), "-test.list=" + o.list, "-test.shuffle=" + o.shuffle,
		fmt.Sprint("-test.count=", o.count), fmt.Sprint("-test.parallel=", o.parallel),
		fmt.Sprint("-test.failfast=", o.failFast), fmt.Sprint("-test.fullpath=", o.fullPath),
	}
	return program.Program{Module: module, Args: append(args, o.args...), Env: o.env, Scheduler: o.scheduler, NoPauses: !o.pauses, AllowLeak: o.allowLeak, AllowRace: o.allowRace}
}

// again returns the command that repeats one seed of one package.
func (o *options) again(command, pkg string, seed uint64) string {
	words := slices.Concat([]string{command, "test", "-seed", fmt.Sprint(seed)}, o.repeated, []string{run.Quote(pkg)})
	if len(o.args) > 0 {
		words = append(words, "-args")
	}
	for _, a := range o.args {
		words = append(words, run.Quote(a))
	}
	return strings.Join(words, " ")
}

// natively returns the command that runs some top-level tests of a package with their code for Linux.
func (o *options) natively(pkg string, tests []string) string {
	words := []string{"go", "test", "-run", run.Quote("^(" + strings.Join(tests, "|") + ")$")}
	if o.tags != "" {
		words = append(words, "-tags", run.Quote(o.tags))
	}
	if o.short {
		words = append(words, "-short")
	}
	importPath, _, hasVersion := strings.Cut(pkg, "@")
	words = append(words, run.Quote(importPath))
	if hasVersion { // go test takes none
		words = append([]string{"go", "get", "-t", run.Quote(pkg), "&&"}, words...)
	}
	return strings.Join(words, " ")
}
