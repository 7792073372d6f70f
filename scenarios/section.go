package scenarios

import (
	"slices"
	"time"

	"github.com/BurntSushi/toml"

	"simulacrum/internal/app/outside"
	"simulacrum/nemesis"
	"simulacrum/simtest/harness"
	"simulacrum/simtest/shrink"
	"simulacrum/simtest/spec"
)

// section is what the database adds to a scenario file. Its fields are documented in Scenario.
type section struct {
	Outside   string   `toml:"outside,omitempty"`
	Without   []string `toml:"without,omitempty"`
	Snapshot  string   `toml:"snapshot,omitempty"`
	Always    []string `toml:"always,omitempty"`
	Dialect   string   `toml:"dialect,omitempty" effect:"event"`
	Isolation string   `toml:"isolation,omitempty"`
	Epoch     int64    `toml:"epoch,omitzero" effect:"event"`
	Topology  struct {
		Ranges           int         `toml:"ranges"`
		Replicas         int         `toml:"replicas"`
		Constraints      []string    `toml:"constraints,omitempty" effect:"event"`
		LeasePreferences []string    `toml:"lease-preferences,omitempty" effect:"event"`
		Survive          string      `toml:"survive,omitempty"`
		Home             string      `toml:"home,omitempty"`
		Placements       []Placement `toml:"placement,omitempty"`
	} `toml:"topology"`
	Workload Workload `toml:"workload"`
	Checks   struct {
		Failover   spec.Duration `toml:"failover,omitzero" effect:"limit"`
		Placement  spec.Duration `toml:"placement,omitzero"`
		Invariants bool          `toml:"invariants"`
		Programs   bool          `toml:"programs,omitempty"`
		Events     []string      `toml:"events,omitempty"`
		Always     []string      `toml:"always,omitempty"`
	} `toml:"checks"`
	Upgrade *Upgrade `toml:"upgrade"`
	Races   *Races   `toml:"races,omitempty" effect:"event"`
	Pace    *Pace    `toml:"pace,omitempty"` // nil if it has no keys, so that it is not printed
	Draws   draws    `toml:"vary,omitempty"`
}

// draws are the database's keys of [vary]. They are documented in Variation.
type draws struct {
	Pace   bool `toml:"pace,omitempty"`
	Tail   bool `toml:"tail,omitempty"`
	Start  bool `toml:"start,omitempty"`
	Layout bool `toml:"layout,omitempty"`
}

var (
	_ spec.RangeCounter = (*section)(nil)
	_ shrink.Section    = (*section)(nil)
)

// Spec returns the scenario in the form that all systems share. The two share their slices and maps.
func (s *Scenario) Spec() *spec.Scenario {
	own := &section{Outside: s.Outside, Without: s.Without, Snapshot: s.Snapshot, Always: s.Always, Dialect: s.Dialect, Isolation: s.Isolation, Races: s.Races, Upgrade: s.Upgrade, Epoch: s.Epoch, Workload: s.Workload}
	t, c := &own.Topology, &own.Checks
	t.Ranges, t.Replicas, t.Placements = s.Topology.Ranges, s.Topology.Replicas, s.Topology.Placements
	t.Constraints, t.LeasePreferences = s.Topology.Constraints, s.Topology.LeasePreferences
	t.Survive, t.Home = s.Topology.Survive, s.Topology.Home
	c.Placement, c.Invariants, c.Programs, c.Events = s.Checks.Placement, s.Checks.Invariants, s.Checks.Programs, s.Checks.Events
	c.Always, c.Failover = s.Checks.Always, s.Checks.Failover
	own.Pace = s.Pace.orNil()
	own.Draws = draws{Pace: s.Vary.Pace, Tail: s.Vary.Tail, Start: s.Vary.Start, Layout: s.Vary.Layout}
	sections := []spec.Section{own}
	if s.Application != nil {
		sections = append(sections, s.Application)
	}
	return &spec.Scenario{
		Name: s.Name, Doc: s.Doc, Seed: s.Seed, Duration: s.Duration, Settle: s.Settle,
		Topology: spec.Topology{Regions: s.Topology.Regions}, Checks: spec.Checks{Liveness: s.Checks.Liveness},
		Faults: s.Faults, Clocks: s.Clocks, Disk: s.Disk, Network: s.Network, Knobs: s.Knobs, SLO: s.SLO, Require: s.Require, Hardware: s.Hardware,
		Vary: s.Vary.Variation, Sections: sections, Waive: s.Waive, Warnings: s.Warnings, Origin: s.Origin,
	}
}

// FromSpec is the inverse of Scenario.Spec. The scenario must derive from a result of Spec.
func FromSpec(s *spec.Scenario) *Scenario {
	own := spec.SectionOf[*section](s)
	t, c := &own.Topology, &own.Checks
	return &Scenario{
		Name: s.Name, Doc: s.Doc, Seed: s.Seed, Duration: s.Duration, Settle: s.Settle,
		Outside: own.Outside, Without: own.Without, Snapshot: own.Snapshot, Always: own.Always, Dialect: own.Dialect, Isolation: own.Isolation, Races: own.Races, Upgrade: own.Upgrade, Epoch: own.Epoch, Workload: own.Workload,
		Topology: Topology{
			Ranges: t.Ranges, Replicas: t.Replicas, Constraints: t.Constraints, LeasePreferences: t.LeasePreferences,
			Survive: t.Survive, Home: t.Home, Placements: t.Placements, Regions: s.Topology.Regions,
		},
		Checks: Checks{Liveness: s.Checks.Liveness, Failover: c.Failover, Placement: c.Placement, Invariants: c.Invariants, Programs: c.Programs, Events: c.Events, Always: c.Always},
		Faults: s.Faults, Clocks: s.Clocks, Disk: s.Disk, Network: s.Network, Knobs: s.Knobs, SLO: s.SLO, Require: s.Require, Hardware: s.Hardware,
		Pace: own.pace(), Vary: Variation{Variation: s.Vary, Pace: own.Draws.Pace, Tail: own.Draws.Tail, Start: own.Draws.Start, Layout: own.Draws.Layout},
		Application: spec.SectionOf[harness.Application](s), Waive: s.Waive, Warnings: s.Warnings, Origin: s.Origin, loaded: loadedFrom(s),
	}
}

