package availability

import (
	"cmp"
	"slices"
	"strings"
	"testing"
	"time"

	"simulacrum/checker/history"
	"simulacrum/nemesis"
)

const (
	second = time.Second
	runEnd = 100 * second
)

var nodes = []string{"n1", "n2", "n3", "n4", "n5"}

// newModel returns five nodes with a bound of 5 s. The key a is on the first three, and z on the last three.
func newModel(faults ...nemesis.Disruption) *Model {
	m := &Model{
		Timers: Timers{Request: second, Election: 2 * second, Failover: 4 * second, Restart: 4 * second, Starvation: 20 * second},
		Faults: faults, Healed: 80 * second, End: runEnd, KeyOf: func(key string) string { return key },
		Voters: []Voters{{Period: Period{To: Forever}, Range: 1, End: "m", Nodes: nodes[:3]}, {Period: Period{To: Forever}, Range: 2, Start: "m", Nodes: nodes[2:]}},
	}
	for _, n := range nodes {
		m.Topology.Nodes = append(m.Topology.Nodes, nemesis.Place{Name: n})
	}
	return m
}

// latency returns how long a write through a gateway takes if it is sent at a time.
type latency func(gateway string, at time.Duration) time.Duration

// writesOfA returns the history of one client for each gateway, who writes the key a ten times a second.
func writesOfA(takes latency) *history.History {
	h := &history.History{}
	for _, n := range nodes {
		for at := time.Duration(0); at < runEnd; at += 100 * time.Millisecond {
			call := at
			at += max(takes(n, at), time.Millisecond)
			h.Ops = append(h.Ops, history.Op{Client: "c" + n[1:], Gateway: n, Call: int64(call), Return: int64(at), Outcome: history.OK,
				Actions: []history.Action{{F: history.Write, Key: "a", Arg: history.Int(1)}}})
		}
	}
	slices.SortStableFunc(h.Ops, func(a, b history.Op) int { return cmp.Compare(a.Call, b.Call) })
	for i := range h.Ops {
		h.Ops[i].ID = i
	}
	return h
}

// slowAtN2 makes each write through n2 take a time, from 20 s on for a length.
func slowAtN2(length, each time.Duration) latency {
	return func(gateway string, at time.Duration) time.Duration {
		if gateway != "n2" || at < 20*second || at >= 20*second+length {
			return 0
		}
		return min(each, 20*second+length-at)
	}
}

func crash(endpoints ...string) nemesis.Disruption {
	return nemesis.Disruption{Kind: nemesis.Crash, From: 20 * second, To: 70 * second, Impact: nemesis.Exiting, Endpoints: endpoints}
}

func slow(delay time.Duration, endpoints ...string) nemesis.Disruption {
	return nemesis.Disruption{Kind: nemesis.SlowCPU, From: 20 * second, To: 70 * second, Impact: nemesis.Delaying, Endpoints: endpoints, Delay: delay}
}

func cut(a []string, b ...string) nemesis.Disruption {
	return nemesis.Disruption{Kind: nemesis.Partition, From: 20 * second, To: 70 * second, Impact: nemesis.Delaying, Delay: Forever,
		Links: []nemesis.Link{{From: a, To: b}, {From: b, To: a}}}
}

func TestRules(t *testing.T) {
	type faults = []nemesis.Disruption
	later := func(f nemesis.Disruption, from, to time.Duration) nemesis.Disruption {
		f.From, f.To = from, to
		return f
	}
	paused := crash("c2")
	paused.Kind, paused.Impact = nemesis.Pause, nemesis.Pausing
	for _, c := range []struct {
		name   string
		faults faults
		takes  latency
		want   string // the check that fails, or the victims of a twin
	}{
		{"a failover within the bound", faults{crash("n1")}, slowAtN2(4*second, Forever), ""},
		{"a late failover", faults{crash("n1")}, slowAtN2(8*second, Forever), Recovery},
		{"a trickle", faults{crash("n1")}, slowAtN2(20*second, second), Recovery},
		{"no fault", nil, slowAtN2(8*second, Forever), Unserved},
		{"no majority", faults{crash("n1", "n3")}, slowAtN2(52*second, Forever), ""},
		{"the majority is back", faults{crash("n1", "n3")}, slowAtN2(59900*time.Millisecond, Forever), Unserved},
		{"another range has no majority", faults{crash("n4", "n5")}, slowAtN2(8*second, Forever), Unserved},
		{"faults of another range", faults{crash("n1"), later(crash("n4"), 24*second, 25*second)}, slowAtN2(8*second, Forever), Recovery},
		{"faults of the same range", faults{later(crash("n1"), 20*second, 22*second), later(crash("n3"), 24*second, 70*second)}, slowAtN2(8*second, Forever), ""},
		{"the gateway is cut off", faults{cut([]string{"n2"}, "n1", "n3", "n4", "n5")}, slowAtN2(51*second, Forever), ""},
		{"a clean partition", faults{cut([]string{"n1"}, nodes[1:]...)}, slowAtN2(20*second, Forever), Recovery},
		{"the client is paused", faults{paused}, slowAtN2(50*second, Forever), ""},
		{"a mild fault", faults{slow(time.Millisecond, "n1")}, slowAtN2(8*second, Forever), Recovery},
		{"a slow minority", faults{slow(second, "n1")}, slowAtN2(20*second, 2*second), "n1"},
		{"one cut link", faults{cut([]string{"n1"}, "n2")}, slowAtN2(20*second, Forever), "n1"},
		{"all are slower", faults{slow(100*time.Millisecond, nodes...)}, slowAtN2(50*second, second), ""},
		{"all are slower, and nothing finishes", faults{slow(100*time.Millisecond, nodes...)}, slowAtN2(40*second, Forever), Recovery},
	} {
		t.Run(c.name, func(t *testing.T) {
			r, got := newModel(c.faults...).Judge(writesOfA(c.takes)), ""
			if len(r.Late) > 0 {
				got = r.checkOf(r.Late[0])
			} else if len(r.Suspects) > 0 {
				got = strings.Join(r.Suspects[0].Crash.Who[0], ",")
			}
			if got != c.want {
				t.Errorf("got %q, want %q; late: %v", got, c.want, r.Late)
			}
		})
	}
}

