package scenarios

import (
	"fmt"
	"maps"
	"math/bits"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"

	"simulacrum/checker"
	"simulacrum/db/server"
	"simulacrum/internal/host/soak"
	"simulacrum/internal/verdict/availability"
	"simulacrum/nemesis"
	"simulacrum/sim"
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

// bruteForceDue applies the rule to the simulator's present state, by trying all sets of voters. It
// knows nothing of the plan. Its keys are like "r2 n1".
func bruteForceDue(x *run) map[string]bool {
	connected := func(a, b string) bool {
		return !x.cluster.Network().Severed(a, b) && !x.cluster.Network().Severed(b, a)
	}
	healthy := map[string]bool{}
	for _, n := range x.cluster.Nodes() {
		healthy[n.Name()] = x.cluster.Alive(n.Name()) && !n.Paused()
	}
	served := func(rangeIndex int, eligible map[string]bool) map[string]bool {
		d, gateways := x.watch.Ranges()[rangeIndex], map[string]bool{}
		voters := d.Voters(0)
		for set := range uint(1) << len(voters) {
			var members []string
			isMajority := 2*bits.OnesCount(set) > len(voters)
			for i, rd := range voters {
				if set&(1<<i) == 0 {
					continue
				}
				name := x.cluster.NodeOf(rd.NodeID).Name()
				isCut := slices.ContainsFunc(members, func(other string) bool { return !connected(name, other) })
				isMajority = isMajority && eligible[name] && !isCut
				members = append(members, name)
			}
			for gateway := range eligible {
				reaches := slices.ContainsFunc(members, func(m string) bool { return m == gateway || connected(gateway, m) })
				gateways[gateway] = gateways[gateway] || isMajority && eligible[gateway] && reaches
			}
		}
		return gateways
	}
	due, withSystem := map[string]bool{}, served(0, healthy)
	for i, d := range x.watch.Ranges() {
		for gateway, isDue := range served(i, withSystem) {
			due[fmt.Sprint("r", d.RangeID, " ", gateway)] = isDue
		}
	}
	return due
}

func TestModelAgreesWithBruteForce(t *testing.T) {
	soak.Slow(t)
	for _, shape := range []string{"storm", "one-at-a-time", "lasting"} {
		t.Run(shape, func(t *testing.T) {
			x := laidOut(t, shapedScenario(t, shape), Options{})
			// The state changes only with a fault, so these instants stand for all. The regular ones
			// would show a change that the plan does not explain.
			want := map[time.Duration]map[string]bool{}
			for _, h := range x.Plan.Health(x.Model())[1:] {
				want[h.From-time.Microsecond], want[h.From+time.Microsecond] = nil, nil
			}
			for at := time.Second + time.Microsecond; at < x.Healed+time.Second; at += 250 * time.Millisecond {
				want[at] = nil
			}
			for _, at := range slices.Sorted(maps.Keys(want)) {
				x.life.Advance(sim.Time(at))
				want[at] = bruteForceDue(x)
			}
			x.life.Advance(sim.Time(x.Healed + 2*time.Second))
			model, _ := x.availabilityModel(&Result{Faults: x.life.Nemesis.Reports()})
			// Starting nodes are seen only at looks. TestStartingNodeIsNotPartOfQuorum covers them.
			for _, r := range model.Ranges {
				for i := range r.Voters {
					r.Voters[i].Absent = nil
				}
			}
			seen := map[bool]int{}
			for at, due := range want {
				for _, r := range model.Ranges {
					for _, n := range x.Topology.Nodes {
						excuse, isDue := model.Excuse(r, n.Name, at), due[r.Name+" "+n.Name]
						seen[isDue]++
						// One instant does not show that a link flaps.
						if isDue != (excuse == "") && !strings.HasPrefix(excuse, "partition every") {
							t.Fatalf("%s through %s at %v: due is %t, but the excuse is %q\n%s", r.Name, n.Name, at, isDue, excuse, x.Plan)
						}
					}
				}
			}
			if seen[true] < 100 || seen[false] < 20 {
				t.Errorf("compared too few pairs: %v\n%s", seen, x.Plan)
			}
		})
	}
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
		if drawn.Healed < 2*time.Minute || len(drawn.Scenario.Pace.Lull) != 2 || describe(again) != describe(drawn) {
			t.Errorf("%s: drew %s\nand read back %s", shape, describe(drawn), describe(again))
		}
	}
}

