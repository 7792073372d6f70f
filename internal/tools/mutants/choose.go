package main

import (
	"errors"
	"slices"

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

// scenarios returns the scenarios to sweep for a mutant: those of its header, then the table's.
func (l *Lab) scenarios(m Mutant, runs *Runs) ([]string, error) {
	names, err := runs.Scenarios(slices.Clone(m.Scenarios))
	if err != nil || !m.byCoverage {
		return names, err
	}
	edits, err := patch.Edits(m.Files, l.Root)
	if err != nil {
		return nil, err
	}
	coverage, err := l.coverage()
	if err != nil {
		return nil, err
	}
	for _, name := range coverage.Choose(coverage.Places(edits)) {
		if !slices.Contains(names, name) {
			names = append(names, name)
		}
	}
	if len(names) == 0 { // no row executes the package, but another seed of any scenario might
		return runs.Scenarios([]string{"all"})
	}
	return names, nil
}
