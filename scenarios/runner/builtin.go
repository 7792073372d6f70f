package runner

import (
	"sync" //determinism:ok the cache holds only results of a pure function

	"simulacrum/scenarios"
	"simulacrum/simtest/spec"
)

// builtins maps the name of each built-in scenario to a function that parses it once. A sweep loads
// its scenario several times for each seed, and each parse validates all options of its choices.
var builtins = builtinLoaders()

func builtinLoaders() map[string]func() (*spec.Scenario, error) {
	loaders := map[string]func() (*spec.Scenario, error){}
	for _, name := range scenarios.List() {
		loaders[name] = sync.OnceValues(func() (*spec.Scenario, error) { return readScenario(name) })
	}
	return loaders
}

// loadScenario returns a scenario that the caller may modify. A file is read each time.
func loadScenario(nameOrFile string) (*spec.Scenario, error) {
	load, isBuiltin := builtins[nameOrFile]
	if !isBuiltin {
		return readScenario(nameOrFile)
	}
	s, err := load()
	if err != nil {
		return nil, err
	}
	return s.Clone(), nil
}
