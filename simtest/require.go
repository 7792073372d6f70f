package simtest

import (
	"fmt"
	"maps"
	"slices"
	"strconv"
	"strings"

	"github.com/BurntSushi/toml"

	"simulacrum/checker"
	"simulacrum/nemesis"
	"simulacrum/sim/env"
	"simulacrum/simtest/harness"
	"simulacrum/simtest/spec"
)

// The prefixes of the events of programs in [require]. Those of log lines and syncs are the ones
// that package nemesis gives to the probes of "at log" and "at sync".
const (
	assertionPrefix = "assertion: "
	logPrefix       = "log matching "
	syncPrefix      = "sync matching "
)

// addProgramEvents lets [require] name a system's operations and its programs' events. It returns a
// *spec.KeyError for a requirement that no run could meet.
func (s *System) addProgramEvents(setup *harness.Setup) error {
	for _, op := range s.Operator.declarations() {
		setup.Events = append(setup.Events, operationPrefix+op.Name)
	}
	if s.Monitor == nil {
		return nil
	}
	setup.EventPrefixes = append(setup.EventPrefixes, assertionPrefix, logPrefix, syncPrefix)
	required := setup.Scenario.Require
	valid := requiredPatterns(required).Probes()
	for _, name := range slices.Sorted(maps.Keys(required)) {
		var err error
		switch {
		case strings.HasPrefix(name, assertionPrefix) && required[name] > 1:
			err = fmt.Errorf("%q = %d: an assertion counts once in a run: require 1", name, required[name])
		case strings.HasPrefix(name, logPrefix) && !slices.Contains(valid, env.Probe(name)):
			err = fmt.Errorf("%q: use a regular expression, as in %q", name, logPrefix+"became (leader|candidate)")
		case strings.HasPrefix(name, syncPrefix) && !slices.Contains(valid, env.Probe(name)):
			err = fmt.Errorf("%q: use a pattern for some files, as in %q", name, syncPrefix+"*.wal")
		}
		if err != nil {
			return &spec.KeyError{Key: toml.Key{"require", name}, Err: err}
		}
	}
	return nil
}

// requiredPatterns returns the valid patterns of log lines and syncs in [require]. It omits the
// pattern "*", which in a plan is a wildcard and matches nothing itself.
func requiredPatterns(required map[string]int64) nemesis.Patterns {
	var triggers nemesis.Plan
	for _, name := range slices.Sorted(maps.Keys(required)) {
		for _, prefix := range []string{logPrefix, syncPrefix} {
			if pattern, ok := strings.CutPrefix(name, prefix); ok && pattern != "*" {
				triggers.Faults = append(triggers.Faults, nemesis.Fault{At: nemesis.Trigger{Probe: env.Probe(name)}})
			}
		}
	}
	return triggers.Patterns()
}

// CountEvents implements harness.EventCounter.
func (d *deployment) CountEvents() (counts []checker.Count) {
	if d.operator != nil {
		counts = d.operator.counts()
	}
	if d.monitor == nil {
		return counts
	}
	for _, goal := range d.monitor.Goals() {
		message, err := strconv.Unquote(goal.Kind)
		if err != nil {
			message = goal.Kind
		}
		counts = append(counts, checker.Count{Name: assertionPrefix + message, N: goal.Count})
	}
	if d.monitor != nil {
		for _, p := range requiredPatterns(d.run.Scenario.Require).Probes() {
			counts = append(counts, checker.Count{Name: string(p), N: d.monitor.Matches(p)})
		}
	}
	return counts
}
