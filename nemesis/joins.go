package nemesis

import "simulacrum/sim/env"

// joinsAcrossPartition cuts off the holder of a role, and starts spares on its side before it can
// notice. If it counts their votes for their own admission, both sides have a majority (see section
// 4.1 of Ongaro's thesis). It reports whether it drew this pattern.
//
// The spares must join by themselves, since the operator's request could go to either side.
func (g *swarm) joinsAcrossPartition(add Operation) bool {
	roles := withPrefix(g.Probes, env.RolePrefix)
	if !add.Automatic || len(roles) == 0 || len(g.allowedKinds(Partition)) == 0 {
		return false
	}
	spares := without(add.running(g.Model.Topology.Spares), names(g.membersAt(g.To)))
	if len(spares) == 0 || g.one(2) {
		return false
	}
	spares = spares[:min(len(spares), maxJoins)]
	side := append([]string{roleSelector + pick(g.Rand, roles)}, spares...)
	partition := Fault{Kind: Partition, Shape: Halves, Who: [][]string{side, {roleSelector + othersRole}}, Times: 1}
	partition.At.T = g.From + g.below(g.Election)
	// Each side needs time for an election, and then for some requests.
	partition.For = g.between(3*g.Election, 5*g.Election)
	end := partition.At.T + partition.For
	if end >= g.To || !g.acceptAsIs(partition) {
		return false
	}
	at := partition.At.T
	for _, spare := range spares {
		at += g.aroundElection(5, 0)
		g.acceptAsIs(add.on(spare, Trigger{T: at}))
	}
	// The other faults come afterwards, because most of them would make the holder give up its role.
	g.From = end
	return true
}
