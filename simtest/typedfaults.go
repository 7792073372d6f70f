package simtest

import (
	"slices"
	"time"

	"pgregory.net/rapid"

	"simulacrum/simtest/fault"
	"simulacrum/simtest/spec"
)

// drawTypedFaults replaces the drawn faults of a pinned scenario with those of System.DrawFaults.
func (s *System) drawTypedFaults(t *rapid.T, c *spec.Scenario) {
	layout := fault.Layout{Model: s.model(c), Window: time.Duration(c.Faults.To - c.Faults.From)}
	for _, offset := range c.Clocks.Offsets {
		layout.Model.Offsets = append(layout.Model.Offsets, time.Duration(offset))
	}
	c.Faults.Plan = slices.Clone(s.Scenario().Faults.Plan)
	for _, f := range s.DrawFaults(t, layout) {
		if err := layout.Check(f); err != nil {
			t.Fatalf("simtest: DrawFaults: %v", err)
		}
		c.Faults.Plan = append(c.Faults.Plan, "at T+"+(time.Duration(c.Faults.From)+f.After).String()+" "+f.Text())
	}
	if _, err := c.Validate(); err != nil {
		t.Fatalf("simtest: DrawFaults: %v", err)
	}
}
