package scenarios

import (
	"fmt"
	"strconv"
	"strings"
	"testing"
	"time"

	"simulacrum/checker"
	"simulacrum/db/server"
	"simulacrum/internal/host/soak"
	"simulacrum/internal/verdict/availability"
	"simulacrum/sim"
	"simulacrum/simtest/spec"
)

func shapedScenario(t *testing.T, shape string) *Scenario {
	t.Helper()
	s, err := Parse(fmt.Sprintf(`name = "shaped"
duration = "40s"
workload = {name = "register", think = "1s"}
topology = {ranges = 4, region = [{name = "here", zones = ["a", "b", "c", "d", "e"], nodes = 1, clients = 2}]}
vary.window = true
[faults]
families = ["process", "power", "network"]
kinds = ["crash", "pause", "power-loss", "partition"]
strength = 5
probes = false
to = "30s"
shape = %q`, shape))
	if err != nil {
		t.Fatal(err)
	}
	return s
}

func TestExtendedRunIsStoredWhole(t *testing.T) {
	for _, shape := range []string{"one-at-a-time", "lasting"} {
		drawn, err := shapedScenario(t, shape).Resolve(1, server.Knobs(), server.Probes())
		if err != nil {
			t.Fatal(err)
		}
		stored, err := Parse(drawn.Pin().String())
		if err != nil {
			t.Fatal(err)
		}
		again, err := stored.Resolve(1, server.Knobs(), server.Probes())
		if err != nil {
			t.Fatal(err)
		}
		describe := func(r *Resolved) string { return fmt.Sprint(r.Healed, r.Duration, r.Scenario.Pace, r.Plan) }
		if drawn.Healed < time.Minute || len(drawn.Scenario.Pace.Lull) != 2 || describe(again) != describe(drawn) {
			t.Errorf("%s: drew %s\nand read back %s", shape, describe(drawn), describe(again))
		}
	}
}

func TestBoundIncludesPausesOfTransactions(t *testing.T) {
	for scenario, usesPause := range map[string]bool{"bank": true, "default": false} {
		s, err := Load(scenario)
		if err != nil {
			t.Fatal(err)
		}
		s.Knobs.Perturb = false
		r, err := s.Resolve(1, server.Knobs(), server.Probes())
		if err != nil {
			t.Fatal(err)
		}
		r.Knobs = []spec.KnobValue{{Name: "session.pause", Value: spec.Setting{N: int64(5 * time.Second)}}}
		if got := r.timers(server.Knobs()).Request; got > 10*time.Second != usesPause {
			t.Errorf("%s: a request may take %v", scenario, got)
		}
	}
}

// The run's faults take the quorum away, but the model receives only the first.
func TestOutageOfRangeFailsRecovery(t *testing.T) {
	soak.Slow(t)
	x := threeNodeRun(t, `["at T+10s pause n2 for 24s", "at T+10s pause n3 for 24s"]`)
	x.life.Advance(sim.Time(36 * time.Second))
	for known, want := range map[int]checker.Valid{1: checker.Violation, 2: checker.OK} {
		v := x.availabilityVerdicts(&Result{History: x.life.Recorder.History(), Faults: x.life.Nemesis.Reports()[:known], End: x.sim.Now()})[1]
		if v.Check != availability.Recovery || v.Valid != want {
			t.Errorf("with %d known faults: %s", known, v)
		}
	}
}

func TestLongSleepInTransactionIsNoOutage(t *testing.T) {
	soak.Slow(t)
	for _, sleep := range []string{`SELECT pg_sleep(9);`, `\sleep 9 s`, strings.Repeat("\\sleep 1 s\n", 9)} {
		s, err := Parse(`name = "sleep"
duration = "22s"
checks.liveness = "5s"
topology = {ranges = 1, region = [{name = "here", zones = ["a"], nodes = 1, clients = 1}], replicas = 1}
[workload]
name = "pgbench"
client-timeout = "30s"
[workload.pgbench]
schedule = ["T+8s c1 seed=1 hold.sql"]
script = [{file = "hold.sql", text = ` + strconv.Quote("BEGIN;\nSELECT 1;\n"+sleep+"\nCOMMIT;") + `}]`)
		if err != nil {
			t.Fatal(err)
		}
		x := laidOut(t, s, Options{})
		x.life.Advance(sim.Time(20 * time.Second))
		if v := x.availabilityVerdicts(&Result{History: x.life.Recorder.History()})[0]; v.Valid != checker.OK {
			t.Errorf("%q: %s", sleep, v)
		}
	}
}

func TestCrashLoopStartsNoBoundAgain(t *testing.T) {
	soak.Slow(t)
	x := threeNodeRun(t, `["at T+10s disk-write-error n1 for 24s rate=100%"]`)
	x.life.Advance(sim.Time(36 * time.Second))
	v := x.availabilityVerdicts(&Result{History: x.life.Recorder.History(), Faults: x.life.Nemesis.Reports()})[1]
	if len(x.deaths()) < 3 || v.Valid != checker.OK || v.Unjudged {
		t.Errorf("after %d exits: %s", len(x.deaths()), v)
	}
}

// threeNodeRun returns a run of three nodes and one client that has not begun. The plan is a TOML
// array.
func threeNodeRun(t *testing.T, plan string) *run {
	t.Helper()
	s, err := Parse(fmt.Sprintf(`name = "three-nodes"
duration = "60s"
[workload]
name = "registers"
think = "500ms"
[[topology.region]]
name = "here"
zones = ["a", "b", "c"]
nodes = 1
clients = 1
[faults]
families = []
from = "1s"
to = "35s"
plan = %s
[knobs]
perturb = false
[knobs.set]
"clock.bound" = 5000000000
`, plan))
	if err != nil {
		t.Fatal(err)
	}
	return laidOut(t, s, Options{})
}
