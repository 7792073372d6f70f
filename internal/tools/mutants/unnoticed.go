package main

import (
	"cmp"
	"errors"
	"fmt"
	"io"
	"slices"
	"strings"
	"time"
)

// errBudget ends the tests of -conditions when they have used the budget.
var errBudget = errors.New("the budget is used up")

// forcedCondition is a mutant of -conditions with what the tests have made of it.
type forcedCondition struct {
	candidate
	Score
}

// conditionTrial runs the tests of one package after another with the mutants of -conditions.
type conditionTrial struct {
	lab       *Lab
	unnoticed []*forcedCondition
	tested    []string // the packages whose tests have all run
	leftOut   []string // the packages that the budget has cut short or left out
}

// measureConditions replaces conditions by constants, one at a time, and prints those for which all
// tests pass. It returns 1 if there are any.
func measureConditions(c Config, only string, stdout io.Writer) (int, error) {
	named, err := packagePatterns(c.Root, "-tests", c.TestPackages)
	if err != nil {
		return 0, err
	}
	sample, total, err := sampleConditions(c, only)
	if err != nil {
		return 0, err
	}
	if len(sample) == 0 {
		fmt.Fprintln(stdout, "The chosen code has no conditions, so nothing was tested.")
		return 0, nil
	}
	c.TestsOnly = true
	lab, err := NewLab(c)
	if err != nil {
		return 0, err
	}
	defer lab.Close()
	if err := writeForced(c.Root, lab.switchedSource(), sample); err != nil {
		return 0, err
	}
	trial := conditionTrial{lab: lab}
	for _, cand := range sample {
		trial.unnoticed = append(trial.unnoticed, &forcedCondition{cand, Score{Mutant: Mutant{ID: cand.id}}})
	}
	if err := trial.run(named); err != nil {
		return 0, err
	}
	trial.print(stdout)
	noticed := len(sample) - len(trial.unnoticed)
	fmt.Fprintf(stdout, "tests notice %d of %d forced conditions (%d %%), out of %d; seed %d\n", noticed, len(sample), 100*noticed/len(sample), total, c.Seed)
	return min(len(trial.unnoticed), 1), nil
}

// run tries the tests of the mutated packages, and then the named ones. Without -tests, those are
// the importers of the packages that still have unnoticed conditions.
func (t *conditionTrial) run(named []string) error {
	if err := t.testPackages(t.mutatedPackages()); err != nil {
		return err
	}
	if t.lab.TestPackages == nil {
		all, err := listPackages(t.lab.Root)
		if err != nil {
			return err
		}
		named = testedImporters(all, t.mutatedPackages())
	}
	return t.testPackages(named)
}

// mutatedPackages returns the packages of the unnoticed conditions.
func (t *conditionTrial) mutatedPackages() (packages []string) {
	for _, c := range t.unnoticed {
		packages = append(packages, packageOf(c.name))
	}
	slices.Sort(packages)
	return slices.Compact(packages)
}

func (t *conditionTrial) testPackages(packages []string) error {
	for _, pkg := range packages {
		done := slices.Contains(t.tested, pkg) || slices.Contains(t.leftOut, pkg)
		if done || len(t.unnoticed) == 0 {
			continue
		}
		switch err := t.testPackage(pkg); {
		case errors.Is(err, errBudget):
			t.leftOut = append(t.leftOut, pkg)
		case err != nil:
			return err
		default:
			t.tested = append(t.tested, pkg)
		}
	}
	return nil
}

// testPackage runs one test with all unnoticed conditions before it starts a slower test. So a
// small budget leaves out slow tests, and not conditions.
func (t *conditionTrial) testPackage(pkg string) error {
	suite, err := t.lab.suiteOf(pkg)
	if err != nil {
		return err
	}
	for _, test := range suite.tests {
		t.lab.say("%s: %s (%v), with %d conditions left", pkg, test.name, test.cpu.Round(time.Millisecond), len(t.unnoticed))
		for _, c := range t.unnoticed {
			if err = t.lab.runTest(&c.Score, pkg, suite, test); err != nil {
				break
			}
		}
		t.unnoticed = slices.DeleteFunc(t.unnoticed, func(c *forcedCondition) bool { return len(c.Failed) > 0 })
		if err != nil {
			return err
		}
	}
	return nil
}

// print lists the unnoticed conditions in the order of the source, and the tests that were not used.
func (t *conditionTrial) print(w io.Writer) {
	slices.SortFunc(t.unnoticed, func(a, b *forcedCondition) int {
		return cmp.Or(cmp.Compare(a.name, b.name), cmp.Compare(a.from, b.from), cmp.Compare(a.description, b.description))
	})
	for _, c := range t.unnoticed {
		condition := strings.Join(strings.Fields(c.text[c.from:c.to]), " ")
		fmt.Fprintf(w, "%s:%d: unnoticed if %s: %s  (%s, %s)\n", c.name, c.lineAt(c.from), c.description, condition, c.id, t.evidence(c))
	}
	if len(t.unnoticed) > 0 {
		fmt.Fprintln(w)
	}
	for _, test := range t.lab.unusable {
		fmt.Fprintf(w, "not used, because it fails or times out without a mutant: %s\n", test)
	}
	if len(t.tested) > 0 {
		fmt.Fprintf(w, "tested with %s\n", strings.Join(t.tested, " "))
	}
	if len(t.leftOut) > 0 {
		fmt.Fprintf(w, "the budget of %v ended before all tests of %s\n", t.lab.Budget, strings.Join(t.leftOut, " "))
	}
}

// evidence returns the text that shows whether an unnoticed condition lacks an input or an assertion.
func (t *conditionTrial) evidence(c *forcedCondition) string {
	switch {
	case len(c.SlowTests) > 0:
		return "no end within -timeout: " + strings.Join(c.SlowTests, " ")
	case c.ExecutingTests == 0 && slices.Contains(t.leftOut, packageOf(c.name)):
		return "not all tests have run"
	case c.ExecutingTests == 0:
		return "no test took the other branch"
	case c.ExecutingTests == 1:
		return "1 test took the other branch"
	}
	return fmt.Sprintf("%d tests took the other branch", c.ExecutingTests)
}
