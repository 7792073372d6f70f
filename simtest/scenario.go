package simtest

import (
	"cmp"
	"fmt"
	"slices"
	"time"

	"github.com/BurntSushi/toml"

	"simulacrum/internal/verdict/plant"
	"simulacrum/nemesis"
	"simulacrum/simtest/spec"
)

// maxDuration is the longest run of a system.
const maxDuration = 24 * time.Hour

// The bounds of faults.election. Seeds draw a few faults per election, in whole milliseconds.
const minElection, maxElection = 50 * time.Millisecond, time.Hour

// section is what a System adds to a scenario file.
type section struct {
	System string `toml:"system,omitempty"` // its name
	Checks struct {
		// MinReadBack is the share of acknowledged writes that the clients must read back; nil: half.
		MinReadBack *spec.Percent `toml:"min-read-back,omitempty" effect:"limit"`
		// Failover is System.Failover.
		Failover spec.Duration `toml:"failover,omitzero" effect:"limit"`
		// Twin is System.Twin.
		Twin bool `toml:"twin,omitempty" effect:"verdict"`
	} `toml:"checks"`
	Faults struct {
		Damage   []string      `toml:"damage,omitempty" effect:"draw"`  // see System.Damage
		Election spec.Duration `toml:"election,omitzero" effect:"draw"` // replaces System.Timeout for drawn faults
	} `toml:"faults"`

	system *System
}

// minReadBack returns the floor of the built-in checks as a percentage.
func (c *section) minReadBack() float64 {
	if c.Checks.MinReadBack == nil {
		return plant.DefaultMinReadBack
	}
	return float64(*c.Checks.MinReadBack*100) / float64(spec.Whole)
}

// Complete implements spec.Section.
func (c *section) Complete(s *spec.Scenario, given spec.Given) {
	if given("system") && !given("name") {
		s.Name = c.System
	}
	from, to := defaultWindow(s.Duration)
	if !given("faults", "from") {
		s.Faults.From = from
	}
	s.DefaultWindow(from, to, given)
}

// Defaults implements spec.Defaulter.
func (c *section) Defaults() *spec.Scenario { return new(System).Scenario() }

// NeedsNoClients implements spec.Clientless.
func (c *section) NeedsNoClients() bool {
	return c.system != nil && c.system.Client == nil && c.system.Monitor != nil
}

// AssignNodes implements spec.Section.
func (c *section) AssignNodes(t *nemesis.Topology) {
	if c.system != nil {
		t.Operations = c.system.Operator.declarations()
	}
}

// WarnOfUnusedKeys implements spec.Section.
func (c *section) WarnOfUnusedKeys(s *spec.Scenario, given spec.Given) {
	s.WarnOfZero(given, int64(c.Faults.Election), "faults", "election")
	if s.Vary.Choices != nil { // an option may give a key its effect
		return
	}
	if s.Vary.Window && c.Checks.Failover == 0 {
		s.Warn("vary.window has no effect without failover in [checks]")
	}
	families, topo := s.Faults.ParsedFamilies(), s.Places()
	if len(c.Faults.Damage) > 0 && (!slices.Contains(families, nemesis.Disk) || len(topo.Nodes) < 3) {
		s.Warn("faults.damage has no effect: it needs the family disk, and three nodes so that a minority can be damaged")
	}
	for _, op := range topo.Operations {
		switch {
		case len(families) == 0:
		case !slices.Contains(families, nemesis.Operations):
			s.Warn(`no operations are drawn: add "operations" to faults.families`)
		case !op.Kind().Drawable(nemesis.Model{Topology: topo}):
			s.Warn("%s is never drawn: it needs the operation add-node, and spares in the topology", op.Name)
		}
	}
}

// defaultWindow returns the fault window of a run whose scenario sets none.
func defaultWindow(d spec.Duration) (from, to spec.Duration) { return d / 10, d * 3 / 4 }

// Validate implements spec.Section.
func (c *section) Validate(s *spec.Scenario) (toml.Key, error) {
	if s.Duration > spec.Duration(maxDuration) {
		return toml.Key{"duration"}, fmt.Errorf("duration = %q: use at most %v", s.Duration, maxDuration)
	}
	for _, f := range s.Faults.ParsedFamilies() {
		if f == nemesis.Ranges || f == nemesis.Membership {
			return toml.Key{"faults", "families"}, fmt.Errorf("only the database has faults of the family %s: remove it", f)
		}
	}
	if e := time.Duration(c.Faults.Election); e != 0 && (e < minElection || e > maxElection) {
		return toml.Key{"faults", "election"}, fmt.Errorf("election = %q: set how long a failover takes, from %v to %v", e, minElection, maxElection)
	}
	switch bound := time.Duration(c.Checks.Failover); {
	case bound != 0 && (bound < minElection || bound > maxElection):
		return toml.Key{"checks", "failover"}, fmt.Errorf("failover = %q: set how soon a healthy majority must serve after a fault, from %v to %v", bound, minElection, maxElection)
	case bound == 0 && s.Faults.Shape != "" && s.Faults.Shape != nemesis.Storm.String():
		return toml.Key{"faults", "shape"}, fmt.Errorf("shape = %q needs to know how long a failover may take: set failover in [checks]", s.Faults.Shape)
	}
	for _, pattern := range c.Faults.Damage {
		if err := nemesis.CheckFilePattern(pattern); err != nil {
			return toml.Key{"faults", "damage"}, fmt.Errorf("damage has %q: %w", pattern, err)
		}
	}
	return s.ValidateExpect(func() nemesis.Model { return c.system.model(s) })
}

