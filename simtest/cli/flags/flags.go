package flags

import (
	"cmp"
	"errors"
	"flag"
	"fmt"
	"io"
	"runtime"
	"strconv"
	"strings"
	"time"

	"simulacrum/checker"
	"simulacrum/internal/base/shard"
	"simulacrum/simtest/run"
	"simulacrum/simtest/spec"
)

// Options are the command line, read.
type Options struct {
	run.Request
	Scenarios []string // to run, names or files; empty: the default one
	First     uint64   // of the seeds
	Last      uint64
	Seeded    bool // the seed was given
	Sweep     bool
	Jobs      int     // runs at the same time; 0: none is made, and the progress of the sweep is told
	Shard     int     // of a sweep on many machines: this part, from 0
	Shards    int     // of so many parts; 0: the sweep is not divided
	JUnit     string  // file for the results of a sweep as JUnit XML; "": none
	Shuffle   *uint64 // nil: seed by seed
	Budget    time.Duration
	Twice     bool // -check-determinism
	JSON      bool
	Verbose   bool
	Details   bool
	Shrink    bool
	Explain   bool
	List      bool
	Topic     string // of -list; "": all
	Search    bool
	Round     int  // seeds in a round of a search
	Spaces    bool // list the empty cells of each space
	FailFast  bool // a sweep starts no more runs after its first failure
	// Stored is the folder of the run for the subcommands shrink and explain, below Out; otherwise "".
	Stored string

	// Warnings name the flags that have no effect beside the others.
	Warnings []string
}

const exitCodes = `
exit codes: 0 ok, 1 internal error, 2 usage, 3 safety violation, 4 liveness violation,
            5 not deterministic, 6 unknown, 7 vacuous, 143 a shard that was stopped

flags:
`

// PrintUsage prints the exit codes and the flags.
func PrintUsage(w io.Writer) {
	fmt.Fprint(w, exitCodes)
	f := flagsInto(&Options{})
	f.SetOutput(w)
	f.PrintDefaults()
}

// maxRound is the most seeds in a round of a search, and defaultRound their usual number.
const maxRound, defaultRound = 100_000, 16

// forRuns and forSweeps are the flags that make sense for one kind only.
var (
	forRuns   = [...]string{"seed", "until", "why", "story", "fork", "plan", "v", "inspect", "copy", "spans", "explain", "break", "stacks"}
	forSweeps = [...]string{"jobs", "shuffle", "budget", "shard", "junit", "search", "round", "spaces", "fail-fast"}
)

// Parse reads the command line. flag.ErrHelp means that help was asked for.
func Parse(args []string) (*Options, error) {
	o := &Options{First: 1, Last: 1, Jobs: runtime.GOMAXPROCS(0)}
	f := flagsInto(o)
	o.watchRepeats(f)
	err := f.Parse(args)
	if err == nil && o.List && f.NArg() > 0 {
		o.Topic = f.Arg(0)
		err = f.Parse(f.Args()[1:])
	}
	if errors.Is(err, flag.ErrHelp) {
		return nil, err
	} else if err != nil {
		return nil, &run.UsageError{What: err.Error(), Remedy: "simulate -help lists the flags"}
	}
	if f.NArg() > 0 {
		return nil, &run.UsageError{What: fmt.Sprintf("unexpected argument %q", f.Arg(0)), Remedy: "name a scenario with -scenario, and put a subcommand before the flags"}
	}
	given := map[string]bool{}
	f.Visit(func(fl *flag.Flag) { given[fl.Name] = true })
	o.warnOfUnusedFlags(given)
	return o, cmp.Or(o.validateReal(given), o.validate(given))
}

