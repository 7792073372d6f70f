package main

import (
	"bytes"
	"cmp"
	_ "embed"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"text/tabwriter"
	"time"
)

// The mutants for -recheck are among those of the folder patches for which sweepUntilRare has found a failure.
// Use only the first half to improve recheck, so that the second can measure it.
const (
	recheckFirstHalf  = "C03,C04,C12,C15,C16,D08,E13,F09,H13,I03,I07,I11,M14,M17,M24"
	recheckSecondHalf = "C07,D01,D03,E02,E05,E17,F03,F17,G04,J18,M43,M48,M52,M79,Q42"
)

// An answer "gone" counts if it takes at most goneLimit of processor time. recheckBudget is less, because
// the last run may start just before a budget ends.
const goneLimit, recheckBudget = time.Minute, 56 * time.Second

// rareFrom is the least number of runs that a sweep needs for a failure that is worth keeping.
const rareFrom = 20

// unrelatedPatch changes every trace, and no rule.
//
//go:embed unrelated.patch
var unrelatedPatch string

// recheckScore is the measurement of one mutant. It is stored after each step.
type recheckScore struct {
	Sweep Block
	// Key identifies the build and the budgets of the following steps. The sweep is reused while its seed fails.
	Key                    string
	Keep, Present, Removed *recheckStep
}

// recheckStep is the result of one command.
type recheckStep struct {
	CPU       time.Duration
	Exit      int
	Answer    string
	Reason    string
	Runs      int
	SameTrace bool `json:"same_trace"`
	Origin    struct{ Rate struct{ Runs, Failed int } }
}

func (s *recheckStep) String() string {
	return fmt.Sprintf("%s, %d runs (%.1f s)", s.Answer, s.Runs, s.CPU.Seconds())
}

// recheckLab has one switched build, in which the environment selects a mutant, the unrelated change, or both.
type recheckLab struct {
	*Lab
	unrelated Mutant
}

// measureRecheck keeps one failure of each mutant, applies the unrelated change, and rechecks the failure
// with and without the mutant. all are the mutants of the folder.
func measureRecheck(c Config, all, mutants []Mutant, stdout io.Writer) (int, error) {
	unrelated, err := ParseMutant("unrelated.patch", unrelatedPatch)
	if err != nil {
		return 0, err
	}
	lab, err := NewLab(c)
	if err != nil {
		return 0, err
	}
	defer lab.Close()
	l := &recheckLab{lab, unrelated}
	if err := l.buildBaseline(all, mutants); err != nil {
		return 0, err
	}
	var scores []*recheckScore
	for _, m := range mutants {
		s, err := l.score(m)
		if err != nil {
			return 0, fmt.Errorf("%s: %w", m.File, err)
		}
		scores = append(scores, s)
	}
	return printRechecks(stdout, mutants, scores)
}

// buildBaseline makes the switched build. It contains both halves whichever mutants are chosen, so that
// a measurement in several calls finds the build in Go's cache, and its scores under the same key.
func (l *recheckLab) buildBaseline(all, chosen []Mutant) (err error) {
	ids := fields(recheckFirstHalf + "," + recheckSecondHalf)
	for _, m := range chosen {
		ids = append(ids, m.ID)
	}
	shared := []Mutant{l.unrelated}
	for _, m := range all {
		if slices.Contains(ids, m.ID) && switchable(l.Root, m) {
			shared = append(shared, m)
		}
	}
	if err := l.buildShared(shared); err != nil {
		return err
	}
	plain, err := hashBinary(l.switched[l.unrelated.ID].Path)
	if err != nil {
		return err
	}
	l.baseline, err = OpenRuns(plain, l.runsFolder(), l.scratch, l.Timeout)
	return err
}

