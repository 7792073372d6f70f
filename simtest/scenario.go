package simtest

import (
	"bytes"
	"fmt"
	"hash/fnv"
	"math/rand/v2"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"github.com/BurntSushi/toml"

	"simulacrum/nemesis"
	"simulacrum/sim/env"
	"simulacrum/simtest/run"
)

// scenario is one run of a system with every draw made but those of the simulation itself. Each run writes its own as
// scenario.toml, which -scenario takes.
type scenario struct {
	System   string           `toml:"system"`
	Seed     uint64           `toml:"seed"`
	Duration string           `toml:"duration"`
	Clients  int              `toml:"clients"`
	Faults   []string         `toml:"faults"`
	Knobs    map[string]int64 `toml:"knobs,omitempty"`
	Regions  []regionSize     `toml:"regions,omitempty"` // one for each of the system's, if Check drew them

	length time.Duration
	plan   *nemesis.Plan
	text   string // System.Text
}

// regionSize is how many nodes each zone of a region has, and how many clients all of it.
type regionSize struct {
	Nodes   int `toml:"nodes"`
	Clients int `toml:"clients"`
}

// resized is the system with other sizes of its regions; without any, the system itself.
func (s *System) resized(sizes []regionSize) (*System, error) {
	if len(sizes) == 0 {
		return s, nil
	}
	own := *s
	own.Regions = slices.Clone(s.withDefaults().Regions)
	if len(sizes) != len(own.Regions) {
		return nil, fmt.Errorf("%d regions, and %s has %d", len(sizes), s.Name, len(own.Regions))
	}
	for i, size := range sizes {
		r := &own.Regions[i]
		if size.Nodes > r.Nodes || size.Clients > r.Clients {
			return nil, fmt.Errorf("region %s of %s has at most %d nodes a zone and %d clients", r.Name, s.Name, r.Nodes, r.Clients)
		}
		r.Nodes, r.Clients = size.Nodes, size.Clients
	}
	return &own, own.validate()
}

// described are the tables of a scenario that System.Text may hold: what they say is in the System.
var described = []string{"program", "client", "topology", "checks"}

func (s *scenario) String() string {
	s.Duration = s.length.String()
	s.Faults = []string{}
	for _, f := range s.plan.Faults {
		s.Faults = append(s.Faults, f.String())
	}
	var b bytes.Buffer
	enc := toml.NewEncoder(&b)
	enc.Indent = ""
	if err := enc.Encode(s); err != nil {
		panic("simtest: a scenario does not print: " + err.Error()) // strings and integers always do
	}
	text := strings.ReplaceAll(b.String(), `", "at `, "\",\n  \"at ") // a fault a line
	if s.text != "" {
		text += "\n" + s.text
	}
	return text
}

// stream is the named stream of a seed.
func stream(seed uint64, name string) *rand.Rand {
	h := fnv.New64a()
	h.Write([]byte("simtest/" + name))
	return rand.New(rand.NewPCG(seed, h.Sum64()))
}

// healed is when the last fault of a run heals that lasts so long.
func healed(length time.Duration) time.Duration { return length * 3 / 4 }

// draw is the system's run for a seed. length 0 is the system's own duration.
func (s *System) draw(seed uint64, length time.Duration) *scenario {
	d := s.withDefaults()
	if length == 0 {
		length = d.Duration
	}
	topo := d.topology(-1)
	c := &scenario{System: d.Name, Seed: seed, Clients: len(topo.Clients), length: length, text: d.Text, Knobs: map[string]int64{}}
	c.plan = nemesis.Swarm(stream(seed, "faults"), nemesis.Bounds{
		From: length / 10, To: healed(length), Families: d.Faults, Strength: d.Strength, MaxDown: d.MaxDown,
		Lease: 3 * d.Timeout, Election: d.Timeout, Probes: d.Probes, Given: d.Plan, Model: d.model(topo, length),
	})
	rng := stream(seed, "knobs")
	for _, k := range d.Knobs {
		switch rng.IntN(5) { // most runs are those that people have
		case 0:
			c.Knobs[k.Name] = k.Min
		case 1:
			c.Knobs[k.Name] = k.Max
		}
	}
	return c
}

// model is what budgets are reckoned against: all nodes hold what clients ask for.
func (s *System) model(topo nemesis.Topology, length time.Duration) nemesis.Model {
	all := make([]string, len(topo.Nodes))
	for i, n := range topo.Nodes {
		all[i] = n.Name
	}
	return nemesis.Model{Topology: topo, Groups: [][]string{all}, MaxOffset: s.MaxOffset, End: healed(length), Grace: s.Recovery}
}

// isFile reports that what was named is a scenario's file and not a system.
func isFile(name string) bool { return filepath.Ext(name) != "" || strings.ContainsAny(name, `/\`) }

// load reads a scenario's file.
func load(file string) (*scenario, error) {
	text, err := nemesis.ReadText(file)
	if err != nil {
		return nil, &run.UsageError{What: err.Error(), Remedy: "-list names the systems, which need no file"}
	}
	c := &scenario{}
	meta, err := toml.Decode(text, c)
	if err != nil {
		return nil, &run.UsageError{File: file, What: err.Error()}
	}
	for _, extra := range meta.Undecoded() {
		if !slices.Contains(described, extra[0]) {
			return nil, &run.UsageError{File: file, What: fmt.Sprintf("unknown key %s", extra), Remedy: "it takes system, seed, duration, clients, faults, knobs and regions"}
		}
	}
	if c.length, err = time.ParseDuration(c.Duration); err != nil || c.length <= 0 {
		return nil, &run.UsageError{File: file, What: fmt.Sprintf("the duration %q", c.Duration), Remedy: "say a time with its unit, such as 30s"}
	}
	if c.plan, err = nemesis.ParsePlan(strings.Join(c.Faults, "\n")); err != nil {
		return nil, &run.UsageError{File: file, What: err.Error()}
	}
	return c, nil
}

// fits says what a scenario names that its system does not have.
func (c *scenario) fits(s *System) error {
	if _, err := c.plan.Check(s.topology(c.Clients)); err != nil {
		return err
	}
	known := func(name string) *env.Knob {
		for _, k := range s.Knobs {
			if k.Name == name {
				return k
			}
		}
		return nil
	}
	for name := range c.Knobs { //determinism:ok any of those that are wrong will do
		if known(name) == nil {
			return fmt.Errorf("%s has no knob %q", s.Name, name)
		}
	}
	return nil
}
