package scenarios

import (
	"flag"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"
	"time"

	"simulacrum/checker"
	"simulacrum/checker/history"
	"simulacrum/db/server"
	"simulacrum/internal/host/soak"
	"simulacrum/internal/verdict/availability"
	"simulacrum/nemesis"
)

var drawnTimers = flag.Bool("drawn-timers", false, "plant outages in runs with drawn knobs, whose timers may exceed the outage")

// plantOutage returns a history in which only one in every so many requests through some gateways is answered
// during a period. With 0, none is. A client waits for the next answer or its time-out, and
// loses the requests before it.
func plantOutage(h *history.History, gateways []string, p availability.Period, every int, timeout time.Duration) *history.History {
	planted := &history.History{}
	waiting, skipped := map[string]int{}, map[string]int{}
	for _, op := range h.Ops {
		gateway, _, _ := strings.Cut(op.Gateway, "/")
		i, isWaiting := waiting[op.Client]
		switch at := time.Duration(op.Call); {
		case at < p.From || at >= p.To || op.Return == history.Never || !slices.Contains(gateways, gateway):
			delete(waiting, op.Client)
		case !isWaiting || at-time.Duration(planted.Ops[i].Call) > timeout:
			waiting[op.Client] = len(planted.Ops)
			op.Outcome, op.Err, op.Breaks, op.Actions = history.Info, "planted", nil, slices.Clone(op.Actions)
			for i := range op.Actions {
				op.Actions[i].Result, op.Actions[i].Answered = history.Value{}, 0
			}
		default:
			planted.Ops[i].Return = op.Return
			if skipped[op.Client]++; every > 0 && skipped[op.Client] >= every-1 && checker.Answered(&op) {
				planted.Ops[i].Outcome, planted.Ops[i].Err = history.OK, ""
				delete(waiting, op.Client)
				delete(skipped, op.Client)
			}
			continue
		}
		op.ID = len(planted.Ops)
		planted.Ops = append(planted.Ops, op)
	}
	return planted
}

// isNoticed reports whether the check fails for a planted history. The original run stands in for each twin.
func isNoticed(m *availability.Model, planted, original *history.History) bool {
	report := m.Judge(planted)
	return len(report.Late) > 0 || slices.ContainsFunc(report.Suspects, func(s availability.Suspect) bool { return s.IsClearlyBeatenBy(s.Count(original)) })
}

// The test plants 20 s of outage at random moments under faults that leave a majority. With -v, it prints the
// share that the check notices.
func TestPlantedOutagesAreNoticed(t *testing.T) {
	soak.Slow(t)
	t.Parallel()
	const length, momentsPerRun, firstSeed = 20 * time.Second, 12, 83_000_001
	names := []string{"half-broken", "survival", "registers", "bank", "default", "append", "partitions", "disks", "clocks", "contention", "sql-bank",
		"topology", "two-disks", "epoch-leases", "follower-reads", "monotonic", "sequential", "splits", "ycsb", "everything"}
	kinds := []struct {
		name           string
		every          int
		oneGateway     bool
		tried, noticed int
	}{{name: "an outage"}, {name: "a trickle", every: 10}, {name: "an outage of one gateway", oneGateway: true}}
	rng := rand.New(rand.NewPCG(1, 2))
	for i := range soak.Size(2, 2*len(names)) {
		s, err := Load(names[i%len(names)])
		if err != nil {
			t.Fatal(err)
		}
		s.Knobs.Perturb = s.Knobs.Perturb && *drawnTimers
		resolved, err := s.Resolve(uint64(firstSeed+i), server.Knobs(), server.Probes())
		if err != nil {
			t.Fatal(err)
		}
		r, err := Run(resolved, Options{})
		if err != nil || checker.Worst(r.Verdicts...) == checker.Violation {
			t.Fatalf("%s, seed %d: %v %v", s.Name, resolved.Seed, err, r.Verdicts)
		}
		m, h := r.availability(), withRefusalsAnswered(r.History)
		plain := availability.Model{Topology: m.Topology, Faults: m.Faults, Voters: m.Voters} // it gives nodes no time to return
		for moments, draws := 0, 0; moments < momentsPerRun && draws < 1000; draws++ {
			at := time.Duration(rng.Int64N(int64(m.Healed)))
			p := availability.Period{From: at, To: at + length}
			var healthy []string
			for _, n := range m.Topology.Nodes {
				isAsked := func(op history.Op) bool {
					return strings.HasPrefix(op.Gateway+"/", n.Name+"/") && checker.Answered(&op) && time.Duration(op.Call) > p.To-length/4 && time.Duration(op.Call) < p.To
				}
				if plain.HasMajority(n.Name, p) && slices.ContainsFunc(h.Ops, isAsked) {
					healthy = append(healthy, n.Name)
				}
			}
			if len(healthy) == 0 || !slices.ContainsFunc(m.Faults, func(f nemesis.Disruption) bool { return f.From <= at && at < f.To }) {
				continue
			}
			moments++
			var all []string
			for _, n := range m.Topology.All() {
				all = append(all, n.Name)
			}
			for k := range kinds {
				gateways := all
				if kinds[k].oneGateway {
					gateways = []string{healthy[rng.IntN(len(healthy))]}
				}
				if kinds[k].tried++; isNoticed(m, plantOutage(h, gateways, p, kinds[k].every, m.ClientTimeout), h) {
					kinds[k].noticed++
				}
			}
		}
	}
	for _, k := range kinds {
		t.Logf("%s: %d of %d are noticed", k.name, k.noticed, k.tried)
		if !k.oneGateway && !*drawnTimers && (k.tried == 0 || 10*k.noticed < 7*k.tried) {
			t.Errorf("%s is noticed in under 70 %% of the moments", k.name)
		}
	}
}
