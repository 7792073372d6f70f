package scenarios

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"github.com/BurntSushi/toml"

	"simulacrum/cluster"
	"simulacrum/db/kv"
	"simulacrum/db/placement"
	"simulacrum/simtest/spec"
)

// part is what is wanted of some of the ranges that a scenario lays out.
type part struct {
	first, last kv.RangeID
	config      placement.Config
}

// layout is what is wanted of keys that are cut at these places.
func (s *Scenario) layout(splits [][]byte) placement.Layout {
	var l placement.Layout
	var parts []part
	l.Default, parts = s.wanted()
	for _, p := range parts {
		l.Parts = append(l.Parts, placement.Part{Span: cluster.SpanOf(splits, p.first, p.last), Config: p.config})
	}
	return l
}

// parseParts reads what the topology wants of some ranges, in their order, or says which key is wrong.
// What a placement does not say is as in all.
func (s *Scenario) parseParts(all placement.Config) ([]part, toml.Key, error) {
	var parts []part
	last := s.Topology.Ranges + 1
	for i, p := range s.Topology.Placements {
		which := strings.ReplaceAll(fmt.Sprint(p.Ranges), " ", ", ")
		key := toml.Key{"topology", "placement", spec.Element(i), "ranges"}
		if len(p.Ranges) != 2 || p.Ranges[0] < 1 || p.Ranges[1] < p.Ranges[0] || p.Ranges[1] > last {
			return nil, key, fmt.Errorf("ranges = %s: give the first and the last, such as [2, %d]: r1 holds the index, r2 to r%d the workload's keys", which, last, last)
		}
		next := part{first: kv.RangeID(p.Ranges[0]), last: kv.RangeID(p.Ranges[1])}
		for _, o := range parts {
			if next.first <= o.last && o.first <= next.last {
				return nil, key, fmt.Errorf("ranges = %s: r%d has a placement already: name each range once", which, max(next.first, o.first))
			}
		}
		var err error
		if next.config, err = s.parsePart(p.Config, all); err != nil {
			return nil, toml.Key{"topology", "placement", spec.Element(i), "config"}, fmt.Errorf("the placement of ranges %s: %w", which, err)
		}
		parts = append(parts, next)
	}
	slices.SortFunc(parts, func(a, b part) int { return cmp.Compare(a.first, b.first) })
	return parts, nil, nil
}

func (s *Scenario) parsePart(text string, all placement.Config) (placement.Config, error) {
	c, err := placement.ParseConfig(text, all)
	if err != nil {
		return c, err
	}
	if c.GCTTL != all.GCTTL || c.MinBytes != all.MinBytes || c.MaxBytes != all.MaxBytes {
		return c, fmt.Errorf("%q: times and sizes hold for all ranges: set \"gc.ttl\", \"range.min.bytes\" or \"range.max.bytes\" in [knobs.set]", text)
	}
	if nodes := len(s.places().Nodes); c.Replicas > nodes {
		return c, fmt.Errorf("%q needs %d replicas, and there are %d nodes: add nodes, or use fewer replicas", text, c.Replicas, nodes)
	}
	named := slices.Clone(c.LeasePreferences)
	for _, j := range slices.Concat(c.Constraints, c.VoterConstraints) {
		named = append(named, j.Constraints)
	}
	for _, cs := range named {
		if err := s.knows(text, cs); err != nil {
			return c, err
		}
	}
	return c, s.possible(&c)
}
