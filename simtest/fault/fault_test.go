package fault

import (
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"pgregory.net/rapid"

	"simulacrum/internal/host/soak"
	"simulacrum/nemesis"
	"simulacrum/nemesis/faultspec"
)

// layoutOf returns a layout with one node in each zone, and three replicas.
func layoutOf(regions, zones int) Layout {
	var topology nemesis.Topology
	for i := range regions * zones {
		topology.Nodes = append(topology.Nodes, nemesis.Place{Name: fmt.Sprint("n", i+1), Region: fmt.Sprint("region", i/zones), Zone: fmt.Sprint("zone", i%zones)})
	}
	const window = 2 * time.Minute
	return Layout{Window: window, Model: nemesis.Model{Topology: topology, Groups: nemesis.Spread(topology, 3, nil), MaxOffset: 500 * time.Millisecond, End: window}}
}

// The oracle is the nemesis, which computes availability independently.
func TestSequencesAreSurvivable(t *testing.T) {
	soak.Slow(t)
	rapid.Check(t, func(t *rapid.T) {
		l := layoutOf(rapid.IntRange(1, 3).Draw(t, "regions"), rapid.IntRange(1, 3).Draw(t, "zones"))
		var plan nemesis.Plan
		for _, f := range Sequences(l).Draw(t, "faults") {
			if err := l.Check(f); err != nil {
				t.Fatal(err)
			}
			parsed, err := nemesis.Parse(fmt.Sprintf("at T+%v %s", f.After, f.Text()))
			if err != nil {
				t.Fatal(err)
			}
			plan.Faults = append(plan.Faults, parsed)
		}
		budget := plan.Budget(l.Model)
		for _, span := range budget.Spans {
			if !span.Available || !budget.ClocksWithin {
				t.Fatal(budget)
			}
		}
	})
}

func TestGeneratorsReachAllKindsAndTargets(t *testing.T) {
	oneRegion := layoutOf(1, 3)
	oneRegion.SQL = true
	for _, c := range []struct {
		generator      *rapid.Generator[Fault]
		kinds, targets int
	}{
		{Survivable(layoutOf(3, 1)), 5, 9},
		{Survivable(oneRegion), 12, 8}, // the clocks of a whole region may shift, and commits have no target
		{Survivable(oneRegion, Crash), 1, 6},
		{Any(oneRegion, Crash), 1, 7},
	} {
		kinds, targets := map[Kind]bool{}, map[Target]bool{}
		for seed := range 1000 {
			f := c.generator.Example(seed)
			kinds[f.Kind], targets[f.Target] = true, true
		}
		if len(kinds) != c.kinds || len(targets) != c.targets {
			t.Errorf("got %v and %v, want %d kinds and %d targets", kinds, targets, c.kinds, c.targets)
		}
	}
}

func TestSurvivableCountsEarlierFaults(t *testing.T) {
	l := layoutOf(3, 1)
	l.Earlier = []Fault{{Kind: Crash, Target: Node("n1"), After: -time.Second, For: 11 * time.Second}}
	rapid.Check(t, func(t *rapid.T) {
		if f := Survivable(l).Draw(t, "any kind"); f.Kind != ClockOffset && f.After < 10*time.Second {
			t.Fatal("only a clock offset can start now")
		}
		if f := Survivable(l, Pause).Draw(t, "pause"); f.After < 10*time.Second {
			t.Fatal("want a start after the crash")
		}
	})
}

func TestNamedKindMustBePossible(t *testing.T) {
	defer func() {
		if message := fmt.Sprint(recover()); !strings.Contains(message, "no [Crash] can be drawn") {
			t.Errorf("got the panic %s", message)
		}
	}()
	Survivable(layoutOf(1, 1), ClockOffset, Crash)
}

func TestCheck(t *testing.T) {
	for want, f := range map[string]Fault{
		"unknown kind":          {},
		"needs a Target":        {Kind: Crash},
		"unknown target":        {Kind: Crash, Target: Zone("region0", "")},
		"durations from 0":      {Kind: Crash, Target: Node("n1"), For: -1},
		"change At":             {Kind: AmbiguousCommit, At: AtStatement},
		"set At":                {Kind: DropIdle, Nth: 2},
		"set For":               {Kind: Delay},
		"remove For":            {Kind: DropIdle, For: 1},
		"from 1 up":             {Kind: LostResponse, Nth: -1},
		"missing closing":       {Kind: LostResponse, Matching: "("},
		"without At":            {Kind: Crash, Target: Node("n1"), At: AtStatement},
		"set By":                {Kind: ClockOffset, Target: Node("n1")},
		"remove Target":         {Kind: LostCommitResponse, Target: Node("n1")},
		"only the SQL database": {Kind: LostCommitResponse},
		"no machine is outside": {Kind: Partition, Target: Region("region0")},
		`fault.Fault{Kind: fault.Pause, Target: fault.Node("n1"), After: 3600 * time.Second} cannot happen: all faults heal`: {Kind: Pause, Target: Node("n1"), After: time.Hour},
	} {
		if err := layoutOf(1, 3).Check(f); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("got %v, want %s", err, want)
		}
	}
}