// flagsInto are the flags, which put what they are given into o.
func flagsInto(o *Options) *flag.FlagSet {
	f := flag.NewFlagSet("simulate", flag.ContinueOnError)
	f.SetOutput(io.Discard)
	f.Func("seed", "the run's `seed` (default: what the scenario's file records, or 1)", func(s string) (err error) {
		o.First, err = ParseSeed(s)
		o.Last, o.Seeded = o.First, true
		return err
	})
	f.Func("seeds", "sweep the seeds from `A-B`, both included; 200@COMMIT are 200 seeds that follow from a commit's hash", o.parseRange)
	f.Func("scenario", "`name` or file of the scenario; a sweep takes a comma list, or all", o.parseScenarios)
	f.Func("duration", "virtual `time` that clients work, instead of the scenario's; the fault window is scaled with it", Time(&o.Duration))
	f.BoolVar(&o.AsWritten, "as-written", false, "use the scenario's topology, distances and pace for every seed, ignoring its [vary]")
	f.BoolVar(&o.Real, "real", false, "run the database's nodes as real processes on loopback, in real time; a sweep makes one run at a time")
	f.StringVar(&o.From, "from", "", "in a scenario with [upgrade], start the nodes on the code of this `commit`; needs a git checkout and go. With [program], run this version of it, such as v3.5.2")
	f.Func("until", "stop at this virtual `time` and check the history so far; without a violation, the run is vacuous", Time(&o.Until))
	f.Func("stacks", "stop at this virtual `time` and print the goroutines of all guest programs", func(s string) error {
		o.Stacks = true
		return Time(&o.Until)(s)
	})
	f.StringVar(&o.Inspect, "inspect", "", "print the storage of this `node` when the run ends, or stops at -until: levels, files, sizes, amplification")
	f.StringVar(&o.Copy, "copy", "", "copy the files of `NODE[:PATH]` into the run's folder when the run ends, or stops at -until")
	f.StringVar(&o.Spans, "spans", "", "write what these `operations` waited for to spans.json, which Perfetto opens; give their numbers, such as 7,20-25")
	f.StringVar(&o.Plan, "plan", "", "inject the faults of this plan `file`, extending the fault window if necessary")
	f.StringVar(&o.Reference, "reference", "", "compare SQL results with the PostgreSQL server at this `URL`")
	f.StringVar(&o.Story, "story", "", "print what the operation with this `number` read, wrote and locked; or the last operations on this key")
	f.Func("why", "print the chain of causes that led to this `event`", o.parseWhy)
	f.Func("break", "stop the attached debugger just before this `event` runs", o.parseBreak)
	f.Func("fork", "`EVENT:SEED`, continue with other randomness from that event on", o.parseFork)
	f.StringVar(&o.Out, "out", "", "`folder` for the run's files (default simulate-out)")
	f.BoolVar(&o.JSON, "json", false, "print results as JSON; a sweep prints one line for each run, but with 10,000 runs or more only the first failure of each check")
	f.BoolVar(&o.Details, "details", false, "print the topology, every fault and every check of a run, or all that a sweep never reached, instead of the summary")
	f.BoolVar(&o.Verbose, "v", false, "log to stderr during the run, and write every event to trace.txt")
	f.Func("jobs", "`runs` at the same time in a sweep, -shrink or -explain (default: as many as there are CPUs); 0 only lists the missing runs", func(s string) (err error) {
		o.Jobs, err = strconv.Atoi(s)
		return err
	})
	f.Func("shard", "run only shard `I/N` of a sweep; the other shards run elsewhere with the same -out; 0 and N are the same", func(s string) (err error) {
		o.Shard, o.Shards, err = shard.Parse(s)
		return err
	})
	f.BoolVar(&o.Search, "search", false, "steer the sweep: most seeds mutate an earlier run shortly before it reached a rare cell or probe")
	f.IntVar(&o.Round, "round", defaultRound, "`seeds` in a round of -search; its runs can be made in parallel, and learn only from earlier rounds")
	f.BoolVar(&o.Spaces, "spaces", false, "after a sweep, list the empty cells of each space, and why others are impossible; stored results are reused")
	f.BoolVar(&o.FailFast, "fail-fast", false, "start no more runs of a sweep after its first failure that is not known")
	f.Var(&o.Waive, "waive", checker.WaiveUsage)
	f.Func("known", "the findings whose names contain this `text` fail no sweep, and reports, -shrink and -explain pass over them; may be repeated", o.parseKnown)
	f.StringVar(&o.JUnit, "junit", "", "write the results of a sweep to this `file` as JUnit XML")
	f.Func("shuffle", "sweep in an order drawn from this `seed`; -json then prints each line when its run ends", o.parseShuffle)
	f.Func("budget", "wall `time` after which a sweep, -shrink or -explain starts no more runs, except to write the reports of failures", Time(&o.Budget))
	f.BoolVar(&o.Shrink, "shrink", false, "if the run fails, look for a smaller scenario that fails the same way; with -seeds, do that for the first stored failure of each check and finding")
	f.BoolVar(&o.Explain, "explain", false, "if the run has a violation, shrink it, and find the faults that it needs and the moment that decides it; this takes at most -budget of wall time (default 3m)")
	f.BoolVar(&o.Twice, "check-determinism", false, "execute each run twice and compare the traces")
	f.BoolVar(&o.List, "list", false, "list scenarios, workloads, faults, checks, probes and knobs; -list TOPIC prints one of these")
	return f
}

