package program

import (
	"strings"
	"sync"

	"github.com/BurntSushi/toml"

	"simulacrum/nemesis"
	"simulacrum/simtest"
	"simulacrum/simtest/run"
)

// Runner runs scenarios with [program], and leaves all others to another Runner.
type Runner struct {
	run.Runner
	systems *sync.Map // by the name of the scenario's file
}

// With adds scenarios with [program] to those of r.
func With(r run.Runner) Runner { return Runner{r, &sync.Map{}} }

// system is that of a scenario with [program]. ok is false if it is none.
func (r Runner) system(scenario string) (s simtest.Systems, ok bool, err error) {
	if known, ok := r.systems.Load(scenario); ok {
		return known.(simtest.Systems), true, nil
	}
	if !strings.HasSuffix(scenario, ".toml") {
		return nil, false, nil
	}
	text, err := nemesis.ReadText(scenario)
	if err != nil {
		return nil, false, nil // the other one says it
	}
	var has struct{ Program map[string]any }
	if _, err := toml.Decode(text, &has); err != nil || has.Program == nil {
		return nil, false, nil
	}
	one, err := Load(scenario)
	if err != nil {
		return nil, true, err
	}
	known, _ := r.systems.LoadOrStore(scenario, simtest.Systems{one})
	return known.(simtest.Systems), true, nil
}

// Recorded implements run.Runner.
func (r Runner) Recorded(scenario string) (string, uint64) {
	s, ok, err := r.system(scenario)
	if ok && err == nil {
		return s.Recorded(scenario)
	}
	return r.Runner.Recorded(scenario)
}

// Check implements run.Runner.
func (r Runner) Check(q run.Request) error {
	s, ok, err := r.system(q.Scenario)
	if err != nil {
		return err
	} else if ok {
		return s.Check(q)
	}
	return r.Runner.Check(q)
}

// Run implements run.Runner.
func (r Runner) Run(q run.Request) (*run.Result, error) {
	s, ok, err := r.system(q.Scenario)
	if err != nil {
		return nil, err
	} else if ok {
		return s.Run(q)
	}
	return r.Runner.Run(q)
}

// Shrink implements run.Runner.
func (r Runner) Shrink(q run.Request, goesOn func() bool, same func(*run.Result) bool) (run.Shrunk, error) {
	s, ok, err := r.system(q.Scenario)
	if err != nil {
		return run.Shrunk{}, err
	} else if ok {
		return s.Shrink(q, goesOn, same)
	}
	return r.Runner.Shrink(q, goesOn, same)
}
