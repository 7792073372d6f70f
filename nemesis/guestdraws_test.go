package nemesis

import (
	"slices"
	"testing"
	"time"

	"simulacrum/sim/env"
)

// guestSample returns a sample within replicatedBounds, with power losses and a shorter window.
func guestSample(t *testing.T, draw func(*swarm)) *sample {
	b := replicatedBounds()
	b.To, b.Families = 7*time.Second, append(b.Families, Power)
	return newSample(t, b, draw)
}

// fromStart adapts a function that may return to an earlier state of the swarm.
func fromStart(draw func(*swarm, swarm)) func(*swarm) {
	return func(g *swarm) { draw(g, g.snapshot()) }
}

func withoutOperations(b *Bounds) { b.Model.Topology.Operations = nil }

// A pattern draws nothing if the scenario rules out one of its parts.
func TestPatternsNeedAllTheirParts(t *testing.T) {
	endings := []Kind{Crash, PowerLoss, CleanStop}
	for name, c := range map[string]struct {
		draw        func(*swarm)
		needsOneOf  [][]Kind
		needsProbes bool
	}{
		"crashes during holds":         {(*swarm).crashesDuringHolds, [][]Kind{{HoldTask}, endings}, true},
		"crashes during several holds": {(*swarm).crashesDuringSeveralHolds, [][]Kind{{HoldTask}, endings}, true},
		"faults at patterns":           {(*swarm).faultsAtPatterns, [][]Kind{{Crash, PowerLoss, HoldTask, Pause, Partition}}, true},
		"power losses on slow disks":   {(*swarm).powerLossesOnSlowDisks, [][]Kind{{SlowDisk}, {PowerLoss}}, false},
		"power losses during stalls":   {(*swarm).powerLossesDuringStalls, [][]Kind{{StallDisk}, {PowerLoss}}, false},
		"interrupted operations":       {(*swarm).interruptedOperations, [][]Kind{{Operate, LeaderTransfer}, endings}, false},
		"interrupted recoveries":       {(*swarm).interruptedRecoveries, [][]Kind{{Partition, Crash}, endings}, false},
		"stalls of roles":              {(*swarm).stallsOfRoles, [][]Kind{{StallDisk, Pause}}, true},
		"stale roles":                  {(*swarm).staleRoles, [][]Kind{{Pause}, {Degrade}}, true},
		"joint restarts":               {(*swarm).jointRestarts, [][]Kind{endings}, false},
		"shifting quorums":             {(*swarm).shiftingQuorums, [][]Kind{{Partition}, endings}, false},
		"outages of roles":             {fromStart((*swarm).outagesOfRoles), [][]Kind{{Partition, Pause, Crash, PowerLoss}}, true},
		"changes during holds":         {fromStart((*swarm).changesDuringHolds), [][]Kind{{HoldTask}, {Partition, Pause, Operate, LeaderTransfer}}, true},
	} {
		t.Run(name, func(t *testing.T) {
			s := guestSample(t, c.draw).plans(inAny, `at `)
			for _, part := range c.needsOneOf {
				s.without(part...).drawsNothing()
			}
			if c.needsProbes {
				s.withoutProbes().drawsNothing()
			}
		})
	}
}

// The delays around a stale role come only with its pause, and a refused pause does not end the series.
func TestStaleRoleDelaysNeedTheirPause(t *testing.T) {
	s := guestSample(t, (*swarm).staleRoles).maxDown(1)
	s.given("at T+0s crash n1").drawsNothing()
	s.with(func(b *Bounds) { b.To = 15 * time.Second }).given("at T+0s crash n1 for 4s").plans(inAll, `^at \S+ pause role:leader.*\n.*degrade`)
}

func TestDrawnRestarts(t *testing.T) {
	s := guestSample(t, func(g *swarm) { g.interrupt(Crash, "n1", 2*time.Second) })
	s.plans(inSome, `at T`, `^at func .* crash`, `hold.*\n.*delay \S+ crash`, `at log .*delay`).plans(inNone, `at log .* hold`, `^at func .*delay`)
	s.maxDown(1).plans(inAll, `at T`)

	s.of((*swarm).jointRestarts).plansWhere(inSome, "all nodes restart at once", func(g *swarm) bool {
		return len(g.plan.Faults) >= 3 && g.plan.Faults[0].At == g.plan.Faults[2].At
	})
	s.of((*swarm).interruptedRecoveries).only(Partition, PowerLoss).pairs(Partition, inSome, "a recovery completes", func(_, next Fault) bool { return next.Kind == Partition })
	s.of((*swarm).shiftingQuorums).nodes(2).drawsNothing()
	s.of((*swarm).powerLossesDuringStalls).maxDown(1).given("at T+1s crash n1").plans(inNone, `stall n[23]`)

	holds := s.of((*swarm).crashesDuringHolds)
	holds.pairs(HoldTask, inSome, "the goroutine continues for a moment", func(hold, crash Fault) bool { return crash.At.Delay > hold.For })
	checkOneTriggerNode(holds)
	s.of((*swarm).faultsAtPatterns).plans(inSome, `partition isolate`, `crash`)
}