func TestOnlyNeededTimersWidenABound(t *testing.T) {
	bounds := func(knobs string) failoverTimers {
		return resolveWithFault(t, "crash n2 for 1s", knobs).failoverTimers(server.Knobs())
	}
	for knobs, firstWidened := range map[string]nemesis.Impact{
		`"raft.election.ticks" = 20`: nemesis.Deposing,
		`"lease.duration" = "20s"`:   nemesis.Exiting,
		longExpiry:                   nemesis.Exiting,
		`"rpc.ping_timeout" = "20s"`: nemesis.Silent,
		`"rpc.backoff_max" = "30s"`:  nemesis.Silent + 1,
		`"txn.expiration" = "30s"`:   nemesis.Silent + 1,
	} {
		for impact := range nemesis.Silent + 1 {
			usual, slow := bounds("").failover(impact), bounds(knobs).failover(impact)
			if (slow > usual) != (impact >= firstWidened) {
				t.Errorf("with %s, impact %d has the bound %v instead of %v", knobs, impact, slow, usual)
			}
		}
	}
}

// The run's faults take the quorum away, but the model receives only the first.
func TestOutageOfRangeFailsRecovery(t *testing.T) {
	soak.Slow(t)
	x := threeNodeRun(t, `["at T+10s pause n2 for 24s", "at T+10s pause n3 for 24s"]`)
	x.life.Advance(sim.Time(36 * time.Second))
	for known, want := range map[int]checker.Valid{1: checker.Violation, 2: checker.OK} {
		v := x.availabilityVerdicts(&Result{History: x.life.Recorder.History(), Faults: x.life.Nemesis.Reports()[:known]})[1]
		if v.Check != availability.Recovery || v.Valid != want || strings.Contains(v.Summary, "excused") != (want == checker.OK) {
			t.Errorf("with %d known faults: %s", known, v)
		}
	}
}

func TestLockWaitIsNoOutage(t *testing.T) {
	soak.Slow(t)
	s, err := Parse(`name = "lock"
isolation = "upgraded"
duration = "25s"
topology = {ranges = 1, region = [{name = "here", zones = ["a", "b", "c"], nodes = 1, clients = 2}]}
faults.plan = ["at T+14s split r2"]
[workload]
name = "pgbench"
client-timeout = "30s"
[workload.pgbench]
schema-text = "CREATE TABLE t (k int PRIMARY KEY, v int); INSERT INTO t VALUES (1, 0); ALTER TABLE t SPLIT AT VALUES (1);"
schedule = ["T+9s c2 seed=1 read.sql", "T+10s c1 seed=1 hold.sql", "T+11s c2 seed=1 read.sql"]
script = [{file = "read.sql", text = "SELECT * FROM t;"}, {file = "hold.sql", text = "BEGIN;\nUPDATE t SET v = 1;\nSELECT pg_sleep(9);\nCOMMIT;"}]`)
	if err != nil {
		t.Fatal(err)
	}
	x := laidOut(t, s, Options{})
	x.life.Advance(sim.Time(22 * time.Second))
	h := x.life.Recorder.History()
	if slowest := h.Ops[slowestSince(h, "c2", int64(10*time.Second))[0]]; slowest.Return-slowest.Call < int64(7*time.Second) {
		t.Fatalf("the reader did not wait: %v", &slowest)
	}
	x.availabilityVerdicts(&Result{History: h, Faults: x.life.Nemesis.Reports()})
	if longest := x.outages.Failovers[0].Longest; longest.Length() > time.Second {
		t.Errorf("counted a wait of %v for %s", longest.Length(), longest.Unit)
	}
}

func TestLongSleepInTransactionIsNoOutage(t *testing.T) {
	soak.Slow(t)
	for sleep, want := range map[string]checker.Valid{
		`SELECT pg_sleep(9);`:              checker.OK,
		`\sleep 9 s`:                       checker.OK,
		strings.Repeat("\\sleep 1 s\n", 9): checker.Violation,
	} {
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
		if v := x.availabilityVerdicts(&Result{History: x.life.Recorder.History()})[0]; v.Valid != want {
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
