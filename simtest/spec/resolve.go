package spec

import (
	"fmt"
	"hash/fnv"
	"math/rand/v2"
	"slices"
	"time"

	"simulacrum/nemesis"
	"simulacrum/sim"
	"simulacrum/sim/env"
	"simulacrum/sim/network"
)

// Resolved is a scenario with everything drawn that is not drawn by the simulation itself.
type Resolved struct {
	Scenario *Scenario
	Seed     uint64
	// Namespace is the prefix of the names of the seed's random streams. Each kind of system has its
	// own, and changing it changes every run.
	Namespace string
	// salt separates the knobs, clocks and faults that scenarios with [vary] draw for the same seed.
	// Without it, a sweep of all scenarios would try only one combination per seed.
	salt string
	// extendsWindow is Variation.Window, which Scenario no longer has.
	extendsWindow bool

	Topology  nemesis.Topology
	MaxOffset time.Duration
	Offsets   []time.Duration // of the nodes' clocks, in the order of Topology.All
	Knobs     []KnobValue     // those that are set or differ from their defaults, sorted by name
	Decode    bool            // messages are delivered as decoded copies
	Plan      *nemesis.Plan
	Shape     nemesis.PlanShape // of its drawn faults
	Choices   []Choice          // of [vary.choices]

	Duration time.Duration // clients work this long
	Healed   time.Duration // all faults heal at this time
	Settle   time.Duration // the final operations may take this long
	Liveness time.Duration // requests must succeed this long after Healed
}

// KnobValue is a knob that was set or drawn.
type KnobValue struct {
	Name  string
	Value Setting
}

// NameError reports an unknown or invalid knob or probe in a scenario.
type NameError struct{ Name, What string }

// Error implements error.
func (e *NameError) Error() string { return fmt.Sprintf("%q: %s", e.Name, e.What) }

// Resolve returns the run of a valid scenario, with [vary] and the mode of its disks drawn into
// Resolved.Scenario. A system completes it by calling DrawKnobs, DrawOffsets and DrawPlan in this
// order, and may widen the time bounds in between.
func (s *Scenario) Resolve(seed uint64, namespace string) *Resolved {
	salt, extendsWindow := "", s.Vary.Window
	if s.Vary != (Variation{Window: extendsWindow}) {
		salt = s.Name + "/"
	}
	s, choices := s.varied(stream(seed, namespace, salt+"vary"), drawShapeLot(seed, namespace, salt) >= firstDenseLot)
	r := &Resolved{
		Scenario: s, Seed: seed, Namespace: namespace, salt: salt, extendsWindow: extendsWindow, Topology: s.Places(), Plan: s.Plan(), Choices: choices,
		MaxOffset: time.Duration(s.Clocks.MaxOffset), Offsets: s.offsets(), Decode: s.Network.Decode,
		Duration: time.Duration(s.Duration), Healed: time.Duration(s.Faults.To),
		Settle: time.Duration(s.Settle), Liveness: time.Duration(s.Checks.Liveness),
	}
	if s.Disk.Names == NamesDrawn {
		s.Disk.Names = []string{NamesStrict, NamesOrdered}[r.Stream("disk names").IntN(2)]
	}
	return r
}

func (s *Scenario) offsets() (all []time.Duration) {
	for _, d := range s.Clocks.Offsets {
		all = append(all, time.Duration(d))
	}
	return all
}

// Stream returns a named random stream of the seed. Streams are independent, so a draw added to one
// does not shift another.
func (r *Resolved) Stream(name string) *rand.Rand { return stream(r.Seed, r.Namespace, name) }

func stream(seed uint64, namespace, name string) *rand.Rand {
	h := fnv.New64a()
	h.Write([]byte(namespace + "/" + name))
	return rand.New(rand.NewPCG(seed, h.Sum64()))
}

// CheckProbes returns a *NameError if the plan waits for a probe that is not known.
func (r *Resolved) CheckProbes(known []env.Probe) error {
	if name, what := r.Plan.CheckProbes(known); name != "" {
		return &NameError{name, "unknown " + what + ": -list shows all probes"}
	}
	return nil
}

// Model returns the part of the nemesis's model that the common sections determine. A system adds
// which nodes form a quorum and how long recovery takes. base is its own network configuration.
func (s *Scenario) Model(base network.Config) nemesis.Model {
	distances := s.distances(base)
	return nemesis.Model{
		Topology: s.Places(), MaxOffset: time.Duration(s.Clocks.MaxOffset), Offsets: s.offsets(), End: time.Duration(s.Faults.To),
		RoundTrip: func(a, b string) time.Duration {
			_, longest, _ := distances.RoundTrip(network.Location{Region: a}, network.Location{Region: b})
			return longest
		},
	}
}

