package experiment

import (
	"bytes"
	"cmp"
	"errors"
	"fmt"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"github.com/BurntSushi/toml"

	"simulacrum/checker"
	"simulacrum/nemesis"
	"simulacrum/simtest/run"
	"simulacrum/simtest/spec"
)

// The defaults of survive.
const (
	// defaultLongestOutage is the time in which the database must fail over after losing a region.
	defaultLongestOutage = 20 * time.Second
	minSurviveWarmup     = 10 * time.Second
	// leadTime is the measured time before the failure, and steadyTime the last part of the failure,
	// in which the system must have failed over.
	leadTime   = 5 * time.Second
	steadyTime = 10 * time.Second
	// ratePerClient is low enough for transactions of several round trips between regions.
	ratePerClient = 2
	// The latency objective of a scenario without one. It applies to steadyTime, and finds data that
	// stays unavailable while other requests succeed, which is no outage.
	steadyShare  = 99 * spec.Whole / 100
	steadyWithin = 5 * time.Second
	// Below minRateForShare, steadyTime may have too few requests to measure steadyShare.
	minRateForShare = 15
)

// schedule holds the times of survive's runs. All layouts share it.
type schedule struct {
	Warmup time.Duration `json:"warmup_ns"`
	Start  time.Duration `json:"failure_from_ns"`
	End    time.Duration `json:"failure_to_ns"`
}

// layout is a scenario that survive tests: a column of its table.
type layout struct {
	Label    string `json:"label"`
	Scenario string `json:"scenario"` // name or file
	// Survives is set if every run was made and passed all checks.
	Survives bool   `json:"survives"`
	Summary  string `json:"summary"`
	// Objectives are those of the scenario's [slo] with the defaults, in words.
	Objectives []string `json:"objectives"`
	Rate       int      `json:"requests_per_second"` // 0: a closed loop
	Regions    []string `json:"client_regions"`

	common   spec.Scenario // the keys that all systems have
	keys     table         // all keys
	topology nemesis.Topology
	slug     string // begins the names of its runs
	warnings []string
}

// loadLayout reads a scenario, and gives it the default objective on outages if it has none.
func (c *Commands) loadLayout(v *variant, seed uint64) (*layout, error) {
	d, err := run.Describe(c.Runner, run.Request{Scenario: v.Scenario, Seed: seed, AsWritten: true})
	if err != nil {
		return nil, err
	}
	l := &layout{Label: v.Label, Scenario: v.Scenario}
	for _, warning := range d.UnusedKeys {
		l.warnings = append(l.warnings, strings.TrimSpace(warning))
	}
	_, errCommon := toml.Decode(d.Scenario, &l.common)
	_, errKeys := toml.Decode(d.Scenario, &l.keys)
	if err := cmp.Or(errCommon, errKeys); err != nil {
		return nil, fmt.Errorf("decoding %s: %w", v.Scenario, err)
	}
	if l.keys["outside"] != nil || l.common.Topology.Clients() == 0 {
		return nil, &run.UsageError{File: v.Scenario, What: "survive needs clients that run a workload", Remedy: "give a scenario with clients, and not a recorded session"}
	}
	if l.common.SLO == nil {
		l.common.SLO = &spec.SLO{}
	}
	if l.common.SLO.LongestOutage == nil {
		l.common.SLO.LongestOutage = new(spec.Duration(defaultLongestOutage))
	}
	if slices.ContainsFunc(l.common.SLO.Latency, func(o spec.LatencyObjective) bool { return o.From+o.To > 0 }) {
		return nil, &run.UsageError{File: v.Scenario, What: "a latency objective has from or to, but survive sets the times of its runs", Remedy: "remove the two keys"}
	}
	for _, r := range l.common.Topology.Regions {
		if r.Clients > 0 {
			l.Regions = append(l.Regions, r.Name)
		}
	}
	return l, nil
}

// newSchedule returns times that suit all layouts. A failure must outlast the outage that their
// objectives allow, or a layout would pass by waiting for its end.
func newSchedule(layouts []*layout, warmup *time.Duration, length time.Duration) (schedule, error) {
	s, allowed := schedule{Warmup: minSurviveWarmup}, time.Duration(0)
	for _, l := range layouts {
		s.Warmup = max(s.Warmup, time.Duration(l.common.Faults.From), time.Duration(l.common.SLO.Warmup))
		allowed = max(allowed, time.Duration(*l.common.SLO.LongestOutage))
	}
	if warmup != nil {
		s.Warmup = *warmup
	}
	if length != 0 && length < allowed+steadyTime {
		return s, &run.UsageError{What: fmt.Sprintf("-for %v does not outlast the outage that the objectives allow, %v, by %v", length, allowed, steadyTime),
			Remedy: fmt.Sprintf("use at least -for %v, or lower longest-outage in [slo]", allowed+steadyTime)}
	}
	s.Start = s.Warmup + leadTime
	s.End = s.Start + cmp.Or(length, max(allowed, defaultLongestOutage)+steadyTime)
	return s, nil
}

