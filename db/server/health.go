package server

import (
	"fmt"
	"slices"

	"simulacrum/db/kv"
	"simulacrum/db/liveness"
	"simulacrum/db/placement"
	"simulacrum/db/replica"
)

// Health is a node's view of its cluster. Its methods use only what the node already knows, so they
// work without a quorum and do not change a simulated run.
type Health struct{ s *Server }

// Health returns the node's view of its cluster.
func (s *Server) Health() Health { return Health{s} }

// Reachable reports whether a node answers pings. Without a connection its liveness record decides.
func (h Health) Reachable(n kv.NodeID) bool {
	s, address := h.s, h.s.peers.address(n)
	return address != "" && (s.rpc.Healthy(address) || !s.rpc.Failing(address) && s.liveness.IsLive(n, s.clock.Present()))
}

// Unconfirmed reports whether a peer of an earlier run has yet to confirm that the node's store is no
// older copy.
func (h Health) Unconfirmed(n kv.NodeID) bool {
	g := h.s.rollback
	return g.blocks(n) && slices.Contains(g.known, n)
}

// Members returns the nodes that this one has heard of. Revision is 0 if it has not seen the record.
func (h Health) Members() (members []Member) {
	for _, n := range h.s.peers.ids {
		record := h.s.liveness.Record(n).Record
		record.NodeID = n
		members = append(members, Member{record, h.s.peers.address(n), (*topology)(h.s).Locality(n), h.Reachable(n)})
	}
	return members
}

// LocalRanges returns the ranges with a replica on the node, and the first range, which every
// node needs.
func (h Health) LocalRanges() []*kv.RangeDescriptor {
	ranges := []*kv.RangeDescriptor{h.s.firstRange()}
	h.s.VisitReplicas(func(r *replica.Replica) bool {
		if r.RangeID() != ranges[0].RangeID {
			ranges = append(ranges, r.Desc())
		}
		return true
	})
	return ranges
}

// RangeProblems lists the ranges that lack replicas.
type RangeProblems struct {
	// Unavailable ranges have no reachable quorum, because the nodes in Missing do not answer.
	Unavailable []kv.RangeID
	Missing     []kv.NodeID
	// UnderReplicated ranges have an unreachable voter, or fewer voters than the cluster could give them.
	UnderReplicated []kv.RangeID
}

// Check returns the problems of some ranges. The nodes in without count as unreachable.
func (h Health) Check(ranges []*kv.RangeDescriptor, without ...kv.NodeID) (p RangeProblems) {
	active := slices.DeleteFunc(h.Members(), func(m Member) bool { return m.Membership != liveness.Active })
	for _, d := range ranges {
		available, complete := true, len(d.Voters(1)) >= h.possibleVoters(d, len(active))
		for half := range 2 { // a joint configuration needs both majorities
			voters := d.Voters(half)
			var missing []kv.NodeID
			for _, v := range voters {
				if !h.Reachable(v.NodeID) || slices.Contains(without, v.NodeID) {
					missing = append(missing, v.NodeID)
				}
			}
			complete = complete && len(missing) == 0
			if 2*len(missing) >= len(voters) {
				available = false
				p.Missing = append(p.Missing, missing...)
			}
		}
		if !available {
			p.Unavailable = append(p.Unavailable, d.RangeID)
		}
		if !complete {
			p.UnderReplicated = append(p.UnderReplicated, d.RangeID)
		}
	}
	slices.Sort(p.Missing)
	p.Missing = slices.Compact(p.Missing)
	return p
}

// possibleVoters returns the configured number of voters, or the largest odd number that fits on the nodes.
func (h Health) possibleVoters(d *kv.RangeDescriptor, nodes int) int {
	if h.s.wanted == nil {
		return 0
	}
	if wanted := h.s.wanted.For(d.StartKey).NumVoters(); wanted <= nodes {
		return wanted
	}
	return nodes - 1 + nodes%2
}

// NextRepair describes what the allocator would do for a range, or why it can do nothing.
func (h Health) NextRepair(d *kv.RangeDescriptor) string {
	if h.s.wanted == nil {
		return "the placement rules have not arrived"
	}
	c := placement.NewCluster(placement.ReadSettings(h.s.env), (*clusterView)(h.s).Stores(h.s.clock.Present()), nil)
	next := c.Repair(&placement.Range{Desc: d, Config: h.s.wanted.For(d.StartKey)}, nil)
	if next.Action == placement.LeaveJoint || next.Action == placement.RemoveLearner {
		return fmt.Sprintf("r%d: a change of its replicas is in progress", d.RangeID)
	}
	return next.String()
}

// DiskSpace is in bytes.
type DiskSpace struct {
	Capacity, Available int64
	// Needed is the free space that postponed compactions wait for, or 0.
	Needed int64
}

// DiskSpace returns the sum over the disks that are online and report their size.
func (h Health) DiskSpace() (sum DiskSpace) {
	for _, d := range h.s.disks {
		if d.failure != nil {
			continue
		}
		if capacity, available, err := d.engine.Disk(); err == nil {
			sum.Capacity += capacity
			sum.Available += available
			sum.Needed += d.engine.SpaceNeeded()
		}
	}
	return sum
}
