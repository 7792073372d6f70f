package scenarios

import (
	"slices"
	"testing"
)

// Few seeds draw knobs with which old versions expire within a run, so a sweep of a scenario that
// relies on them is often vacuous.
func TestScenariosThatRequireGCSetItsKnobs(t *testing.T) {
	for _, name := range List() {
		s, err := Load(name)
		if err != nil {
			t.Fatal(err)
		}
		if !slices.Contains(s.Checks.Events, "collections of garbage") {
			continue
		}
		ttl, interval := s.Knobs.Set["gc.ttl"].N, s.Knobs.Set["gc.interval"].N
		if ttl == 0 || interval == 0 || ttl+interval >= int64(s.Duration) {
			t.Errorf("%s requires a collection of garbage: set gc.ttl and gc.interval, with a sum below its duration of %v", name, s.Duration)
		}
	}
}
