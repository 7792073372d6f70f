package scenarios

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"simulacrum/checker"
	"simulacrum/cluster"
	"simulacrum/db/hlc"
	"simulacrum/db/replica"
	"simulacrum/db/server"
	"simulacrum/internal/host/soak"
	"simulacrum/sim"
	"simulacrum/simtest/harness"
	"simulacrum/simtest/spec"
)

// resolveRaces returns a run of the scenario "races" without variations. With plan lines, it draws no races.
func resolveRaces(t *testing.T, plan ...string) *Resolved {
	t.Helper()
	s, err := Load("races")
	if err != nil {
		t.Fatal(err)
	}
	s.Vary.Choices, s.Knobs.Perturb, s.Knobs.Only, s.Workload.Think = nil, false, nil, spec.Duration(300*time.Millisecond)
	if s.Faults.Plan = plan; plan != nil {
		s.Faults.Races = 0
	}
	r, err := s.Resolve(1, server.Knobs(), server.Probes())
	if err != nil {
		t.Fatal(err)
	}
	return r
}

// Each event happens while a request is held at its leaseholder. With latches the request blocks
// splits and the like, which then happen under the next lease.
func TestEveryRaceEventHappens(t *testing.T) {
	soak.Slow(t)
	cells := [][2]string{{"latched, before evaluation", "split"}, {"evaluated, before proposing", "remove-replica"}}
	for _, e := range cluster.RaceEvents(0, 0) {
		cells = append(cells, [2]string{"lease held, before latches", e.Name})
	}
	for _, cell := range cells {
		// A power loss may keep all that was written, so the race is repeated.
		r := resolveRaces(t, fmt.Sprintf(`at wait %q any #1 on r3 after T+1s race for 6s event=%s times=8 every=6001ms`, cell[0], cell[1]))
		run, err := harness.Start(r.setup(Options{}), harness.Options{})
		if err != nil {
			t.Fatal(err)
		}
		empty := func() bool { return run.Sim.Spaces().Counts()[0].Visits["wait "+cell[0]+" | "+cell[1]] == 0 }
		if run.While(sim.Time(r.Healed), empty); empty() || len(run.Sim.Findings()) > 0 {
			t.Errorf("%v; findings: %v", run.Nemesis.Reports(), run.Sim.Findings())
		}
		run.Close()
	}
}

// The plan with the points that the wildcards have chosen gives the same run. Shrinking starts from it.
func TestDrawnRacesArePinned(t *testing.T) {
	soak.Slow(t)
	expectPinned(t, resolveRaces(t))
	s, err := Load("storms")
	if err != nil {
		t.Fatal(err)
	}
	storm, err := s.Resolve(1, server.Knobs(), server.Probes())
	if err != nil {
		t.Fatal(err)
	}
	expectPinned(t, storm)
}

func expectPinned(t *testing.T, r *Resolved) {
	t.Helper()
	opt := Options{Until: sim.Time(9 * time.Second)}
	drawn, err := Run(r, opt)
	if err != nil {
		t.Fatal(err)
	}
	o := drawn.Outcome()
	pinned, err := FromSpec(o.Pin(o.Setup.Network)).Resolve(1, server.Knobs(), server.Probes())
	if err != nil {
		t.Fatal(err)
	}
	again, err := Run(pinned, opt)
	if err != nil {
		t.Fatal(err)
	}
	if again.Hash != drawn.Hash || len(pinned.Plan.Faults) != len(r.Plan.Faults) || len(o.Spaces[0].Visits) == 0 {
		t.Errorf("the traces are %x and %x, with the cells %v and the plan\n%s", drawn.Hash, again.Hash, o.Spaces[0].Visits, pinned.Plan)
	}
}

// A race causes its events in turn, and repeats as soon as it has ended.
func TestRaceRepeatsItsEvents(t *testing.T) {
	soak.Slow(t)
	r := resolveRaces(t, `at wait "lease held, before latches" any #1 on r3 after T+1s race for 6s event=gc+lease-transfer times=3 every=1ms`)
	res, err := Run(r, Options{Until: sim.Time(5 * time.Second)})
	if err != nil {
		t.Fatal(err)
	}
	for _, event := range []string{"gc", "lease-transfer"} {
		if visits := res.Outcome().Spaces[0].Visits; visits["wait lease held, before latches | "+event] != 3 {
			t.Errorf("%s did not happen three times: %v", event, visits)
		}
	}
}

func TestUnknownRaceEvent(t *testing.T) {
	soak.Slow(t)
	_, err := Run(resolveRaces(t, `at wait "latch" any #1 race for 1s event=gc+splat`), Options{})
	if err == nil || !strings.Contains(err.Error(), `unknown event "splat": use one of crash, power-loss, split`) {
		t.Errorf("got %v", err)
	}
}

// A field that breaks its rule is a violation, although no client notices it.
func TestBrokenFieldRuleIsAViolation(t *testing.T) {
	soak.Slow(t)
	life, err := harness.Start(resolveRaces(t, `at T+9s split r2`).setup(Options{}), harness.Options{})
	if err != nil {
		t.Fatal(err)
	}
	defer life.Close()
	x := life.Deployment.(*run)
	for _, threshold := range []hlc.Timestamp{{}, {Wall: 2}, {Wall: 1}} {
		if s := x.cluster.Nodes()[0].Server(); s != nil {
			s.VisitReplicas(func(r *replica.Replica) bool {
				r.State().GCThreshold = threshold
				return true
			})
		}
		life.Advance(life.Sim.Now().Add(time.Second))
	}
	if v := x.watch.Verdicts()[0]; v.Valid != checker.Violation || !strings.Contains(strings.Join(v.Details, "\n"), `"state changes only with the applied index" does not hold`) {
		t.Errorf("got %v %q", v, v.Details)
	}
}
