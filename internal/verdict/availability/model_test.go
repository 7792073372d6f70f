package availability

import (
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"pgregory.net/rapid"

	"simulacrum/checker"
	"simulacrum/checker/history"
	_ "simulacrum/internal/host/soak" // seeds rapid
	"simulacrum/nemesis"
)

const second = time.Second

// newModel returns a model of six nodes, two in each region, after the faults of a plan. Each range is
// given by its voters, and the first is a system range. A failover may take 10 s, and a drain 2 s.
func newModel(t *testing.T, plan string, ranges ...string) *Model {
	t.Helper()
	p, err := nemesis.ParsePlan(strings.ReplaceAll(plan, ";", "\n"))
	if err != nil {
		t.Fatal(err)
	}
	faults := nemesis.Model{End: 200 * second, MaxOffset: second}
	for i := range 6 {
		faults.Topology.Nodes = append(faults.Topology.Nodes, nemesis.Place{Name: fmt.Sprint("n", i+1), Region: fmt.Sprint("g", i/2), Zone: fmt.Sprint("z", i)})
	}
	faults.Topology.Clients = []nemesis.Place{{Name: "c1"}}
	m := &Model{Topology: faults.Topology, Health: p.Health(faults), Healed: faults.End, Limit: 20 * second, Resume: 12 * second, Brief: 2 * second}
	var reports []nemesis.Report
	for _, f := range p.Faults {
		reports = append(reports, nemesis.Report{Fault: f, Hits: []nemesis.Hit{{At: f.At.T, End: f.At.T + f.For, Count: 1}}})
	}
	for _, d := range nemesis.Disruptions(reports, faults) {
		f := Fault{Disruption: d, Failover: 10 * second, Rejoin: 5 * second, FirstUse: 10 * second}
		switch d.Impact {
		case nemesis.Announced:
			f.Failover, f.Rejoin, f.FirstUse = m.Brief, m.Brief, m.Brief
		case nemesis.Exiting:
			f.FirstUse = m.Brief
		}
		m.Faults = append(m.Faults, f)
	}
	for i, voters := range ranges {
		r := &Range{Name: fmt.Sprint("r", i+1), System: i == 0}
		for half := range strings.SplitSeq(voters, "&") {
			r.Voters = append(r.Voters, Voters{Period: Period{To: Forever}, Nodes: strings.Fields(half)})
		}
		m.Ranges = append(m.Ranges, r)
	}
	return m
}

