package runner

import (
	"cmp"
	"slices"

	"simulacrum/scenarios"
	"simulacrum/simtest/run"
)

// Scenarios runs the scenarios of this module, and those in files.
type Scenarios struct{}

var _ run.Runner = Scenarios{}

// Scenarios puts the default one first.
func (Scenarios) Scenarios() []string {
	names := scenarios.List()
	slices.SortStableFunc(names, func(a, b string) int { return cmp.Compare(rankOf(a), rankOf(b)) })
	return names
}

func rankOf(scenario string) int {
	if scenario == "default" {
		return 0
	}
	return 1
}

// Recorded takes what cannot be read by its file's name: the mistake is for Check to tell.
func (Scenarios) Recorded(scenario string) (name string, seed uint64) {
	if s, err := scenarios.Load(scenario); err == nil {
		return s.Name, s.Seed
	}
	return run.Stem(scenario), 0
}

func (Scenarios) Check(q run.Request) error {
	_, err := Resolve(q)
	return err
}
