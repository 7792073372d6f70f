package harness

import (
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/BurntSushi/toml"

	"simulacrum/checker"
	"simulacrum/sim/env"
	"simulacrum/simtest/spec"
)

// requireCheck is the name of the verdict on a scenario's [require].
const requireCheck = "require"

// EventCounter is a Deployment that counts the events of Setup.Events.
type EventCounter interface {
	// CountEvents returns how often each event has happened so far.
	CountEvents() []checker.Count
}

// checkRequired returns a *spec.KeyError if [require] names something that the system does not
// count.
func (s *Setup) checkRequired() error {
	for _, name := range slices.Sorted(maps.Keys(s.Scenario.Require)) {
		if slices.Contains(s.Probes, env.Probe(name)) || slices.Contains(s.Events, name) {
			continue
		}
		remedy := "use a probe that -list shows"
		if len(s.Events) > 0 {
			remedy += ", or one of " + strings.Join(s.Events, ", ")
		}
		return &spec.KeyError{Key: toml.Key{"require", name}, Err: fmt.Errorf("unknown probe or event %q: %s", name, remedy)}
	}
	return nil
}

// judgeRequired returns a vacuous verdict if an event happened less often than [require] demands.
func (r *Run) judgeRequired() checker.Verdict {
	events := map[string]int64{}
	if counter, ok := r.Deployment.(EventCounter); ok {
		for _, c := range counter.CountEvents() {
			events[c.Name] = c.N
		}
	}
	var met, missed []string
	for _, name := range slices.Sorted(maps.Keys(r.Scenario.Require)) {
		count, isEvent := events[name]
		if !isEvent {
			count = r.Sim.ProbeCount(env.Probe(name))
		}
		want := r.Scenario.Require[name]
		if text := fmt.Sprintf("%q: %d of the required %d", name, count, want); count < want {
			missed = append(missed, text)
		} else {
			met = append(met, text)
		}
	}
	if len(missed) > 0 {
		return checker.Verdict{Check: requireCheck, Valid: checker.Vacuous, Summary: "too few events: " + strings.Join(missed, "; ")}
	}
	return checker.Verdict{Check: requireCheck, Valid: checker.OK, Summary: strings.Join(met, "; ")}
}
