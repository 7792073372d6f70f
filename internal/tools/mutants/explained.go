package main

import (
	"bytes"
	"cmp"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"text/tabwriter"
	"time"

	"simulacrum/internal/verdict/report"
)

// explainCase is a mutant on which -explain is measured, and the scenario that finds it.
type explainCase struct{ id, area, scenario string }

// explainCases is the standard set. It was chosen before any measurement: do not exchange a mutant
// because of its result.
var explainCases = []explainCase{
	{"M90", "storage", "bit-rot"},
	{"M77", "storage", "registers"},
	{"M18", "Raft", "default"},
	{"M22", "Raft", "moves"},
	{"M80", "Raft", "registers"},
	{"M01", "leases", "append"},
	{"M10", "leases", "lease-storm"},
	{"M38", "transactions", "g2"},
	{"M47", "transactions", "savepoints"},
	{"M50", "transactions", "default"},
	{"M83", "SQL", "schema-changes"},
	{"Q06", "SQL", "sql"},
}

// maxFaultsLeft is the number of faults that a well reduced run has at most.
const maxFaultsLeft = 3

// explainScore is how well -explain led to one mutant.
type explainScore struct {
	explainCase
	seed   uint64 // 0: no seed has a violation
	cpu    time.Duration
	faults int
	// window is the width of the decisive window, and untilEnd the time from T+0 to its end in the
	// reduced run. Both are 0 if there is no window. original is the length of the failing run.
	window, untilEnd, original time.Duration
	// inWindow and inRun count the events that executed a mutated line.
	inWindow, inRun int
	// causal is set if the violation disappears when the mutant is repaired at the start of the
	// window, and remains when it is repaired at the end.
	causal bool
}

// runResult is the part of a run's -json output that the measurement reads.
type runResult struct {
	Scenario    string
	Seed        uint64
	Exit        int
	Virtual     time.Duration `json:"virtual_ns"`
	Explanation *report.Explanation

	output []byte
	cpu    time.Duration
}

// explainLab measures -explain with a switched build.
type explainLab struct {
	Config
	binary string
	dir    string // for the runs' folders, which are kept
}

// measureExplain prints how well -explain leads to each mutant: the standard set, or those that
// were named. It returns 1 if a mutant was not caught.
func measureExplain(c Config, dir string, named []Mutant, stdout io.Writer) (code int, err error) {
	all, err := ReadMutants(dir)
	if err != nil {
		return 0, err
	}
	cases, mutants, err := chooseExplainCases(all, named)
	if err != nil {
		return 0, err
	}
	l := &explainLab{Config: c}
	if l.dir, err = filepath.Abs(filepath.Join(c.Out, "explain")); err != nil {
		return 0, err
	}
	source, err := os.MkdirTemp("", "mutants")
	if err != nil {
		return 0, err
	}
	defer os.RemoveAll(source)
	l.binary = filepath.Join(l.dir, "simulate")
	if err := writeSwitched(c.Root, source, mutants, true); err != nil {
		return 0, err
	}
	if err := compileSwitched(source, l.binary, c.Package); err != nil {
		return 0, err
	}
	var scores []explainScore
	for _, x := range cases {
		s, err := l.measure(x)
		if err != nil {
			return 0, fmt.Errorf("%s: %w", x.id, err)
		}
		if scores = append(scores, s); s.seed == 0 {
			code = 1
		}
		if c.Progress != nil {
			fmt.Fprintln(c.Progress, s.row())
		}
	}
	return code, printExplainScores(stdout, scores)
}

// chooseExplainCases returns what to measure, and the mutants to build. The build always contains
// the standard set, so that Go's cache serves it whichever of them are named. A mutant outside that
// set runs the first scenario of its patch.
func chooseExplainCases(all, named []Mutant) (cases []explainCase, built []Mutant, err error) {
	for _, x := range explainCases {
		i := slices.IndexFunc(all, func(m Mutant) bool { return m.ID == x.id })
		if i < 0 {
			return nil, nil, fmt.Errorf("-explain needs the patch %s", x.id)
		}
		built = append(built, all[i])
	}
	if len(named) == 0 {
		return explainCases, built, nil
	}
	for _, m := range named {
		if i := slices.IndexFunc(explainCases, func(x explainCase) bool { return x.id == m.ID }); i >= 0 {
			cases = append(cases, explainCases[i])
			continue
		}
		if len(m.Scenarios) == 0 {
			return nil, nil, fmt.Errorf("%s names no scenario, so there is no run to explain", m.File)
		}
		x := explainCase{m.ID, "-", m.Scenarios[0]}
		if x.scenario == "all" {
			x.scenario = "default"
		}
		cases, built = append(cases, x), append(built, m)
	}
	return cases, built, nil
}

// run executes the switched build with a mutant, or with none if id is empty.
func (l *explainLab) run(id string, env []string, folder string, args ...string) (runResult, error) {
	cmd := exec.Command(l.binary, append(args, "-json", "-out", filepath.Join(l.dir, folder))...)
	cmd.Env = slices.Concat(os.Environ(), []string{"MUTANT=" + id}, env)
	var stderr bytes.Buffer
	cmd.Stderr = &stderr
	out, err := cmd.Output()
	if exit := (*exec.ExitError)(nil); err != nil && !errors.As(err, &exit) {
		return runResult{}, err
	}
	r := runResult{output: out, cpu: cmd.ProcessState.UserTime() + cmd.ProcessState.SystemTime()}
	if err := json.Unmarshal(out, &r); err != nil {
		return r, fmt.Errorf("%s: %v\n%s", strings.Join(args, " "), err, firstLines(stderr.String(), 10))
	}
	return r, nil
}

