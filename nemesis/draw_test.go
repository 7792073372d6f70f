package nemesis

import (
	"slices"
	"strings"
	"testing"
	"time"

	"simulacrum/sim/env"
)

// databaseSample returns a sample for a database of nine nodes with hooks. Its model has no groups,
// so that any number of disks may be lost.
func databaseSample(t *testing.T, draw func(*swarm)) *sample {
	return newSample(t, Bounds{
		From: time.Second, To: 12 * time.Second, Strength: 2, Lease: 2 * time.Second, Election: time.Second, Hooks: true,
		Families: []Family{Process, Power, Network, Clock, Disk, Ranges, Membership},
		Probes:   []env.Probe{"p", "written, before sync", "role: leader", "role: holder", "message: vote", "buggify: shortcut"},
		Model:    Model{Topology: nine(), MaxOffset: 500 * ms, Copies: []Copies{{N: 3}}},
	}, draw)
}

func withoutHooks(b *Bounds)  { b.Hooks = false }
func withoutRanges(b *Bounds) { b.Model.Topology.Ranges = 0 }
func beyondOffset(b *Bounds)  { b.BeyondMaxOffset = true }

// drawSwarm draws a whole plan.
func drawSwarm(g *swarm) { g.plan = Swarm(g.Rand, g.Bounds) }

func TestKindsDrawEachVariant(t *testing.T) {
	s := databaseSample(t, nil)
	for kind, variants := range map[Kind][]string{
		Crash:         {`times=`, `crash n\d,n\d`, `zone:`},
		CleanStop:     {`stagger`, `stop all`, `stop region:`},
		DrainNode:     {`stagger`},
		PowerLoss:     {`stagger`},
		Partition:     {`mode=hold`, `ring`, `bridge`, `one-way`, `halves`, `partial n\d,n\d `, `partial .*\|`, `isolate n\d `, `isolate n1,c1,c2 `},
		Degrade:       {`n\d\|n\d`, `jitter`, `delay=\w+\n`},
		Reset:         {`times=`},
		ClockDrift:    {`ppm=-`},
		BitRot:        {`sectors=`},
		DamageStore:   {`file=all`},
		LeaseTransfer: {`to=`, `times=`, `r\d,r\d`},
		Configure:     {`survive=region`, `all copies=`, `region:\S+ copies=`},
	} {
		t.Run(kind.String(), func(t *testing.T) { databaseSample(t, nil).ofKind(kind).plans(inSome, variants...) })
	}
	s.ofKind(Partition).faults("halves", inMany, `halves (n\d,){3}n\d[,c\d]*\|`) // four nodes against five
	s.of(func(g *swarm) { g.family(Clients) }).faults("", inAll, `(crash|pause) c\d`).faults("", inSome, `c1,.*c18`)
}

func TestDrawsFitSmallTopologies(t *testing.T) {
	s := databaseSample(t, nil)
	s.ofKind(Partition).nodes(1).plans(inAll, `isolate`)
	s.ofKind(Partition).nodes(3).plans(inNone, `ring`).plans(inSome, `partial`)
	s.ofKind(Reset).nodes(1).plans(inNone, `\|`)
	s.ofKind(PowerLoss).nodes(1).plans(inNone, `stagger`)
	s.ofKind(Configure).nodes(6).plans(inNone, `survive=region`)
	s.ofKind(SplitRange).with(func(b *Bounds) { b.Model.Topology.Ranges = 1 }).plans(inNone, `r1,r1`)
	s.of(drawSwarm).nodes(0).drawsNothing()
	s.of(drawSwarm).with(func(b *Bounds) { b.To = b.From }).drawsNothing()
}

func TestDrawnClockJumpsApproachMaxOffset(t *testing.T) {
	s := databaseSample(t, nil).nodes(3).with(func(b *Bounds) { b.Model.Offsets = []time.Duration{200 * ms, 400 * ms, 100 * ms} })
	within := func(g *swarm) bool { return g.plan.Budget(g.Model).ClocksWithin }
	steps := s.ofKind(ClockStep).plansWhere(inAll, "clocks stay within", within)
	for _, direction := range []time.Duration{1, -1} {
		steps.plansWhere(inSome, "clocks come close to the limit", func(g *swarm) bool {
			return g.plan.Faults[0].By*direction > 0 && g.plan.Budget(g.Model).MaxSkew > 490*ms
		})
	}
	steps.with(beyondOffset).plansWhere(inSome, "clocks stay within", within)
	s.ofKind(ClockFreeze).plans(inAll, `for \d+ms`).with(beyondOffset).plans(inSome, `for \d+ms`)
}

