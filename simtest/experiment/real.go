package experiment

import (
	"fmt"
	"slices"
	"time"

	"simulacrum/internal/hostspeed"
	"simulacrum/simtest/cli/flags"
	"simulacrum/simtest/run"
	"simulacrum/simtest/sweep"
)

// isReal reports whether the variant with these labels runs on real nodes.
func (d *definition) isReal(cases []string) bool {
	for i, a := range d.Axes {
		if len(a.Cases) > 0 && a.Cases[slices.Index(a.Labels, cases[i])].Real {
			return true
		}
	}
	return false
}

// adoptHost sets the simulated hardware to this machine's, where the experiment does not set it, and
// adds the values to the report.
func (d *definition) adoptHost(r *report, o *flags.Options) error {
	if o.Shards > 0 {
		return &run.UsageError{What: "an experiment with real nodes measures one machine", Remedy: "drop -shard"}
	}
	h, err := hostspeed.Measure()
	if err != nil {
		return fmt.Errorf("measuring this machine: %w", err)
	}
	round := func(d time.Duration) string { return max(d.Round(time.Microsecond), time.Microsecond).String() }
	// The processor time of a sync has a price of its own.
	trip, wait := round(h.RoundTrip.Median), round(h.Sync.Median-h.Sync.CPU)
	speed := fmt.Sprintf("%.0f%%", 100*h.Speed())
	d.Scenario = merge(table{"network": table{"within-zone": trip}, "hardware": table{"sync": wait, "speed": speed}}, d.Scenario)
	r.Doc += fmt.Sprintf(" On this machine a round trip takes %s, a sync waits %s for the disk, and a core has %s of the reference speed.", trip, wait, speed)
	return nil
}

// sweepVariants makes the real runs one at a time, and then the simulated ones, which would disturb them.
func (c *Commands) sweepVariants(r *report, o *flags.Options) (*sweep.Collection, error) {
	onNodes, simulated := *o, *o
	onNodes.Real, onNodes.Jobs, onNodes.Scenarios, simulated.Scenarios = true, min(o.Jobs, 1), nil, nil
	for _, v := range r.Variants {
		if v.Real {
			onNodes.Scenarios = append(onNodes.Scenarios, v.Scenario)
		} else {
			simulated.Scenarios = append(simulated.Scenarios, v.Scenario)
		}
	}
	if len(onNodes.Scenarios) == 0 {
		return c.sweep(o)
	}
	a, err := c.sweep(&onNodes)
	if err != nil || len(simulated.Scenarios) == 0 {
		return a, err
	}
	if a.NotRun > 0 { // Ctrl-C or the budget has ended the sweep
		simulated.Jobs = 0
	}
	b, err := c.sweep(&simulated)
	if err != nil {
		return nil, err
	}
	return &sweep.Collection{
		Exit: run.Gravest(a.Exit, b.Exit), Results: append(a.Results, b.Results...), Reused: a.Reused + b.Reused, NotRun: a.NotRun + b.NotRun,
		Failures: append(a.Failures, b.Failures...), Warnings: append(a.Warnings, b.Warnings...), InputWarnings: append(a.InputWarnings, b.InputWarnings...),
	}, nil
}
