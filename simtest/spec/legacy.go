package spec

import (
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/BurntSushi/toml"

	"simulacrum/nemesis"
)

// legacyRun is the format in which earlier releases recorded the runs of simtest systems and of
// guest programs. It is read, never written.
type legacyRun struct {
	Seed     uint64           `toml:"seed"`
	Duration Duration         `toml:"duration"`
	Clients  int              `toml:"clients"` // only the first so many clients exist
	Faults   []string         `toml:"faults"`
	Knobs    map[string]int64 `toml:"knobs"`
	Topology Topology         `toml:"topology"`
	Sizes    []struct {
		Nodes   int `toml:"nodes"`
		Clients int `toml:"clients"`
	} `toml:"regions"` // override the sizes of the regions
}

// decodeLegacy reads a legacyRun into the scenario that gives the same run.
func (s *Scenario) decodeLegacy(text string, lines *outline, defaultRegions []Region) error {
	old := legacyRun{Duration: s.Duration}
	if err := newDocument(&old, s.Sections).decode(text, lines); err != nil {
		return err
	}
	at := func(key string, err error) error { return &Error{Line: lines.line(toml.Key{key}), Err: err} }
	s.Seed, s.Duration, s.Topology = old.Seed, old.Duration, old.Topology
	s.completeRegions(defaultRegions)
	regions := s.Topology.Regions
	if len(old.Sizes) > 0 && len(old.Sizes) != len(regions) {
		return at("regions", fmt.Errorf("the file has %d regions, but the system has %d", len(old.Sizes), len(regions)))
	}
	for i, size := range old.Sizes {
		regions[i].Nodes, regions[i].Clients = size.Nodes, size.Clients
	}
	for i := range regions {
		regions[i].Clients = min(regions[i].Clients, old.Clients)
		old.Clients -= regions[i].Clients
	}
	s.Knobs = Knobs{Set: map[string]Setting{}}
	for _, name := range slices.Sorted(maps.Keys(old.Knobs)) {
		s.Knobs.Set[name] = Setting{N: old.Knobs[name]}
	}
	for _, section := range s.Sections {
		section.Complete(s, lines.has)
	}
	plan, err := nemesis.ParsePlan(strings.Join(old.Faults, "\n"))
	if err != nil {
		return at("faults", err)
	}
	// The old format kept faults that lay after the window, where they never began.
	plan.Faults = slices.DeleteFunc(plan.Faults, s.startsLate)
	s.Faults.Families, s.Faults.Kinds, s.Faults.Plan = []string{}, nil, markDrawn(PlanLines(plan))
	return nil
}
