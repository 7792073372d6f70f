package main

import (
	"errors"
	"flag"
	"fmt"
	"io"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"time"

	"simulacrum/internal/status"
)

type options struct {
	budget        time.Duration
	scenario, dir string
	code          string // a key of scopes
	seed          uint64
	jobs          int
	reuse, blocks bool
}

func main() {
	status.Enable()
	var o options
	flag.DurationVar(&o.budget, "budget", 15*time.Minute, "processor `time` after which no more runs start")
	flag.StringVar(&o.code, "code", "sql", "the `code` to measure: sql for db/sql, or kv for the rest of db")
	flag.StringVar(&o.scenario, "scenario", "all", "the `scenarios` to sweep, as for simulate")
	flag.Uint64Var(&o.seed, "seed", 1, "the first `seed`")
	flag.IntVar(&o.jobs, "jobs", 1, "`runs` at the same time")
	flag.StringVar(&o.dir, "dir", "", "`folder` that keeps the binary, the counters and the runs (default: a temporary one)")
	flag.BoolVar(&o.reuse, "reuse", false, "use the binary in -dir, and add to its counters")
	flag.BoolVar(&o.blocks, "blocks", false, "also list the lines that never ran")
	flag.Parse()
	if err := o.validate(flag.Args()); err != nil {
		fmt.Fprintln(os.Stderr, "coverage:", err)
		os.Exit(2)
	}
	if err := measure(os.Stdout, o); err != nil {
		fmt.Fprintln(os.Stderr, "coverage:", err)
		os.Exit(1)
	}
}

func (o options) validate(args []string) error {
	switch {
	case len(args) > 0:
		return fmt.Errorf("unexpected argument %q: choose scenarios with -scenario", args[0])
	case scopes[o.code].root == "":
		return fmt.Errorf("-code %s: use sql or kv", o.code)
	case o.jobs < 1 || o.seed < 1:
		return errors.New("-jobs and -seed must be at least 1")
	case o.reuse && o.dir == "":
		return errors.New("-reuse needs the -dir of an earlier measurement")
	case o.budget < 0 || o.budget == 0 && !o.reuse:
		return errors.New("-budget must be positive, or 0 with -reuse")
	}
	return nil
}

func (o options) binary() string   { return filepath.Join(o.dir, "simulate") }
func (o options) counters() string { return filepath.Join(o.dir, "counters") }
func (o options) probes() string   { return filepath.Join(o.dir, "probes.json") }

func measure(out io.Writer, o options) (err error) {
	if o.dir == "" {
		if o.dir, err = os.MkdirTemp("", "coverage"); err != nil {
			return err
		}
		defer os.RemoveAll(o.dir)
	}
	if o.dir, err = filepath.Abs(o.dir); err != nil {
		return err
	}
	if !o.reuse {
		if err := build(o); err != nil {
			return err
		}
	}
	used, err := sweep(o)
	if err == nil {
		err = report(out, o)
	}
	if err == nil {
		_, err = fmt.Fprintf(out, "\nthe runs used %v of processor time\n", used.Round(time.Second))
	}
	return err
}

// build compiles the instrumented binary and discards the counters of an earlier one.
func build(o options) error {
	defer status.Begin("building simulate with coverage counters").End()
	if err := errors.Join(os.RemoveAll(o.counters()), os.RemoveAll(o.probes()), os.MkdirAll(o.counters(), 0o777)); err != nil {
		return err
	}
	s := scopes[o.code]
	listed, err := goTool("list", "./"+s.root+"/...")
	if err != nil {
		return err
	}
	// The main package must be instrumented too, or the binary writes no counters.
	packages := []string{"./cmd/simulate"}
	for p := range strings.FieldsSeq(listed) {
		if _, ok := s.measuredFile(p + "/"); ok {
			packages = append(packages, p)
		}
	}
	_, err = goTool("build", "-cover", "-coverpkg="+strings.Join(packages, ","), "-o", o.binary(), "./cmd/simulate")
	return err
}

// seedsPerSweep is the number of seeds whose runs are shuffled together. All scenarios draw the same
// knobs from one seed, so a sweep in seed order would try only a few combinations within the budget.
const seedsPerSweep = 100

// sweep runs blocks of seeds and returns the processor time that they used. The budget of simulate
// itself is wall time, which would make the result depend on the machine's load.
func sweep(o options) (used time.Duration, err error) {
	// A sweep skips the runs that its output folder already has, so each measurement needs its own.
	runs, err := os.MkdirTemp(o.dir, "runs")
	if err != nil {
		return 0, err
	}
	probes, err := loadProbes(o.probes())
	if err != nil {
		return 0, err
	}
	for seed := o.seed; used < o.budget; seed += seedsPerSweep {
		seeds := fmt.Sprintf("%d-%d", seed, seed+seedsPerSweep-1)
		left := max((o.budget-used)/time.Duration(o.jobs), time.Second).Round(time.Second)
		cmd := exec.Command(o.binary(), "-scenario", o.scenario, "-seeds", seeds, "-shuffle", fmt.Sprint(seed),
			"-json", "-budget", left.String(), "-jobs", fmt.Sprint(o.jobs), "-out", filepath.Join(runs, fmt.Sprint(seed)))
		cmd.Env = append(os.Environ(), "GOCOVERDIR="+o.counters())
		var stderr strings.Builder
		cmd.Stderr = &stderr
		output, err := cmd.Output()
		// Exit codes from 3 on are verdicts. Runs that found a bug count like any other.
		var exit *exec.ExitError
		if err != nil && !(errors.As(err, &exit) && exit.ExitCode() >= 3) {
			return used, fmt.Errorf("seeds %s: %w\n%s", seeds, err, &stderr)
		}
		if err := errors.Join(probes.add(output), probes.save(o.probes())); err != nil {
			return used, fmt.Errorf("seeds %s: %w", seeds, err)
		}
		used += cmd.ProcessState.UserTime() + cmd.ProcessState.SystemTime()
		fmt.Fprintf(os.Stderr, "seeds %s: exit code %d, %v of %v used\n", seeds, cmd.ProcessState.ExitCode(), used.Round(time.Second), o.budget)
	}
	return used, nil
}

func report(out io.Writer, o options) error {
	file := filepath.Join(o.dir, "profile")
	if _, err := goTool("tool", "covdata", "textfmt", "-i", o.counters(), "-o", file); err != nil {
		return err
	}
	profile, err := os.ReadFile(file)
	if err != nil {
		return err
	}
	s := scopes[o.code]
	blocks, err := s.parseProfile(string(profile))
	if err != nil {
		return err
	}
	functions, err := goTool("tool", "covdata", "func", "-i", o.counters())
	if err != nil {
		return err
	}
	probes, err := loadProbes(o.probes())
	if err != nil {
		return err
	}
	if o.blocks {
		printBlocks(out, blocks)
	}
	s.printUnexecuted(out, functions)
	probes.print(out)
	s.printPackages(out, blocks)
	return nil
}

func goTool(args ...string) (string, error) {
	cmd := exec.Command("go", args...)
	cmd.Stderr = status.Writer(os.Stderr)
	out, err := cmd.Output()
	if err != nil {
		return "", fmt.Errorf("%s: %w", cmd, err)
	}
	return string(out), nil
}
