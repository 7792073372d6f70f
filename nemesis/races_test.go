package nemesis

import (
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"simulacrum/sim/space"
)

const raceAtP = `at probe "p" any #1 race `

// A race holds its task until its events have happened one after another, and then lingers.
func TestRaces(t *testing.T) {
	newRig().check(t, []runCase{
		{raceAtP + "event=split linger=1s\nat T+3s stop n1 for 1s", "1s n1 p", "1s hold t1, force split; 2s heal hold t1, heal force split; 3s stop n1; 4s start n1", "1 effects"},
		{raceAtP + "event=a+b", "1s n1 p", "1s hold t1, force a, heal force a; 1.002s force b, heal hold t1, heal force b", "2 effects"},
		{raceAtP + "for 1s event=never+b", "1s n1 p", "1s hold t1, force never; 2s heal hold t1, heal force never", "{What:an event did not happen"},
		{raceAtP + "event=never", "1s n1 p; 1.999s exit t1", "1s hold t1, force never; 2s heal hold t1, heal force never", "the task ended before"},
		{raceAtP + "event=never", "1s n1 p; 1.1s close; 1.2s exit t1", "1s hold t1, force never", ""},
		{raceAtP + "event=a", "1s n1 p callback", "", "tasks of the nodes reached the point 0 times"},
		// A repetition waits for the end of the previous one.
		{raceAtP + "for 2s event=a linger=1s times=2 every=1ms", "1s n1 p; 1.5s n1 p t2", "1s hold t1, force a; 2s heal hold t1, heal force a", ""},

		// The node runs on for a moment before it ends. It restarts unless another fault keeps it down.
		{raceAtP + "event=crash linger=80ms", "1s n1 p", "1s hold t1; 1.02s crash n1; 1.1s heal hold t1, start n1", "1 effects"},
		{raceAtP + "event=crash linger=80ms\nat T+1.05s stop n1", "1s n1 p", "1s hold t1; 1.02s crash n1; 1.05s stop n1; 1.1s heal hold t1; 5s start n1", ""},
		// A power loss waits for a write, and counts only if it discards data.
		{raceAtP + "event=power-loss", "1s n1 p", "1s hold t1, stall n1; 1.02s power loss n1, heal stall n1, heal hold t1, start n1", "1 effects"},
		{raceAtP + "for 1s event=power-loss", "1s n2 p", "1s hold t1, stall n2; 2s heal hold t1, heal stall n2", "NO EFFECT"},
		{raceAtP + "event=power-loss", "1s n3 p", "1s hold t1, stall n3; 1.02s power loss n3, heal stall n3, heal hold t1, start n3", "discarded no written data"},

		// A race with a priority ends the others and keeps new ones out. It skips an event that takes too long.
		{raceAtP + "for 1s event=never times=2 every=1ms\n" + `at probe "q" any #1 race event=a priority=1 linger=1s`, "1s n1 p; 1.1s n1 q t2; 1.5s n1 p t3",
			"1s hold t1, force never; 1.1s hold t2, heal hold t1, heal force never, force a; 2.1s heal hold t2, heal force a", ""},
		{raceAtP + "for 300ms event=never+b priority=1", "1s n1 p", "1s hold t1, force never; 1.102s heal force never; 1.104s force b, heal hold t1, heal force b", "1 effects"},
	})
}

type causingTarget struct{ *fullTarget }

func (t causingTarget) Cause(event, node string, rangeID int64) Effect {
	return t.start("%s on %s r%d", event, node, rangeID)
}

func TestEventCauserGetsRangeOfTask(t *testing.T) {
	rig := newRig()
	rig.wrap = func(t *fullTarget) Target { return causingTarget{t} }
	rig.check(t, []runCase{{raceAtP + "for 9ms event=never", "1s n1 p r2", "1s hold t1, never on n1 r2; 1.009s heal hold t1, heal never on n1 r2", ""}})
}

// isolatingTarget isolates n2 during the second and third poll of an event that never happens.
type isolatingTarget struct{ *fullTarget }

type isolatingEffect struct {
	Effect
	polls int
}

func (t isolatingTarget) Cause(event, _ string, _ int64) Effect {
	return &isolatingEffect{Effect: t.start("%s", event)}
}

func (e *isolatingEffect) Isolated() string {
	if e.polls++; e.polls == 2 || e.polls == 3 {
		return "n2"
	}
	return ""
}

func TestDisruptionsOfRacesIncludeWhatTheyCause(t *testing.T) {
	for fault, want := range map[string]string{
		"event=crash linger=80ms":      "crash n1 1.02s-1.1s",
		"event=power-loss linger=80ms": "power-loss n1 1.02s-1.1s",
		"for 1s event=never":           "partition isolate n2 1.002s-1.006s",
		"for 5ms event=never":          "partition isolate n2 1.002s-1.005s",
		"for 10ms event=crash":         "",
	} {
		rig := newRig()
		rig.wrap = func(t *fullTarget) Target { return isolatingTarget{t} }
		r, _ := rig.run(t, raceAtP+fault, "1s n1 p")
		var got []string
		for _, d := range Disruptions(r.Reports(), Model{Topology: threeRegions}) {
			if d.Disables() {
				got = append(got, fmt.Sprintf("%s %v-%v", d.Name, d.From, d.To))
			}
		}
		if strings.Join(got, ", ") != want {
			t.Errorf("%s: got %q, want %q", fault, got, want)
		}
	}
}