// failingBuild returns the command with a mutant, in which the unrelated change can be switched on.
func (l *recheckLab) failingBuild(m Mutant) (Binary, error) {
	if bin, shared := l.switched[m.ID]; shared {
		return bin, nil
	}
	l.say("%s is built separately: it changes more than the bodies of functions", m.ID)
	dir, err := os.MkdirTemp(l.scratch, "patch")
	if err != nil {
		return Binary{}, err
	}
	root := filepath.Join(dir, "source")
	if err := writeSwitched(l.Root, root, []Mutant{l.unrelated}, false); err != nil {
		return Binary{}, err
	}
	replace, _, err := m.Overlay(root, dir)
	if err != nil {
		return Binary{}, err
	}
	return Build(root, l.Package, dir, "patched", replace)
}

// score makes the steps of a mutant that have no stored result.
func (l *recheckLab) score(m Mutant) (*recheckScore, error) {
	dir, s := filepath.Join(l.Out, "recheck", m.ID), &recheckScore{}
	file, kept := filepath.Join(dir, "score.json"), filepath.Join(dir, "kept.toml")
	if text, err := os.ReadFile(file); err == nil {
		_ = json.Unmarshal(text, s) // one that was cut short is measured again
	}
	patchKey, err := l.scoreFile(m)
	if err != nil {
		return nil, err
	}
	if key := fmt.Sprint(filepath.Base(patchKey), l.Timeout, l.Jobs); s.Key != key {
		s = &recheckScore{Sweep: s.Sweep, Key: key}
	} else if s.Removed != nil {
		return s, nil
	}
	failing, err := l.failingBuild(m)
	if err != nil {
		return nil, err
	}
	present := Binary{Path: failing.Path, Mutant: m.ID + "+" + l.unrelated.ID}
	removed := l.switched[l.unrelated.ID]
	stored, err := l.storeFailure(m, failing, s, dir)
	if err != nil || stored == "" {
		return s, err
	}
	l.say("%s: %v", m.ID, s.Sweep)
	if l.SweepsOnly {
		return s, s.save(file)
	}
	recheck := []string{"recheck", "-json", "-budget", recheckBudget.String(), "-out", dir, kept}
	for _, step := range []struct {
		result **recheckStep
		bin    Binary
		args   []string
	}{
		{&s.Keep, failing, []string{"keep", "-budget", l.Timeout.String(), "-o", kept, stored}},
		{&s.Present, present, recheck},
		{&s.Removed, removed, recheck},
	} {
		err = s.save(file)
		if err == nil && *step.result == nil {
			*step.result, err = l.execute(step.bin, slices.Concat(step.args, []string{"-jobs", fmt.Sprint(l.Jobs)})...)
		}
		if err != nil {
			return nil, err
		}
	}
	l.say("%s: with the bug: %v; without: %v", m.ID, s.Present, s.Removed)
	return s, s.save(file)
}

func (s *recheckScore) save(file string) error {
	text, err := json.Marshal(s)
	if err != nil {
		return err
	}
	return os.WriteFile(file, text, 0o666)
}

// storeFailure returns the folder of a run that catches the mutant, or "" if sweeps find no rare one.
func (l *recheckLab) storeFailure(m Mutant, bin Binary, s *recheckScore, dir string) (string, error) {
	for swept := false; ; swept = true {
		if first := s.Sweep.First; first != nil && s.Sweep.Tried >= rareFrom {
			step, err := l.execute(bin, "-scenario", first.Scenario, "-seed", fmt.Sprint(first.Seed), "-out", dir)
			if err != nil || step.Exit == first.Exit {
				return filepath.Join(dir, fmt.Sprintf("%s-%d", first.Scenario, first.Seed)), err
			}
		}
		if swept {
			return "", nil
		}
		runs, err := OpenRuns(bin, l.runsFolder(), l.scratch, l.Timeout)
		if err != nil {
			return "", err
		}
		scenarios, shares, err := l.scenarios(m, runs)
		if err == nil {
			s.Sweep, err = sweepUntilRare(scenarios, func(scenarios []string) (Block, error) {
				return SweepBlock(runs, scenarios, shares, 1, l.Seeds, l.Jobs, l.Budget, l.counts(false))
			})
		}
		if err = cmp.Or(err, runs.Close()); err != nil {
			return "", err
		}
	}
}