// Parse reads a scenario of the database. Every error names its line and a remedy.
func Parse(text string) (*Scenario, error) {
	s, err := spec.Parse(text, Default().Spec())
	if err != nil {
		return nil, err
	}
	return FromSpec(s), nil
}

// Complete implements spec.Section.
func (c *section) Complete(s *spec.Scenario, given spec.Given) {
	// A run that is shorter than the default fault window gets a window in proportion.
	if usual := Default(); 0 < s.Duration && s.Duration < usual.Faults.To {
		scale := func(t spec.Duration) spec.Duration {
			return spec.Duration((time.Duration(t) * time.Duration(s.Duration/1e6) / time.Duration(usual.Duration/1e6)).Truncate(time.Millisecond))
		}
		s.DefaultWindow(scale(usual.Faults.From), scale(usual.Faults.To), given)
	}
	for _, list := range []*[]string{&c.Topology.Constraints, &c.Topology.LeasePreferences, &c.Checks.Events, &c.Checks.Always, &c.Always, &c.Without} {
		*list = nilIfEmpty(*list)
	}
	if c.Races != nil {
		c.Races.Accept = nilIfEmpty(c.Races.Accept)
	}
	c.Topology.Placements = nilIfEmpty(c.Topology.Placements)
	if c.Topology.Survive != "" && !given("topology", "replicas") {
		if config, _, err := FromSpec(s).parsePlacement(); err == nil {
			c.Topology.Replicas = config.Replicas
		}
	}
}

// nilIfEmpty makes an empty list, which is not printed, equal to one that was omitted.
func nilIfEmpty[T any](list []T) []T {
	if len(list) == 0 {
		return nil
	}
	return list
}

// Validate implements spec.Section.
func (c *section) Validate(common *spec.Scenario) (toml.Key, error) {
	s := FromSpec(common)
	for _, check := range []func() (toml.Key, error){s.validateApplication, s.validateAlways, s.validateDialect, s.validateEpoch, s.validateTopology, s.validateChecks, s.validatePgbench, s.validateWorkload, s.validateNarrowing, s.validateIsolation, s.validateRootPassword, s.validateRaces, s.validateFixture, s.validateSnapshot, s.validatePartition, s.validateOpenLoop, s.validatePace, s.validateUpgrade} {
		if key, err := check(); err != nil {
			return key, err
		}
	}
	return common.ValidateExpect(s.model)
}

// InitialRanges implements spec.RangeCounter. The first range holds the index of the others.
func (c *section) InitialRanges() int { return 1 + c.Topology.Ranges }

// KeepsKnob implements shrink.KnobKeeper. A bound on placement presumes the pace of repairs.
func (c *section) KeepsKnob(name string) bool {
	pace := []string{"allocator.interval", "replicagc.interval", "server.publish", "store.dead.after", "store.suspect.for"}
	return c.Checks.Placement > 0 && slices.Contains(pace, name)
}

// Shrink implements shrink.Section. It leaves out the bursts and runs of pgbench scripts, and of a
// recorded session first connections and faults, then transactions.
func (c *section) Shrink(try func(change func(*spec.Scenario)) bool) {
	if p := c.pace(); p.BurstSize > 0 {
		try(func(s *spec.Scenario) {
			spec.SectionOf[*section](s).Pace = Pace{StopEarly: p.StopEarly, ShortTail: p.ShortTail}.orNil()
		})
	}
	if c.Workload.Pgbench != nil {
		shrinkScripts(try)
	}
	if c.Outside == "" {
		return
	}
	inputs, err := outside.Read(c.Outside)
	if err != nil {
		return // the run reports it
	}
	except := func(names []string) []string {
		return slices.DeleteFunc(outside.Names(inputs), func(n string) bool { return slices.Contains(names, n) })
	}
	without := c.Without
	leaveOut := func(names []string) bool {
		fails := try(func(s *spec.Scenario) { spec.SectionOf[*section](s).Without = nilIfEmpty(names) })
		if fails {
			without = names
		}
		return fails
	}
	transactions := slices.DeleteFunc(slices.Clone(without), func(name string) bool { return !outside.IsTransactionName(name) })
	nemesis.Thin(except(without), func(rest []string) bool { return leaveOut(append(except(rest), transactions...)) })
	nemesis.Thin(outside.Transactions(inputs, without), func(rest []outside.Transaction) bool {
		return leaveOut(outside.WithOnly(inputs, without, rest))
	})
}

// Shrink returns a smaller version of a pinned scenario that still fails: see shrink.Scenario.
func Shrink(s *Scenario, fails func(*Scenario) bool) *Scenario {
	return FromSpec(shrink.Scenario(s.Spec(), func(s *spec.Scenario) bool { return fails(FromSpec(s)) }))
}
