package survey_test

import (
	"slices"
	"strings"
	"testing"
	"time"

	"simulacrum/checker"
	"simulacrum/checker/history"
	"simulacrum/cluster"
	"simulacrum/cluster/invariants"
	"simulacrum/cluster/survey"
	"simulacrum/db/placement"
	"simulacrum/internal/host/soak"
	"simulacrum/nemesis"
	"simulacrum/sim"
)

// watched is a cluster of a node in each of three regions, two ranges or more, and a spare, that
// is looked at every half second while a plan is carried out.
func watched(t *testing.T, plan string, wanted string, healed sim.Time, splits ...string) (*survey.Survey, *cluster.Cluster) {
	t.Helper()
	s := sim.New(sim.Config{Seed: 1, Knobs: map[string]int64{"allocator.interval": 0}})
	t.Cleanup(s.Close)
	w := invariants.New()
	topo := cluster.Uniform([]string{"us-east", "us-west", "europe-west"}, 1, 1, 1)
	topo.Spares = []nemesis.Place{{Name: "n4", Region: "asia", Zone: "a"}}
	cfg, err := placement.ParseLayout(wanted)
	if err != nil {
		t.Fatal(err)
	}
	config := cluster.Config{Topology: topo, Placement: *cfg, MaxOffset: 500 * time.Millisecond, Observer: w}
	for _, at := range splits {
		config.Splits = append(config.Splits, []byte(at))
	}
	c := cluster.New(s, config)
	w.Attach(c)
	p, err := nemesis.ParsePlan(plan)
	if err != nil {
		t.Fatal(err)
	}
	nemesis.Run(s.World(), c, p, nemesis.Options{End: 20 * time.Second})
	c.Boot()
	look := survey.New(c, w, healed)
	for s.Now() < sim.Time(30*time.Second) {
		s.RunUntil(s.Now().Add(500 * time.Millisecond))
		look.Look()
	}
	return look, c
}

// A range whose majority is down is an outage, from the first look to the first at which
// it is over, and says who is missing and why; a minority is none, but copies lack.
func TestOutages(t *testing.T) {
	s, _ := watched(t, "at T+5s crash n1 for 2s\nat T+10s crash n1 for 2s\nat T+10s power-loss n2 for 2s", "", sim.Time(20*time.Second))
	var told []string
	for _, o := range s.Outages {
		if o.From < sim.Time(5*time.Second) {
			continue // while nodes begin
		}
		// A single look can fall into the request that replaces the lease of a crashed node.
		if o.From >= sim.Time(12*time.Second) && o.To == o.From.Add(500*time.Millisecond) && strings.HasPrefix(o.Cause, "proposals are pending") {
			continue
		}
		if o.From != sim.Time(10*time.Second) || o.To < sim.Time(12*time.Second) || o.To > sim.Time(14*time.Second) {
			t.Errorf("%+v", o)
		}
		told = append(told, o.Cause)
	}
	if len(told) != 2 || !strings.Contains(told[0], "2 of 3 voters missing: n1 (crashed by nemesis), n2 (power lost)") {
		t.Errorf("%q", told)
	}
	for _, m := range s.Moments {
		at := time.Duration(m.At)
		if at > 5*time.Second && at < 7*time.Second && (m.Lacking != 2 || m.Down != 0 || m.Nodes[0].Up || !m.Nodes[0].Here || m.Nodes[3].Here) {
			t.Errorf("%+v", m)
		}
	}
	if at := s.Restored([]string{"n1"}, sim.Time(5*time.Second)); at < int64(7*time.Second) || at > int64(9*time.Second) {
		t.Errorf("restored at %v", time.Duration(at))
	}
	if at := s.Restored([]string{"n1"}, sim.Time(25*time.Second)); at != 0 {
		t.Errorf("restored at %v what nothing had taken", time.Duration(at))
	}
	if v := s.Placement(5 * time.Second); v.Valid != checker.OK || v.Count("ranges") != 2 {
		t.Error(v)
	}
	if len(s.Tree) != 2 || !s.Tree[0].Desc.EndKey.Equal(s.Tree[1].Desc.StartKey) {
		t.Errorf("%+v", s.Tree)
	}
}