// sweepUntilRare returns the first sweep that needs at least rareFrom runs. Each one leaves out the
// scenario that ended the previous one. The result has no catch if no scenario is left.
func sweepUntilRare(scenarios []string, sweep func(scenarios []string) (Block, error)) (Block, error) {
	for len(scenarios) > 0 {
		b, err := sweep(scenarios)
		if err != nil || b.First == nil || b.Tried >= rareFrom {
			return b, err
		}
		scenarios = slices.DeleteFunc(slices.Clone(scenarios), func(name string) bool { return name == b.First.Scenario })
	}
	return Block{}, nil
}

// execute runs the command, and reads its answer if it prints JSON.
func (l *recheckLab) execute(bin Binary, args ...string) (*recheckStep, error) {
	var stderr bytes.Buffer
	cmd := exec.Command(bin.Path, args...)
	cmd.Env, cmd.Stderr = append(switchEnv(bin.Mutant, ""), fmt.Sprint("GOMAXPROCS=", l.Jobs)), &stderr
	out, err := cmd.Output()
	if len(out) == 0 {
		return nil, fmt.Errorf("%s: %w: %s", cmd, err, &stderr)
	}
	step := &recheckStep{CPU: cmd.ProcessState.UserTime() + cmd.ProcessState.SystemTime(), Exit: cmd.ProcessState.ExitCode()}
	if !slices.Contains(args, "-json") {
		return step, nil
	}
	if err := json.Unmarshal(out, step); err != nil {
		return nil, err
	}
	if step.SameTrace {
		return nil, errors.New("unrelated.patch has left the trace unchanged")
	}
	return step, nil
}

// printRechecks prints the scores. The exit code is 1 if an answer was wrong.
func printRechecks(stdout io.Writer, mutants []Mutant, scores []*recheckScore) (int, error) {
	t := tabwriter.NewWriter(stdout, 0, 8, 2, ' ', 0)
	fmt.Fprintln(t, "id\tfresh sweep\tkept rate\twith the bug\twithout it")
	var ratios []float64
	gone, wrong := 0, 0
	for i, s := range scores {
		if s.Sweep.Tried == 0 {
			fmt.Fprintf(t, "%s\tcaught in fewer than %d runs\n", mutants[i].ID, rareFrom)
			continue
		}
		if s.Removed == nil {
			fmt.Fprintf(t, "%s\t%v\n", mutants[i].ID, s.Sweep)
			continue
		}
		rate := s.Present.Origin.Rate
		fmt.Fprintf(t, "%s\t%d runs (%.1f s)\t%d of %d (%.1f s)\t%v\t%v\n", mutants[i].ID, s.Sweep.Tried, s.Sweep.CPU.Seconds(),
			rate.Failed, rate.Runs, s.Keep.CPU.Seconds(), s.Present, s.Removed)
		if s.Present.Answer == "still there" {
			ratios = append(ratios, s.Present.CPU.Seconds()/s.Sweep.CPU.Seconds())
		}
		if s.Removed.Answer == "gone" && s.Removed.CPU <= goneLimit {
			gone++
		}
		if s.Present.Answer == "gone" || s.Removed.Answer == "still there" {
			wrong++
		}
	}
	fmt.Fprintf(t, "\nof %d mutants, %d were found again, %d were gone within a processor minute when removed, and %d got a wrong answer\n", len(scores), len(ratios), gone, wrong)
	if n := len(ratios); n > 0 {
		slices.Sort(ratios)
		fmt.Fprintf(t, "finding one again took %.2f of the processor time of its sweep (median)\n", (ratios[(n-1)/2]+ratios[n/2])/2)
	}
	return min(wrong, 1), t.Flush()
}