func TestKindsKeepTheirSharesDuringAFault(t *testing.T) {
	idle := Layout{Model: layoutOf(3, 1).Model, SQL: true, Longest: time.Hour, Places: []Place{{Point: AfterCommit, Name: "INSERT t"}}}
	busy, readOnly := idle, idle
	busy.Earlier = []Fault{{Kind: Crash, Target: Node("n1"), For: time.Second, At: AtStatement}}
	readOnly.ReadOnly = true
	whileIdle, whileBusy, whileReadOnly := Survivable(idle), Survivable(busy), Survivable(readOnly)
	var long, named bool
	for seed := range 500 {
		f := whileBusy.Example(seed)
		if want := whileIdle.Example(seed).Kind; f.Kind != want || f.Kind == Crash && !f.Queued {
			t.Fatalf("got %#v, want a %s that respects the earlier fault", f, want)
		}
		// A recording has only the text.
		if parsed, err := faultspec.Parse(f.Text()); err != nil || parsed.String() != f.Text() || busy.Check(f) != nil {
			t.Fatalf("%#v parses back as %q, %v", f, parsed, err)
		}
		if f := whileReadOnly.Example(seed); f.point().AtCommit() {
			t.Fatalf("%#v was drawn for a read-only test", f)
		}
		long, named = long || f.For == time.Hour, named || f.Of != ""
	}
	if !long || !named {
		t.Errorf("drew the longest duration: %t; a name: %t", long, named)
	}
}

// Shrinking removes steps, and with them the places that only those steps reach.
func TestFaultKeepsItsPlaceWithoutTheOthers(t *testing.T) {
	all := Layout{Model: layoutOf(3, 1).Model, SQL: true}
	for _, name := range []string{"INSERT orders", "UPDATE accounts", "DELETE carts", "INSERT payments"} {
		all.Places = append(all.Places, Place{Point: AfterCommit, Name: name})
	}
	chosen := map[string]bool{}
	for seed := range 200 {
		want := Survivable(all, LostCommitResponse).Example(seed)
		chosen[want.Of] = true
		for i, removed := range all.Places {
			fewer := all
			fewer.Places = slices.Delete(slices.Clone(all.Places), i, i+1)
			if got := Survivable(fewer, LostCommitResponse).Example(seed); removed.Name != want.Of && got != want {
				t.Fatalf("without %q, got %#v, want %#v", removed.Name, got, want)
			}
		}
	}
	for _, p := range all.Places {
		if !chosen[p.Name] {
			t.Errorf("no fault was aimed at %q", p.Name)
		}
	}
}

func TestLateResponsesCoverAllDurations(t *testing.T) {
	l := Layout{Model: layoutOf(3, 1).Model, SQL: true, Longest: time.Hour}
	delays := Survivable(l, Delay)
	total, counts := 0, map[time.Duration]int{}
	for seed := range 3000 {
		if f := delays.Example(seed); f.point() == BeforeResponse {
			total++
			counts[f.For]++
		}
	}
	for _, d := range l.durations() {
		if equalShare := total / len(counts); counts[d] < equalShare/2 {
			t.Fatalf("only %d of %d delays last %v", counts[d], total, d)
		}
	}
}

func TestReleasedTexts(t *testing.T) {
	for want, f := range map[string]Fault{
		`cut after commit 1 matching "."`:     {Kind: LostCommitResponse},
		"partition isolate zone:r/a for 1m0s": {Kind: Partition, Target: Zone("r", "a"), For: time.Minute},
		"clock-offset n1 for 1s by=30ms":      {Kind: ClockOffset, Target: Node("n1"), For: time.Second, By: 30 * time.Millisecond},
		"power-loss region:r":                 {Kind: PowerLoss, Target: Region("r")},
	} {
		if got := f.Text(); got != want {
			t.Errorf("got %q, want %q", got, want)
		}
	}
}