// Voters that are frozen or cut off are missing as well, and the fault has a name; a range whose
// leaseholder is the only one to be missing has a quorum, and waits for the end of the lease.
func TestOutagesOfTheLiving(t *testing.T) {
	for _, c := range []struct{ plan, cause string }{
		{"at T+10s partition partial n1,n2,n3 for 5s", "2 of 3 voters missing: n2 (cut off from n1), n3 (cut off from n1)"},
		{"at T+10s pause n1,n3 for 5s", "2 of 3 voters missing: n1 (paused), n3 (paused)"},
		{"at T+10s pause n1 for 5s", "n1 holds the lease and is paused"},
		{"at T+10s partition isolate n1 for 5s", "n1 holds the lease and is cut off from most voters"},
	} {
		s, _ := watched(t, c.plan, "", sim.Time(20*time.Second))
		if !slices.ContainsFunc(s.Outages, func(o survey.Outage) bool {
			return o.From == sim.Time(10*time.Second) && o.To > o.From && o.To <= sim.Time(18*time.Second) && o.Cause == c.cause
		}) {
			t.Errorf("%s: %+v", c.plan, s.Outages)
		}
	}
}

// A lease that is taken over when its holder is gone has moved, though for a while nobody had
// it, and it is said why. A node with a new disk is not the one whose copies are lost, and the
// trees that are kept say who had them then.
func TestFailover(t *testing.T) {
	s, _ := watched(t, "at T+10s replace-node n1 for 15s", "", sim.Time(28*time.Second))
	i := slices.IndexFunc(s.Events, func(e survey.Event) bool { return e.Kind == survey.KindLease })
	if i < 0 || !strings.Contains(s.Events[i].Text, "lease from old n1 to n") || s.Events[i].Reason != "old n1 lost its disk" {
		t.Errorf("%+v", s.Events)
	}
	if len(s.Earlier) < 3 || len(s.Earlier) > 6 || !slices.Contains(s.Earlier[0].Ranges[0].Copies, "n1") || !slices.Contains(s.Now().Ranges[0].Copies, "old n1") {
		t.Errorf("%d trees, the first %+v, the last %+v", len(s.Earlier), s.Earlier[0], s.Now())
	}
	s, _ = watched(t, "at T+10s crash n1 for 15s", "", sim.Time(28*time.Second))
	if !slices.ContainsFunc(s.Events, func(e survey.Event) bool { return e.Reason == "n1 went down: crashed by nemesis" }) {
		t.Errorf("%+v", s.Events)
	}
}

// Copies are not where they belong while one is on a disk that is lost, while there are
// too few of them for as many nodes as live, and while they could be further apart.
func TestMisplaced(t *testing.T) {
	s, _ := watched(t, "at T+5s lose-disk n1", "", sim.Time(20*time.Second))
	if v := s.Placement(5 * time.Second); v.Valid != checker.Violation || !strings.Contains(v.Summary, "disk lost") {
		t.Error(v)
	}
	if at := s.Restored([]string{"n1"}, sim.Time(5*time.Second)); at != history.Never {
		t.Errorf("restored at %v", time.Duration(at))
	}
	s, _ = watched(t, "at T+5s add-node n4", "num_replicas = 4", sim.Time(20*time.Second))
	if v := s.Placement(5 * time.Second); v.Valid != checker.Violation || !strings.Contains(v.Summary, "3 replicas, not 4") {
		t.Error(v)
	}
	if v := s.Placement(20 * time.Second); v.Valid != checker.Vacuous { // its time is not over
		t.Error(v)
	}
}

// Nor is it enough that copies were once where they belong, or are at the end.
func TestMisplacedLater(t *testing.T) {
	s, _ := watched(t, "at T+10s power-loss n1 for 8s", "", sim.Time(5*time.Second))
	if v := s.Placement(5 * time.Second); v.Valid != checker.Violation || !strings.Contains(v.Summary, "placed correctly only after 8") {
		t.Error(v)
	}
	if v := s.Placement(10 * time.Second); v.Valid != checker.OK {
		t.Error(v)
	}
}

