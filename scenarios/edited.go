package scenarios

import (
	"cmp"
	"errors"
	"fmt"
	"reflect"
	"slices"
	"time"

	"simulacrum/nemesis"
	"simulacrum/simtest/spec"
)

// loadedFaults is the fault window and the plan that a Scenario had before its caller could edit it.
// A file shows which keys its author has set; for a Go value, only a comparison does.
type loadedFaults struct {
	duration, to spec.Duration
	plan         []string
}

func loadedFrom(s *spec.Scenario) loadedFaults {
	return loadedFaults{duration: s.Duration, to: s.Faults.To, plan: slices.Clone(s.Faults.Plan)}
}

// completeEdits returns a copy of the scenario with the defaults that follow from its edited fields.
func (s *Scenario) completeEdits() *Scenario {
	c := s.Spec()
	c.Name = cmp.Or(c.Name, "unnamed")
	c.Faults.Expect = cmp.Or(c.Faults.Expect, spec.ExpectSafe)
	c.Topology.Regions = slices.Clone(c.Topology.Regions)
	for i, r := range c.Topology.Regions {
		if len(r.Zones) == 0 {
			c.Topology.Regions[i].Zones = []string{"a"}
		}
	}
	if s.Duration < s.loaded.duration || s.Faults.To < s.loaded.to {
		c.Vary.Window = false // the caller wants a short run
	}
	if c.Faults.To != s.loaded.to { // as in a file that sets it, the window stays
		return FromSpec(c)
	}
	// The loaded faults may be cut short on purpose, as in a pinned run, so only new ones are covered.
	c.Faults.Plan = nil
	if 0 < s.Duration && s.Duration < c.Faults.To {
		c.Duration = s.loaded.duration
		c.SetDuration(time.Duration(s.Duration))
		c.Faults.Plan = s.Faults.Plan
	} else {
		c.Faults.Plan = slices.DeleteFunc(slices.Clone(s.Faults.Plan), func(line string) bool { return slices.Contains(s.loaded.plan, line) })
	}
	c.CoverPlan()
	c.Faults.Plan = s.Faults.Plan
	if c.Faults.To <= s.Duration { // objectives are shares of the duration, so it stays if it can
		c.Duration = s.Duration
	} else if c.Duration != s.Duration {
		c.Warn("duration = %q was extended to %s, to cover the plan and the recovery after it", s.Duration, c.Duration)
	}
	return FromSpec(c)
}

// validate returns the error that a file with this scenario would get.
func (s *Scenario) validate() error {
	if s.Workload.Pgbench.hasUnreadFiles() {
		return fmt.Errorf("scenario %s: a schema or script has no text: set it, or use Load, which reads the files", s.Name)
	}
	if _, err := s.Spec().Validate(); err != nil {
		return fmt.Errorf("scenario %s: %w", s.Name, err)
	}
	return nil
}

// validate returns an error if edits after Resolve have made the run invalid.
func (r *Resolved) validate() error {
	const remedy = "change the scenario, and call Scenario.Resolve"
	if r == nil || r.Scenario == nil || r.Plan == nil {
		return errors.New("the run has no scenario or no plan: use the result of Scenario.Resolve")
	}
	if err := r.Scenario.validate(); err != nil {
		return err
	}
	if !reflect.DeepEqual(r.Topology, r.Scenario.places()) || len(r.Offsets) != len(r.Topology.All()) {
		return errors.New("the run's machines or clock offsets do not match its scenario: " + remedy)
	}
	if r.Healed < 0 || r.Duration < r.Healed || r.Settle <= 0 {
		return fmt.Errorf("the run heals at T+%v, lasts %v and settles for %v: %s", r.Healed, r.Duration, r.Settle, remedy)
	}
	// The parser has the rules for each kind of fault.
	plan, err := nemesis.ParsePlan(r.Plan.String())
	if err == nil {
		_, err = plan.Check(r.Topology)
	}
	if err != nil {
		return fmt.Errorf("the run's plan: %w", err)
	}
	return r.checkLayerFaults()
}