// validateReal refuses the flags that repeat a run or look into a node. Real runs that share the
// machine would disturb each other, so -jobs defaults to 1.
func (o *Options) validateReal(given map[string]bool) error {
	if !o.Real {
		return nil
	}
	for _, name := range []string{"check-determinism", "shrink", "explain", "why", "story", "fork", "break", "stacks", "inspect", "copy", "spans", "search", "from"} {
		if given[name] {
			return &run.UsageError{What: fmt.Sprintf("-%s needs simulated nodes", name), Remedy: "drop it or -real"}
		}
	}
	if !given["jobs"] {
		o.Jobs = 1
	}
	return nil
}

// validate finds flags that contradict each other or make no sense.
func (o *Options) validate(given map[string]bool) error {
	if o.Sweep {
		for _, name := range forRuns {
			if given[name] {
				return &run.UsageError{What: fmt.Sprintf("-%s is for one run and -seeds is for many", name), Remedy: "drop one of the two"}
			}
		}
	} else {
		for _, name := range forSweeps {
			if given[name] && !((o.Shrink || o.Explain) && (name == "budget" || name == "jobs")) {
				return &run.UsageError{What: fmt.Sprintf("-%s is for sweeps", name), Remedy: "give -seeds A-B"}
			}
		}
		if len(o.Scenarios) > 1 || len(o.Scenarios) == 1 && o.Scenarios[0] == "all" {
			return &run.UsageError{What: "one run has one scenario", Remedy: fmt.Sprintf("give -seeds %d-%d to sweep several", o.First, o.First)}
		}
	}
	switch {
	case o.Stacks && (given["until"] || o.Until == 0):
		return &run.UsageError{What: "-stacks takes the time at which the run stops", Remedy: "write -stacks 12.5s, without -until"}
	case given["round"] && !o.Search || o.Round < 1 || o.Round > maxRound:
		return &run.UsageError{What: fmt.Sprintf("-round is for -search, and takes 1 to %d seeds", maxRound), Remedy: "write -search -round 16"}
	case o.Search && (o.Shrink || o.Shuffle != nil):
		return &run.UsageError{What: "-search makes its runs in order, and stores each failure as a scenario", Remedy: "drop -shuffle, and give -shrink the stored scenario"}
	case given["from"] && o.From == "":
		return &run.UsageError{What: "-from names no commit", Remedy: "write -from HEAD, or drop the flag"}
	case o.Jobs < 0:
		return &run.UsageError{What: "-jobs must be at least 1, or 0 to see what is missing"}
	case o.Sweep && o.Shrink && (o.Shuffle != nil || o.JUnit != ""):
		return &run.UsageError{What: "-shrink with -seeds takes failures that a sweep has kept", Remedy: "drop -shuffle and -junit"}
	case o.Duration < 0 || o.Until < 0 || o.Budget < 0:
		return &run.UsageError{What: "times must not be negative", Remedy: "write -duration 90s, -until 12.5s or -budget 15m"}
	case given["duration"] && o.Duration == 0 || given["until"] && o.Until == 0:
		return &run.UsageError{What: "-duration and -until must be above 0", Remedy: "write -duration 90s or -until 12.5s, or drop the flag"}
	case (o.Explain || o.Shrink && !o.Sweep) && o.Jobs == 0:
		return &run.UsageError{What: "-shrink and -explain need at least one job", Remedy: "drop -jobs 0"}
	case o.Explain && (o.Shrink || o.Twice || o.Verbose || given["why"] || o.Until > 0 || o.Fork != nil || o.Inspect != "" || o.Break > 0):
		return &run.UsageError{What: "-explain shrinks the run and makes many others", Remedy: "drop -shrink, -v, -why, -until, -fork, -inspect, -break and -check-determinism"}
	case o.Copy != "" && (o.Shrink || o.Explain):
		return &run.UsageError{What: "-copy is for one run", Remedy: "drop -shrink and -explain"}
	case (o.Spans != "" || o.Story != "") && (o.Shrink || o.Explain):
		return &run.UsageError{What: "-spans and -story are for one run", Remedy: "drop -shrink and -explain"}
	case o.Break > 0 && (o.Shrink || o.Twice):
		return &run.UsageError{What: "-break is for one run", Remedy: "drop -shrink and -check-determinism"}
	case o.Shrink && (o.Twice || o.Verbose || o.Why > 0 || o.Until > 0 || o.Fork != nil):
		return &run.UsageError{What: "-shrink makes many whole runs", Remedy: "drop -v, -why, -until, -fork and -check-determinism"}
	case o.Shrink && o.Inspect != "":
		return &run.UsageError{What: "-inspect is for one run and -shrink makes many", Remedy: "drop one of the two"}
	case o.Twice && (o.Why > 0 || o.Until > 0):
		return &run.UsageError{What: "-check-determinism compares whole runs", Remedy: "drop -why and -until"}
	}
	o.Into, o.Out = o.Out, cmp.Or(o.Out, "simulate-out")
	return nil
}