func TestRule(t *testing.T) {
	const three, five, spread = "n1 n2 n3", "n1 n2 n3 n4 n5", "n1 n3 n5"
	for _, c := range []struct {
		name, faults, system, table string
		change                      func(*Model)
		want                        string // for the table, through n6
	}{
		{"one crash", "crash n1", three, three, nil, ""},
		{"stalled and very slow disks", "disk-stall n1;disk-slow n2 factor=300", "n6", three, nil, noMajority},
		{"slightly slow disk", "disk-stall n1;disk-slow n2 factor=3", three, three, nil, ""},
		{"long delay", "crash n1;degrade n2 delay=1s", "n6", three, nil, noMajority},
		{"paused gateway", "pause n6", three, three, nil, unhealthyGateway},
		{"one voter in reach", "partition halves n6|n1,n2", three, three, nil, ""},
		{"only the minority in reach", "partition halves n6,n3|n1,n2", "n6", three, nil, unreachable},
		{"a star is no majority", "partition partial n2,n3,n4,n5", "n6", five, nil, noMajority},
		{"joint configuration", "crash n4,n5", three, three + "&n3 n4 n5", nil, noMajority},
		{"five voters survive two crashes", "crash n1,n3", three, five, nil, ""},
		{"three survive them only by luck", "crash n1,n3", three, "n4 n5 n6", nil, systemLost},
		{"a spread table survives a region", "crash region:g0", three, spread, nil, ""},
		{"another only by luck", "crash region:g0", three, "n4 n5 n6", nil, systemLost},
		{"system placed by the user", "crash n1,n3", three, five, func(m *Model) { m.SystemPlaced = true }, systemLost},
		{"system moved by a fault", "scatter r1;crash n1,n3", three, five, nil, systemLost},
		{"table has just grown", "crash n1,n3", three, five, func(m *Model) { m.Ranges[1].Voters[0].From = 45 * second }, systemLost},
		{"table grew long ago", "crash n1,n3", three, five, func(m *Model) { m.Ranges[1].Voters[0].From = 25 * second }, ""},
		{"voters cut off from the system", "partition halves n4|n1,n2,n3", "n4", three, nil, systemLost},
		{"starting voter", "crash n1", "n6", three, func(m *Model) { m.Ranges[1].Voters[0].Absent = []string{"n2"} }, noMajority},
		{"no forwarding", "partition partial n6,n1", three, three, func(m *Model) { m.Direct = true }, indirect},
		{"no forwarding needed", "partition isolate n1", three, three, func(m *Model) { m.Direct = true }, ""},
		{"operator", "crash n1", three, three, func(m *Model) { m.Busy = []Period{{0, 61 * second}} }, operatorBusy},
		{"clocks", "clock-offset n1 by=2s", three, three, nil, "clocks were 2s apart"},
	} {
		// The third range has lost its majority in most cases, which excuses no other.
		m := newModel(t, "at T+50s "+strings.ReplaceAll(c.faults, ";", ";at T+50s "), c.system, c.table, "n1")
		if c.change != nil {
			c.change(m)
		}
		if got := m.Excuse(m.Ranges[1], "n6", 60*second); got != c.want {
			t.Errorf("%s: got %q, want %q", c.name, got, c.want)
		}
	}
}

func TestSystemRangeUnderRepair(t *testing.T) {
	const spread, regionDown = "n1 n3 n5", ";at T+100s crash region:g0"
	for _, c := range []struct{ name, plan, before, after, want string }{
		{"a voter is missing", "at T+90s crash n3 for 7s;at T+100s crash n1", spread, "n1 n5", systemLost},
		{"there was time to replace it", "at T+30s crash n3 for 7s;at T+100s crash n1", spread, "n1 n5", ""},
		{"two voters share a region", "at T+90s crash n3 for 7s" + regionDown, spread, "n1 n2 n5", systemLost},
		{"the other region is still suspect", "at T+60s crash n3 for 7s" + regionDown, spread, "n1 n2 n5", systemLost},
		{"there was time to move back", "at T+30s crash n3 for 7s" + regionDown, spread, "n1 n2 n5", ""},
		{"the removed voter had not failed", "at T+90s crash n5 for 7s" + regionDown, spread, "n1 n2 n5", ""},
		{"its fault was harmless", "at T+90s clock-offset n3 for 7s by=10ms" + regionDown, spread, "n1 n2 n5", ""},
		{"it was badly placed before", "at T+90s crash n3 for 7s" + regionDown, "n1 n2 n3", "n1 n2 n5", ""},
	} {
		m := newModel(t, c.plan, c.before, "n1 n4 n6")
		m.Suspect = 30 * second
		system, removed := m.Ranges[0], m.Faults[0].From+5*second
		system.Voters[0].To = removed
		system.Voters = append(system.Voters, Voters{Period: Period{removed, Forever}, Nodes: strings.Fields(c.after)})
		if got := m.Excuse(m.Ranges[1], "n6", 110*second); got != c.want {
			t.Errorf("%s: got %q, want %q", c.name, got, c.want)
		}

		// The same holds for a range that was split off after the removal, although the left side is repaired.
		right := &Range{Name: "r3", System: true, Voters: system.Voters[1:]}
		system.Voters = []Voters{system.Voters[0], {Period: Period{removed, Forever}, Nodes: []string{"n4", "n5", "n6"}}}
		m.Ranges, m.instants = append(m.Ranges, right), nil
		if got := m.Excuse(m.Ranges[1], "n6", 110*second); got != c.want {
			t.Errorf("%s, after a split: got %q, want %q", c.name, got, c.want)
		}
	}
}

