package world_test

import (
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"simulacrum/internal/host/soak"
	"simulacrum/nemesis"
	"simulacrum/sim"
	"simulacrum/sim/env"
	"simulacrum/sim/space"
	"simulacrum/simtest/world"
)

const (
	probeStep     env.Probe = "step, before the next"
	probeTick     env.Probe = "tick"
	probeRare     env.Probe = "rare"
	probeShortcut env.Probe = env.BuggifyPrefix + "shortcut"
	probeNews     env.Probe = env.MessagePrefix + "news"
	probeLeader   env.Probe = env.RolePrefix + "leader"
)

// wrapped is an environment that hides the simulator's, as those of real systems do.
type wrapped struct{ env.Env }

func (w wrapped) Unwrap() env.Env { return w.Env }

// observed is what the nodes of a run did, as lines such as "n1 step 2s".
type observed struct {
	lines   []string
	reports []nemesis.Report
	deaths  []string
	hash    uint64
	races   space.Counts
}

// times returns the times of the lines that start with a prefix.
func (o *observed) times(prefix string) string {
	var all []string
	for _, line := range o.lines {
		if at, ok := strings.CutPrefix(line, prefix+" "); ok {
			all = append(all, at)
		}
	}
	return strings.Join(all, " ")
}

// runPlan runs three nodes for 6.5 s. Node nK works on range K. It takes a step and receives news each
// second, and ticks 100 times as often. It announces that it leads at K+0.25 s, and then reaches a rare
// probe in a callback.
func runPlan(t *testing.T, text string) *observed {
	t.Helper()
	plan, err := nemesis.ParsePlan(text)
	if err != nil {
		t.Fatal(err)
	}
	s, o := sim.New(sim.Config{Seed: 1}), &observed{}
	defer s.Close()
	topo := nemesis.Topology{Ranges: 3}
	for _, name := range []string{"n1", "n2", "n3"} {
		topo.Nodes = append(topo.Nodes, nemesis.Place{Name: name, Region: "r", Zone: "a"})
	}
	w := world.New(s, world.Config{Topology: topo, Node: func(task env.Task, inner env.Env) error {
		e, id := wrapped{inner}, int64(inner.Name()[1]-'0')
		note := func(what string) {
			o.lines = append(o.lines, fmt.Sprintf("%s %s %v", e.Name(), what, time.Duration(s.Now()).Round(10*time.Millisecond)))
		}
		env.SetRange(e, id)
		e.Go("ticker", func(task env.Task) {
			for task.Sleep(10*time.Millisecond) == nil {
				e.Probe(probeTick)
			}
		})
		e.After(time.Duration(id)*time.Second+250*time.Millisecond, "lead", func() {
			env.SetRange(e, id)
			e.Probe(probeLeader)
			e.Probe(probeRare)
		})
		for task.Sleep(time.Second) == nil {
			e.Probe(probeStep)
			if note("step"); env.Buggify(e, probeShortcut) {
				note("shortcut")
			}
			if env.Intercepts(e, probeNews) {
				env.Postpone(e, probeNews, func() { note("news") })
			} else {
				note("news")
			}
		}
		return nil
	}})
	if _, err := plan.Check(topo); err != nil {
		t.Fatal(err)
	}
	races := s.Spaces().Counter(nemesis.RaceSpace(nemesis.RaceEventsOf([]env.Probe{probeShortcut}, 0)))
	r := nemesis.Run(s.World(), w, plan, nemesis.Options{End: 6 * time.Second, Races: races})
	w.Boot()
	s.RunUntil(sim.Time(6500 * time.Millisecond))
	if findings := s.Findings(); len(findings) > 0 {
		t.Fatal(findings[0].String(), findings[0].Stack)
	}
	o.reports, o.deaths, o.hash = r.Reports(), w.Deaths(), s.Hash()
	o.races = s.Spaces().Counts()[0]
	return o
}

