package adversary

import (
	"time"

	"simulacrum/db/storage"
	"simulacrum/sim"
	"simulacrum/sim/env"
)

const failPartOfResolution env.Probe = env.BuggifyPrefix + "fail-part-of-resolution"

// maxOperationsPerCut limits the operations that cutPowerBetweenBatches starts while it waits.
const maxOperationsPerCut = 3

// cutPowerBetweenBatches runs operations on the target's range until some node loses power between
// two batches.
func (x *Test) cutPowerBetweenBatches(t env.Task, at target) {
	if x.wantsPowerCut || !x.affords(x.powerCuts) {
		return
	}
	x.wantsPowerCut = true
	defer func() { x.wantsPowerCut = false }()
	for _, m := range x.Machines {
		// At a rate of 100 %, an operation would seldom get beyond its first boundary.
		defer x.Cluster.Buggify(m.Name(), storage.BuggifySyncBetweenBatches, always/2).Heal()
	}
	for i := 0; i < maxOperationsPerCut && x.wantsPowerCut; i++ {
		x.startOperation(adversaryTask, at.rangeID, x.drawOperation(secondOperations))
		x.await(t, requestLimit, func() bool { return !x.wantsPowerCut })
	}
}

// maybeCutPower is called at each probe, and causes the power loss that a move is waiting for.
func (x *Test) maybeCutPower(p *sim.Proc, probe env.Probe, _ int64) {
	if !x.wantsPowerCut || probe != storage.ProbeBetweenBatches {
		return
	}
	x.wantsPowerCut = false
	x.powerCuts.use(x.sim.Now())
	name := p.Machine().Name()
	x.log("%s loses power between two batches", name)
	x.Cluster.PowerLoss([]string{name})
	x.healAfter(x.duration(requestLimit), func() { x.Cluster.Start(name) })
}

// failParts lets parts of fan-outs fail on all nodes for a while.
func (x *Test) failParts() {
	for _, path := range hooks(env.BuggifyPrefix + "fail-part-of-") {
		d := x.duration(time.Second) + requestLimit
		switch {
		case path == failPartOfResolution:
			d += time.Second // the cleanup may come after the round
		case x.chance(75):
			continue // these paths abort the commits, merges and snapshots that other moves need
		}
		x.log("%s for %s", path, d)
		for _, m := range x.Machines {
			x.healAfter(d, x.Cluster.Buggify(m.Name(), path, 0).Heal)
		}
	}
}