// A reboot is a crash during which the clock jumps: mostly at the jump back.
func TestDrawnReboots(t *testing.T) {
	s := databaseSample(t, func(g *swarm) { g.reboots(g.Families) })
	for _, ahead := range []bool{false, true} {
		s.pairs(ClockOffset, inSome, "the node is down when its clock jumps back", func(set, crash Fault) bool {
			back := set.At.T
			if ahead {
				back += set.For
			}
			long := set.For > time.Second // so that no crash spans both jumps
			return long && (set.By > 0) == ahead && crash.Kind == Crash && crash.At.T < back && back < crash.At.T+crash.For
		})
	}
	s.plans(inNone, `by=-[\d.]+s`)
	s.families(Clock).drawsNothing()
	s.without(ClockOffset).drawsNothing()
}

func TestDrawnDiskFaults(t *testing.T) {
	s := databaseSample(t, (*swarm).sectorFaults)
	s.ofKind(FullDisk).nodes(2).with(func(b *Bounds) {
		b.Model.Topology.Nodes = []Place{{Name: "n1", Region: "r", Zone: "a", Disks: 2}, {Name: "n2", Region: "r", Zone: "b"}}
	}).faults("full n1 ", inSome, `disk=`)

	named := s.only(LostWrite, Crash, PowerLoss).pairs(LostWrite, inSome, "a restart follows", func(_, next Fault) bool { return isRestart(next) })
	named.only(LostWrite).pairs(LostWrite, inMany, "the same node is hit", func(a, b Fault) bool { return a.Who[0][0] == b.Who[0][0] })
	named.families(Process, Power).drawsNothing()

	rots := s.of(func(g *swarm) { g.rots(g.Families) }).plans(inSome, `bit-rot`)
	rots.with(func(b *Bounds) { b.Model.Copies = nil }).drawsNothing()
}

// An absent node is paused or cut off, and replicas move meanwhile.
func TestDrawnAbsences(t *testing.T) {
	s := databaseSample(t, (*swarm).absences)
	s.plans(inSome, `^at \S+ pause.*\n.*(scatter|move-replica)`, `isolate n\d for \S+\n.*pause`, `mode=hold\n.*(scatter|move-replica)`)
	s.families(Process, Membership).plans(inNone, `partition`)
	s.families(Network, Membership).plans(inNone, `pause`)
	s.families(Membership).drawsNothing()
	s.without(Pause, Partition).drawsNothing()
}

func TestFamiliesDrawFaultsAtProbes(t *testing.T) {
	s := databaseSample(t, func(g *swarm) {
		g.atProbes = true
		g.family(Process)
		g.family(Power)
	})
	s.faults("", inSome, `probe`)
	s.faults("probe", inSome, `any #`, `"\*" \w+ #\d after`, `"p"`).faults("probe", inNone, ` stop |slow-cpu|"p" .*after`)
	s.faults("probe", inSome, `power-loss (all|n\d,)`) // these lose power together
	s.with(withoutHooks).plans(inNone, `"\*"`)
	s.pairs(PowerLoss, inNone, "two begin at once", func(a, b Fault) bool { return a.At == b.At })
	s.plans(inNone, `(?s)(at probe.*){4}`).plans(inSome, `(at T.*\n){3}at probe`) // at most Strength+1, after any number of others
	checkOneTriggerNode(s)
}

// checkOneTriggerNode checks that the same node triggers all faults at probes if only one may be down.
func checkOneTriggerNode(s *sample) {
	s.t.Helper()
	s.maxDown(1).plans(inAny, ` n\d #`).plansWhere(inNone, "several nodes trigger faults", func(g *swarm) bool {
		return slices.ContainsFunc(g.plan.Faults, func(f Fault) bool { return f.At.Probe != "" && f.At.Node != g.victim.Name })
	})
}