func TestPreciseFaults(t *testing.T) {
	const undisturbed = "1s 2s 3s 4s 5s 6s"
	for _, c := range []struct{ plan, what, want string }{
		{`at wait "main/sleep" n2 #2 hold for 1500ms`, "n2 step", "1s 3.5s 4.5s 5.5s 6.5s"},
		{`at wait "main/sleep" n2 #2 hold for 1500ms`, "n1 step", undisturbed},
		{`at wait "main/start" n2 #1 hold for 2700ms`, "n2 step", "3.7s 4.7s 5.7s"},
		{`at wait "sleep" n2 #2 hold for 1500ms`, "n2 step", undisturbed}, // it is the ticker's
		// At a probe the task continues to its next wait.
		{`at probe "step, before the next" n2 #2 hold for 1700ms`, "n2 step", "1s 2s 3.7s 4.7s 5.7s"},
		// Range 1 reaches the probe at 1.25 s, range 2 at 2.25 s.
		{`at wait "main/sleep" any #1 on r2 hold until probe "rare"`, "n2 step", "2.25s 3.25s 4.25s 5.25s 6.25s"},
		{`at wait "main/sleep" n2 #1 after T+2.5s hold`, "n2 step", "1s 2s 6s"},
		{"at wait \"main/sleep\" n2 #2 hold for 2s\nat T+2.5s crash n2 for 200ms", "n2 step", "1s 3.7s 4.7s 5.7s"},
		{`at wait "main/sleep" n2 #2 crash for 700ms`, "n2 step", "1s 3.7s 4.7s 5.7s"},
		{`at T+1.5s buggify n2 for 2s rate=100% path=shortcut`, "n2 shortcut", "2s 3s"},
		{`at T+1.5s buggify n2 for 2s rate=100% path=shortcut`, "n1 shortcut", ""},
		{`at T+1.5s intercept n2 for 2s messages=news`, "n2 news", "1s 4s 5s 6s"},
		{`at T+1.5s intercept n2 for 2s mode=hold messages=news`, "n2 news", "1s 3.5s 3.5s 4s 5s 6s"},
	} {
		if got := runPlan(t, c.plan).times(c.what); got != c.want {
			t.Errorf("%s\n%s at %q, want %q", c.plan, c.what, got, c.want)
		}
	}
}

func TestRoles(t *testing.T) {
	for _, c := range []struct{ plan, want string }{
		{`at T+2.5s crash role:leader`, "n2"},
		{`at T+2.5s crash role:leader/r1`, "n1"},
		{`at T+0.5s crash role:leader`, ""},
		{`at probe "tick" any #1 on r1 after T+4s crash role:leader`, "n1"},
		{`at probe "tick" any #1 on r3 crash role:leader`, "n3"}, // it waits until there is one
	} {
		o := runPlan(t, c.plan)
		if got, _, _ := strings.Cut(strings.Join(o.deaths, ""), ":"); got != c.want || len(o.deaths) > 1 {
			t.Errorf("%s: deaths %q, want that of %q", c.plan, o.deaths, c.want)
		}
		if nothing := o.reports[0].Nothing; (c.want == "") != strings.Contains(nothing, "role") {
			t.Errorf("%s: the report says %q", c.plan, nothing)
		}
	}
	o := runPlan(t, `at T+2.5s partition one-way role:others|role:leader for 1s`)
	if got, want := nemesis.Happened(o.reports).String(), "at T+2.500s partition one-way n1,n3|n2 for 1s\n"; got != want {
		t.Errorf("what happened is %q, want %q", got, want)
	}
}

func TestCallbacksCannotBeHeld(t *testing.T) {
	if r := runPlan(t, `at probe "rare" any #1 hold`).reports[0]; !strings.Contains(r.Nothing, "callbacks") {
		t.Errorf("the report is %s", r)
	}
}

// A wildcard chooses a probe that is 100 times as hot as another about as often as that one, and
// the plan with its choice gives the same trace.
func TestWildcards(t *testing.T) {
	soak.Slow(t)
	chosen := map[env.Probe]int{}
	for i := range 60 {
		after := 1500*time.Millisecond + time.Duration(i)*31*time.Millisecond
		o := runPlan(t, fmt.Sprintf("at probe \"*\" any #1 after T+%v pause for 100ms times=2 every=1s\nat wait \"*\" any #2 after T+%[1]v hold for 2s until probe \"*\"", after))
		chosen[o.reports[0].Bound.At.Probe]++
		if bound := nemesis.Bound(o.reports); runPlan(t, bound.String()).hash != o.hash {
			t.Fatalf("another trace with\n%s", bound)
		}
	}
	if slices.ContainsFunc([]env.Probe{probeTick, probeStep}, func(p env.Probe) bool { return chosen[p] < 5 || chosen[p] > 35 }) {
		t.Errorf("of 60 wildcards: %v", chosen)
	}
}

func TestDelayedTrigger(t *testing.T) {
	o := runPlan(t, `at probe "tick" n1 #100 delay 700ms pause for 100ms times=2 every=1s
at probe "tick" n2 #100 delay 1h pause for 100ms`)
	direct := runPlan(t, `at probe "tick" n1 #100 pause for 100ms`).reports[0].Start
	hits := o.reports[0].Hits
	if len(hits) != 2 || hits[0].At != direct+700*time.Millisecond || (hits[1].At-hits[0].At).Truncate(50*time.Millisecond) != time.Second {
		t.Errorf("the trigger fires at %v, and the fault begins at %+v", direct, hits)
	}
	if late := o.reports[1]; late.Done != 0 || !strings.Contains(late.Nothing, "during the delay") {
		t.Errorf("a delay beyond the window: %s", late)
	}
}
