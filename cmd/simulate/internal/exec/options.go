package exec

import (
	"cmp"
	"errors"
	"flag"
	"fmt"
	"io"
	osexec "os/exec"
	"regexp"
	"runtime"
	"slices"
	"strings"
	"time"

	"simulacrum/checker"
	"simulacrum/internal/app/invariant"
	"simulacrum/internal/app/suite"
	"simulacrum/internal/app/upstream"
	"simulacrum/nemesis/faultspec"
	"simulacrum/scenarios"
	"simulacrum/simtest/cli/flags"
	"simulacrum/simtest/live"
	"simulacrum/simtest/run"
	"simulacrum/simtest/spec"
	"simulacrum/simtest/sweep"
)

const usage = `usage: simulate exec [flags] -- COMMAND [ARGUMENT...]

Runs a test suite on a simulated cluster, or with -upstream on a real PostgreSQL: once without
faults, and then once for each seed. Every run has a new database on a free port, which the
command finds in DATABASE_URL and the PG* variables. A run fails if the command fails, or if a
check of the history does. Failures are grouped, and findings (wrong data, a hang) are
separated from injected errors that only reached the caller.

  simulate exec -seeds 1-50 -- npm test
  simulate exec -each-commit -match 'UPDATE wallets' -- npm test
  simulate exec -each-commit -findings -always 'SELECT balance >= 0 FROM wallets' -- npm test
  simulate exec -each-race -- npm test
  simulate exec -upstream local -each-race -- npm test
  simulate exec -setup 'python manage.py migrate' -faults 40001,idle -- pytest
  simulate exec -fault 'error 40003 after commit 2' -- go test -count=1 ./...

Output and exit codes are those of a sweep. The recording of a failed run replays exactly,
without the command. Running the command again may give another result, since its timing
is not simulated. A run with -upstream has no recording.

`

// options are the parsed command line.
type options struct {
	suite.Config
	cluster live.Config
	ddl     bool
}

func (o *options) flagSet() *flag.FlagSet {
	f := flag.NewFlagSet("simulate exec", flag.ContinueOnError)
	f.SetOutput(io.Discard)
	f.Func("seeds", fmt.Sprintf("run the seeds `A-B` (default: 1-%d; all with -each-commit and -each-race; 1-1 with -fault)", suite.DefaultSeeds), o.Sweep.ParseSeeds)
	f.BoolVar(&o.EachCommit, "each-commit", false, "cut the connection at each commit in turn: seed 2N-1 after commit N, and seed 2N before it; the remaining seeds cut before and after the statements of these transactions")
	f.BoolVar(&o.EachRace, "each-race", false, "hold a connection at each statement, commit and response in turn, and replay the suite's requests against each other")
	f.IntVar(&o.Pairs, "pairs", suite.DefaultPairs, "with -each-race: the `number` of second holds that are tried with each place")
	f.Func("upstream", "run on copies of the PostgreSQL database at this `URL`; local starts a temporary server", func(s string) error {
		if o.Upstream != "" { // reports would show the password of the first
			return errors.New("the flag is given twice")
		}
		o.Upstream = s
		return nil
	})
	f.Func("hold", fmt.Sprintf("with -each-race: the longest `time` for which a connection is held (default %v)", faultspec.DefaultHold), func(s string) error {
		if err := flags.Time(&o.Hold)(s); err != nil || o.Hold > 0 {
			return err
		}
		return errors.New("the time must be positive")
	})
	f.Func("accept", "accept the races and duplicate commits whose names match this `regexp` as harmless; may be repeated", func(s string) error {
		o.Accept = append(o.Accept, s)
		if s == "" {
			return errors.New("an empty expression would accept everything")
		}
		_, err := regexp.Compile(s)
		return err
	})
	o.addVerdictFlags(f)
	f.BoolVar(&o.ddl, "ddl", false, "also inject faults at the commits of transactions with DDL or TRUNCATE, such as migrations")
	f.Func("faults", "draw random faults of these `kinds` (default: "+strings.Join(suite.FaultKinds, ",")+")", o.parseKinds)
	f.Func("fault", "inject this `fault` instead of random ones, such as 'error 40001 at statement 3'; may be repeated", func(s string) error {
		fault, err := faultspec.Parse(s)
		o.Fixed = append(o.Fixed, fault)
		return err
	})
	f.Func("match", "inject faults only at statements that match this `regexp`, and at the commits of their transactions", regexpFlag(&o.Filter.Match))
	f.Func("skip", "inject no faults at statements that match this `regexp`, or at the commits of their transactions", regexpFlag(&o.Filter.Except))
	f.StringVar(&o.SetupCommand, "setup", "", "run this shell `command` once, without faults; every run starts with the data that it leaves")
	f.Func("timeout", "wall `time` after which a command is killed and its run fails (default 10m)", flags.Time(&o.Timeout))
	f.StringVar(&o.cluster.Scenario, "scenario", "live", "the `scenario` that describes the cluster: a name or a file")
	f.StringVar(&o.cluster.Dialect, "dialect", "", "the SQL `dialect`: postgresql or cockroachdb (default: the scenario's, or else postgresql)")
	f.Func("isolation", scenarios.IsolationUsage, func(s string) error {
		o.cluster.Isolation = s
		return scenarios.CheckIsolation(s)
	})
	f.Func("pace", "`pace` of virtual time: fast, real, or virtual seconds per second (default fast)", func(s string) (err error) {
		o.cluster.Pace, err = live.ParsePace(s)
		return err
	})
	f.IntVar(&o.Sweep.Jobs, "jobs", runtime.GOMAXPROCS(0), "`runs` at the same time; use 1 if the suite has fixed ports or files")
	f.Func("budget", "wall `time` after which no more runs are started", flags.Time(&o.Sweep.Budget))
	f.StringVar(&o.Sweep.Out, "out", "simulate-out", "`folder` below which a new one is created for reports and recordings")
	f.StringVar(&o.Sweep.JUnit, "junit", "", "write the results to this `file` as JUnit XML")
	f.BoolVar(&o.Sweep.Details, "details", false, "also print the remarks that cannot change the verdict")
	f.BoolVar(&o.Sweep.JSON, "json", false, "print one line of JSON for each run, and a summary")
	return f
}

