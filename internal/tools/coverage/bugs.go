package main

import (
	"errors"
	"fmt"
	"os"
	"os/exec"
	"os/signal"
	"path/filepath"
	"slices"
	"strings"
	"text/tabwriter"

	"simulacrum/internal/tools/coverage/decision"
	"simulacrum/internal/tools/coverage/table"
	"simulacrum/internal/tools/patch"
	simrun "simulacrum/simtest/run"
)

// pastBug is a reverted fix, with the places at which the fix decides.
type pastBug struct {
	id          string
	decisions   []decision.Decision
	unreachable string // why it has no decisions
}

// readPastBugs returns all past bugs. Its error names each patch that has no probe.
func readPastBugs() (bugs []pastBug, err error) {
	files, err := filepath.Glob(filepath.Join(table.PastBugsFolder, "*.patch"))
	if err != nil {
		return nil, err
	}
	if len(files) == 0 {
		return nil, fmt.Errorf("%s has no *.patch file: run this command in the root of a whole checkout", table.PastBugsFolder)
	}
	var errs []error
	for _, file := range files {
		bug, err := readPastBug(file)
		bugs = append(bugs, bug)
		errs = append(errs, err)
	}
	return bugs, errors.Join(errs...)
}

// readPastBug reads the ID and the probe of a patch. The command mutants checks the rest of its header.
func readPastBug(file string) (pastBug, error) {
	bug := pastBug{id: strings.TrimSuffix(filepath.Base(file), ".patch")}
	text, err := os.ReadFile(file)
	if err != nil {
		return bug, err
	}
	var probe decision.Probe
	for i, line := range strings.Split(string(text), "\n") {
		key, value, isHeader := strings.Cut(line, ":")
		if !isHeader {
			break
		}
		switch key {
		case "id":
			bug.id = strings.TrimSpace(value)
		case "probe":
			if err := probe.Add(strings.TrimSpace(value)); err != nil {
				return bug, fmt.Errorf("%s:%d: %w", file, i+1, err)
			}
		}
	}
	diff, err := patch.Parse(file, string(text))
	if err != nil {
		return bug, err
	}
	bug.unreachable = probe.Unreachable
	bug.decisions, err = probe.Resolve(".", diff)
	if err != nil {
		return bug, fmt.Errorf("%s: %w", file, err)
	}
	return bug, nil
}

// reportBugs sweeps one build with the probes of all past bugs, prints how often they fired, and
// returns the sweep's exit code.
func (c *command) reportBugs() (int, error) {
	bugs, err := readPastBugs()
	if err != nil {
		return 0, usageError{err}
	}
	var decisions []decision.Decision
	for _, bug := range bugs {
		decisions = append(decisions, bug.decisions...)
	}
	err = c.buildWithOverlay(func(dir string) (map[string]string, error) {
		replace := map[string]string{}
		return replace, instrument(decisions, dir, replace)
	})
	if err != nil {
		return 0, err
	}
	logFile, err := decision.EnableLog(table.Binary(c.out))
	if err != nil {
		return 0, err
	}
	selection, scenarios := c.Scenarios, c.Scenarios
	if len(selection) == 0 {
		selection = []string{"all"}
		list, err := table.Run(c.out, "", "-list", "-json")
		if err == nil {
			scenarios, err = table.ParseAll(list.Stdout)
		}
		if err != nil {
			return 0, err
		}
	}
	code, err := c.streamSweep(c.sweepArgs(selection, c.seeds))
	if err != nil || code == simrun.ExitUsage {
		return code, err
	}
	log, err := readRuns(logFile, scenarios, c.seeds)
	if err != nil {
		return 0, err
	}
	return code, c.printBugs(bugs, log)
}

// streamSweep runs simulate and passes its output through. It returns its exit code.
func (c *command) streamSweep(args []string) (int, error) {
	// Ctrl-C also reaches simulate, which then prints its results so far. The probes follow them.
	interrupts := make(chan os.Signal, 1)
	signal.Notify(interrupts, os.Interrupt)
	defer signal.Stop(interrupts)
	cmd := exec.Command(table.Binary(c.out), args...)
	cmd.Stdout, cmd.Stderr = c.stdout, c.Log
	err := cmd.Run()
	if code := cmd.ProcessState.ExitCode(); code >= 0 {
		return code, nil
	}
	return 0, fmt.Errorf("%s: %w; the same command resumes the sweep", cmd, err)
}

// printBugs prints the runs of each probe, and then the probes that never fired. The log numbers the
// decisions of all bugs consecutively.
func (c *command) printBugs(bugs []pastBug, log decision.Log) error {
	w := tabwriter.NewWriter(c.stdout, 0, 8, 2, ' ', 0)
	fmt.Fprintln(w, "\npast bug\tprobe\truns\tscenarios")
	var silent, unreachable []string
	first := 0
	for _, bug := range bugs {
		if bug.unreachable != "" {
			unreachable = append(unreachable, bug.id+": "+bug.unreachable)
			continue
		}
		runs, scenarios := log.Count(first, first+len(bug.decisions))
		first += len(bug.decisions)
		if runs == 0 {
			lines := []string{bug.id}
			for _, d := range bug.decisions {
				lines = append(lines, d.String())
			}
			silent = append(silent, strings.Join(lines, "\n      "))
			scenarios = []string{"-"}
		}
		// A statement is the weaker evidence, since it may execute without any effect.
		kind := decision.Condition
		if slices.ContainsFunc(bug.decisions, func(d decision.Decision) bool { return d.Kind == decision.Statement }) {
			kind = decision.Statement
		}
		fmt.Fprintf(w, "%s\t%s\t%d\t%s\n", bug.id, kind, runs, c.listScenarios(scenarios, nil))
	}
	if err := w.Flush(); err != nil {
		return err
	}
	fmt.Fprintln(c.stdout)
	c.printSection("past bugs that no run can reach", unreachable)
	c.printSection("probes that never fired", silent)
	probes := len(bugs) - len(unreachable)
	fmt.Fprintf(c.stdout, "the probes of %d of %d past bugs fired in %d runs\n", probes-len(silent), probes, len(log))
	return nil
}
