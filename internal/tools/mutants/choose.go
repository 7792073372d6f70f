package main

import (
	"cmp"
	"errors"
	"fmt"
	"slices"
	"time"

	"simulacrum/internal/tools/coverage/decision"
	"simulacrum/internal/tools/coverage/table"
	"simulacrum/internal/tools/patch"
)

// scenarioChoice is the value of -choose. Empty means chooseBoth.
type scenarioChoice string

const (
	chooseCoverage scenarioChoice = "coverage"
	choosePatch    scenarioChoice = "patch"
	chooseBoth     scenarioChoice = "both"
)

func (c *scenarioChoice) set(s string) error {
	*c = scenarioChoice(s)
	if *c != chooseCoverage && *c != choosePatch && *c != chooseBoth {
		return errors.New("use coverage, patch or both")
	}
	return nil
}

func (m Mutant) changesDatabase() bool {
	return slices.ContainsFunc(m.Files, func(d patch.FileDiff) bool { return table.InDatabase(d.Name) })
}

func (m Mutant) isSwept() bool { return m.byCoverage || len(m.Scenarios) > 0 }

// applyChoice marks the mutants for which the coverage table chooses scenarios. The table describes
// only the database in a single build of simulate.
func (c Config) applyChoice(mutants []Mutant) {
	if c.Choice == choosePatch || c.From != "" || c.Package != table.Command {
		return
	}
	for i := range mutants {
		m := &mutants[i]
		m.byCoverage = m.changesDatabase()
		if m.byCoverage && c.Choice == chooseCoverage {
			m.Scenarios = nil
		}
	}
}

func (c Config) openCoverage() (*table.Table, error) {
	return table.Open(table.Config{Root: c.Root, Jobs: max(c.Jobs, 1), Log: c.Log})
}

// weights holds the shares of a budget by scenario. A scenario without an entry has the weight 1.
type weights map[string]float64

// charge returns what a run's processor time counts when the scenarios take turns.
func (w weights) charge(scenario string, cpu time.Duration) time.Duration {
	return time.Duration(float64(cpu) / cmp.Or(w[scenario], 1))
}

// scenarios returns the scenarios to sweep for a mutant: those of its header, then the table's with
// their weights.
func (l *Lab) scenarios(m Mutant, runs *Runs) ([]string, weights, error) {
	names, err := runs.Scenarios(slices.Clone(m.Scenarios))
	if err != nil || !m.byCoverage {
		return names, nil, err
	}
	shares, err := l.sharesByCoverage(m)
	if err != nil {
		return nil, nil, err
	}
	w := weights{}
	for _, share := range shares {
		if !slices.Contains(names, share.Scenario) {
			names = append(names, share.Scenario)
			w[share.Scenario] = share.Weight
		}
	}
	if len(names) == 0 { // no row executes the package, but another seed of any scenario might
		names, err = runs.Scenarios([]string{"all"})
	}
	return names, w, err
}

// sharesByCoverage returns the scenarios that execute the branches in which a mutant's rule decides.
func (l *Lab) sharesByCoverage(m Mutant) ([]table.Share, error) {
	decisions, err := m.Probe.Places(l.Root, m.Files)
	if err != nil {
		return nil, fmt.Errorf("%s: %w", m.File, err)
	}
	decisions = slices.DeleteFunc(decisions, func(d decision.Decision) bool { return !table.InDatabase(d.File) })
	coverage, err := l.coverage()
	if err != nil {
		return nil, err
	}
	catches, err := table.ReadCatches(l.Root)
	if err != nil {
		return nil, err
	}
	limit := table.MaxWeightedShares
	if l.Budget == 0 { // each scenario then runs all seeds
		limit = table.MaxEqualShares
	}
	return coverage.Choose(coverage.Places(decisions), slices.DeleteFunc(catches, m.mustIgnore), limit), nil
}

// mustIgnore reports whether a recorded catch would give the answer away. A mutant is measured as if
// it were new, and so is the whole second half of the past bugs.
func (m Mutant) mustIgnore(c table.Catch) bool {
	return c.Mutant == m.ID || c.PastBug && m.half() == secondHalf && halfOf(c.Mutant) == secondHalf
}