func TestScenarioMayRequireLessThanTheTimers(t *testing.T) {
	for liveness, isLate := range map[time.Duration]bool{second: true, 3 * second: false} {
		m := newModel(crash("n1", "n3"))
		m.Healed, m.Starvation = 70*second, liveness
		if r := m.Judge(writesOfA(slowAtN2(52*second, Forever))); len(r.Late) > 0 != isLate {
			t.Errorf("with %v after healing: got %v", liveness, r.Late)
		}
	}
}

func TestTwinMustServeClearlyMore(t *testing.T) {
	s := newModel(slow(second, "n1")).Judge(writesOfA(slowAtN2(20*second, 2*second))).Suspects[0]
	healthy, alike := writesOfA(slowAtN2(4*second, Forever)), writesOfA(slowAtN2(20*second, 1500*time.Millisecond))
	if !s.IsClearlyBeatenBy(s.Count(healthy)) || s.IsClearlyBeatenBy(s.Count(alike)) {
		t.Errorf("the run has %d successes, and its twins %d and %d", s.Served, s.Count(healthy), s.Count(alike))
	}
}

func TestRefusalByDesignIsNoOutage(t *testing.T) {
	for _, c := range []struct {
		name, err string
		takes     time.Duration
		isLate    bool
	}{
		{"prompt", history.Unsupported, 0, false},
		{"slow", history.Unsupported, 2 * second, true},
		{"another error", "refused", 0, true},
	} {
		h := writesOfA(slowAtN2(10*second, c.takes))
		for i := range h.Ops {
			if op := &h.Ops[i]; op.Gateway == "n2" && int64(20*second) <= op.Call && op.Call < int64(30*second) {
				op.Outcome, op.Err = history.Fail, c.err
			}
		}
		if late := newModel().Judge(h).Late; len(late) > 0 != c.isLate {
			t.Errorf("%s: got the outages %v", c.name, late)
		}
	}
}

// The clients take turns at one lock. With a delay of 100 ms, each turn may take 1.6 s.
func TestQueueForLocksMayMoveAtThePaceOfSlowNodes(t *testing.T) {
	for turn, isLate := range map[time.Duration]bool{1500 * time.Millisecond: false, 5 * second: true} {
		m := newModel(slow(100*time.Millisecond, nodes...))
		m.LostGateway, m.KeyOf, m.Starvation = second, nil, time.Minute
		r := m.Judge(writesOfA(func(gateway string, at time.Duration) time.Duration {
			switch {
			case at < 20*second || at >= 65*second:
				return 0
			case at < 21*second:
				return turn * time.Duration(1+slices.Index(nodes, gateway))
			}
			return turn * time.Duration(len(nodes))
		}))
		if len(r.Late) > 0 != isLate {
			t.Errorf("with turns of %v: got the outages %v", turn, r.Late)
		}
	}
}

func TestPausesExcuseNoStarvation(t *testing.T) {
	allWait := func(_ string, at time.Duration) time.Duration { return slowAtN2(10*second, Forever)("n2", at) }
	for _, c := range []struct {
		name           string
		takes          latency
		pauses, isLate bool
	}{
		{"all wait", allWait, false, true},
		{"all wait for a pause", allWait, true, false},
		{"one client starves", slowAtN2(50*second, Forever), true, true},
	} {
		m := newModel()
		if m.LostGateway, m.KeyOf = second, nil; c.pauses {
			m.Pauses = []Period{{To: runEnd}}
		}
		if late := m.Judge(writesOfA(c.takes)).Late; len(late) > 0 != c.isLate {
			t.Errorf("%s: got the outages %v", c.name, late)
		}
	}
}

func TestOnlyRetriesOfLowPriorityMayStarve(t *testing.T) {
	allWait := func(_ string, at time.Duration) time.Duration { return slowAtN2(50*second, Forever)("n2", at) }
	for _, c := range []struct {
		name      string
		takes     latency
		lastRetry time.Duration
		isLate    bool
	}{
		{"no retry", slowAtN2(50*second, Forever), 0, true},
		{"retries", slowAtN2(50*second, Forever), 69 * second, false},
		{"the last attempt hangs", slowAtN2(50*second, Forever), 25 * second, true},
		{"all clients retry", allWait, 69 * second, true},
	} {
		m, h := newModel(), writesOfA(c.takes)
		m.LostGateway, m.KeyOf = second, nil
		for i := range h.Ops {
			if op := &h.Ops[i]; time.Duration(op.Return-op.Call) > second {
				op.GaveWayUntil = int64(c.lastRetry)
			}
		}
		if late := m.Judge(h).Late; len(late) > 0 != c.isLate {
			t.Errorf("%s: got the outages %v", c.name, late)
		}
	}
}