// unitOf parses requests such as "10-12 14-15!", in seconds. The mark stands for a failure.
func unitOf(r *Range, gateway, requests string) *Unit {
	u := &Unit{Range: r, Gateway: gateway, Writes: true}
	for _, text := range strings.Fields(requests) {
		text, failed := strings.CutSuffix(text, "!")
		from, to, _ := strings.Cut(text, "-")
		q := Request{Served: !failed}
		q.From, _ = time.ParseDuration(from + "s")
		q.To, _ = time.ParseDuration(to + "s")
		u.Requests = append(u.Requests, q)
	}
	return u
}

func TestWaits(t *testing.T) {
	const pause, crash = "at T+50s pause n1 for 60s", "at T+50s crash n1 for 60s"
	for _, c := range []struct{ name, plan, requests, want string }{
		{"within the bound", pause, "50-59 70-71", "judged"},
		{"no request after the bound", pause, "50-59", ""},
		{"short fault", "at T+50s pause n1 for 5s", "50-55 70-71", ""},
		{"beyond the bound", pause, "50-61", "judged recovery"},
		{"quick failures", "at T+50s drain n1 for 60s", "50-51! 51.2-52! 52.2-53", "judged recovery"},
		{"rare time-outs", pause, "52-58! 80-86!", "judged recovery"},
		{"an answer between them", pause, "52-58! 70-71 80-86!", "judged"},
		{"time-outs of two faults", "at T+50s pause n1 for 8s;at T+70s pause n2 for 60s", "52-58! 80-86!", ""},
		{"first use after a silent fault", pause, "90-99", "judged"},
		{"first use after a crash", crash, "90-93", "judged unserved"},
		{"a second fault", "at T+50s pause n1 for 8s;at T+58s pause n2 for 5s", "50-67", "excused"},
		{"resets start no bound again", "at T+50s reset n1;at T+51.5s reset n1;at T+53s reset n1", "50-54", "judged recovery"},
		{"no majority", "at T+50s crash n1,n2 for 60s", "50-121", "excused"},
		{"late after the majority returned", "at T+50s crash n1,n2 for 60s", "50-123", "judged unserved excused"},
		{"slow without faults", crash, "10-29", ""},
		{"stuck after healing", crash, "210-231", "liveness"},
	} {
		m := newModel(t, c.plan, "n1 n2 n3")
		// The successes of another gateway hide nothing.
		r := m.Judge([]*Unit{unitOf(m.Ranges[0], "n6", "1-2 "+c.requests), unitOf(m.Ranges[0], "n5", "40-41 49-50.1")})
		var got []string
		if slices.ContainsFunc(r.Failovers, func(f Failover) bool { return f.Judged }) {
			got = append(got, "judged")
		}
		for _, check := range []string{Recovery, Unserved, Liveness} {
			if r.AddLate(checker.Verdict{Check: check}).Valid == checker.Violation {
				got = append(got, check)
			}
		}
		if strings.Contains(r.Recovery().String(), "Excused: writes to r1 through n6 were not served for") {
			got = append(got, "excused")
		}
		if strings.Join(got, " ") != c.want {
			t.Errorf("%s: got %v, want %q: %s", c.name, got, c.want, r.Recovery())
		}
	}
}