func TestDrawnThemes(t *testing.T) {
	s := guestSample(t, drawSwarm).only(StallDisk, Operate).plans(inSome, `operate`)
	// Without any theme, a seed still draws its operations.
	s.only(Operate).with(func(b *Bounds) { b.Replicated = false }).plans(inMany, `operate`)
	s.only(StallDisk).with(func(b *Bounds) { b.Replicated = false }).plans(inNone, `stall role:`)
}

func TestGuestFaultsMostlyReplaceOthers(t *testing.T) {
	afterSlowCPU := func(draw func(*swarm, swarm)) func(*swarm) {
		return func(g *swarm) {
			initial := g.snapshot()
			g.accept(Fault{At: Trigger{T: g.From}, Kind: SlowCPU, Who: [][]string{{"n1"}}, Times: 1, For: time.Second, Factor: 2})
			draw(g, initial)
		}
	}
	s := guestSample(t, afterSlowCPU((*swarm).guestFaults))
	s.plans(inSome, `^.*slow-cpu.*\n$`, `slow-cpu.*\nat`, `^at func`)
	s.only(SlowCPU).plans(inAll, `slow-cpu`)

	takeovers := s.of(afterSlowCPU((*swarm).takeovers)).plans(inSome, `slow-cpu`)
	takeovers.with(func(b *Bounds) { b.Replicated = false }).plans(inAll, `slow-cpu`)
}

func TestDrawnTakeovers(t *testing.T) {
	s := guestSample(t, fromStart((*swarm).outagesOfRoles))
	s.faults("", inSome, `role:leader`, `isolate`, `halves \S+\|role:others`, `pause|crash`)

	s = s.of(fromStart((*swarm).changesDuringHolds))
	s.faults("", inAll, `^at func`).faults("", inSome, `as leader`, `operate`, `partition`)
	s.faults("pause", inAll, `delay 1ms`).faults("partition", inNone, `delay`)
	s.maxDown(1).plans(inNone, `as leader`)
	s.with(func(b *Bounds) { b.Guests, b.Hooks = false, true }).with(withoutOperations).faults("", inAll, `^at wait`)
}

func TestDrawnOperations(t *testing.T) {
	s := guestSample(t, (*swarm).operations).only(Operate, LeaderTransfer)
	s.plans(inSome, `at `, `transfer all to=`, `transfer all times`, `name=compact\n`, `times=\d\d`).plans(inNone, `promote`)
	s.families(Process).drawsNothing()
	s.with(func(b *Bounds) { b.Model.Topology.Operations = []Operation{{Name: "compact", Program: "other"}} }).drawsNothing()

	perform := func(name string) *sample {
		return guestSample(t, func(g *swarm) { g.perform(Operation{Name: name}, "n4", 2*time.Second) })
	}
	perform("compact").only(Operate, Crash).plans(inSome, `times=`, `crash`).plans(inNone, `promote`)
	joins := perform("add-node").plans(inSome, `promote`).faults("promote", inAny, `times=`).faults("add-node", inNone, `times=`)
	joins.without(AddNode).drawsNothing()

	// An outage begins before the operation, or inside it. A second one may take out a role.
	s = guestSample(t, func(g *swarm) { g.disturb("n2", 3*time.Second) }).only(Crash)
	s.plans(inSome, `^at T\+2`, `^at T\+3`, `^at (func|log|sync)`, `^at \S+ crash role:`, `crash n2.*\n.*crash role:`).plans(inNone, `role:.*\n.*role:`)
	s.withoutProbes().plans(inAll, `^at T\S+ crash n2.*\n$`)
}

func TestDrawnMemberChanges(t *testing.T) {
	s := guestSample(t, (*swarm).memberChanges).only(AddNode, Decommission)
	s.plans(inSome, `add-node`, `decommission n[123]`, `decommission n[45]`)
	s.nodes(2).plans(inNone, `decommission n[12]`) // a majority of the founders stays
	s.only(AddNode).plans(inSome, `add-node`)

	automatic := s.only(AddNode, Partition).with(func(b *Bounds) { b.Model.Topology.Operations = []Operation{{Name: "add-node", Automatic: true}} })
	automatic.plans(inSome, `^at \S+ add-node`, `^at \S+ partition`)
	automatic.with(func(b *Bounds) { b.To = 3 * time.Second }).plans(inNone, `role:leader,n4`)
	automatic.given("at T+1s add-node n4,n5").drawsNothing()
}

