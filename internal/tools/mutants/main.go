package main

import (
	"errors"
	"flag"
	"fmt"
	"io"
	"os"
	"path"
	"path/filepath"
	"runtime"
	"slices"
	"strings"
	"time"

	"simulacrum/internal/base/shard"
	"simulacrum/internal/host/status"
)

func main() {
	status.Enable()
	os.Exit(run(os.Args[1:], status.Writer(os.Stdout), status.Writer(os.Stderr)))
}

// run is the command: it returns the exit code.
func run(args []string, stdout, stderr io.Writer) int {
	c := Config{Log: stderr}
	var dir, only string
	var verbose, explain, auto bool
	f := flag.NewFlagSet("mutants", flag.ContinueOnError)
	f.SetOutput(stderr)
	f.StringVar(&dir, "dir", "", "folder of patch `files` (required without -auto)")
	f.StringVar(&only, "only", "", "measure only these `ids`, separated by commas; M* is all that begin with M; first-half and second-half divide the bugs that harm clients")
	f.BoolVar(&c.SweepsOnly, "sweeps-only", false, "leave out the tests that patches name, and the patches without scenarios; with -recheck, only look for the failures to keep")
	f.BoolVar(&c.TestsOnly, "tests-only", false, "run only the tests that patches name, and leave out the patches without tests")
	f.DurationVar(&c.Budget, "budget", 0, "processor `time` after which a block ends without a catch (default: no limit; 5m with -auto)")
	f.IntVar(&c.Seeds, "seeds", 200, "seeds in a block: a mutant that survives them all is not caught; with -budget the default is 10000")
	f.IntVar(&c.Blocks, "blocks", 1, "disjoint blocks of seeds, for a median")
	f.IntVar(&c.Jobs, "jobs", runtime.GOMAXPROCS(0), "runs at the same time; 0 makes none and tells which mutants have no score")
	f.Func("shard", "measure only part `I/N` of the patches, whose others are measured elsewhere with the same -out", func(s string) (err error) {
		c.Shard, c.Shards, err = shard.Parse(s)
		return err
	})
	f.DurationVar(&c.Timeout, "timeout", 3*time.Minute, "wall time after which one run is killed")
	f.StringVar(&c.Root, "C", ".", "the module's root")
	f.StringVar(&c.Package, "pkg", "./cmd/simulate", "the command to build")
	f.StringVar(&c.From, "from", "", "sweep with simulate -from this `commit`; the patches apply only to the new build")
	f.StringVar(&c.Out, "out", "", "where results are kept (default simulate-out/mutants in the module)")
	f.BoolVar(&c.CheckOnly, "check", false, "only verify that every patch applies and type-checks, that its tests exist, and that a past bug has a probe")
	f.BoolVar(&explain, "explain", false, "measure how well simulate -explain leads to twelve mutants, or to those of -only; -timeout is its budget")
	f.BoolVar(&c.Record, "record", false, "write the scenarios that catch each mutant into its patch")
	f.BoolVar(&c.List, "list", false, "only print the mutants with their rules and recorded catches")
	f.BoolVar(&verbose, "v", false, "print the result of each block and the output of failing tests on stderr")
	f.BoolVar(&c.Search, "search", false, "compare the processor time to detection with and without simulate -search, in -blocks searches of at most -seeds each and one sweep of at most -budget")
	f.BoolVar(&c.Recheck, "recheck", false, "measure simulate keep and recheck; -only also takes first-half and second-half; -timeout is the budget of keep")
	f.BoolVar(&auto, "auto", false, "measure a sample of automatic mutants instead of the patches of -dir")
	f.Func("choose", "the `source` of a mutant's scenarios: coverage, patch or both (default both)", c.Choice.set)
	f.BoolVar(&c.Contributions, "contributions", false, "only report what each scenario alone executes and catches; -dir takes several folders, separated by commas")
	c.addAutoFlags(f)
	if err := f.Parse(args); err != nil {
		if errors.Is(err, flag.ErrHelp) {
			return 0
		}
		return 2
	}
	if verbose {
		c.Progress = stderr
	}
	code, err := 0, c.prepare(f, auto)
	if err == nil && c.Conditions {
		code, err = measureConditions(c, only, stdout)
	} else if err == nil && auto {
		code, err = measureAuto(c, only, stdout)
	} else if err == nil && c.Contributions {
		err = reportContributions(c, fields(dir), stdout)
	} else if err == nil {
		code, err = measurePatches(c, dir, only, explain, stdout)
	}
	if err != nil {
		fmt.Fprintln(stderr, "mutants:", err)
		return 2
	}
	return code
}

