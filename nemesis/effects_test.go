package nemesis

import (
	"fmt"
	"slices"
	"testing"
	"time"

	"simulacrum/sim/env"
)

// A process is started or resumed when the last fault that holds it ends.
func TestOverlappingFaults(t *testing.T) {
	newRig().check(t, []runCase{
		{"at T+1s pause n1 for 2s\nat T+2s pause n1 for 2s", "", "1s pause n1; 4s resume n1", ""},
		{"at T+1s stop n1,zone:us-east/a for 1s", "", "1s stop n1; 2s start n1", ""},
		{"at T+1s stop n1 for 3s\nat T+2s replace-node n1 for 1s", "", "1s stop n1; 2s lose disk of n1; 4s start n1", ""},
		{"at T+1s stop n4 for 3s\nat T+2s add-node n4", "", "1s stop n4; 2s join n4; 4s start n4", ""},
		{"at T+1s stop n1 for 3s\nat T+2s store-damage n1 for 1s damage=older", "", "1s stop n1; 2.5s damage n1; 3s heal damage n1; 4s start n1", ""},
	})
	r, _ := newRig().run(t, "at T+1s clock-drift n1 ppm=9000\nat T+2s clock-drift n1 for 1s ppm=1000", "")
	if s := r.Reports()[1].Shortfall(nine(), time.Minute); !containsOrEmpty(s.What, "a stronger fault") {
		t.Errorf("the slower of two drifts acts: %+v", s)
	}
}

func TestEndOfWindow(t *testing.T) {
	newRig().check(t, []runCase{
		// Repetitions and staggered targets do not begin after it.
		{"at T+4s stop n1 for 500ms times=2 every=2s", "", "4s stop n1; 4.5s start n1", ""},
		{"at T+4s stop n1,n2 stagger=2s", "", "4s stop n1; 5s start n1", "does not reach all"},
		{"at T+1s stop n1,n2 stagger=2s", "", "1s stop n1; 3s stop n2; 5s start n1, start n2", ""},
		{"at T+4s add-node n4,n5 stagger=2s", "", "4s join n4, start n4", ""},
		{"at T+1s store-damage n1 for 2s damage=older", "1.5s heal", "", "it ended before it damaged a file"},
		// It starts a process that has died, and a snapshot without a duration truncates then.
		{"at T+9s stop n1", "4.9s die n2", "5s start n2", ""},
		{"at T+1s snapshot n1,n2", "", `1s cut n1,n2>n3,n4,n5,c1 mode 0, cut n3,n4,n5,c1>n1,n2 mode 0; 5s range r1: kind 3 to "", range r2: kind 3 to "", range r3: kind 3 to "", ` +
			"heal cut n1,n2>n3,n4,n5,c1 mode 0, heal cut n3,n4,n5,c1>n1,n2 mode 0", ""},
		// A strobe that has jumped back leaves the clock alone.
		{"at T+1s clock-strobe n1 for 1500ms by=1s period=1s", "", "1s clock of n1 by 1s; 2s clock of n1 by -1s", ""},
	})
}

// A process that dies without a fault restarts after Options.Restart, unless a fault holds it by then.
func TestRunnerRevivesProcesses(t *testing.T) {
	rig := newRig()
	rig.check(t, []runCase{
		{"at T+9s stop n1", "900ms die n2", "2s start n2", ""},
		{"at T+1.5s stop n2 for 2s", "900ms die n2", "1.5s stop n2; 3.5s start n2", ""},
		{"at T+9s stop n1", "900ms die n2; 2.1s die n2", "2s start n2; 3.25s start n2", ""},
	})
	if r, _ := rig.run(t, "at T+1.5s stop n2 for 2s", "900ms die n2; 900ms die n3"); r.Revived() != 1 {
		t.Errorf("%d processes count as revived, want only n3", r.Revived())
	}
	rig.options.Restart = 3 * time.Second
	rig.check(t, []runCase{{"at T+9s stop n1", "900ms die n2", "4s start n2", ""}})
}

func TestReportsSayWhatWasMissed(t *testing.T) {
	newRig().check(t, []runCase{
		{"at T+1s stop n4,n5", "", "1s stop n4, stop n5", "{What:it missed n4: it was already down (and 1 more) Remedy:run more seeds"},
		{"at T+1s stop region:us-west", "", "1s stop n4, stop n5", "it missed n4"},
		{"at T+1s lose-disk n4", "", "", "NO EFFECT: n4 was not there"},
		{"at T+1s split n4", "", "", "it missed n4: it held no lease"},
		{"at T+1s split all", "", `1s range r1: kind 4 to "", range r2: kind 4 to "", range r3: kind 4 to ""`, "missed r2: the range refused the request Remedy"},
		{"at T+0s stop n2\nat T+1s split all", "", `0s stop n2; 1s range r1: kind 4 to "", range r2: kind 4 to "", range r3: kind 4 to ""; 5s start n2`, ""},
		{"at T+1s partition isolate all,c1 drawn", "", "", "it selected no link"},
		{"at T+1s disk-stall n2", "", "1s stall n2; 5s heal stall n2", "NO EFFECT: no operation or message was affected"},
		{"at T+1s bit-rot n2", "", "1s stall n2; 5s heal stall n2", "the disks were empty\n{What:it missed n2: its disk was empty"},
	})
	f := planOf(t, "at T+1s reset n1").Faults[0]
	bare := Report{Fault: f, Done: 1, Count: 1}
	if s := bare.Shortfall(nine(), time.Minute); !containsOrEmpty(s.What, "no evidence") {
		t.Errorf("a report without hits: %+v", s)
	}
	if got := bare.Struck(nine()); !slices.Equal(got, []string{"n1"}) {
		t.Errorf("a fault of links struck %v, want all its targets", got)
	}
}