// model returns the nemesis's model of the system, in which the nodes of each program replicate all of its data.
func (s *System) model(sc *spec.Scenario) nemesis.Model {
	m := sc.Model(s.Network)
	m.Groups, m.Grace = m.Topology.ProgramGroups(), time.Duration(sc.Checks.Liveness)
	return m
}

// Scenario returns the scenario that runs under the system's name. It is also the default for the
// keys that a scenario file omits.
func (s *System) Scenario() *spec.Scenario {
	sc := &spec.Scenario{
		Duration: spec.Duration(30 * time.Second), Settle: spec.Duration(5 * time.Second),
		Faults:   spec.Faults{Probes: true, Expect: spec.ExpectSafe},
		Clocks:   spec.Clocks{Spread: spec.Whole / 2},
		Knobs:    spec.Knobs{Perturb: true, Set: map[string]spec.Setting{}},
		Sections: []spec.Section{&section{}}, Comment: s.Text,
	}
	if s.base != nil {
		sc = s.base.Clone()
	} else {
		sc.Duration = cmp.Or(spec.Duration(s.Duration), sc.Duration)
		sc.Faults.From, sc.Faults.To = defaultWindow(sc.Duration)
	}
	own := spec.SectionOf[*section](sc)
	own.System, own.system = s.Name, s
	own.Faults.Damage, own.Checks.Failover, own.Checks.Twin = s.Damage, spec.Duration(s.Failover), s.Twin
	sc.Name, sc.Doc = s.Name, s.Doc
	sc.Checks.Liveness = spec.Duration(cmp.Or(s.Recovery, 5*time.Second))
	sc.Clocks.MaxOffset = spec.Duration(cmp.Or(s.MaxOffset, 250*time.Millisecond))
	if len(s.Regions) == 0 || !slices.Equal(s.Regions, regionsOf(sc)) {
		sc.Topology.Regions = specRegions(s.Regions)
	}
	s.applyFaults(&sc.Faults)
	if s.Duration > 0 && spec.Duration(s.Duration) != sc.Duration {
		sc.SetDuration(s.Duration)
	}
	if s.base == nil || !slices.Equal(sc.Faults.Plan, spec.PlanLines(s.base.Plan())) { // a file has set its own window
		sc.CoverPlan()
	}
	if s.Strength != 0 && s.Strength != sc.Faults.Strength {
		sc.Warn("Strength = %d is outside of 1 to 5, so %d is used", s.Strength, sc.Faults.Strength)
	}
	return sc
}

func (s *System) applyFaults(f *spec.Faults) {
	families := s.Faults
	if families == nil {
		families = []nemesis.Family{nemesis.Process, nemesis.Power, nemesis.Network, nemesis.Clock, nemesis.Disk, nemesis.Clients}
		if len(s.Operator.declarations()) > 0 {
			families = append(families, nemesis.Operations)
		}
	}
	f.Families, f.Plan = []string{}, []string{}
	for _, family := range families {
		f.Families = append(f.Families, family.String())
	}
	if s.Plan != nil {
		f.Plan = spec.PlanLines(s.Plan)
	}
	f.Strength, f.MaxDown = min(max(cmp.Or(s.Strength, 3), 1), 5), max(s.MaxDown, 0)
}

// SetScenario makes a valid scenario the system's own. It must derive from the result of Scenario,
// for example by spec.Parse. SetScenario sets the fields of System that the scenario has too, and
// keeps the rest, such as [network] and [clocks]. Later changes to these fields still apply.
func (s *System) SetScenario(sc *spec.Scenario) {
	s.base, s.Name, s.Doc, s.Regions = sc.Clone(), sc.Name, sc.Doc, regionsOf(sc)
	s.Duration, s.Recovery, s.MaxOffset = time.Duration(sc.Duration), time.Duration(sc.Checks.Liveness), time.Duration(sc.Clocks.MaxOffset)
	s.Faults, s.Strength, s.MaxDown, s.Plan = sc.Faults.ParsedFamilies(), sc.Faults.Strength, sc.Faults.MaxDown, sc.Plan()
	own := spec.SectionOf[*section](sc)
	s.Damage, s.Failover, s.Twin = own.Faults.Damage, time.Duration(own.Checks.Failover), own.Checks.Twin
}

func regionsOf(sc *spec.Scenario) []Region {
	var regions []Region
	for _, r := range sc.Topology.Regions {
		regions = append(regions, Region{Name: r.Name, Zones: len(r.Zones), Nodes: r.Nodes, Clients: r.Clients, Spares: r.Spares})
	}
	return regions
}

// specRegions names the zones a to z, and then z27, z28 and so on.
func specRegions(regions []Region) []spec.Region {
	if len(regions) == 0 {
		regions = []Region{{Zones: 3, Nodes: 1, Clients: 4}}
	}
	var out []spec.Region
	for _, r := range regions {
		region := spec.Region{Name: cmp.Or(r.Name, "local"), Nodes: r.Nodes, Clients: r.Clients, Spares: r.Spares}
		for i := range max(1, r.Zones) {
			zone := string(rune('a' + i))
			if i >= 26 {
				zone = fmt.Sprint("z", i+1)
			}
			region.Zones = append(region.Zones, zone)
		}
		out = append(out, region)
	}
	return out
}
