package sql

import (
	"cmp"
	"errors"
	"flag"
	"fmt"
	"io"
	"os"
	"slices"
	"strings"

	"golang.org/x/term"

	"simulacrum/db/hlc"
	"simulacrum/db/server"
	"simulacrum/internal/sqlgen/repro"
	"simulacrum/scenarios"
	"simulacrum/sim"
	"simulacrum/simtest/cli/output"
	"simulacrum/simtest/run"
	"simulacrum/simtest/watchdog"
)

const usage = `usage: simulate sql [-scenario calm] [-nodes N] [-seed N] [-dialect NAME] [-isolation LEVEL] [-e SQL] [FILE]
       simulate sql -at TIME [-e SQL] RUN [FILE]
       simulate sql -test [-splits] FILE...

A SQL prompt on the simulated cluster of a scenario. Virtual time passes only while a
statement runs. \? lists the commands: psql's, and others that concern the cluster, such
as .fault crash region:us-east for 20s. A FILE, or standard input, is a script: it prints
the same each time. With -at, the cluster is that of a stored run, replayed to that time.

  simulate sql
  simulate sql -e "SELECT version()"
  simulate sql -seed 7 script.sql
  simulate sql -at T+12.3s simulate-out/default-1
  simulate sql -test select1.test select2.test

exit codes: 0 ok, 1 internal error, 2 usage, 3 a statement, an assertion or a test failed

`

// Main runs the subcommand and returns its exit code.
func Main(c *output.Console, args []string) int {
	f := flag.NewFlagSet("simulate sql", flag.ContinueOnError)
	f.SetOutput(io.Discard)
	scenario := f.String("scenario", "calm", "the `scenario` that describes the cluster: a name or a file")
	seed := f.Uint64("seed", 1, "the `seed` of the simulation")
	dialect := f.String("dialect", "", "the SQL `dialect` of the session: postgresql or cockroachdb (default: the scenario's)")
	isolation := f.String("isolation", "", scenarios.IsolationUsage)
	text := f.String("e", "", "run this `SQL` and end")
	test := f.Bool("test", false, "the files are SQL tests: sqllogictest's, or CockroachDB's logic tests")
	splits := f.Bool("splits", false, "with -test: split and move the ranges of tables while the tests run")
	nodes := f.Int("nodes", 0, "how many `nodes` the cluster has, in one region; 0: those of the scenario")
	verbose := f.Bool("v", false, "with -test: show every failure, not the first ones of a file")
	var at sim.Time
	f.Func("at", "replay the run whose folder is the first argument to this virtual `time`, such as T+12.3s", func(s string) (err error) {
		if at, err = sim.ParseTime(s); err == nil && at <= 0 {
			err = errors.New("the time must be after T+0s")
		}
		return err
	})
	if err := f.Parse(args); err != nil {
		if errors.Is(err, flag.ErrHelp) {
			fmt.Fprint(c.Out, usage)
			f.SetOutput(c.Out)
			f.PrintDefaults()
			return c.Done(nil)
		}
		return c.End(0, &run.UsageError{What: err.Error(), Remedy: "simulate sql -help lists the flags"})
	}
	if at > 0 {
		return c.End(replaySession(c, f, at, *text))
	}
	r, err := resolve(*scenario, *nodes, *seed)
	if err != nil {
		return c.End(0, err)
	}
	warnOfObligations(c, *scenario)
	if *verbose && !*test {
		c.Warn("-v has no effect without -test")
	}
	if err := setDefaults(r.Scenario, *dialect, *isolation, *test); err != nil {
		return c.End(0, err)
	}
	switch {
	case *test && f.NArg() == 0:
		return c.End(0, &run.UsageError{What: "-test needs files", Remedy: "simulate sql -test FILE..."})
	case *splits && !*test:
		return c.End(0, &run.UsageError{What: "-splits is for -test", Remedy: "at the prompt, ALTER TABLE ... SPLIT AT divides ranges"})
	case *test:
		return c.End(tests(c, r, f.Args(), *splits, *verbose))
	case f.NArg() > 1 || f.NArg() == 1 && *text != "":
		return c.End(0, &run.UsageError{What: "there is one script too many", Remedy: `in a script, \i FILE runs another one`})
	}
	return c.End(session(c, func(dog *watchdog.Watchdog, declared *repro.Cluster) (*world, error) {
		if declared == nil {
			return newWorld(r, dog)
		}
		return declaredWorld(f, *declared, *seed, dog)
	}, *text, f.Arg(0)))
}

