package main

import (
	"errors"
	"fmt"
	"io"
	"path/filepath"
	"slices"
	"strings"
	"text/tabwriter"
	"time"

	"simulacrum/internal/base/shard"
)

// defaultAutoBudget bounds the sweep of each automatic mutant, since every sample has survivors.
const defaultAutoBudget = 5 * time.Minute

// measureAuto draws a sample of mutants, measures them and prints the result. only selects some of
// the sample by their IDs.
func measureAuto(c Config, only string, stdout io.Writer) (int, error) {
	var err error
	if c.TestPackages, err = packagePatterns(c.Root, "-tests", c.TestPackages); err != nil {
		return 0, err
	}
	mutants, total, err := sampleMutants(c)
	if err != nil {
		return 0, err
	}
	if mutants, err = selectMutants(mutants, only, "the sample"); err != nil {
		return 0, err
	}
	if c.Shards > 0 {
		from, to := shard.Of(len(mutants), c.Shard, c.Shards)
		mutants = mutants[from:to]
	}
	for _, m := range mutants {
		if err := writeFile(m.File, []byte(m.generated.patch)); err != nil {
			return 0, err
		}
	}
	c.applyChoice(mutants)
	lab, err := NewLab(c)
	if err != nil {
		return 0, err
	}
	defer lab.Close()
	if c.Jobs == 0 {
		return 0, lab.printMissing(stdout, mutants)
	}
	if err := lab.buildGenerated(mutants); err != nil {
		return 0, err
	}
	var scores []Score
	for i, m := range mutants {
		s, err := lab.Score(m)
		if err = errors.Join(err, s.Broken); err != nil {
			return 0, fmt.Errorf("%s: %w", m.ID, err)
		}
		lab.say("%d of %d: %s at %s: %s", i+1, len(mutants), m.ID, m.generated.place, s.autoResult())
		scores = append(scores, s)
	}
	fmt.Fprintf(stdout, "%d of %d mutants of %s, seed %d\n\n", len(scores), total, strings.Join(c.Packages, ", "), c.Seed)
	for _, test := range lab.unusable {
		fmt.Fprintf(stdout, "not used, because it fails or times out without a mutant: %s\n", test)
	}
	if err := printAuto(stdout, scores); err != nil || !slices.ContainsFunc(scores, Score.survived) {
		return 0, err
	}
	return 1, nil
}

// buildGenerated makes the switched build for the mutants that have no stored score.
func (l *Lab) buildGenerated(mutants []Mutant) error {
	if mutants = l.unscored(mutants); len(mutants) == 0 {
		return nil
	}
	folders, err := Folders(l.Root, l.Package)
	if err != nil {
		return err
	}
	for _, m := range mutants {
		if !slices.Contains(folders, filepath.Join(l.Root, m.generated.pkg)) {
			return fmt.Errorf("-package %s: it is not part of %s", m.generated.pkg, l.Package)
		}
	}
	l.say("building %d mutants into one command", len(mutants))
	return l.buildShared(mutants)
}

// measureGenerated runs the tests, and sweeps if the mutant survives them.
func (l *Lab) measureGenerated(s *Score) error {
	if err := l.testGenerated(s); err != nil || len(s.Failed) > 0 {
		return err
	}
	return l.sweep(s, "", nil)
}

// killsGenerated reports whether a run kills an automatic mutant. Unlike a mutant that removes a
// rule, it may also crash or hang the simulator.
func (l *Lab) killsGenerated(o Outcome) (bool, error) {
	failed := o.Caught() || o.Exit == exitInternal || o.Exit == exitTimeout
	if !o.Executed || !failed {
		return false, nil
	}
	plain, err := l.baseline.Run(o.Trial)
	if err != nil || plain.Exit != exitOK {
		return false, err
	}
	return o.Exit != exitTimeout || hangFactor*time.Duration(plain.Millis)*time.Millisecond <= l.Timeout, nil
}

func (s Score) survived() bool { return len(s.Failed) == 0 && !s.Flagged() }

// executed reports whether a test or a run executed the mutated code.
func (s Score) executed() bool {
	return s.ExecutingTests > 0 || slices.ContainsFunc(s.Blocks, func(b Block) bool { return b.Executing > 0 })
}

// autoResult describes what became of an automatic mutant.
func (s Score) autoResult() string {
	switch {
	case len(s.Failed) > 0:
		return "killed by " + s.Failed[0].String()
	case s.Flagged():
		o := s.Blocks[0].First
		return fmt.Sprintf("killed by %s -seed %d (%s)", o.Scenario, o.Seed, o.symptom())
	case s.executed():
		return "SURVIVED"
	}
	return "SURVIVED, never executed"
}

func printAuto(w io.Writer, scores []Score) error {
	t := tabwriter.NewWriter(w, 0, 8, 2, ' ', 0)
	fmt.Fprintln(t, "id\tplace\tchange\tresult\tcpu")
	var byTests, bySweeps, unexecuted int
	for _, s := range scores {
		fmt.Fprintf(t, "%s\t%s\t%s\t%s\t%v\n", s.ID, s.generated.place, s.Rule, s.autoResult(), (s.TestCPU + s.cost()).Round(100*time.Millisecond))
		switch {
		case len(s.Failed) > 0:
			byTests++
		case s.Flagged():
			bySweeps++
		case !s.executed():
			unexecuted++
		}
	}
	if err := t.Flush(); err != nil {
		return err
	}
	for _, s := range scores {
		if s.survived() {
			s.printSurvivor(w)
		}
	}
	killed := byTests + bySweeps
	_, err := fmt.Fprintf(w, "\nkilled %d of %d (%.0f %%): %d by tests, %d by sweeps; %d survived, of which %d were never executed\n",
		killed, len(scores), 100*float64(killed)/float64(max(len(scores), 1)), byTests, bySweeps, len(scores)-killed, unexecuted)
	return err
}

func (s Score) printSurvivor(w io.Writer) {
	b := s.Blocks[0]
	fmt.Fprintf(w, "\nsurvivor %s at %s: %s\n", s.ID, s.generated.place, s.Rule)
	if s.executed() {
		fmt.Fprintf(w, "executed by %d tests and in %d of %d runs\n", s.ExecutingTests, b.Executing, b.Tried)
	} else {
		fmt.Fprintf(w, "never executed, by the tests or in %d runs\n", b.Tried)
	}
	if len(s.SlowTests) > 0 {
		fmt.Fprintf(w, "timed out, but too slow without the mutant to count as a hang; raise -timeout: %s\n", strings.Join(s.SlowTests, ", "))
	}
	_, diff, _ := strings.Cut(s.generated.patch, "\n\n")
	fmt.Fprintf(w, "%s\n%s", s.File, diff)
	s.explain(w)
}
