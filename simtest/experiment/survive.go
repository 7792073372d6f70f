package experiment

import (
	"errors"
	"fmt"
	"path/filepath"
	"slices"
	"strconv"
	"time"

	"simulacrum/nemesis"
	"simulacrum/simtest/cli/flags"
	"simulacrum/simtest/measure"
	"simulacrum/simtest/run"
)

const surviveHelp = `usage: simulate survive SCENARIO... [flags]

Makes each node, rack, zone and region of up to 8 scenarios fail in turn, once crashed and once cut
off, under an open loop of the scenario's workload. Each zone and region is also destroyed: it loses
its disks and never returns. The scenario's own faults are not injected. Prints one row for each
failure: whether the objectives were met, the longest outage, whether data was kept, and the latency
from each client region. Names the tables that lost data. Writes the same as a page.

The objectives are those of [slo]. Unless it says otherwise, no outage may last over 20 s, and 99 %
of the requests in the failure's last 10 s must be answered within 5 s (all of them on a closed loop,
or below 15 requests/s).

Every run is checked, and the exit code is that of a sweep: 3 if data is lost, 4 if an objective is missed.
`

// The phases that survive measures.
const (
	phaseFailure = "failure"
	phaseSteady  = "steady"
)

// surviveFlags are the flags that only survive has. Zero selects the default.
type surviveFlags struct {
	length time.Duration
	rate   int
}

// Survive runs the subcommand survive and returns its exit code.
func (c *Commands) Survive(args []string) int {
	a, own := newArguments("survive", "1-1"), &surviveFlags{}
	a.warmupFlag("until the scenario's fault window starts, at least 10s")
	a.set.Func("for", "virtual `time` that each failure lasts (default: 10s more than the longest outage allowed, at least 30s)", func(s string) error {
		if err := flags.Time(&own.length)(s); err != nil || own.length > 0 {
			return err
		}
		return errors.New("the time must be above 0")
	})
	a.set.Func("rate", "`requests` per second, of all clients (default: that of the scenario's open loop, or up to 2 for each client)", func(s string) (err error) {
		if own.rate, err = strconv.Atoi(s); err != nil || own.rate < 1 {
			return errors.New("use a whole number from 1")
		}
		return nil
	})
	return c.execute(a, args, surviveHelp, func() (int, error) { return c.survive(a, own) })
}

func (c *Commands) survive(a *arguments, own *surviveFlags) (int, error) {
	if len(a.names) == 0 || len(a.names) > maxCompared {
		return 0, a.usageError(fmt.Sprintf("survive takes 1 to %d scenarios, not %d", maxCompared, len(a.names)))
	}
	o, err := a.options(c.Console, 1)
	if err != nil {
		return 0, err
	}
	s := &survival{Command: a.commandLine(c.Console), folder: filepath.Join(o.Out, folderName("survive", a.names))}
	if s.Layouts, err = c.loadLayouts(a.names, o.First); err != nil {
		return 0, err
	}
	if s.Schedule, err = newSchedule(s.Layouts, a.warmup, own.length); err != nil {
		return 0, err
	}
	if err := run.CheckFolder(s.folder); err != nil {
		return 0, err
	}
	for _, l := range s.Layouts {
		l.prepare(s.Schedule)
		if err := c.openLoop(l, own.rate, s.Schedule, s.folder, o.First); err != nil {
			return 0, err
		}
		l.completeObjectives(s.Schedule)
	}
	if o.Scenarios, err = s.writeRuns(); err != nil {
		return 0, err
	}
	for _, file := range o.Scenarios {
		if err := c.Runner.Check(run.Request{Scenario: file, Seed: o.First}); err != nil {
			return 0, err
		}
	}
	o.Measure = &measure.Options{Warmup: s.Schedule.Warmup, Phases: []measure.Period{
		{Name: phaseFailure, From: s.Schedule.Start, To: s.Schedule.End},
		{Name: phaseSteady, From: s.Schedule.End - steadyTime, To: s.Schedule.End},
	}}
	collection, err := c.sweep(o)
	if err != nil {
		return 0, err
	}
	s.addResults(collection, o)
	return s.Exit, c.publishSurvival(s, o.JSON)
}

// loadLayouts reads the scenarios, and gives each a distinct prefix for the names of its runs.
func (c *Commands) loadLayouts(scenarios []string, seed uint64) ([]*layout, error) {
	variants, err := variantsOf(scenarios)
	if err != nil {
		return nil, err
	}
	var layouts []*layout
	for i, v := range variants {
		l, err := c.loadLayout(v, seed)
		if err != nil {
			return nil, err
		}
		l.slug, l.topology = slug(run.Stem(v.Scenario)), l.common.Places()
		for l.slug == "" || slices.ContainsFunc(layouts, func(other *layout) bool { return other.slug == l.slug }) {
			l.slug += strconv.Itoa(i + 1)
		}
		layouts = append(layouts, l)
	}
	return layouts, nil
}

// writeRuns adds the rows of the table, and returns the scenario files of their cells. Failures that
// hit the same nodes of a layout share a file.
func (s *survival) writeRuns() (files []string, err error) {
	var topologies []nemesis.Topology
	for _, l := range s.Layouts {
		topologies = append(topologies, l.topology)
	}
	s.Rows = []*survivalRow{{}}
	for _, f := range failuresOf(topologies) {
		s.Rows = append(s.Rows, &survivalRow{failure: f})
	}
	for _, l := range s.Layouts {
		written := map[string]string{} // by the fault
		for _, row := range s.Rows {
			nodes := row.nodesOf(l.topology)
			if row.Name = row.String(); len(nodes) == 0 && row.failure != (failure{}) {
				row.Cells = append(row.Cells, nil)
				continue
			}
			key := row.fault(nodes, 0, 0)
			if written[key] == "" {
				if written[key], err = l.writeRun(row.failure, s.Schedule, s.folder); err != nil {
					return nil, err
				}
				files = append(files, written[key])
			}
			row.Cells = append(row.Cells, &survivalCell{Scenario: written[key], Nodes: nodes})
		}
	}
	return files, nil
}
