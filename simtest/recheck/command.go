package recheck

import (
	"cmp"
	"errors"
	"flag"
	"fmt"
	"io"
	"maps"
	"os"
	"path/filepath"
	"runtime"
	"slices"
	"strings"
	"time"

	"simulacrum/internal/host/cputime"
	"simulacrum/simtest/cli/output"
	"simulacrum/simtest/run"
)

const recheckUsage = `usage: %s recheck [flags] RUN...

Finds out whether a stored failure still occurs with the present code. RUN is the folder of a run, a
shrunk or kept file, or a folder of those, such as that of a sweep. The answer "gone" needs a sweep
of the original scenario, with its present files and settings.

exit codes: 0 gone, 3 or 4 still there or another violation, 6 cannot tell, 1 internal error, 2 usage
`

const keepUsage = `usage: %s keep [flags] RUN

Turns a failing run into one small file for recheck and simtest.Replay. It shrinks the run, and records
how often it and its original scenario fail. Use the build that fails.

exit codes: 0 kept, 6 the failure did not occur, or too seldom for a rate, 1 internal error, 2 usage
`

// The exit codes that git bisect run understands.
const (
	bisectGood  = 0
	bisectBad   = 1
	bisectSkip  = 125
	bisectAbort = 128
)

// Commands are the subcommands recheck and keep.
type Commands struct {
	Console *output.Console
	Loader
}

// options are the flags and arguments that both subcommands have.
type options struct {
	*flag.FlagSet
	budget  time.Duration
	jobs    int
	sources []string
}

func (c *Commands) newOptions(name string, budget time.Duration) *options {
	o := &options{FlagSet: flag.NewFlagSet(name, flag.ContinueOnError)}
	o.SetOutput(io.Discard)
	o.DurationVar(&o.budget, "budget", budget, "processor `time` for each failure, after which no more runs start")
	o.IntVar(&o.jobs, "jobs", min(runtime.GOMAXPROCS(0), roundSize), fmt.Sprintf("`runs` at the same time, up to %d", roundSize))
	o.StringVar(&c.Scripts, "scripts", "", "`folder` with the present SQL scripts (default: where the run read them)")
	return o
}

// parse reads the arguments. If they ask for help, it prints that and returns flag.ErrHelp.
func (o *options) parse(c *output.Console, usage string, args []string) error {
	err := o.Parse(args)
	for ; err == nil && o.NArg() > 0; err = o.Parse(o.Args()[1:]) { // flags may follow the runs
		o.sources = append(o.sources, o.Arg(0))
	}
	switch {
	case errors.Is(err, flag.ErrHelp):
		fmt.Fprintf(c.Out, usage+"\nflags:\n", c.Name())
		o.SetOutput(c.Out)
		o.PrintDefaults()
		return err
	case err != nil:
		return &run.UsageError{What: err.Error(), Remedy: fmt.Sprintf("see %s %s -help", c.Name(), o.Name())}
	case o.budget <= 0:
		return &run.UsageError{What: "-budget must be above 0", Remedy: "write -budget 2m"}
	case o.jobs < 1 || o.jobs > roundSize:
		return &run.UsageError{What: fmt.Sprint("-jobs ", o.jobs), Remedy: fmt.Sprint("use 1 to ", roundSize)}
	case len(o.sources) == 0:
		return &run.UsageError{What: o.Name() + " needs a stored run", Remedy: "name its folder, such as simulate-out/default-1"}
	}
	return nil
}

// newBudget counts processor time if the system reports it, so that a busy machine gives the same answer.
func (o *options) newBudget(interrupted <-chan struct{}) Budget {
	b := WallBudget(o.budget)
	b.Jobs, b.Interrupted = o.jobs, interrupted
	if used := cputime.Used(); used > 0 {
		b.Clock, b.Deadline = cputime.Used, used+o.budget
	}
	return b
}