// addVerdictFlags adds the flags that decide whether a run fails.
func (o *options) addVerdictFlags(f *flag.FlagSet) {
	f.BoolVar(&o.Findings, "findings", false, "do not fail if an injected error only reached the caller")
	f.Var(&o.Waive, "waive", checker.WaiveUsage)
	f.Func("always", "a `query` that must return only true values, or no row, after every commit; may be repeated", func(s string) error {
		o.cluster.Always = append(o.cluster.Always, s)
		return nil
	})
	f.Func("check", "a shell `command` that checks the data after each run, once the faults have healed", func(s string) error {
		if o.CheckCommand != "" || strings.TrimSpace(s) == "" {
			return errors.New("give one command; join several with &&")
		}
		o.CheckCommand = s
		return nil
	})
	f.Func("known-failures", "ignore the tests that fail without faults; the `regexp` finds a failed test's name in a line of output, such as '--- FAIL: (\\S+)'", regexpFlag(&o.FailedTest))
}

func regexpFlag(re **regexp.Regexp) func(string) error {
	return func(s string) (err error) {
		if *re != nil {
			return errors.New("the flag is given twice: join the expressions with |")
		}
		*re, err = regexp.Compile(s)
		return err
	}
}

func (o *options) parseKinds(s string) error {
	for kind := range strings.SplitSeq(s, ",") {
		if kind = strings.TrimSpace(kind); !slices.Contains(suite.FaultKinds, kind) {
			return fmt.Errorf("unknown kind %q: use some of %s", kind, strings.Join(suite.FaultKinds, ","))
		}
		o.Kinds = append(o.Kinds, kind)
	}
	return nil
}

// parseOptions returns flag.ErrHelp if help was requested, and otherwise only usage errors.
func parseOptions(args []string) (*options, error) {
	o := &options{cluster: live.Config{Pace: live.Fast, Epoch: time.Now(), HostClock: true}}
	o.Timeout = suite.DefaultTimeout
	f := o.flagSet()
	if err := f.Parse(args); errors.Is(err, flag.ErrHelp) {
		return nil, err
	} else if err != nil {
		return nil, &run.UsageError{What: upstream.Redact(err.Error()), Remedy: "simulate exec -help lists the flags"}
	}
	o.Argv, o.Filter.WithoutDDL = f.Args(), !o.ddl
	if err := o.validate(); err != nil {
		return nil, err
	}
	given := map[string]bool{}
	f.Visit(func(f *flag.Flag) { given[f.Name] = true })
	if given["pairs"] && (!o.EachRace || o.Pairs < 0) {
		return nil, &run.UsageError{What: "-pairs is for -each-race, and takes a number from 0 up", Remedy: "write -each-race -pairs 5"}
	}
	o.Invariants = o.cluster.Always
	if given["upstream"] {
		return o, o.checkUpstream(given)
	}
	return o, o.checkScenario()
}