// prepare sets the times of survive, and removes the keys that belong to the scenario's own
// faults and pace. It warns of all that it leaves out.
func (l *layout) prepare(s schedule) {
	checks, _ := l.keys["checks"].(table)
	events, _ := checks["events"].([]any)
	faults := l.common.Faults
	var omitted []string
	for _, key := range []struct {
		name string
		set  bool
	}{
		{"faults.plan", len(faults.Plan) > 0}, {"faults.families", len(faults.Families) > 0}, {"faults.races", faults.Races > 0},
		{"faults.forks", len(faults.Forks) > 0}, {"require", len(l.common.Require) > 0}, {"checks.events", len(events) > 0}, {"pace", l.keys["pace"] != nil},
	} {
		if key.set {
			omitted = append(omitted, key.name)
		}
	}
	if len(omitted) > 0 {
		l.warnings = append(l.warnings, fmt.Sprintf("survive injects its own failures, and leaves out %s; use simulate -scenario %s for that",
			strings.Join(omitted, ", "), run.Quote(l.Scenario)))
	}
	for _, key := range []string{"seed", "require", "pace"} {
		delete(l.keys, key)
	}
	delete(checks, "events")
	l.common.SLO.Warmup = spec.Duration(s.Warmup)
	l.keys["slo"], l.keys["duration"] = l.common.SLO, spec.Duration(s.End)+l.common.Checks.Liveness
}

// completeObjectives adds the default objective on latency, once the rate is known.
func (l *layout) completeObjectives(s schedule) {
	slo := l.common.SLO
	if len(slo.Latency) == 0 {
		share := steadyShare
		if l.Rate < minRateForShare {
			share = spec.Whole
		}
		slo.Latency = []spec.LatencyObjective{{Share: share, Within: spec.Duration(steadyWithin), From: spec.Duration(s.End - steadyTime), To: spec.Duration(s.End)}}
	}
	l.Objectives = describeObjectives(slo)
}

func describeObjectives(slo *spec.SLO) []string {
	texts := []string{fmt.Sprintf("no outage over %s", *slo.LongestOutage)}
	if slo.Availability != nil {
		texts = append(texts, fmt.Sprintf("available %s of the time", *slo.Availability))
	}
	for _, o := range slo.Latency {
		text := oneLine(fmt.Sprintf("%s of %s requests", o.Share, o.Operation))
		if o.Region != "" {
			text += " from " + o.Region
		}
		if text += " answered within " + o.Within.String(); o.To > 0 {
			text += fmt.Sprintf(" in the failure's last %s", o.To-o.From)
		}
		texts = append(texts, text)
	}
	return texts
}

// defaultRate returns the rate of the scenario's open loop, or else one that the clients of each
// region can send. An open loop gives all regions the same share.
func (l *layout) defaultRate() int {
	workload, _ := l.keys["workload"].(table)
	loop, _ := workload["open-loop"].(table)
	if rate, ok := loop["rate"].(int64); ok {
		return int(rate)
	}
	fewest := l.common.Topology.Clients()
	for _, r := range l.common.Topology.Regions {
		if r.Clients > 0 {
			fewest = min(fewest, r.Clients)
		}
	}
	return ratePerClient * fewest * len(l.Regions)
}

// openLoop switches the layout to an open loop, if its system accepts one. Otherwise it adds a warning,
// or fails if the user has asked for the rate.
func (c *Commands) openLoop(l *layout, rate int, s schedule, folder string, seed uint64) error {
	closed := l.keys
	l.Rate = cmp.Or(rate, l.defaultRate())
	l.keys = merge(closed, table{"workload": table{"open-loop": table{"rate": l.Rate}}})
	file, err := l.writeRun(failure{}, s, folder)
	if err != nil {
		return err
	}
	var usage *run.UsageError
	if err = c.Runner.Check(run.Request{Scenario: file, Seed: seed}); !errors.As(err, &usage) {
		return err
	}
	if rate != 0 {
		return &run.UsageError{File: l.Scenario, What: "-rate needs an open loop: " + usage.What}
	}
	// The objective on latency is ours, and the warning qualifies it.
	l.keys, l.Rate = merge(closed, table{"waive": []string(l.common.Waive.With(checker.Waivers{checker.ClosedLoop.Name}))}), 0
	reason, _, _ := strings.Cut(usage.What, ":")
	if closed["workload"] == nil {
		reason = "only the database has an open loop"
	}
	l.warnings = append(l.warnings, fmt.Sprintf("its clients run a closed loop (%s), so latency understates an outage", reason))
	return nil
}

// writeRun writes the layout under one failure as an ordinary scenario, so that its runs can be
// repeated and explained like any other. It returns the name of the file.
func (l *layout) writeRun(f failure, s schedule, folder string) (string, error) {
	faults := spec.Faults{Families: []string{}, Plan: []string{}, Strength: 3, Expect: spec.ExpectSafe, From: spec.Duration(s.Start), To: spec.Duration(s.End)}
	name := l.slug + "-no-failure"
	if nodes := f.nodesOf(l.topology); len(nodes) > 0 {
		faults.Plan = []string{f.fault(nodes, s.Start, s.End-s.Start)}
		name = fmt.Sprintf("%s-%s-%s-%s", l.slug, f.Level, nodes[0], slug(f.Mode)) // a node lies in one place of each level
	}
	var text bytes.Buffer
	e := toml.NewEncoder(&text)
	e.Indent = ""
	if err := e.Encode(merge(l.keys, table{"name": name, "doc": l.Label + ": " + f.String(), "faults": faults})); err != nil {
		return "", err
	}
	file := filepath.Join(folder, name+".toml")
	return file, writeFile(file, text.Bytes())
}