func TestLastingSlowdown(t *testing.T) {
	const slowDisk = "at T+50s disk-slow n1 for 100s factor=30"
	for _, c := range []struct {
		name, plan, voters, gateway string
		slowUntil                   time.Duration
		want                        checker.Valid
	}{
		{"stays slow", slowDisk, "n1 n2 n3", "n6", 150 * second, checker.Violation},
		{"delayed links", "at T+50s degrade n1 for 100s delay=100ms", "n1 n2 n3", "n6", 150 * second, checker.Violation},
		{"sheds its leases", slowDisk, "n1 n2 n3", "n6", 80 * second, checker.OK},
		{"the slow node's own clients", slowDisk, "n1 n2 n3", "n1", 150 * second, checker.OK},
		{"no majority without it", slowDisk, "n1 n2", "n6", 150 * second, checker.OK},
		{"a second fault", slowDisk + ";at T+50s disk-slow n2 for 100s factor=30", "n1 n2 n3", "n6", 150 * second, checker.OK},
	} {
		m := newModel(t, c.plan, c.voters)
		u := &Unit{Range: m.Ranges[0], Gateway: c.gateway}
		for at := second; at < 150*second; at += second {
			latency := 5 * time.Millisecond
			if (Period{50 * second, c.slowUntil}).contains(at) {
				latency *= 30
			}
			u.Requests = append(u.Requests, Request{Period{at, at + latency}, true})
		}
		if v := m.Judge([]*Unit{u}).Recovery(); v.Valid != c.want {
			t.Errorf("%s: %s", c.name, v)
		}
	}
}

// The reference steps through every instant of a wait.
func TestLateAtAgreesWithBruteForce(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		draw := func(least, most int) time.Duration { return time.Duration(rapid.IntRange(least, most).Draw(t, "time")) }
		m := &Model{Limit: draw(1, 40)}
		for range draw(0, 4) {
			f := Fault{Failover: draw(1, 15), Rejoin: draw(1, 10), FirstUse: draw(1, 15)}
			f.From, f.Impact = draw(0, 80), nemesis.Silent
			f.To = f.From + draw(0, 30)
			m.Faults = append(m.Faults, f)
		}
		var w wait
		lastServed, floor := draw(0, 30), draw(1, 8)
		for at, n := lastServed, draw(1, 3); n > 0; n-- {
			from := at + draw(1, 20)
			at = from + draw(1, 30)
			w = append(w, Period{from, at})
		}
		want, waited := Forever, time.Duration(0)
		for at := w[0].From; at < w.whole().To && want == Forever; at++ {
			if !slices.ContainsFunc(w, func(p Period) bool { return p.contains(at) }) {
				continue
			}
			isJudged, isAllowed := waited >= m.Limit, waited < floor
			for _, f := range m.Faults {
				if f.From > at {
					continue
				}
				inGrace := at < f.From+f.Failover || f.To <= at && at < f.To+f.Rejoin
				isJudged = isJudged || f.over() > w[0].From
				isAllowed = isAllowed || inGrace || f.over() > lastServed && waited < f.FirstUse
			}
			if isJudged && !isAllowed {
				want = at
			}
			waited++
		}
		if got := m.lateAt(w, floor, lastServed, m.grace()); got != want {
			t.Fatalf("%v is late at %d, want %d, with %+v", w, got, want, m.Faults)
		}
	})
}

func TestStrandedClient(t *testing.T) {
	for fault, want := range map[string]bool{
		"partition halves n1|n2,n3": true, "partition partial n1,n2": false,
		"partition isolate n1": false, "pause n1": false, // the client must notice these, and leave
		"partition halves n1|n2,n3;at T+50s slow-cpu n1 factor=200": true,
		"partition partial n1,n2;at T+50s slow-cpu n1 factor=200":   false,
		"partition halves n1|n2,n3;at T+50s pause n1 for 60s":       false,
	} {
		op := &history.Op{Client: "c1", Gateway: "n1", Call: int64(60 * second), Return: int64(65 * second), Outcome: history.Fail}
		if got := newModel(t, "at T+50s "+fault, "n1 n2 n3").IsStranded(op); got != want {
			t.Errorf("%s: got %t", fault, got)
		}
	}
}
