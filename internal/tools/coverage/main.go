package main

import (
	"errors"
	"flag"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"runtime"
	"slices"
	"strings"

	"simulacrum/internal/host/status"
	"simulacrum/internal/tools/coverage/table"
	"simulacrum/internal/tools/patch"
	"simulacrum/simtest/cli/flags"
)

// command is one invocation. It works on the module in the current folder.
type command struct {
	table.Config
	diff, added, since, out string
	seeds                   table.Seeds // zero without -seeds
	details, bugs           bool

	stdin  io.Reader
	stdout io.Writer
}

// usageError is a mistake in the command's input.
type usageError struct{ error }

func main() {
	status.Enable()
	os.Exit(run(os.Args[1:], os.Stdin, status.Writer(os.Stdout), status.Writer(os.Stderr)))
}

// run executes the command and returns its exit code.
func run(args []string, stdin io.Reader, stdout, stderr io.Writer) int {
	c := &command{Config: table.Config{Root: ".", Log: stderr}, stdin: stdin, stdout: stdout}
	f := flag.NewFlagSet("coverage", flag.ContinueOnError)
	f.SetOutput(stderr)
	f.StringVar(&c.diff, "diff", "", "print the scenarios that reach the conditions of a `change`: a patch file, - for standard input, or all since a revision")
	f.BoolVar(&c.bugs, "bugs", false, "sweep the -seeds of all scenarios, and print in how many runs the probe of each past bug fired")
	f.Func("seeds", "sweep the seeds `A-B`, and print their verdict and coverage", c.parseSeeds)
	f.Func("scenario", "consider only these built-in `scenarios`, separated by commas (default: all, and sql-corpus except with -bugs)", func(s string) error {
		if s != "all" {
			c.Scenarios = strings.Split(s, ",")
		}
		return nil
	})
	f.StringVar(&c.since, "since", "", fmt.Sprintf("also list the files that are newer than this `revision` and below %d %%", fileTarget))
	f.StringVar(&c.added, "added", "", "only build a command that reports which functions added since this `revision` it does not execute")
	f.BoolVar(&c.details, "details", false, "also list unexecuted lines, and with -seeds unreached probes; with -diff or -bugs, name all scenarios")
	f.IntVar(&c.Jobs, "jobs", runtime.GOMAXPROCS(0), "`runs` at the same time")
	f.StringVar(&c.out, "out", filepath.Join("simulate-out", "coverage"), "`folder` for the built command and the results of its sweep")
	if err := f.Parse(args); errors.Is(err, flag.ErrHelp) {
		return 0
	} else if err != nil {
		return 2
	}
	code, err := c.execute(f)
	if err == nil {
		return code
	}
	fmt.Fprintln(stderr, "coverage:", err)
	if errors.As(err, new(usageError)) || errors.Is(err, table.ErrSelection) || errors.Is(err, patch.ErrNoCommit) {
		return 2
	}
	return 1
}

func (c *command) parseSeeds(s string) error {
	var o flags.Options
	err := o.ParseSeeds(s)
	c.seeds = table.Seeds{First: o.First, Last: o.Last}
	return err
}

func (c *command) hasSeeds() bool { return c.seeds != table.Seeds{} }

// validate returns an error for flags that do not fit together, or for a wrong working folder.
func (c *command) validate(f *flag.FlagSet) (err error) {
	f.Visit(func(given *flag.Flag) {
		if c.added != "" && !slices.Contains([]string{"added", "out"}, given.Name) {
			err = fmt.Errorf("-%s cannot be combined with -added", given.Name)
		}
		if c.bugs && slices.Contains([]string{"diff", "since"}, given.Name) {
			err = fmt.Errorf("-%s cannot be combined with -bugs", given.Name)
		}
	})
	_, rootErr := os.Stat(table.Command)
	switch {
	case err != nil:
		return err
	case f.NArg() > 0:
		return fmt.Errorf("unexpected argument %q: name a patch or a revision with -diff", f.Arg(0))
	case c.Jobs < 1:
		return errors.New("-jobs must be at least 1")
	case c.diff != "" && c.since != "":
		return errors.New("-since cannot be combined with -diff")
	case c.diff != "" && c.hasSeeds():
		return errors.New("-seeds cannot be combined with -diff; go run ./internal/tools/change sweeps a change")
	case c.bugs && !c.hasSeeds():
		return errors.New("-bugs needs the seeds to sweep, such as -seeds 1-11")
	case rootErr != nil:
		return fmt.Errorf("%w: run this command in the root of the module", rootErr)
	}
	return nil
}

// execute does what the flags ask for, and returns the exit code of its sweep, if it has one.
func (c *command) execute(f *flag.FlagSet) (code int, err error) {
	if err := c.validate(f); err != nil {
		return 0, usageError{err}
	}
	c.out, err = filepath.Abs(c.out)
	switch {
	case err != nil:
		return 0, err
	case c.added != "":
		return 0, c.buildWithMarkers()
	case c.bugs:
		return c.reportBugs()
	case c.diff != "":
		return 0, c.reportChange()
	}
	return c.reportFigures()
}

// databaseTree is the part of the working tree whose changes the command reports.
var databaseTree = patch.WorkTree{Root: ".", Pathspec: "db"}

// untrackedFiles returns the database's files that git diff leaves out because they were never added.
func untrackedFiles() ([]string, error) {
	files, err := databaseTree.Untracked()
	return databaseFiles(files), err
}

// changedFiles returns the database's files that git diff lists with the given flags.
func changedFiles(revision string, flags ...string) ([]string, error) {
	out, err := databaseTree.Diff(revision, append(flags, "--name-only", "-z")...)
	return databaseFiles(strings.Split(out, "\x00")), err
}

func databaseFiles(files []string) []string {
	return slices.DeleteFunc(files, func(file string) bool { return !table.InDatabase(file) })
}