func TestMixedFaults(t *testing.T) {
	s := databaseSample(t, func(g *swarm) { g.mixedFaults(g.snapshot()) }).with(withoutHooks).families(Network)
	s.plansWhere(inSome, "a node attracts faults", func(g *swarm) bool { return g.prey.Name != "" })
	s.plans(inSome, `at probe`)
	s.withoutProbes().plans(inNone, `at probe`)
	s.of(func(g *swarm) {
		g.prey = g.Model.Topology.Nodes[4]
		g.plan.Faults = []Fault{g.fault(LoseDisk, Membership)}
	}).plans(inMany, `n5`)
}

// Crossroads are brief faults that recur at a few probes, mostly between two steps.
func TestDrawnCrossroads(t *testing.T) {
	s := databaseSample(t, func(g *swarm) { g.crossroads(g.Families) })
	s.faults("", inSome, `"\*`, `times=`, `for [3-9][.\d]*s`).faults("", inAll, ` any #`)
	s.with(withoutHooks).faults("", inMany, `"written, before sync"`).faults("", inNone, `"\*`)
	s.families(Network).faults("", inAll, `partition isolate|reset`)
	s.families(Clock).drawsNothing()
	checkOneTriggerNode(s)
}

func TestDrawnPreciseFaults(t *testing.T) {
	s := databaseSample(t, (*swarm).precise)
	s.plans(inSome, `intercept`, `buggify`, `hold for \S+ times=[1-3]\d`)
	s.faults("intercept", inSome, `at wait`, `"\*, before \*"`, `probe "\*"`, `on any`, `intercept all`, `intercept role:`, `mode=hold`, `times=`)
	s.faults(" hold ", inAll, `^at wait`)
	s.with(withoutRanges).plans(inNone, `on any|role:range`)
	s.with(withoutHooks).drawsNothing()
}

// An ambush hits a role or a range, often while the task at its trigger is held.
func TestDrawnAmbushes(t *testing.T) {
	ambushAt := func(at Trigger) func(*swarm) { return func(g *swarm) { g.ambush(at) } }
	s := databaseSample(t, ambushAt(Trigger{Probe: "p", Node: Any, Nth: 1}))
	s.plans(inSome, `"p" any #1 hold`, `halves role:\w+,role:`, `halves role:\w+,n\d`)
	s.faults(" hold ", inSome, `until probe`).faults("role:others", inSome, `mode=hold`)
	s.pairs(HoldTask, inAll, "both recur together", func(hold, f Fault) bool { return hold.Times == f.Times && hold.Every == f.Every })
	s.pairs(HoldTask, inSome, "they happen once", func(hold, f Fault) bool { return f.Times == 1 })
	s.only(Partition, ClockOffset).plans(inSome, `clock-offset`)
	s.only(Crash, ClockOffset).plans(inNone, `clock-offset`).plans(inAll, `crash.* for `)
	s.only(SlowCPU).drawsNothing()
	s.only(SplitRange).drawsNothing()
	s.of(ambushAt(Trigger{Probe: anyProbe, Node: Any, Nth: 1, Range: Any})).only(SplitRange, HoldTask).plans(inAll, `^.* split role:range.*\n$`)
}

func TestDrawnPaths(t *testing.T) {
	s := databaseSample(t, func(g *swarm) { g.forcePaths(withPrefix(g.Probes, env.BuggifyPrefix)) }).with(func(b *Bounds) {
		b.Probes = []env.Probe{"buggify: fail-part-of-batch", "a fail-part-of-batch step", "buggify: sync-between-batches", "a sync-between-batches step"}
	})
	s.plans(inSome, `path=fail-part`, `path=sync-between`)
	s.only(Buggify, Crash, PowerLoss).plans(inAny, `path=fail-part-of-batch\n$`, `"a fail-part-of-batch step"`)
	s.without(Buggify).drawsNothing()

	frequent := databaseSample(t, (*swarm).frequentPaths).with(func(b *Bounds) { b.FrequentPaths = []env.Probe{"buggify: shortcut"} })
	frequent.drawsNothing()
	frequent = frequent.given("at T+1s buggify all path=other drawn").plans(inSome, `shortcut`)
	// Only a rate that leaves room for progress lasts for the whole window.
	frequent.faults("rate=9%", inAll, `for 11s`).faults("rate=30%", inAll, `for 3.666s`)
}