// ParseSeed takes what a scenario's file can record, where 0 stands for none.
func ParseSeed(s string) (uint64, error) {
	n, err := strconv.ParseUint(s, 0, 63)
	if err != nil || n == 0 {
		return 0, fmt.Errorf("%q is not a seed: a seed is a number from 1 to 2^63-1", s)
	}
	return n, nil
}

// Time reads a flag that is a time.
func Time(d *time.Duration) func(string) error {
	return func(s string) (err error) {
		if *d, err = time.ParseDuration(s); err != nil {
			return fmt.Errorf("%q is not a duration: write 90s, 12.5s or 15m", s)
		}
		return nil
	}
}

func (o *Options) parseScenarios(s string) error {
	for name := range strings.SplitSeq(s, ",") {
		if name = strings.TrimSpace(name); name == "" {
			return fmt.Errorf("%q names an empty scenario", s)
		}
		o.Scenarios = append(o.Scenarios, name)
	}
	return nil
}

func (o *Options) parseKnown(s string) error {
	o.Known = o.Known.With(s)
	return spec.ValidateKnown(s)
}

func (o *Options) parseFork(s string) (err error) {
	o.Fork, err = ParseFork(s)
	return err
}

// ParseFork parses EVENT:SEED.
func ParseFork(s string) (fork *run.Fork, err error) {
	at, seed, ok := strings.Cut(s, ":")
	fork = &run.Fork{}
	if fork.Event, err = strconv.ParseUint(at, 10, 64); err != nil || !ok || fork.Event == 0 {
		return nil, fmt.Errorf("%q is not a fork: write -fork EVENT:SEED, where events count from 1", s)
	}
	fork.Seed, err = ParseSeed(seed)
	return fork, err
}

func (o *Options) parseWhy(s string) (err error) {
	if o.Why, err = strconv.ParseUint(s, 10, 64); err != nil {
		return fmt.Errorf("%q is not an event: write its number, such as -why 150000", s)
	}
	o.Start = o.Why == 0
	return nil
}

func (o *Options) parseBreak(s string) (err error) {
	if o.Break, err = strconv.ParseUint(s, 10, 64); err != nil || o.Break == 0 {
		return fmt.Errorf("%q is not an event: write its number, which counts from 1, such as -break 150000", s)
	}
	return nil
}

func (o *Options) parseShuffle(s string) error {
	n, err := ParseSeed(s)
	o.Shuffle = &n
	return err
}