// Recheck is the subcommand recheck. It returns the exit code.
func (c Commands) Recheck(args []string) int {
	o := c.newOptions("recheck", 3*time.Minute)
	out := o.String("out", "simulate-out", "`folder` for the runs that fail")
	asJSON := o.Bool("json", false, "print one line of JSON for each failure")
	bisect := o.Bool("bisect", false, "exit as git bisect run expects: 0 gone, 1 still there, 125 otherwise, 128 for wrong arguments")
	err := o.parse(c.Console, recheckUsage, args)
	if errors.Is(err, flag.ErrHelp) {
		return c.Console.Done(nil)
	}
	sum := totals{Account: run.Account{Err: cmp.Or(err, c.checkSources(o.sources))}}
	if sum.Err == nil {
		sum = c.recheckAll(o, *out, *asJSON)
	}
	if *bisect {
		return bisectExit(c.Console.Exit(sum.Account), sum)
	}
	return c.Console.Exit(sum.Account)
}

// recheckAll rechecks and prints each case of the sources. It prints an error, and continues after it.
func (c Commands) recheckAll(o *options, out string, asJSON bool) (sum totals) {
	interrupted, stop := output.Interrupted()
	defer stop()
	for _, source := range o.sources {
		cases, errs := c.loadAll(source)
		for _, each := range cases {
			r, err := Recheck(each, o.newBudget(interrupted), run.Request{Out: out, Program: c.Console.Name()})
			if err == nil {
				sum.Add(r.Exit)
				sum.stillThere = sum.stillThere || r.Answer == StillThere
				err = c.print(r, len(each.siblings), asJSON)
			}
			if err != nil {
				errs = append(errs, err)
			}
		}
		for _, err := range errs {
			if code := c.Console.Done(err); code == run.ExitUsage {
				sum.Refused = true
			} else {
				sum.Add(code)
			}
		}
	}
	return sum
}

// checkSources returns an error for the first source that does not exist.
func (c Commands) checkSources(sources []string) error {
	for _, source := range sources {
		if _, err := os.Stat(source); err != nil {
			if _, seed := c.Runner.Recorded(source); seed == 0 {
				return &run.UsageError{What: err.Error(), Remedy: "name the folder of a run, such as simulate-out/default-1"}
			}
		}
	}
	return nil
}

// totals combines the results of all cases.
type totals struct {
	run.Account
	stillThere bool
}

// bisectExit converts the command's exit code for git bisect run. A commit that cannot load the run is skipped.
func bisectExit(code int, sum totals) int {
	switch {
	case sum.Err != nil:
		return bisectAbort
	case sum.stillThere:
		return bisectBad
	case code == run.ExitOK:
		return bisectGood
	}
	return bisectSkip
}

func (c Commands) print(r *Report, siblings int, asJSON bool) error {
	if asJSON {
		return output.JSON(c.Console.Out, r, "")
	}
	title := r.Source
	if siblings > 0 {
		title += fmt.Sprintf(" and %d more with its signature", siblings)
	}
	_, err := fmt.Fprintf(c.Console.Out, "%s: %s\n%s\n", title, c.Console.Paint(r.Exit, string(r.Answer)), output.Indent(r.Details()+"\n"+r.Command))
	return err
}

// Keep is the subcommand keep. It returns the exit code.
func (c Commands) Keep(args []string) int {
	o := c.newOptions("keep", 15*time.Minute)
	file := o.String("o", "", "the `file` to write (default testdata/NAME-SEED.toml)")
	err := o.parse(c.Console, keepUsage, args)
	switch {
	case errors.Is(err, flag.ErrHelp):
		return c.Console.Done(nil)
	case err != nil:
	case len(o.sources) > 1:
		err = &run.UsageError{What: "keep takes one run", Remedy: "call it for each"}
	case *file != "" && filepath.Ext(*file) != ".toml":
		err = &run.UsageError{What: "-o " + *file, Remedy: "name a file that ends in .toml"}
	default:
		return c.Console.End(c.keep(o, *file))
	}
	return c.Console.Done(err)
}