// DrawPlan adds the faults that the seed draws to the scenario's own. The system supplies Model,
// Lease, Election, Failover, Probes and RaceEvents of the bounds, and [faults] the rest. Races are drawn last,
// outside of the budget for availability. The plan is sorted, as it is when a stored scenario is read.
func (r *Resolved) DrawPlan(b nemesis.Bounds) {
	r.drawShapedPlan(r.CompleteBounds(b))
	if f := r.Scenario.Faults; f.Races > 0 && len(b.RaceEvents) > 0 {
		b.From, b.To = time.Duration(f.From), time.Duration(f.To)
		draw := nemesis.DrawRaces
		if f.Storm {
			draw = nemesis.DrawStorm
		}
		r.Plan.Faults = append(r.Plan.Faults, draw(r.Stream(r.salt+"races"), f.Races, b)...)
		r.Plan.Sort()
	}
}

// CompleteBounds adds the keys of [faults] to the system's part of the bounds.
func (r *Resolved) CompleteBounds(b nemesis.Bounds) nemesis.Bounds {
	f := r.Scenario.Faults
	b.From, b.To, b.Given = time.Duration(f.From), time.Duration(f.To), r.Plan
	b.Strength, b.MaxDown, b.MaxActive = f.Strength, f.MaxDown, f.MaxActive
	b.MinAvailable, b.BeyondMaxOffset = int64(f.MinAvailable), f.Beyond
	if f.Expect == ExpectAvailable {
		b.MinAvailable = int64(Whole)
	}
	if f.Expect == ExpectAvailable || !f.Probes {
		b.Probes, b.Hooks = nil, false // their faults come at unknown times, and can take any quorum away
	}
	b.StrictFrom = f.StrictFrom
	b.Families = f.ParsedFamilies()
	b.Kinds, _ = f.parsedKinds()
	b.Always = slices.DeleteFunc(f.ParsedFamilies(), func(family nemesis.Family) bool { return !slices.Contains(f.Always, family.String()) })
	return b
}

// ParsedFamilies returns the families of a valid scenario.
func (f *Faults) ParsedFamilies() []nemesis.Family {
	families := []nemesis.Family{}
	for _, name := range f.Families {
		if family, err := nemesis.ParseFamily(name); err == nil {
			families = append(families, family)
		}
	}
	return families
}

// parsedKinds returns the kinds that may be drawn, or nil for all.
func (f *Faults) parsedKinds() (kinds []nemesis.Kind, err error) {
	for _, name := range f.Kinds {
		all := nemesis.AllKinds()
		i := slices.IndexFunc(all, func(k nemesis.Kind) bool { return k.String() == name })
		if i < 0 {
			return nil, fmt.Errorf("unknown kind of fault %q: use the first word of a fault that -list shows, such as pause", name)
		}
		k := all[i]
		if !slices.ContainsFunc(f.ParsedFamilies(), k.DrawnIn) {
			return nil, fmt.Errorf("%s would never be drawn: add %q to families", name, k.Family())
		}
		kinds = append(kinds, k)
	}
	return kinds, nil
}

// SimConfig returns the configuration of the run's simulation. Half of the seeds let other tasks
// run at yield seams, with a probability of 8 to 256 in 1,024.
func (r *Resolved) SimConfig() sim.Config {
	cfg := sim.Config{Seed: r.Seed, Knobs: map[string]int64{}, Forks: r.Scenario.Faults.simForks()}
	for _, k := range r.Knobs {
		cfg.Knobs[k.Name] = k.Value.N
	}
	if rng := r.Stream("seams"); rng.IntN(2) != 0 {
		cfg.Seams = map[string]int{"*": 8 << rng.IntN(6)}
	}
	return cfg
}

// Pin returns a scenario that resolves to this run without drawing anything, and has no origin. base is
// the system's own network configuration.
func (r *Resolved) Pin(base network.Config) *Scenario {
	s := r.Scenario.Clone()
	s.Seed, s.Origin = r.Seed, nil
	s.bindOriginal(r.Plan)
	s.Faults.Families, s.Faults.Kinds, s.Faults.Always, s.Faults.Races, s.Faults.Plan = []string{}, nil, nil, 0, PlanLines(r.Plan)
	s.Faults.Storm, s.Faults.Shape, s.Faults.MarksDrawn = false, "", true
	s.Clocks.Offsets = nil
	for _, d := range r.Offsets {
		s.Clocks.Offsets = append(s.Clocks.Offsets, Duration(d))
	}
	s.Network, s.Knobs = r.Scenario.pinnedNetwork(base), Knobs{Set: map[string]Setting{}}
	for _, k := range r.Knobs {
		s.Knobs.Set[k.Name] = k.Value
	}
	return s
}