func TestOptionalFaults(t *testing.T) {
	rig := newRig()
	rig.check(t, []runCase{
		{"at T+1s buggify n1 for 1s path=x", "", "1s force x; 2s heal force x", ""},
		{"at T+1s configure all copies=3", "", "1s configure {Region: Copies:3 Survive:}", ""},
		{"at T+1s upgrade n1,n3 for 1s", "", "1s stop n1; 2s start n1", "it missed n3: it had no other version"},
		{"at T+1s finalize n1", "", "1s finalize n1", ""},
		{"at T+1s store-damage n1 for 2s damage=older", "", "2s damage n1, start n1; 3s heal damage n1", ""},
		{"at T+1s store-damage n3 damage=older", "", "", "NO EFFECT: r1 needs it"},
		{"at T+1s file-damage n1,n3 for 1s damage=flipped files=*", "", "1s crash n1, damage n1, crash n3, damage n3; 2s start n1, start n3", "it missed n3: n3 refuses"},
	})
	rig.topo.Nodes[0].Finalizes = true
	rig.check(t, []runCase{{"at T+1s upgrade n1 for 1s", "", "1s drain n1; 2s start n1", ""}})

	rig.wrap = func(t *fullTarget) Target { return t.fakeTarget }
	rig.check(t, []runCase{
		{"at T+1s finalize n1", "", "", "NO EFFECT"},
		{"at T+1s upgrade n1", "", "", "NO EFFECT"},
		{"at T+1s operate n1 name=compact", "", "", "does not declare"},
		{"at T+1s store-damage n1 damage=older", "", "", "Remedy:change its targets, or remove it"},
		{"at T+1s file-damage n1 damage=flipped files=*", "", "", "does not support"},
	})
}

// A declared operation replaces the effect of its kind.
func TestOperations(t *testing.T) {
	rig := newRig()
	rig.topo.Operations = replicatedBounds().Model.Topology.Operations
	rig.check(t, []runCase{
		{"at T+1s operate n1,n3 name=compact", "", "1s compact n1, compact n3", "it missed n3: n3 refuses"},
		{"at T+1s leader-transfer all to=n2", "", "1s leader-transfer n2", "1 effects"},
		{"at T+1s decommission n1", "", "1s decommission n1, decommission n1; 3s n1 has left", "1 effects"},
		{"at T+1s add-node n4,n5 stagger=1s", "", "1s add-node n4, join n4, start n4; 2s add-node n5, join n5, start n5", "2 effects"},
		{"at T+4s add-node n4,n5 stagger=2s", "", "4s add-node n4, join n4, start n4", "1 effects"},
		{"at T+1s stop n4 for 2s\nat T+2s add-node n4", "", "1s stop n4; 2s add-node n4, join n4; 3s start n4", ""},
	})
	if topo := rig.topo; topo.FamilyOf(AddNode) != Operations || topo.FamilyOf(DrainNode) != Membership {
		t.Error("only declared kinds belong to the family operations")
	}
}

// timerWorld records the timers that draw from the shared tie-breaks.
type timerWorld struct {
	*world
	shared []string
}

func (w *timerWorld) After(d time.Duration, label string, fn func()) env.Timer {
	w.shared = append(w.shared, fmt.Sprint(w.now, "+", d))
	return w.world.After(d, label, fn)
}

func (w *timerWorld) AfterIndependent(d time.Duration, label, _ string, fn func()) env.Timer {
	return w.world.After(d, label, fn)
}

// An edited plan sets the same shared timers as its original, but injects only its own faults.
func TestEditsKeepSharedTimers(t *testing.T) {
	original := planOf(t, "at T+1s pause n1 for 1s\nat T+2s pause n2 for 1s")
	run := func(plan *Plan, opt Options) (timers []string, calls string) {
		w := &timerWorld{world: &world{}}
		target := &fullTarget{fakeTarget: newTarget(w.world, threeRegions)}
		opt.End = 5 * time.Second
		Run(w, target, plan, opt)
		w.runUntil(opt.End)
		return w.shared, target.calls()
	}
	want, _ := run(original, Options{})
	edited := original.Without(0)
	edited.Faults = append(edited.Faults, planOf(t, "at T+4s pause n3 for 500ms").Faults...)
	got, calls := run(edited, Options{Original: original})
	if !slices.Equal(got, want) || calls != "2s pause n2; 3s resume n2; 4s pause n3; 4.5s resume n3" {
		t.Errorf("the edited plan did %q with the timers\n%v, want\n%v", calls, got, want)
	}
}