func TestDrawnReactions(t *testing.T) {
	mutateAt := func(m Moment) func(*swarm) { return func(g *swarm) { g.plan = Mutate(g.Rand, g.Bounds, g.plan, m) } }
	s := databaseSample(t, mutateAt(Moment{At: 5 * time.Second, Probe: "p", OnRange: true}))
	s.plans(inAll, `after T\+5.000s`).plans(inSome, `"p" any #1 on any`, `"\*`, `"written`, `role:range`, `buggify all`, `crash n\d`, `degrade`)
	s.faults("intercept", inAll, `times=`)
	s.only(HoldTask).plans(inAny, ` hold `)
	s.withoutProbes().faults("", inAll, `at wait`)
	s.only(SlowCPU).drawsNothing()
	s.with(withoutHooks).drawsNothing()
	s.of(mutateAt(Moment{Probe: "p"})).plans(inNone, `"p" any #1 on any`)
	s.of(mutateAt(Moment{At: s.bounds.To})).drawsNothing()
	s.with(func(b *Bounds) { b.Hooks, b.Guests = false, true }).plans(inAll, `^at (func|log|sync) "\*"`)
}

// The swarm shortens a fault to its window, and refuses one that would break a bound.
func TestSwarmKeepsBounds(t *testing.T) {
	const crash = "at T+2s crash n1 for 5s"
	for _, c := range []struct {
		bounds             Bounds
		given, fault, want string
	}{
		{Bounds{}, "", "at T+8s crash n1 for 5s", "for 2s"},
		{Bounds{}, "", "at T+8s crash n1 for 1s times=3 every=2s", "for 1s drawn"},
		{Bounds{}, "", "at T+10s crash n1 for 5s", ""},
		{Bounds{}, "", `at probe "p" n1 #1 crash for 1s`, "#1 crash"},
		{Bounds{StrictFrom: true}, "", `at probe "p" n1 #1 crash for 1s`, "after T+1.000s"},
		{Bounds{MaxActive: 1}, crash, "at T+3s slow-cpu n2 for 1s factor=2", ""},
		{Bounds{MaxActive: 1}, crash, "at T+7s slow-cpu n2 for 1s factor=2", "slow-cpu"},
		{Bounds{MaxActive: 1, MaxDown: 3}, crash, `at probe "p" n2 #1 crash for 1s`, "crash"},
		{Bounds{MaxDown: 1}, crash, "at T+3s pause n2 for 1s", ""},
		{Bounds{MaxDown: 1}, crash, "at T+3s pause n1,c1 for 1s", "pause"},
		{Bounds{MaxDown: 1}, crash, "at T+3s slow-cpu n2 for 1s factor=2", "slow-cpu"},
		{Bounds{MaxDown: 1}, "", `at probe "p" any #1 crash for 1s`, "crash"},
		{Bounds{MaxDown: 1}, crash, `at probe "p" any #1 crash for 1s`, ""},
		{Bounds{MinAvailable: 800_000}, crash, "at T+3s crash n2 for 1s", "crash"},
		{Bounds{MinAvailable: 800_000}, crash, "at T+3s crash n2 for 3s", ""},
		{Bounds{MinAvailable: 800_000, MaxDown: 3}, crash + "\n" + `at probe "p" n3 #1 crash`, "at T+3s crash n2 for 1s", "crash"},
		{Bounds{}, "", `at probe "p" n1 #1 clock-step by=1s`, ""},
		{Bounds{BeyondMaxOffset: true}, "", `at probe "p" n1 #1 clock-step by=1s`, "clock-step"},
	} {
		b := c.bounds
		b.From, b.To, b.Given = time.Second, 10*time.Second, planOf(t, c.given)
		b.Model = Model{Topology: threeRegions, Groups: threeRegions.ProgramGroups(), MaxOffset: 500 * ms}
		g, got := newSwarm(nil, b), ""
		if g.accept(planOf(t, c.fault).Faults[0]) {
			got = g.plan.Faults[len(g.plan.Faults)-1].String()
		}
		if !containsOrEmpty(got, c.want) {
			t.Errorf("%s beside %q: accepted as %q, want %q", c.fault, c.given, got, c.want)
		}
	}
}

// containsOrEmpty reports whether got contains want, or both are empty.
func containsOrEmpty(got, want string) bool {
	return strings.Contains(got, want) && (got == "") == (want == "")
}
