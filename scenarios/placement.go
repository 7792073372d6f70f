package scenarios

import (
	"fmt"
	"slices"
	"strings"

	"github.com/BurntSushi/toml"

	"simulacrum/cluster"
	"simulacrum/db/placement"
	"simulacrum/nemesis"
)

// wanted is what the scenario wants of ranges, and of some of them instead. It has been validated.
func (s *Scenario) wanted() (placement.Config, []part) {
	c, _, err := s.parsePlacement()
	if err == nil {
		var parts []part
		if parts, _, err = s.parseParts(c); err == nil {
			return c, parts
		}
	}
	panic("scenarios: a placement that was validated does not parse: " + err.Error())
}

// parsePlacement reads what the topology wants of ranges, or says which key is wrong.
func (s *Scenario) parsePlacement() (placement.Config, toml.Key, error) {
	t, c := s.Topology, placement.DefaultConfig()
	if t.Survive != "" || t.Home != "" {
		return s.parseGoal(c)
	}
	c.Replicas = t.Replicas
	for _, text := range t.Constraints {
		j, err := s.parseConjunction(text)
		if err != nil {
			return c, toml.Key{"topology", "constraints"}, err
		}
		c.Constraints = append(c.Constraints, j)
	}
	for _, text := range t.LeasePreferences {
		j, err := s.parseConjunction(text)
		if err == nil && j.Replicas > 0 {
			err = fmt.Errorf("%q: a range has one lease: omit the number", text)
		}
		if err != nil {
			return c, toml.Key{"topology", "lease-preferences"}, err
		}
		c.LeasePreferences = append(c.LeasePreferences, j.Constraints)
	}
	key := toml.Key{"topology", "replicas"}
	if len(c.Constraints) > 0 {
		key[1] = "constraints"
	}
	return c, key, c.Validate()
}

// parseGoal reads a survival goal.
func (s *Scenario) parseGoal(c placement.Config) (placement.Config, toml.Key, error) {
	t := s.Topology
	goal := placement.SurviveZone
	switch {
	case len(t.Constraints)+len(t.LeasePreferences) > 0:
		return c, toml.Key{"topology", "survive"}, fmt.Errorf("survive and home replace constraints and lease-preferences: use one pair or the other")
	case t.Survive == placement.SurviveRegion.String():
		goal = placement.SurviveRegion
	case t.Survive != placement.SurviveZone.String():
		return c, toml.Key{"topology", "survive"}, fmt.Errorf("survive = %q: use zone or region, the failure to survive", t.Survive)
	}
	m := placement.MultiRegion{Home: t.Home, Goal: goal}
	for _, r := range t.Regions {
		if r.Nodes > 0 {
			m.Regions = append(m.Regions, r.Name)
		}
	}
	if !slices.Contains(m.Regions, t.Home) {
		return c, toml.Key{"topology", "home"}, fmt.Errorf("home = %q: use one of the regions %s", t.Home, strings.Join(m.Regions, ", "))
	}
	c, err := m.Config(c)
	return c, toml.Key{"topology", "survive"}, err
}

// parseConjunction reads region=us-east,zone=us-east-a: 2. A plus before a place may be left
// out, and so may the number.
func (s *Scenario) parseConjunction(text string) (placement.Conjunction, error) {
	what, count, counted := strings.Cut(text, ":")
	parts := strings.Split(what, ",")
	for i, p := range parts {
		if p = strings.TrimSpace(p); !strings.HasPrefix(p, "-") && !strings.HasPrefix(p, "+") {
			p = "+" + p
		}
		parts[i] = p
	}
	list := "[" + strings.Join(parts, ",") + "]"
	if counted {
		list = fmt.Sprintf("{%s: %s}", strings.Join(parts, ","), strings.TrimSpace(count))
	}
	all, err := placement.ParseConstraints(list)
	if err != nil || len(all) != 1 {
		return placement.Conjunction{}, fmt.Errorf("%q is not a constraint: use region=us-east, or with a number region=us-east: 2 (%w)", text, err)
	}
	return all[0], s.knows(text, all[0].Constraints)
}

// knows finds what constraints say of places that are none.
func (s *Scenario) knows(text string, constraints []placement.Constraint) error {
	known := map[string][]string{}
	for _, p := range s.places().All() {
		for _, tier := range cluster.Locality(p) {
			if !slices.Contains(known[tier.Name], tier.Value) {
				known[tier.Name] = append(known[tier.Name], tier.Value)
			}
		}
	}
	for _, c := range constraints {
		switch values := known[c.Key]; {
		case values == nil && c.Key == placement.RackKey:
			return fmt.Errorf("%q: no region has racks: set racks = 2 in its block, or region= or zone= here", text)
		case values == nil:
			return fmt.Errorf("%q: nodes have no %q: use region= or zone=", text, c.Key)
		case !slices.Contains(values, c.Value):
			return fmt.Errorf("%q: no node is in %s %s: there are %s", text, c.Key, c.Value, strings.Join(values, ", "))
		}
	}
	return nil
}

func (s *Scenario) validatePlacement() (toml.Key, error) {
	c, key, err := s.parsePlacement()
	if err != nil {
		return key, err
	}
	t, nodes := s.Topology, len(s.places().Nodes)
	switch {
	case c.Replicas > nodes:
		return toml.Key{"topology", "survive"}, fmt.Errorf("survive = %q with home %s needs %d replicas, and there are %d nodes: add nodes", t.Survive, t.Home, c.Replicas, nodes)
	case c.Replicas != t.Replicas:
		return toml.Key{"topology", "replicas"}, fmt.Errorf("replicas = %d: survive = %q with home %s needs %d: set that, or omit replicas", t.Replicas, t.Survive, t.Home, c.Replicas)
	}
	if err := s.possible(&c); err != nil {
		return key, err
	}
	_, key, err = s.parseParts(c)
	return key, err
}

// possible reports whether there are nodes for what is wanted.
func (s *Scenario) possible(c *placement.Config) error {
	against := s.against(c)
	if against == nil {
		return nil
	}
	best := nemesis.Spread(s.places(), c.NumVoters(), against)[0]
	var set []nemesis.Place
	for _, p := range s.places().Nodes {
		if slices.Contains(best, p.Name) {
			set = append(set, p)
		}
	}
	if against(set) > 0 {
		return fmt.Errorf("no set of %d nodes satisfies the constraints: add nodes, or relax the constraints", c.NumVoters())
	}
	return nil
}

// against counts what a set of voters violates; nil if nothing can be violated.
func (s *Scenario) against(c *placement.Config) func(set []nemesis.Place) int {
	all := slices.Clone(c.VoterConstraints)
	for _, j := range c.Constraints {
		if j.Replicas == 0 || c.NumNonVoters() == 0 { // else others than voters may satisfy it
			all = append(all, j)
		}
	}
	if len(all) == 0 {
		return nil
	}
	return func(set []nemesis.Place) int { return cluster.Violated(all, set) }
}
