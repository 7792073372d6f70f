package gotest

import (
	"flag"
	"fmt"
	"io"
	"regexp"
	"runtime"
	"slices"
	"strings"
	"time"

	"simulacrum/simtest/cli/flags"
	"simulacrum/simtest/program"
	"simulacrum/simtest/run"
)

const usage = `usage: simulate test [flags] [PACKAGE...] [-args FLAG...]

Runs the tests of Go packages in the simulator, once for each seed. The seed decides how goroutines
are scheduled, and time is virtual. PACKAGE is as for go test (default .), or a package of any module
with its version, such as golang.org/x/sync/errgroup@latest. A package stops at its first failing seed.

exit codes: 0 ok, 1 internal error, 2 usage or a package that does not compile, 3 a test failed,
            4 a test timed out, 7 no test ran, or a Sometimes or Reachable assertion never held

flags:
`

const (
	defaultSeeds   = "1-10"
	defaultTimeout = 10 * time.Minute
	maxTimeout     = 23 * time.Hour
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
	packages, args  []string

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
	f.BoolVar(&o.verbose, "v", false, "print the output of passing tests too")
	f.BoolVar(&o.short, "short", false, "as for go test")
	f.DurationVar(&o.timeout, "timeout", defaultTimeout, "virtual `time` after which a package's tests fail")
	f.StringVar(&o.scheduler, "scheduler", "drawn", "`strategy` for goroutines: uniform, priority, starve or drawn")
	f.BoolVar(&o.pauses, "pauses", false, "let the scheduler stop goroutines for some virtual time, as a loaded machine does")
	f.StringVar(&o.allowLeak, "allow-leak", "", "goroutines whose stacks match this `regexp` may be blocked for ever")
	f.BoolVar(&o.json, "json", false, "print one line of JSON for each package and seed")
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
	f.Visit(func(given *flag.Flag) {
		if !slices.Contains([]string{"seed", "seeds", "jobs", "json"}, given.Name) {
			o.repeated = append(o.repeated, "-"+given.Name+"="+run.Quote(given.Value.String()))
		}
	})
	return o, o.validate()
}

func (o *options) validate() error {
	for _, pattern := range []string{o.run, o.skip, o.allowLeak} {
		if _, err := regexp.Compile(pattern); err != nil {
			return err
		}
	}
	switch {
	case o.jobs < 1:
		return fmt.Errorf("-jobs %d: use 1 or more", o.jobs)
	case o.timeout <= 0 || o.timeout > maxTimeout:
		return fmt.Errorf("-timeout %v: use a positive time of at most %v", o.timeout, maxTimeout)
	}
	return nil
}

// program returns how a test binary is run.
func (o *options) program(module string) program.Program {
	args := []string{
		"-test.paniconexit0", "-test.timeout=" + o.timeout.String(), "-test.run=" + o.run, "-test.skip=" + o.skip,
		fmt.Sprint("-test.v=", o.verbose), fmt.Sprint("-test.short=", o.short),
	}
	return program.Program{Module: module, Args: append(args, o.args...), Scheduler: o.scheduler, NoPauses: !o.pauses, AllowLeak: o.allowLeak}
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
