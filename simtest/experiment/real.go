package experiment

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/BurntSushi/toml"

	"simulacrum/internal/host/hostspeed"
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

// adoptHost sets the simulated round trip and sync time to this machine's, unless the experiment sets
// them, and adds the values to the report.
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
	d.Scenario = merge(table{"network": table{"within-zone": trip}, "hardware": table{"sync": wait}}, d.Scenario)
	r.Doc += fmt.Sprintf(" On this machine a round trip takes %s, and a sync waits %s for the disk.", trip, wait)
	return nil
}

// HasRealRuns reports whether a variant runs on real nodes.
func (r *report) HasRealRuns() bool {
	return slices.ContainsFunc(r.Variants, func(v *variant) bool { return v.Real })
}

// sweepVariants makes the real runs one at a time, and then the simulated ones, which would disturb them.
func (c *Commands) sweepVariants(r *report, o *flags.Options) (*sweep.Collection, error) {
	if !r.HasRealRuns() {
		return c.sweep(o)
	}
	all := &partialSweeps{commands: c, options: *o, began: time.Now()}
	var speeds []float64
	for _, v := range r.Variants {
		if v.Real {
			v.Speed = hostspeed.CoreSpeed(func() { all.add([]string{v.Scenario}, true) })
			speeds = append(speeds, 100*v.Speed)
		}
	}
	r.Doc += fmt.Sprintf(" During the real runs a core had %.0f to %.0f %% of the reference speed.", slices.Min(speeds), slices.Max(speeds))
	var simulated []string
	for _, v := range r.Variants {
		if !v.Real {
			all.err = cmp.Or(all.err, setSpeed(v.Scenario, v.counterpart(r.Variants).Speed))
			simulated = append(simulated, v.Scenario)
		}
	}
	all.add(simulated, false)
	return &all.Collection, all.err
}

// counterpart returns the real variant that has the most labels in common with v.
func (v *variant) counterpart(variants []*variant) *variant {
	likeness := func(other *variant) (n int) {
		if !other.Real {
			return -1
		}
		for i, label := range other.Cases {
			if label == v.Cases[i] {
				n++
			}
		}
		return n
	}
	return slices.MaxFunc(variants, func(a, b *variant) int { return likeness(a) - likeness(b) })
}

// setSpeed adds the speed of a core to a scenario file, unless it has one.
func setSpeed(file string, speed float64) error {
	scenario := table{}
	if _, err := toml.DecodeFile(file, &scenario); err != nil {
		return err
	}
	text, err := encode(merge(table{"hardware": table{"speed": fmt.Sprintf("%.0f%%", 100*speed)}}, scenario))
	if err != nil {
		return err
	}
	return writeFile(file, text)
}

// partialSweeps collects the results of consecutive sweeps that share one budget.
type partialSweeps struct {
	sweep.Collection
	commands *Commands
	options  flags.Options
	began    time.Time
	err      error
}

func (p *partialSweeps) add(scenarios []string, onNodes bool) {
	if p.err != nil || len(scenarios) == 0 {
		return
	}
	o := p.options
	if o.Scenarios, o.Real = scenarios, onNodes; onNodes {
		o.Jobs = min(o.Jobs, 1)
	}
	if o.Budget > 0 {
		o.Budget = max(o.Budget-time.Since(p.began), 1)
	}
	if p.NotRun > 0 { // Ctrl-C or the budget has ended an earlier sweep
		o.Jobs = 0
	}
	part, err := p.commands.sweep(&o)
	if p.err = err; err != nil {
		return
	}
	p.Exit, p.Reused, p.NotRun = run.Gravest(p.Exit, part.Exit), p.Reused+part.Reused, p.NotRun+part.NotRun
	p.Results, p.Failures = append(p.Results, part.Results...), append(p.Failures, part.Failures...)
	p.Warnings = append(p.Warnings, part.Warnings...)
	for _, w := range part.InputWarnings {
		if text := strings.TrimPrefix(w, scenarios[0]+": "); strings.HasPrefix(text, "-real ") {
			w = text // most real variants leave out the same checks
		}
		if !slices.Contains(p.InputWarnings, w) {
			p.InputWarnings = append(p.InputWarnings, w)
		}
	}
}