func TestFaultsAimAtMembersOfTheirTime(t *testing.T) {
	s := guestSample(t, (*swarm).damagedFiles)
	s.given("at T+0s add-node n4\nat T+0s decommission n1").plans(inSome, `files=\*.blk`).plans(inNone, `damage n1`)
	s.with(func(b *Bounds) { b.Damage = nil }).ofKind(DamageFile).plans(inAll, `files=\*\n`)
	// A member that has joined is on a side of each partition.
	network, joined := s.of(func(g *swarm) { g.family(Network) }), s.given("at T+0s add-node n4")
	joined.of(network.draw).faults("halves", inAll, `n1`, `n2`, `n3`, `n4`).faults("isolate", inNone, `,`)
	network.given("at T+9s add-node n4").plans(inNone, `n4`)
	joined.of((*swarm).interruptedRecoveries).plans(inSome, `n4`)
	s.given("at T+0s add-node n4\nat T+0s crash n4").maxDown(1).of((*swarm).jointRestarts).plans(inNone, `n[123]`)
	for _, draw := range []func(*swarm){(*swarm).interruptedRecoveries, (*swarm).interruptedOperations} {
		s.given("at T+0s decommission n1,n2,n3").of(draw).drawsNothing()
	}
}

// upgradeSample returns a sample of the upgrades of three nodes.
func upgradeSample(t *testing.T, versions int, finalizes bool) *sample {
	return guestSample(t, (*swarm).upgrades).with(func(b *Bounds) {
		b.Model.Topology = Topology{Nodes: nine().Nodes[:3]}
		for i := range b.Model.Topology.Nodes {
			b.Model.Topology.Nodes[i].Versions, b.Model.Topology.Nodes[i].Finalizes = versions, finalizes
		}
		b.To, b.FinalizationProbes, b.VersionReceived = 21*time.Second, []env.Probe{"migrated", "received"}, "received"
	})
}

// Each version is rolled out in turn. Only the last one may leave nodes out.
func TestDrawnRollingUpgrades(t *testing.T) {
	s := upgradeSample(t, 3, false)
	s.plans(inAll, `^at \S+ upgrade n\d,n\d,n\d .*version=2\n.*version=3\n$`).faults("version=3", inSome, `n\d,n\d,n\d`)
	s.given("at T+1s upgrade n1").drawsNothing()
	s.with(func(b *Bounds) {
		b.Model.Topology.Nodes = slices.Clone(b.Model.Topology.Nodes)
		b.Model.Topology.Nodes[0].Versions = 2
	}).faults("version=3", inNone, `n1`)
}

func TestDrawnFinalizedUpgrades(t *testing.T) {
	steps := upgradeSample(t, 2, true).withoutProbes().plans(inNone, `probe`).faults("upgrade", inAll, ` for `)
	steps.plans(inSome,
		`^(.*version=2\n){3}.*finalize n\d\n$`,            // by the book
		`version=1\n.*version=2`,                          // a rollback in between
		`finalize.*\n.*version=2`,                         // finalized too early
		`^(.*version=2\n){3}.*finalize.*\n.*version=1\n$`, // rolled back too late
		`^(.*upgrade.*\n)+$`,                              // stopped halfway
		`^(at T\+[1-5]\..*\n)+$`,                          // in the first quarter of the window
	)
	// A rollback in the first quarter would prevent the finalization.
	steps.nodes(1).plans(inNone, `finalize.*\nat T\+[1-5]\..*version=1\n$`)

	aimed := upgradeSample(t, 2, true)
	aimed.plans(inSome, `#\d upgrade n\d .*version=1`, `#\d power-loss for`, `"received" any #\d disk-sync-error`, `#1 (crash|pause) n\d`)
	aimed.families(Process).plans(inNone, `power-loss|disk-sync-error`)
}

func TestApplicationDraws(t *testing.T) {
	s := guestSample(t, (*swarm).applications).with(func(b *Bounds) {
		b.Model.Topology.Applications = []Place{{Name: "a1", Region: "us-east", Zone: "a", Versions: 2}}
		b.ApplicationProbes, b.Replicated, b.Families = []env.Probe{"handled"}, false, []Family{Process}
	})
	s.faults("", inNone, `zone:|region:| all `).plans(inSome, `"handled" any #\d+ crash for`)
	s.withoutProbes().plans(inNone, `handled`)
	s.given("at T+1s upgrade a1").plansWhere(inAll, "the given upgrade is the only one", func(g *swarm) bool {
		return !slices.ContainsFunc(g.plan.Faults[1:], func(f Fault) bool { return f.Kind == Upgrade })
	})
}
