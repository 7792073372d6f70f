package spec

import (
	"maps"
	"slices"
	"testing"
	"time"

	"simulacrum/nemesis"
	"simulacrum/sim/env"
	"simulacrum/sim/network"
)

func variedScenario() *Scenario {
	s := &Scenario{
		Name: "varied", Duration: Duration(time.Minute), Settle: Duration(time.Minute), Checks: Checks{Liveness: Duration(time.Second)},
		Clocks: Clocks{MaxOffset: Duration(time.Second)}, Faults: Faults{Strength: 1, To: Duration(time.Minute), Expect: ExpectSafe},
		Vary:    Variation{MinNodes: 3, MinClients: 2, Distances: true},
		Network: Network{RoundTrips: map[string]Duration{"west | east": Duration(time.Second)}},
	}
	for _, name := range []string{"east", "west", "north"} {
		s.Topology.Regions = append(s.Topology.Regions, Region{Name: name, Zones: []string{"a", "b"}, Nodes: 2, Clients: 5})
	}
	return s
}

func TestVariationDrawsMostlySmallClusters(t *testing.T) {
	s := variedScenario()
	written, sizes := s.String(), map[int]int{}
	for seed := range uint64(400) {
		r := s.Resolve(seed, "test")
		drawn, nodes := r.Scenario, len(r.Topology.Nodes)
		sizes[nodes]++
		if _, err := drawn.Validate(); err != nil || drawn.Vary != (Variation{}) {
			t.Fatalf("seed %d: %v\n%s", seed, err, drawn)
		}
		if slices.ContainsFunc(drawn.Topology.Regions, func(r Region) bool { return r.nodes() == 0 || r.Clients == 0 }) {
			t.Fatalf("seed %d has an empty region:\n%s", seed, drawn)
		}
		if nodes == 12 {
			if drawn.String() != s.AsWritten().String() {
				t.Fatalf("seed %d has all nodes, but other keys were drawn:\n%s", seed, drawn)
			}
			continue
		}
		trips := drawn.Network.RoundTrips
		if len(trips) != 3 || trips["west | east"] != Duration(time.Second) || trips["east|north"] > Duration(farRegions.max) || len(r.Topology.Clients) > 2+maxExtraClients {
			t.Fatalf("seed %d:\n%s", seed, drawn)
		}
	}
	if got := slices.Sorted(maps.Keys(sizes)); !slices.Equal(got, []int{3, 4, 5, 6, 12}) || sizes[3] < 150 || sizes[12] < 8 || sizes[12] > 25 {
		t.Errorf("runs by number of nodes: %v", sizes)
	}
	if s.String() != written {
		t.Errorf("Resolve changed its scenario:\n%s", s)
	}
}

func TestSomeSmallClustersAreFarApart(t *testing.T) {
	s, far := variedScenario(), 0
	for seed := range uint64(200) {
		if (s.Resolve(seed, "test").Scenario.Network.RoundTrips)["east|north"] > Duration(nearRegions.max) {
			far++
		}
	}
	if far < 10 || far > 40 {
		t.Errorf("%d of 200 seeds drew far regions, want about 24", far)
	}
}

func TestDrawnRegionsAreNoFurtherThanWrittenOnes(t *testing.T) {
	s := variedScenario()
	s.Network = Network{Regions: Duration(30 * time.Millisecond)}
	longest := func(s *Scenario) (d time.Duration) {
		for _, trip := range s.RoundTrips(network.Config{}) {
			d = max(d, trip.Min)
		}
		return d
	}
	for seed := range uint64(100) {
		if got := longest(s.Resolve(seed, "test").Scenario); got > longest(s)*11/10 {
			t.Fatalf("seed %d has regions that are %v apart", seed, got)
		}
	}
}

// Dense seeds take the place of storms, and leave the seeds that judge failovers as they are.
func TestDenseSeedsAreStorms(t *testing.T) {
	s := variedScenario()
	s.Vary.Dense, s.Vary.Window, s.Faults.Families = true, true, []string{"process"}
	dense := 0
	for seed := range uint64(200) {
		r := s.Resolve(seed, "test")
		if r.Scenario.Faults.Strength != maxStrength {
			continue
		}
		dense++
		shape := r.drawShape(r.CompleteBounds(nemesis.Bounds{Failover: time.Second}))
		trip := (r.Scenario.Network.RoundTrips)["east|north"]
		if shape != nemesis.Storm || len(r.Topology.Nodes) != 3 || trip > Duration(nearRegions.max) {
			t.Fatalf("seed %d has the shape %s:\n%s", seed, shape, r.Scenario)
		}
	}
	if dense < 50 || dense > 90 {
		t.Errorf("%d of 200 seeds are dense, want about a third", dense)
	}
}

func TestOpenWindowAt(t *testing.T) {
	for _, c := range []struct {
		plan     []string
		from, to time.Duration
	}{
		{nil, 2 * time.Second, 22 * time.Second},
		{nil, 15 * time.Second, 35 * time.Second},
		{[]string{"at T+29s crash n1"}, 2 * time.Second, 30 * time.Second},
		{[]string{"at T+29s crash n1"}, 15 * time.Second, 35 * time.Second},
	} {
		s := variedScenario()
		s.Faults.From, s.Faults.To, s.Faults.Plan = Duration(10*time.Second), Duration(30*time.Second), c.plan
		s.OpenWindowAt(c.from)
		if f := s.Faults; f.From != Duration(c.from) || f.To != Duration(c.to) || s.Duration != f.To+Duration(30*time.Second) {
			t.Errorf("plan %q, opened at %v: the window is %s to %s of %s", c.plan, c.from, f.From, f.To, s.Duration)
		}
	}
}

func TestVariationKeepsWhatThePlanNames(t *testing.T) {
	s := variedScenario()
	s.Faults.Plan = []string{"at T+1s crash n12,c15 for 1s"}
	if _, err := s.Validate(); err != nil {
		t.Fatal(err)
	}
	for seed := range uint64(20) {
		if got := s.Resolve(seed, "test").Topology; len(got.Nodes) != 12 || len(got.Clients) != 15 {
			t.Fatalf("seed %d has %d nodes and %d clients", seed, len(got.Nodes), len(got.Clients))
		}
	}
}

func TestKeepRegionsDropsTheirRoundTrips(t *testing.T) {
	s := variedScenario()
	s.KeepRegions(1)
	if _, err := s.Validate(); err != nil {
		t.Error(err)
	}
}

func TestVariedScenariosDrawIndependently(t *testing.T) {
	knob := &env.Knob{Name: "k", Default: 500, Min: 1, Max: 1000}
	differing := func(a *Scenario) (n int) {
		b := a.Clone()
		a.Knobs.Perturb, b.Knobs.Perturb, b.Name = true, true, "other"
		for seed := range uint64(20) {
			x, y := a.Resolve(seed, "test"), b.Resolve(seed, "test")
			if x.DrawKnobs([]*env.Knob{knob}, DrawKnob) != nil || y.DrawKnobs([]*env.Knob{knob}, DrawKnob) != nil {
				t.Fatal("a valid knob was refused")
			}
			if !slices.Equal(x.Knobs, y.Knobs) {
				n++
			}
		}
		return n
	}
	// simulate compare relies on equal draws for scenarios as they are written.
	if varied, written := differing(variedScenario()), differing(variedScenario().AsWritten()); varied < 10 || written > 0 {
		t.Errorf("of 20 seeds, %d draw another knob under another name with [vary], and %d without", varied, written)
	}
}