func TestAtMostFourRacesArePending(t *testing.T) {
	plan := raceAtP + "event=a\n" + strings.Repeat(raceAtP+"for 20ms event=never\n", 5)
	r, _ := newRig().run(t, plan, "1ms n1 p t1; 2ms n1 p t2; 3ms n1 p t3; 4ms n1 p t4; 5ms n1 p t5; 6ms n1 p t6; 50ms n1 p t6")
	var starts []time.Duration
	for _, rep := range r.Reports() {
		starts = append(starts, rep.Start/ms)
	}
	if want := []time.Duration{1, 2, 3, 4, 5, 50}; !slices.Equal(starts, want) {
		t.Errorf("the races began at %d ms, want %d", starts, want)
	}
}

// The points of the matrix are the waits of nodes, and the probes that a task passes before a wait.
func TestRaceMatrix(t *testing.T) {
	rig, set := newRig(), &space.Set{}
	rig.options.Races, rig.options.RacesFrom = set.Counter(RaceSpace([]RaceEvent{{Name: "a"}})), 2*time.Second
	r, _ := rig.run(t, raceAtP+"event=a", `1s n1 p; 1s n1 t/early; 2s n1 q; 2s n1 last t2; 2s n1 t/unheld callback; 2s c1 t/client t3;
		3s n1 job7/latch12; 3s n1 job7/sleep; 3s n1 job7/sleep`)
	var sampled []string
	for _, p := range r.RacePoints() {
		sampled = append(sampled, fmt.Sprint(p.Name, " at ", p.At))
	}
	if want := []string{"probe q at 2s", "wait latchN at 3s", "wait jobN/sleep at 3s"}; !slices.Equal(sampled, want) {
		t.Errorf("sampled %q, want %q", sampled, want)
	}
	if got, want := set.Counts()[0].Axes[0].Values, []string{"probe p", "probe q", "wait early", "wait jobN/sleep", "wait latchN"}; !slices.Equal(got, want) {
		t.Errorf("the points are %q, want %q", got, want)
	}
	if got := rig.options.Races.Visits("probe p", "a"); got != 1 {
		t.Errorf("the race filled its cell %d times", got)
	}
	if r, _ := rig.run(t, "at T+1s crash n1", ""); r.RacePoints() != nil {
		t.Error("a plan without races has points")
	}
}

func TestRacePointsSampleFirstVisits(t *testing.T) {
	var script string
	for visit := 1; visit <= 2*sampledVisits; visit++ {
		for _, label := range "abcdefghijklmnop" {
			script += fmt.Sprintf("%dms n1 rare t%d; %[1]dms n1 t/%[3]c;", visit, 2, label)
		}
	}
	r, _ := newRig().run(t, raceAtP+"event=a", script)
	times := map[time.Duration]bool{}
	for _, p := range r.RacePoints() {
		times[p.At] = true
		if p.At < ms || p.At > sampledVisits*ms {
			t.Errorf("%s was sampled at %v", p.Name, p.At)
		}
	}
	if len(times) < 3 {
		t.Errorf("all points were sampled at %v", times)
	}
}

func TestDrawnRaces(t *testing.T) {
	s := databaseSample(t, func(g *swarm) { g.plan.Faults = DrawRaces(g.Rand, 2, g.Bounds) }).with(func(b *Bounds) {
		b.RaceEvents = []RaceEvent{{"a", time.Second}, {"b", time.Second}, {EventCrash, time.Second}}
	})
	s.faults("", inSome, `^at wait`, `event=a\+b`, `event=crash`)
	s.withoutProbes().faults("", inAll, `^at wait`)

	storms := s.of(func(g *swarm) { g.plan.Faults = DrawStorm(g.Rand, 2, g.Bounds) })
	storms.faults(" race ", inSome, `on any`).faults("event=crash", inAll, `every=4s`).faults("event=a", inAll, `every=125ms`)
	storms.with(withoutRanges).plans(inNone, `on any`)

	// An aimed race has the events that its point lacks, and twice the time if there are several.
	aimAt := func(at time.Duration, events ...string) *sample {
		return s.of(func(g *swarm) { g.plan = AimRaces(g.Rand, g.Bounds, g.plan, at, []RaceAim{{"p", events}}) })
	}
	aimAt(time.Second, "a").plans(inSome, `"p" any #1 after T\+1.000s race for 1s event=a priority=2\n`)
	aimAt(time.Second, "a", "b").plans(inSome, `race for 2s event=.\+. priority=2\n`)
	aimAt(time.Second, "unknown").drawsNothing()
	aimAt(s.bounds.To, "a").drawsNothing()
}