// What is lost later does not count as lost with the first, nor what never lived where the
// fault was.
func TestRestored(t *testing.T) {
	s, _ := watched(t, "at T+5s crash n1 for 2s\nat T+6s crash n2 for 9s\nat T+18s power-loss n3 for 1s", "", sim.Time(20*time.Second))
	for _, test := range []struct {
		node     string
		lost     int64 // s
		from, to time.Duration
	}{
		{"n1", 5, 7 * time.Second, 9 * time.Second},
		{"n2", 6, 15 * time.Second, 17 * time.Second},
		{"n3", 18, 19 * time.Second, 21 * time.Second},
		{"n4", 5, 0, 0},
	} {
		if at := time.Duration(s.Restored([]string{test.node}, sim.Time(test.lost*1e9))); at < test.from || at > test.to {
			t.Errorf("the copies of %s were restored at %v", test.node, at)
		}
	}
}

// What constraints and preferences want is judged too, and not only that copies are far apart.
func TestUnwanted(t *testing.T) {
	for wanted, why := range map[string]string{
		"": "",
		"lease_preferences = '[[+region=us-west], [+region=europe-west]]'": "though n2 is preferred",
		"constraints = '[-region=us-east]'":                                "n4 would be better than n1",
		// Each range by what is wanted of its part: of range 2 that is nothing special.
		"constraints = '[-region=us-east]'\n[/Min, /Max): num_replicas = 3": "",
		"\n[\"\\x06\", /Max): constraints = '[-region=us-east]'":            "n4 would be better than n1",
	} {
		s, _ := watched(t, "at T+15s add-node n4", wanted, sim.Time(20*time.Second))
		v := s.Placement(5 * time.Second)
		if v.Valid == checker.OK != (why == "") || !strings.Contains(v.Summary, why) {
			t.Errorf("%s: %v", wanted, v)
		}
	}
}

// A node that is asked to leave and never does, since nobody moves its copies, is not well.
// Neither is a cluster in which nobody takes a wish: here because two voters make no sense.
func TestAskedInVain(t *testing.T) {
	s, _ := watched(t, "at T+5s decommission n1", "", sim.Time(20*time.Second))
	if v := s.Placement(5 * time.Second); v.Valid != checker.Violation || !strings.Contains(v.Summary, "a replica is on n1, which is being decommissioned") {
		t.Error(v)
	}
	s, c := watched(t, "at T+5s add-node n4\nat T+8s decommission n4", "", sim.Time(20*time.Second))
	if v := s.Placement(5 * time.Second); v.Valid != checker.OK {
		t.Error(v)
	}
	c.Configure(nemesis.Wish{Copies: 2})
	for range 20 {
		c.Sim().RunUntil(c.Sim().Now().Add(500 * time.Millisecond))
		s.Look()
	}
	if v := s.Placement(5 * time.Second); v.Valid != checker.Violation || !strings.Contains(v.Summary, "nobody has taken the wish") {
		t.Error(v)
	}
}

// Who has joined and is given nothing is no use, unless the others have hardly anything either, or
// no range could have a copy there.
func TestUnusedNode(t *testing.T) {
	soak.Slow(t)
	for _, c := range []struct {
		plan, wanted string
		splits       []string
		want         checker.Valid
	}{
		{"at T+5s add-node n4", "", []string{"c", "f", "k"}, checker.Violation},
		{"at T+5s add-node n4", "", nil, checker.OK},
		{"at T+24s add-node n4", "", []string{"c", "f", "k"}, checker.OK},
		{"at T+5s add-node n4", "constraints = '[-region=asia]'", []string{"c", "f", "k"}, checker.OK},
	} {
		s, _ := watched(t, c.plan, c.wanted, sim.Time(15*time.Second), c.splits...)
		if v := s.Placement(10 * time.Second); v.Valid != c.want || c.want == checker.Violation && !strings.Contains(v.Summary, "n4 joined") {
			t.Errorf("%+v: %v", c, v)
		}
	}
}