func (c *Config) addAutoFlags(f *flag.FlagSet) {
	list := func(to *[]string) func(string) error {
		return func(s string) error {
			*to = append([]string{}, fields(s)...) // not nil, since an empty -tests differs from none
			return nil
		}
	}
	c.Scenarios = []string{"all"}
	f.Func("package", "with -auto, the `packages` to mutate, separated by commas", list(&c.Packages))
	f.Func("tests", "with -auto, further `packages` whose tests may kill a mutant, separated by commas (default with -conditions: the importers)", list(&c.TestPackages))
	f.Func("scenario", "with -auto, the `scenarios` to sweep, separated by commas (default: those that the coverage table chooses)", list(&c.Scenarios))
	f.IntVar(&c.Sample, "sample", 0, "with -auto, the `number` of mutants (default with -conditions: all)")
	f.Uint64Var(&c.Seed, "seed", 1, "with -auto, the `seed` of the sample")
	f.BoolVar(&c.Conditions, "conditions", false, "with -auto, make conditions always or never true, and print those that no test notices; -budget is the processor time of all tests")
	f.StringVar(&c.Diff, "diff", "", "with -conditions, take only the lines that have changed since this `commit`")
}

// budgetedSeeds is large enough that a cheap scenario uses its whole share of a budget.
const budgetedSeeds = 10_000

// prepare checks the parsed flags and completes the defaults.
func (c *Config) prepare(f *flag.FlagSet, auto bool) (err error) {
	seedsGiven, scenarioGiven := false, false
	f.Visit(func(given *flag.Flag) {
		seedsGiven = seedsGiven || given.Name == "seeds"
		scenarioGiven = scenarioGiven || given.Name == "scenario"
		switch name := given.Name; {
		case c.Contributions && !slices.Contains([]string{"contributions", "dir", "C", "jobs"}, name):
			err = fmt.Errorf("-%s cannot be combined with -contributions", name)
		case c.List && !slices.Contains([]string{"list", "dir", "only"}, name):
			err = fmt.Errorf("-%s cannot be combined with -list", name)
		case c.Choice != "" && slices.Contains([]string{"auto", "explain", "search", "from", "pkg", "tests-only"}, name):
			err = fmt.Errorf("-%s cannot be combined with -choose", name)
		case !auto && slices.Contains([]string{"package", "tests", "scenario", "sample", "seed", "conditions"}, name):
			err = fmt.Errorf("-%s needs -auto", name)
		case !c.Conditions && name == "diff":
			err = errors.New("-diff needs -auto -conditions")
		case c.Conditions && slices.Contains([]string{"scenario", "seeds", "jobs", "shard", "pkg", "from", "out"}, name):
			err = fmt.Errorf("-%s cannot be combined with -conditions", name)
		case c.Recheck && slices.Contains([]string{"auto", "explain", "search", "check", "record", "tests-only", "blocks", "shard", "from"}, name):
			err = fmt.Errorf("-%s cannot be combined with -recheck", name)
		case c.From != "" && (name == "explain" || name == "search"):
			err = fmt.Errorf("-%s cannot be combined with -from", name)
		case auto && slices.Contains([]string{"dir", "sweeps-only", "tests-only", "blocks", "check", "explain", "record", "list", "search"}, name):
			err = fmt.Errorf("-%s cannot be combined with -auto", name)
		}
	})
	switch {
	case err != nil:
		return err
	case f.NArg() > 0:
		return fmt.Errorf("unexpected argument %q; patches are named by -dir and -only", f.Arg(0))
	case auto && len(c.Packages) == 0 && c.Diff == "":
		return errors.New("-package is missing: name the packages to mutate, such as -package db/mvcc,db/replica")
	case c.Sample < 0:
		return errors.New("-sample is not negative")
	case auto && !c.Conditions && (c.Sample < 1 || len(c.Scenarios) == 0):
		return errors.New("-auto needs a -sample of at least 1, and at least one scenario")
	case c.CheckOnly && c.Record:
		return errors.New("-check measures nothing for -record: leave one of them out")
	case c.Seeds < 1 || c.Blocks < 1 || c.Jobs < 0 || c.Budget < 0:
		return errors.New("-seeds and -blocks are at least 1, and -jobs and -budget are not negative")
	}
	if auto && !scenarioGiven {
		c.Choice = chooseCoverage
	} else if auto {
		c.Choice = choosePatch
	}
	if auto && c.Budget == 0 {
		c.Budget = defaultAutoBudget
	}
	if c.Budget > 0 && !seedsGiven && !c.Search {
		c.Seeds = budgetedSeeds
	}
	if c.Root, err = filepath.Abs(c.Root); err == nil && c.Out == "" {
		c.Out = filepath.Join(c.Root, "simulate-out", "mutants")
	}
	return err
}