func (c Commands) keep(o *options, file string) (int, error) {
	stored, err := c.loadFailure(o.sources[0])
	if err != nil {
		return 0, err
	}
	if file == "" {
		file = filepath.Join("testdata", fmt.Sprintf("%s-%d.toml", stored.Name, stored.Seed))
		if _, err := os.Stat(file); err == nil {
			return 0, &run.UsageError{What: file + " exists", Remedy: "name it with -o to replace it, or name another file"}
		}
	}
	dir, err := filepath.Abs(filepath.Dir(file))
	if err == nil {
		err = os.MkdirAll(dir, 0o777)
	}
	if err != nil {
		return 0, &run.UsageError{What: err.Error(), Remedy: "name a file that can be written with -o"}
	}
	interrupted, stop := output.Interrupted()
	defer stop()
	k, err := keep(stored, o.newBudget(interrupted))
	if err != nil {
		return 0, err
	}
	if k == nil {
		fmt.Fprintf(c.Console.Out, "%s: not kept\n  Neither the run nor those near it have the failure. Use the build that failed, or a larger -budget.\n", stored.Source)
		return run.ExitUnknown, nil
	}
	text, err := k.example.Subject.Encode(k.example, k.failure, dir)
	if err != nil {
		return 0, err
	}
	if err := replaceFile(file, text); err != nil {
		return 0, &run.UsageError{What: err.Error(), Remedy: "name a file that can be written with -o"}
	}
	return c.printKept(stored, k, file), nil
}

// replaceFile writes a file so that a failed write leaves the old one.
func replaceFile(name, text string) error {
	temporary := fmt.Sprintf("%s.%d.tmp", name, os.Getpid())
	defer os.Remove(temporary)
	if err := os.WriteFile(temporary, []byte(text), 0o666); err != nil {
		return err
	}
	return os.Rename(temporary, name)
}

// loadFailure reads a run that can be kept, with the scripts that it failed with.
func (c Commands) loadFailure(source string) (*Case, error) {
	stored, err := c.Load(source)
	switch {
	case err != nil:
		return nil, err
	case stored.replaysSession():
		return nil, &run.UsageError{File: source, What: "a recorded session cannot be kept, since its replay does not run the application", Remedy: "keep the test that made it"}
	case stored.Origin != nil && !stored.Origin.Failed():
		return nil, &run.UsageError{File: source, What: fmt.Sprintf("the run's outcome was %q", stored.Origin.Outcome), Remedy: "name a run with a violation"}
	case stored.former != nil:
		stored.former.scripts = stored.Subject.(*scenario).scripts
		stored.Subject = stored.former
		if o, ok := stored.Original.(*original); ok {
			stored.Original = o.withScriptsOf(stored.former)
		}
		stored.notes = append(stored.notes, "The rates are those of the stored scripts.")
	}
	if s, ok := stored.Subject.(*scenario); ok && s.scripts != "" {
		stored.notes = append(stored.notes, "recheck will read the scripts in "+s.scripts+".")
	}
	return stored, nil
}

// printKept describes a kept file and the rate of its original, and returns the exit code.
func (c Commands) printKept(stored *Case, k *kept, file string) (exit int) {
	rate := k.failure.Rate
	lines := []string{
		k.failure.Check + ": " + k.failure.Reason,
		fmt.Sprintf("Of %d fresh seeds, %d reached the circumstances, and %d of those failed.", rate.Runs, rate.Reached, rate.Failed),
	}
	if source := k.failure.Original; stored.Original != nil {
		rate = source.Rate
		if len(source.Pinned) > 0 {
			lines = append(lines, describePins(slices.Sorted(maps.Keys(source.Pinned))))
		}
		lines = append(lines, fmt.Sprintf("The original, %s, failed on %d of %d fresh seeds.", stored.originalName(), rate.Failed, rate.Runs))
	}
	needed := max(minRuns, passesNeeded(rate.Failed, rate.Runs))
	if needed > maxRuns || stored.originalErr != nil {
		exit = run.ExitUnknown
	}
	switch {
	case stored.Original == nil:
		lines = append(lines, stored.whyNoOriginal(), "Without it, recheck can find the failure but never call it gone.")
	case needed > maxRuns:
		lines = append(lines, "At this rate, recheck can find the failure but never call it gone. Try a larger -budget.")
	default:
		lines = append(lines, fmt.Sprintf("At least %d of its seeds must pass to show that the failure is gone.", needed))
	}
	for _, signature := range k.symptoms {
		lines = append(lines, "The same cause can also end as "+signature)
	}
	if k.others > 0 {
		lines = append(lines, fmt.Sprintf("%d of the seeds had a violation with another signature.", k.others))
	}
	lines = append(append(lines, stored.notes...), c.Console.Name()+" recheck "+run.Quote(file))
	fmt.Fprintf(c.Console.Out, "%s: kept as %s\n%s\n", stored.Source, file, output.Indent(strings.Join(lines, "\n")))
	return exit
}
