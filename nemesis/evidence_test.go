package nemesis

import (
	"slices"
	"strings"
	"testing"
	"time"

	"simulacrum/sim/env"
)

func runPlan(t *testing.T, text string, wrap func(*fakeTarget) Target) []Report {
	t.Helper()
	w := &world{}
	r := Run(w, wrap(newTarget(w, twelve())), planOf(t, text), Options{End: 30 * time.Second})
	w.runUntil(40 * time.Second)
	return r.Reports()
}

// sparingTarget cannot do without the disk of n2.
type sparingTarget struct{ *fakeTarget }

func sparing(t *fakeTarget) Target { return sparingTarget{t} }

func (t sparingTarget) SetVersion(string, int) bool { return true }

func (t sparingTarget) LoseDisk(name string) string {
	if name == "n2" {
		return "r1 needs it"
	}
	return t.DestroyDisk(name)
}

func (t sparingTarget) Disk(name string, f DiskFault) Effect {
	if name == "n2" && !f.Force {
		return Spared("r1 needs it")
	}
	return t.fakeTarget.Disk(name, f)
}

func TestShortfall(t *testing.T) {
	for _, c := range []struct {
		plan, what        string // of the last fault
		byChance, partial bool
	}{
		{plan: "at T+1s crash all for 1s times=3 every=2s"}, // spares are not members
		{plan: "at T+1s lose-disk n1\nat T+2s stop all for 1s stagger=1s"},
		{plan: "at T+1s add-node region:us-east"},
		{plan: "at T+1s lose-disk n1,n2"},
		{plan: "at T+1s bit-rot n1,n2 for 1s"},
		{"at T+1s lose-disk n1,n2 spare=quorum", "missed n2: r1 needs it", true, false},
		{"at T+1s replace-node n2 drawn", "missed n2: r1 needs it", true, false},
		{"at T+1s disk-lost-write n1,n2 rate=1% spare=quorum", "missed n2: r1 needs it", true, false},
		{"at T+1s crash n1,n10 for 1s", "missed n10", true, false},
		{plan: "at T+1s crash n2 for 2s\nat T+2s crash n1,n2 for 5s"}, // n2 stays down
		{"at T+1s crash n2 for 2s\nat T+2s crash n2 for 1s times=2 every=5s", "repetition 1, it missed n2", true, true},
		{"at T+1s crash n2 for 9s\nat T+2s slow-cpu n1,n2 for 1s factor=2", "missed n2", true, false},
		{"at T+1s clock-freeze n2 for 9s\nat T+2s clock-drift n2 for 1s ppm=5", "stronger fault", true, false},
		{"at T+1s split r1,r2", "missed r2", true, false},
		{"at T+1s split all", "missed r2", true, true},
		{"at T+1s reset n1", "no connection", true, false},
		{"at T+1s crash role:leader", "never began", true, false},
		{`at probe "x" any #1 crash`, "never began", true, false},
		{"at T+31s crash n1", "never began", false, false},
		{"at T+29s crash n1 for 5s", "lasts 1s instead of 5s", false, true},
		{"at T+1s crash all for 1s stagger=10s", "all of its targets", false, false},
		{"at T+1s buggify all path=x", "no evidence", false, false},
	} {
		reports := runPlan(t, c.plan, sparing)
		s := reports[len(reports)-1].Shortfall(twelve(), 30*time.Second)
		if !strings.Contains(s.What, c.what) || (s.Remedy == "") != (c.what == "") || s.ByChance != c.byChance || s.Partial != c.partial {
			t.Errorf("%s: %+v", c.plan, s)
		}
	}
}

func TestEveryKindRecordsEvidence(t *testing.T) {
	for _, k := range AllKinds() {
		line := k.ExampleLine(time.Second)
		if planOf(t, line).CheckTarget(&fakeTarget{}) != nil || k == Reset { // the fake has no connections
			continue
		}
		if s := runPlan(t, line, sparing)[0].Shortfall(twelve(), 30*time.Second); s != (Shortfall{}) {
			t.Errorf("%s: %+v", line, s)
		}
	}
}

func TestKindWithoutEvidenceFallsShort(t *testing.T) {
	k := defineOverheat(t)
	kinds[k].apply = func(_ *Runner, _ *running, o *occurrence) { o.count = func() int64 { return 1 } }
	s := runPlan(t, k.ExampleLine(time.Second), sparing)[0].Shortfall(twelve(), 30*time.Second)
	if !strings.Contains(s.What, "no evidence") || s.ByChance || s.Partial {
		t.Errorf("%+v", s)
	}
}

func TestStruckOmitsSparedNodes(t *testing.T) {
	each := runPlan(t, "at T+1s lose-disk region:us-east spare=quorum", sparing)[0].Each()
	if got := each[0].Struck(twelve()); !slices.Equal(got, []string{"n1", "n3"}) {
		t.Errorf("struck %v", got)
	}
}

func TestInfeasibleFaultsAreRefusedUnlessDrawn(t *testing.T) {
	withoutRanges := Topology{Nodes: nine().Nodes}
	single := Topology{Nodes: nine().Nodes[:1], Ranges: 1}
	for line, topo := range map[string]Topology{
		"split all": withoutRanges, "snapshot n1": withoutRanges, "configure all": withoutRanges, "partition isolate all": withoutRanges,
		"lease-transfer all": single, "configure all copies=3": single, "split c1": nine(), "lose-disk n1 times=2 every=1s": nine(),
		"configure all survive=zone": nine(), "configure n1,n4": nine(), "configure n1 copies=7 survive=zone": nine(),
	} {
		_, written := planOf(t, "at T+1s "+line).Check(topo)
		_, drawn := planOf(t, "at T+1s "+line+" drawn").Check(topo)
		if written == nil || drawn != nil {
			t.Errorf("%s: written: %v; drawn: %v", line, written, drawn)
		}
	}
	if _, err := Parse("at T+1s lose-disk all drawn"); err == nil {
		t.Error("the loss of all disks can be marked as drawn")
	}
}

func TestAllDrawsAreMarked(t *testing.T) {
	b := bounds(nine())
	b.Hooks, b.Given = true, planOf(t, "at T+6s crash n1 for 1s")
	b.Probes = append(b.Probes, env.BuggifyPrefix+"path")
	b.RaceEvents = RaceEventsOf(b.Probes, time.Second)
	for seed := range uint64(10) {
		p := Mutate(stream(seed), b, Swarm(stream(seed), b), Moment{})
		p.Faults = slices.Concat(p.Faults, DrawRaces(stream(seed), 1, b), DrawStorm(stream(seed), 1, b))
		written := Plan{Faults: slices.DeleteFunc(planOf(t, p.String()).Faults, func(f Fault) bool { return f.Drawn })}
		if written.String() != b.Given.String() {
			t.Errorf("seed %d has the written faults\n%s", seed, &written)
		}
	}
}
