package main

import (
	"errors"
	"flag"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"runtime"
	"strings"
	"time"

	"simulacrum/internal/host/status"
	"simulacrum/internal/tools/change/hunks"
	"simulacrum/internal/tools/change/hunt"
	"simulacrum/internal/tools/coverage/table"
	"simulacrum/internal/tools/patch"
	simrun "simulacrum/simtest/run"
)

// command is one invocation. It works on the module in the current folder.
type command struct {
	hunt.Config
	base, out string
	stdout    io.Writer
}

// usageError is a mistake in the command's input.
type usageError struct{ error }

func main() {
	status.Enable()
	os.Exit(run(os.Args[1:], status.Writer(os.Stdout), status.Writer(os.Stderr)))
}

// run executes the command and returns its exit code.
func run(args []string, stdout, stderr io.Writer) int {
	c := &command{stdout: stdout}
	f := flag.NewFlagSet("change", flag.ContinueOnError)
	f.SetOutput(stderr)
	f.StringVar(&c.base, "base", "HEAD", "the `commit` with which the working tree is compared")
	f.DurationVar(&c.Budget, "budget", 3*time.Minute, "processor `time` of the search")
	f.Uint64Var(&c.Seed, "seed", 1, "the first `seed` of each scenario")
	f.IntVar(&c.Jobs, "jobs", runtime.GOMAXPROCS(0), "`runs` at the same time")
	f.StringVar(&c.out, "out", filepath.Join("simulate-out", "change"), "`folder` for the report of a failure")
	if err := f.Parse(args); errors.Is(err, flag.ErrHelp) {
		return simrun.ExitOK
	} else if err != nil {
		return simrun.ExitUsage
	}
	code, err := c.execute(f.Args())
	if err == nil {
		return code
	}
	fmt.Fprintln(stderr, "change:", err)
	if errors.As(err, new(usageError)) || errors.Is(err, patch.ErrNoCommit) {
		return simrun.ExitUsage
	}
	return simrun.ExitInternal
}

// execute builds, searches and prints, and returns the exit code.
func (c *command) execute(args []string) (int, error) {
	switch _, err := os.Stat(workerPackage); {
	case len(args) > 0:
		return 0, usageError{fmt.Errorf("unexpected argument %q: name a commit with -base", args[0])}
	case c.Jobs < 1 || c.Budget <= 0:
		return 0, usageError{errors.New("-jobs and -budget must be positive")}
	case err != nil:
		return 0, usageError{fmt.Errorf("%w: run this command in the root of the module", err)}
	}
	files, err := changedFiles(c.base)
	if err != nil {
		return 0, err
	}
	if c.Change, err = hunks.Divide(files); err != nil {
		return 0, usageError{err}
	}
	if len(c.Change.Hunks) == 0 {
		fmt.Fprintf(c.stdout, "vacuous: no code of a run differs from %s; name an earlier commit with -base\n", c.base)
		return simrun.ExitVacuous, nil
	}
	if c.Catches, err = table.ReadCatches("."); err != nil {
		return 0, err
	}
	lab, err := openLab(c.Change)
	if err != nil {
		return 0, err
	}
	defer lab.close()
	c.Lab, c.Scenarios = lab, lab.scenarios
	c.printHunks()
	step := status.Begin("searching")
	c.Progress = step.SetText
	o, err := hunt.Run(c.Config)
	if step.End(); err != nil {
		return 0, err
	}
	return c.printOutcome(o)
}

// changedFiles returns the files that differ from a commit, and can affect a run.
func changedFiles(base string) (files []hunks.File, err error) {
	tree := patch.WorkTree{Root: ".", Pathspec: "."}
	tracked, err := tree.Diff(base, "--name-status", "--no-renames", "-z")
	if err != nil {
		return nil, err
	}
	untracked, err := tree.Untracked()
	if err != nil {
		return nil, err
	}
	const added, deleted = "A", "D"
	fields := strings.Split(tracked, "\x00") // pairs of a status and a name
	fields = fields[:len(fields)-1]
	for _, name := range untracked {
		fields = append(fields, added, name)
	}
	for ; len(fields) > 0; fields = fields[2:] {
		state, name := fields[0], fields[1]
		if !affectsRuns(name) {
			continue
		}
		var old, current []byte
		if state != added {
			old, err = table.Output(".", "git", "show", base+":./"+name)
		}
		if state != deleted && err == nil {
			current, err = os.ReadFile(name)
		}
		if err != nil {
			return nil, err
		}
		files = append(files, hunks.File{Name: name, Old: string(old), New: string(current)})
	}
	return files, nil
}

// affectsRuns reports whether a file may be a part of the worker.
func affectsRuns(name string) bool {
	top, _, _ := strings.Cut(name, "/")
	switch top {
	case "db", "cluster", "workloads", "scenarios", "sim", "simtest", "nemesis", "checker", "internal":
		return !strings.HasPrefix(name, "internal/tools/") && !strings.Contains(name, "/testdata/") &&
			!strings.HasSuffix(name, "_test.go") && !strings.HasSuffix(name, ".md")
	}
	return false
}