// findFailure returns the first run of a scenario that has a safety violation only with the mutant.
func (l *explainLab) findFailure(x explainCase) (runResult, error) {
	defer os.RemoveAll(filepath.Join(l.dir, "search"))
	for seed := 1; seed <= l.Seeds; seed++ {
		args := []string{"-scenario", x.scenario, "-seed", fmt.Sprint(seed)}
		r, err := l.run(x.id, nil, "search", args...)
		if err != nil {
			return r, err
		} else if r.Exit != exitSafety {
			continue
		}
		if base, err := l.run("", nil, "search", args...); err != nil || base.Exit != exitSafety {
			return r, err
		}
	}
	return runResult{}, nil
}

func (l *explainLab) measure(x explainCase) (explainScore, error) {
	s := explainScore{explainCase: x}
	failing, err := l.findFailure(x)
	if err != nil || failing.Exit != exitSafety {
		return s, err
	}
	s.seed, s.original = failing.Seed, failing.Virtual
	reduced, err := l.run(x.id, nil, x.id, "-scenario", x.scenario, "-seed", fmt.Sprint(s.seed),
		"-explain", "-jobs", fmt.Sprint(max(l.Jobs, 1)), "-budget", l.Timeout.String())
	if err != nil {
		return s, err
	} else if reduced.Explanation == nil {
		return s, fmt.Errorf("seed %d of %s has no explanation (exit code %d)", s.seed, x.scenario, reduced.Exit)
	}
	s.cpu = reduced.cpu
	if err := os.WriteFile(filepath.Join(l.dir, x.id, "explanation.json"), reduced.output, 0o666); err != nil {
		return s, err
	}
	for _, f := range reduced.Explanation.Faults {
		if f.Needed || f.Untested || f.Undecided {
			s.faults++
		}
	}
	curve := reduced.Explanation.Curve
	if curve == nil || curve.ToEvent == 0 {
		return s, nil
	}
	s.window, s.untilEnd = time.Duration(curve.To-curve.From), time.Duration(curve.To)

	defer os.RemoveAll(filepath.Join(l.dir, "repeat"))
	repeat := func(env string) (violation bool, err error) {
		args := []string{"-scenario", reduced.Scenario, "-seed", fmt.Sprint(reduced.Seed)}
		if curve.Until > 0 {
			args = append(args, "-until", time.Duration(curve.Until).String())
		}
		r, err := l.run(x.id, []string{env}, "repeat", args...)
		return r.Exit == exitSafety, err
	}
	logFile := filepath.Join(l.dir, x.id, "executions.txt")
	_, err = repeat("MUTANT_LOG=" + logFile)
	failsIfRepairedBefore, errBefore := repeat(fmt.Sprint("MUTANT_REPAIR=", curve.FromEvent))
	failsIfRepairedAfter, errAfter := repeat(fmt.Sprint("MUTANT_REPAIR=", curve.ToEvent+1))
	log, errLog := os.ReadFile(logFile)
	if err := cmp.Or(err, errBefore, errAfter, errLog); err != nil {
		return s, err
	}
	s.causal = !failsIfRepairedBefore && failsIfRepairedAfter
	s.countExecutions(curve, string(log))
	return s, nil
}

// countExecutions counts the logged events in the window, and all those up to its end.
func (s *explainScore) countExecutions(curve *report.FailureCurve, log string) {
	for _, number := range slices.Compact(strings.Fields(log)) {
		if event, _ := strconv.ParseUint(number, 10, 64); event <= curve.ToEvent {
			if s.inRun++; event >= curve.FromEvent {
				s.inWindow++
			}
		}
	}
}

// row returns the score's cells, separated by tabs.
func (s explainScore) row() string {
	head := fmt.Sprintf("%s\t%s\t%s", s.id, s.area, s.scenario)
	if s.seed == 0 {
		return head + "\tnot caught\t\t\t\t\t\t\t"
	}
	head += fmt.Sprintf("\t%d\t%.0fs\t%d\t%.0fs", s.seed, s.cpu.Seconds(), s.faults, s.original.Seconds())
	if s.untilEnd == 0 {
		return head + "\t-\tnone\t-\t-"
	}
	causal := "no"
	if s.causal {
		causal = "yes"
	}
	return head + fmt.Sprintf("\t%.1fs\t%.3fs\t%d of %d\t%s", s.untilEnd.Seconds(), s.window.Seconds(), s.inWindow, s.inRun, causal)
}

func printExplainScores(w io.Writer, scores []explainScore) error {
	t := tabwriter.NewWriter(w, 0, 8, 2, ' ', 0)
	fmt.Fprintln(t, "mutant\tarea\tscenario\tseed\tprocessor\tfaults\trun\twindow ends\twidth\texecutions\tcausal")
	var fewFaults, contained, causal int
	var slowest time.Duration
	count := func(n *int, holds bool) {
		if holds {
			*n++
		}
	}
	for _, s := range scores {
		fmt.Fprintln(t, s.row())
		slowest = max(slowest, s.cpu)
		count(&fewFaults, s.seed > 0 && s.faults <= maxFaultsLeft)
		count(&contained, s.inWindow > 0)
		count(&causal, s.causal)
	}
	if err := t.Flush(); err != nil {
		return err
	}
	_, err := fmt.Fprintf(w, `
Of %d mutants:
  %d have at most %d faults left
  %d execute a mutated line in the window
  %d are causal: a repair at the window's start prevents the violation, and one at its end does not
The slowest explanation took %.0f processor seconds.
`, len(scores), fewFaults, maxFaultsLeft, contained, causal, slowest.Seconds())
	return err
}