// measurePatches measures the patches of a folder, or -explain, -search or recheck with them.
func measurePatches(c Config, dir, only string, explain bool, stdout io.Writer) (int, error) {
	if dir == "" {
		return 0, errors.New("-dir is missing: name a folder of patches, such as -dir internal/tools/mutants/patches")
	}
	if c.Recheck {
		only = strings.NewReplacer(firstHalf, recheckFirstHalf, secondHalf, recheckSecondHalf).Replace(only)
	}
	var mutants []Mutant
	all, err := ReadMutants(dir)
	if err == nil {
		mutants, err = selectMutants(all, only, dir)
	}
	// These two compare tools on the same runs each time, so their scenarios are fixed.
	if !explain && !c.Search {
		c.applyChoice(mutants)
	}
	if c.SweepsOnly {
		mutants = withoutTests(mutants)
	}
	if c.TestsOnly {
		mutants = withoutSweeps(mutants)
	}
	switch {
	case err != nil:
		return 0, err
	case c.List:
		return 0, listMutants(stdout, mutants)
	case c.TestsOnly && (c.SweepsOnly || explain || c.Search || c.Record || c.Jobs == 0):
		return 0, errors.New("-tests-only cannot be combined with -sweeps-only, -explain, -search, -record or -jobs 0")
	case len(mutants) == 0:
		return 0, errors.New("no patch is left to measure: -tests-only needs one that names tests, and -sweeps-only one that names scenarios")
	case c.Search && (explain || c.CheckOnly || c.Record || c.Shards > 0 || c.Jobs == 0 || c.Budget == 0):
		return 0, errors.New("-search needs a -budget, and cannot be combined with -explain, -check, -record, -shard or -jobs 0")
	case c.Recheck && c.Jobs == 0:
		return 0, errors.New("-recheck needs at least one job")
	case c.Recheck:
		return measureRecheck(c, all, withoutTests(mutants), stdout)
	case c.Search:
		return measureSearch(c, withoutTests(mutants), stdout)
	case !explain:
		return measureAll(c, mutants, stdout)
	case c.CheckOnly || c.Record || c.Shards > 0 || c.Blocks > 1 || c.Jobs == 0 || c.Budget > 0:
		return 0, errors.New("-explain cannot be combined with -check, -record, -shard, -blocks, -budget or -jobs 0")
	case only == "":
		return measureExplain(c, dir, nil, stdout)
	}
	return measureExplain(c, dir, mutants, stdout)
}

// selectMutants returns the mutants that match the patterns or halves of -only, or all if it is empty.
// origin names them in an error.
func selectMutants(mutants []Mutant, only, origin string) ([]Mutant, error) {
	if only == "" {
		return mutants, nil
	}
	var chosen []Mutant
	for _, id := range fields(only) {
		matching := slices.DeleteFunc(slices.Clone(mutants), func(m Mutant) bool {
			matches, _ := path.Match(strings.ToUpper(id), strings.ToUpper(m.ID))
			return !matches && id != m.half()
		})
		if len(matching) == 0 {
			return nil, fmt.Errorf("-only %s: no patch in %s has this id", id, origin)
		}
		chosen = append(chosen, matching...)
	}
	return chosen, nil
}

// withoutTests returns the mutants that are swept, without their tests.
func withoutTests(mutants []Mutant) (swept []Mutant) {
	for _, m := range mutants {
		m.Tests = nil
		if m.isSwept() {
			swept = append(swept, m)
		}
	}
	return swept
}

// withoutSweeps returns the mutants that name tests, without their scenarios.
func withoutSweeps(mutants []Mutant) (tested []Mutant) {
	for _, m := range mutants {
		m.Scenarios, m.byCoverage = nil, false
		if len(m.Tests) > 0 {
			tested = append(tested, m)
		}
	}
	return tested
}

// measureAll measures the mutants and prints their scores. With -record, it updates their patches.
func measureAll(c Config, mutants []Mutant, stdout io.Writer) (int, error) {
	lab, err := NewLab(c)
	if err != nil {
		return 0, err
	}
	defer lab.Close()
	if c.Shards > 0 {
		from, to := shard.Of(len(mutants), c.Shard, c.Shards)
		mutants = mutants[from:to]
	}
	if c.Jobs == 0 && !c.CheckOnly {
		return 0, lab.printMissing(stdout, mutants)
	}
	if !c.CheckOnly {
		lab.shareBuild(mutants)
	}
	code := 0
	var scores []Score
	for _, m := range mutants {
		s, err := lab.Score(m)
		if err != nil {
			return 0, err
		}
		scores = append(scores, s)
		switch {
		case s.Broken != nil:
			code = 2
		case !c.CheckOnly && !s.AsExpected():
			code = max(code, 1)
		}
	}
	if err := PrintTable(stdout, scores); err != nil || !c.Record {
		return code, err
	}
	return code, recordCatches(scores)
}