func (o *options) validate() error {
	choosesFaults := o.Kinds != nil || o.Fixed != nil
	switch s := &o.Sweep; {
	case len(o.Argv) == 0:
		return &run.UsageError{What: "the command is missing", Remedy: "put it after the flags: simulate exec -- npm test"}
	case o.EachCommit && choosesFaults, o.Kinds != nil && o.Fixed != nil:
		return &run.UsageError{What: "-each-commit, -faults and -fault exclude each other", Remedy: "give one of them"}
	case o.EachRace && (o.EachCommit || choosesFaults):
		return &run.UsageError{What: "-each-race excludes -each-commit, -faults and -fault", Remedy: "give one of them"}
	case o.ddl && o.HoldsConnections():
		return &run.UsageError{What: "connections are not held in transactions with DDL", Remedy: "remove -ddl"}
	case o.Hold != 0 && !o.EachRace:
		return &run.UsageError{What: "-hold is for -each-race", Remedy: "add -each-race, or write -fault 'hold connections for 5s'"}
	case o.Hold > faultspec.MaxHold:
		return &run.UsageError{What: fmt.Sprintf("a hold of %v", o.Hold), Remedy: fmt.Sprintf("use a positive time of at most %v", faultspec.MaxHold)}
	case s.Jobs < 1:
		return &run.UsageError{What: "-jobs must be at least 1"}
	case o.Timeout <= 0 || s.Budget < 0:
		return &run.UsageError{What: "-timeout and -budget must be positive", Remedy: "write -timeout 90s or -budget 15m"}
	case s.Last-s.First >= sweep.MaxLiveRuns:
		return &run.UsageError{What: fmt.Sprintf("-seeds %d-%d is too many runs", s.First, s.Last), Remedy: fmt.Sprintf("use at most %d seeds at a time", sweep.MaxLiveRuns)}
	}
	if _, err := osexec.LookPath(o.Argv[0]); err != nil {
		return &run.UsageError{What: upstream.Redact(err.Error()), Remedy: "the command runs without a shell; for one, write -- sh -c 'COMMAND'"}
	}
	return nil
}

// checkScenario checks the cluster's scenario, -fault and -always, and chooses the dialect.
func (o *options) checkScenario() error {
	s, err := scenarios.Load(o.cluster.Scenario)
	if err != nil {
		return &run.UsageError{What: err.Error()}
	}
	if s.Workload.Name != "idle" || len(s.Faults.Families)+len(s.Faults.Plan)+s.Faults.Races > 0 || s.Outside != "" {
		return &run.UsageError{File: o.cluster.Scenario, What: "the scenario has a workload, faults or a recording of its own",
			Remedy: `use one that only describes a cluster, with name = "idle" in [workload], and give faults with -fault`}
	}
	if o.cluster.Dialect == "" && s.Dialect == "" {
		o.cluster.Dialect = scenarios.DialectPostgres
	}
	s.Dialect, s.Isolation = cmp.Or(o.cluster.Dialect, s.Dialect), cmp.Or(o.cluster.Isolation, s.Isolation)
	for _, f := range o.Fixed {
		if f.Action != faultspec.ClusterFault {
			continue
		}
		if err := suite.CheckClusterFault(f.Plan, s.Spec().Places()); err != nil {
			return &run.UsageError{What: "-fault: " + err.Error()}
		}
	}
	s.Always = slices.Concat(s.Always, o.cluster.Always)
	o.Invariants, o.Waive = s.Always, o.Waive.With(s.Waive)
	o.cluster.Waive = o.Waive
	if _, err := s.Spec().Validate(); err != nil {
		return &run.UsageError{What: err.Error()}
	}
	return o.configureRaces(s)
}

// configureRaces combines the flags for races with the scenario's table [races].
func (o *options) configureRaces(s *scenarios.Scenario) error {
	searches := o.HoldsConnections()
	if !searches && (o.Accept == nil || s.Level() == "") {
		return nil // without a weak level, -accept applies only to duplicate commits
	}
	races := *cmp.Or(s.Races, &scenarios.Races{})
	races.Accept, races.Hold = slices.Concat(races.Accept, o.Accept), cmp.Or(spec.Duration(o.Hold), races.Hold)
	o.cluster.Races, s.Races, o.Accept = &races, &races, races.Accept
	if searches {
		o.cluster = o.cluster.ForRaces(s)
	}
	if _, err := s.Spec().Validate(); err != nil {
		return &run.UsageError{What: err.Error()}
	}
	return nil
}

// checkUpstream refuses what needs the simulator. given has the names of the flags on the command line.
func (o *options) checkUpstream(given map[string]bool) error {
	refuse := func(what string) error {
		return &run.UsageError{What: what + " needs the simulated database", Remedy: "remove it, or remove -upstream"}
	}
	if strings.TrimSpace(o.Upstream) == "" {
		return &run.UsageError{What: "-upstream is empty", Remedy: "give the URL of a database, or local"}
	}
	for _, name := range []string{"scenario", "dialect", "pace"} {
		if given[name] {
			return refuse("-" + name)
		}
	}
	if i := slices.IndexFunc(o.Kinds, suite.IsClusterKind); i >= 0 {
		return refuse("-faults " + o.Kinds[i])
	}
	for _, f := range o.Fixed {
		if f.NeedsSimulator() {
			return refuse("-fault " + run.Quote(f.String()))
		}
	}
	for _, query := range o.cluster.Always {
		if err := invariant.Validate(query); err != nil {
			return &run.UsageError{What: "-always: " + err.Error()}
		}
	}
	if o.Isolation = o.cluster.Isolation; o.Isolation == scenarios.Upgraded {
		return refuse("-isolation " + o.Isolation)
	}
	return nil
}