// warnOfObligations warns if a scenario has objectives, invariants or other things to judge, since a
// session uses only its cluster and its faults.
func warnOfObligations(c *output.Console, scenario string) {
	s, err := scenarios.Load(scenario)
	if err != nil {
		return
	}
	var kinds []string
	for _, ob := range s.Spec().Obligations() {
		kinds = append(kinds, ob.Kind+"s")
	}
	if len(kinds) > 0 {
		c.Warn(fmt.Sprintf("a SQL session does not judge the scenario's %s: use %s -scenario %s", strings.Join(slices.Compact(kinds), ", "), c.Name(), run.Quote(scenario)))
	}
}

// setDefaults applies -dialect and -isolation to the scenario.
func setDefaults(s *scenarios.Scenario, dialect, isolation string, test bool) error {
	switch err := scenarios.CheckIsolation(isolation); {
	case err != nil:
		return &run.UsageError{What: err.Error()}
	case dialect != "" && dialect != scenarios.DialectPostgres && dialect != scenarios.DialectCockroach:
		return &run.UsageError{What: fmt.Sprintf("unknown dialect %q", dialect), Remedy: "use postgresql or cockroachdb"}
	case dialect != "" && test:
		return &run.UsageError{What: "-test chooses the dialect by the format of each file", Remedy: "drop -dialect"}
	}
	s.Dialect, s.Isolation = cmp.Or(dialect, s.Dialect), cmp.Or(isolation, s.Isolation)
	return nil
}

// replaySession checks the arguments of -at, and runs a session on the replayed run.
func replaySession(c *output.Console, f *flag.FlagSet, at sim.Time, text string) (int, error) {
	var err error
	f.Visit(func(given *flag.Flag) {
		if given.Name != "at" && given.Name != "e" {
			err = &run.UsageError{What: "-at takes the cluster and the seed from the run", Remedy: "drop -" + given.Name}
		}
	})
	if err != nil {
		return 0, err
	}
	if f.NArg() == 0 || f.NArg() > 2 || f.NArg() == 2 && text != "" {
		return 0, &run.UsageError{What: "-at needs one run, and at most one script", Remedy: "write simulate sql -at T+12.3s [-e SQL] RUN [FILE], with the flags first"}
	}
	return session(c, func(dog *watchdog.Watchdog, declared *repro.Cluster) (*world, error) {
		if declared != nil {
			return nil, &run.UsageError{What: "-at takes the cluster from the run", Remedy: "remove .cluster from the script"}
		}
		return replayWorld(f.Arg(0), at, dog)
	}, text, f.Arg(1))
}

// maxNodes is how many nodes -nodes can ask for.
const maxNodes = 100

// resolve draws what the scenario leaves to the seed.
func resolve(name string, nodes int, seed uint64) (*scenarios.Resolved, error) {
	s, err := scenarios.Load(name)
	if err != nil {
		return nil, &run.UsageError{What: err.Error(), Remedy: "simulate -list names the scenarios that need no file"}
	}
	if nodes < 0 || nodes > maxNodes {
		return nil, &run.UsageError{What: fmt.Sprintf("there cannot be %d nodes", nodes), Remedy: fmt.Sprintf("use 1 to %d, or leave -nodes out for those of the scenario", maxNodes)}
	}
	if nodes > 0 {
		s = s.OneRegion(nodes)
	}
	if seed == 0 {
		return nil, &run.UsageError{What: "0 is no seed", Remedy: "a seed is a number from 1 on"}
	}
	r, err := s.Resolve(seed, server.Knobs(), server.Probes())
	if err != nil {
		return nil, &run.UsageError{File: name, What: err.Error()}
	}
	return r, nil
}

// session runs a text, a file, standard input or a terminal.
func session(c *output.Console, start func(*watchdog.Watchdog, *repro.Cluster) (*world, error), text, file string) (int, error) {
	interactive := text == "" && file == "" && isTerminal(c.In)
	var err error
	if file != "" {
		text, err = readScript(file)
	} else if text == "" && !interactive {
		var raw []byte
		if raw, err = io.ReadAll(c.In); err == nil {
			text, err = decodeScript("standard input", raw)
		}
	}
	if err != nil {
		return 0, err
	}
	declared, text, err := repro.CutCluster(text)
	if err != nil {
		return 0, &run.UsageError{File: file, What: err.Error()}
	}
	var term tty
	w, err := start(&watchdog.Watchdog{Stuck: term.exit}, declared)
	if err != nil {
		return 0, err
	}
	defer w.close()
	s := &shell{world: w, out: c.Out, said: map[hlc.Timestamp]string{}}
	if interactive {
		return run.NoVerdict().Exit(), s.interactive(c, &term)
	}
	if file != "" {
		s.depth = 1 // so that the files that it includes do not check invariants at their ends
	}
	s.text(text)
	var account run.Account
	account.AddCheck(!s.failed)
	return account.Exit(), nil
}

func isTerminal(in io.Reader) bool {
	f, ok := in.(*os.File)
	return ok && term.IsTerminal(int(f.Fd()))
}
