package nemesis

import (
	"slices"
	"testing"
	"time"
)

// themeFaults returns the faults that a theme draws for some seeds, each in the order of its draws.
func themeFaults(t *testing.T, draw func(*swarm)) (all [][]Fault) {
	b := replicatedBounds()
	b.Families = append(b.Families, Power)
	for seed := range uint64(20) {
		g := newSwarm(stream(seed), b)
		draw(g)
		if _, err := planOf(t, g.plan.String()).Check(b.Model.Topology); err != nil || len(g.plan.Faults) < 3 {
			t.Fatalf("seed %d: %v\n%s", seed, err, g.plan)
		}
		all = append(all, g.plan.Faults)
	}
	return all
}

func isRestart(f Fault) bool { return f.Kind == Crash || f.Kind == PowerLoss || f.Kind == CleanStop }

func TestHoldsLastUntilTheirCrash(t *testing.T) {
	most := 0
	var holds []Fault
	for _, f := range slices.Concat(themeFaults(t, (*swarm).crashesDuringSeveralHolds)...) {
		if f.Kind == HoldTask {
			holds = append(holds, f)
			continue
		}
		for _, hold := range holds {
			if hold.At.Node != f.At.Node || hold.At.Nth > f.At.Nth || hold.For <= f.At.Delay {
				t.Errorf("%s does not come during %s", f, hold)
			}
		}
		most = max(most, len(holds))
		holds = nil
	}
	if most != 3 {
		t.Errorf("a crash meets at most %d holds, want 3", most)
	}
}

func TestRestartsInterruptOperations(t *testing.T) {
	restarts := 0
	var operation Fault
	for _, f := range slices.Concat(themeFaults(t, (*swarm).interruptedOperations)...) {
		switch {
		case f.Kind == Operate || f.Kind == LeaderTransfer:
			operation = f
		case isRestart(f):
			restarts++
			node, delay := f.Who[0][0], f.EarliestStart()-operation.At.T
			sameNode := node == operation.To || node == operation.Who[0][0]
			if !sameNode || delay < 0 || delay > time.Second {
				t.Errorf("%s is not aimed at %s", f, operation)
			}
		}
	}
	if restarts < 200 {
		t.Errorf("%d restarts in 20 seeds", restarts)
	}
}

func TestRestartsInterruptRecoveries(t *testing.T) {
	var absence Fault
	var ofNode, ofSource int
	for _, f := range slices.Concat(themeFaults(t, (*swarm).interruptedRecoveries)...) {
		switch {
		case f.For >= time.Second:
			absence = f
		case f.EarliestStart() < absence.At.T+absence.For:
			t.Errorf("%s comes before the end of %s", f, absence)
		case isRestart(f) && f.hasRoles():
			ofSource++
		case isRestart(f) && f.Who[0][0] == absence.Who[0][0]:
			ofNode++
		}
	}
	if ofNode == 0 || ofSource == 0 {
		t.Errorf("%d restarts of the recovering node, and %d of its source", ofNode, ofSource)
	}
}

func TestPowerFailsBeforeStallEnds(t *testing.T) {
	for pair := range slices.Chunk(slices.Concat(themeFaults(t, (*swarm).powerLossesDuringStalls)...), 2) {
		loss, stall := pair[0], pair[1]
		during := stall.At.T < loss.At.T && loss.At.T < stall.At.T+stall.For
		if !during || loss.Who[0][0] != stall.Who[0][0] {
			t.Errorf("%s does not come during %s", loss, stall)
		}
	}
}

func TestPausedRoleResumesBeforeMessagesOfPeers(t *testing.T) {
	for _, faults := range themeFaults(t, (*swarm).staleRoles) {
		pause, slow, peers := faults[0], faults[1], faults[2:5]
		if slow.At.T >= pause.At.T {
			t.Errorf("%s does not precede %s", slow, pause)
		}
		for i, f := range peers {
			if f.At != pause.At || f.For <= pause.For || f.Link.Delay < pause.For {
				t.Errorf("%s delivers messages during %s", f, pause)
			}
			if i > 0 && f.Link.Delay == peers[i-1].Link.Delay {
				t.Errorf("%s has the delay of another peer", f)
			}
		}
	}
}

func TestJointRestartsEndAMajority(t *testing.T) {
	for _, faults := range themeFaults(t, (*swarm).jointRestarts) {
		for _, f := range faults {
			if !slices.ContainsFunc(faults, func(o Fault) bool { return o.At == f.At && o.Who[0][0] != f.Who[0][0] }) {
				t.Errorf("%s is alone", f)
			}
		}
	}
}

func TestShiftingQuorumsShareTheRestartedNode(t *testing.T) {
	for _, faults := range themeFaults(t, (*swarm).shiftingQuorums) {
		first, restart, second := faults[0], faults[1], faults[2]
		untouched := without([]string{"n1", "n2", "n3"}, slices.Concat(first.Who[0], restart.Who[0], second.Who[0]))
		if len(untouched) > 0 || restart.At.T != first.At.T+first.For || second.At != restart.At {
			t.Errorf("the quorum does not shift in %v", faults[:3])
		}
	}
}

// A seed whose theme the scenario rules out draws another, instead of running without faults.
func TestSeedsDrawAllowedThemes(t *testing.T) {
	b := replicatedBounds()
	b.Kinds = []Kind{StallDisk}
	longStalls := 0
	for seed := range uint64(40) {
		plan := Swarm(stream(seed), b)
		if len(plan.Faults) == 0 {
			t.Fatalf("seed %d has no faults", seed)
		}
		if f := plan.Faults[0]; f.hasRoles() && f.For >= b.Lease {
			longStalls++
		}
	}
	if longStalls < 10 {
		t.Errorf("%d of 40 seeds stall the leader's disk for a lease", longStalls)
	}
}
