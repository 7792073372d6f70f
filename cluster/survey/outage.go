package survey

import (
	"fmt"
	"slices"
	"strings"

	"simulacrum/db/kv"
	"simulacrum/sim"
)

// Outage is a time in which a range could not be served.
type Outage struct {
	Range    kv.RangeID
	From, To sim.Time // To is the first look at which it was over, or the last of all
	Cause    string   // at its beginning
}

// outage notes why a range cannot be served at this moment, if it cannot. Somebody may
// wait there for a proposal.
func (s *Survey) outage(d *kv.RangeDescriptor, at sim.Time, holder kv.NodeID, waiting bool) {
	cause := s.noQuorum(d)
	switch {
	case cause != "":
	case holder != 0:
		cause = s.lostHolder(d, holder)
	case waiting:
		cause = "proposals are pending, and no replica holds a valid lease"
	}
	if cause == "" {
		return
	}
	for _, i := range s.open {
		if o := &s.Outages[i]; o.Range == d.RangeID {
			o.To = at
			return
		}
	}
	s.open = append(s.open, len(s.Outages))
	s.Outages = append(s.Outages, Outage{Range: d.RangeID, From: at, To: at, Cause: cause})
}

// close ends the outages that were not seen at this look.
func (s *Survey) close(at sim.Time) {
	s.open = slices.DeleteFunc(s.open, func(i int) bool {
		over := s.Outages[i].To < at
		if over {
			s.Outages[i].To = at
		}
		return over
	})
}

// noQuorum says which of a range's voters are missing, if too many are: down, frozen, or cut
// off from the one that is in touch with most of the others. A joint configuration has two
// halves, and needs a quorum of both.
func (s *Survey) noQuorum(d *kv.RangeDescriptor) string {
	for _, half := range halves(d) {
		var centre kv.ReplicaDescriptor
		missing := half
		for _, rd := range half {
			if m := s.missing(d, half, rd); len(m) < len(missing) {
				centre, missing = rd, m
			}
			if len(missing) == 0 {
				break
			}
		}
		if len(half)-len(missing) > len(half)/2 {
			continue
		}
		var names []string
		for _, rd := range missing {
			names = append(names, s.name(rd.NodeID)+s.absence(d, rd, centre))
		}
		return fmt.Sprintf("%d of %d voters missing: %s", len(missing), len(half), strings.Join(names, ", "))
	}
	return ""
}

// lostHolder says why the holder of a lease does not serve a range that has a quorum without
// it: until the lease is over nobody else does. "" if it does.
func (s *Survey) lostHolder(d *kv.RangeDescriptor, holder kv.NodeID) string {
	if s.c.NodeOf(holder).Paused() {
		return s.name(holder) + " holds the lease and is paused"
	}
	for _, half := range halves(d) {
		i := slices.IndexFunc(half, func(rd kv.ReplicaDescriptor) bool { return rd.NodeID == holder })
		if i >= 0 && len(half)-len(s.missing(d, half, half[i])) <= len(half)/2 {
			return s.name(holder) + " holds the lease and is cut off from most voters"
		}
	}
	return ""
}

// halves are the voters of a range, as they were before a change of them and as they will be
// after it.
func halves(d *kv.RangeDescriptor) [2][]kv.ReplicaDescriptor {
	return [2][]kv.ReplicaDescriptor{d.Voters(0), d.Voters(1)}
}

// missing are those of the voters that one of them cannot count on, itself included.
func (s *Survey) missing(d *kv.RangeDescriptor, voters []kv.ReplicaDescriptor, centre kv.ReplicaDescriptor) []kv.ReplicaDescriptor {
	if s.absence(d, centre, centre) != "" {
		return voters
	}
	var all []kv.ReplicaDescriptor
	for _, rd := range voters {
		if s.absence(d, rd, centre) != "" {
			all = append(all, rd)
		}
	}
	return all
}

// absence says why another replica cannot count on one; "" if it can.
func (s *Survey) absence(d *kv.RangeDescriptor, rd, other kv.ReplicaDescriptor) string {
	if s.replica(d, rd) == nil {
		return s.why(rd.NodeID)
	}
	n, o := s.c.NodeOf(rd.NodeID), s.c.NodeOf(other.NodeID)
	switch {
	case n.Paused():
		return " (paused)"
	case o != nil && s.c.Network().Severed(n.Name(), o.Name()):
		return fmt.Sprintf(" (cut off from %s)", o.Name())
	}
	return ""
}

// why says what has become of a node that does not serve.
func (s *Survey) why(id kv.NodeID) string {
	n := s.c.NodeOf(id)
	switch {
	case n == nil:
		return " (disk lost)"
	case n.Left():
		return " (decommissioned)"
	case n.Running():
		return " (no replica)"
	case s.c.Alive(n.Name()):
		return " (starting)"
	}
	if deaths := n.Deaths(); len(deaths) > 0 {
		why, _, _ := strings.Cut(deaths[len(deaths)-1], "\n")
		return " (" + why + ")"
	}
	return " (not started)"
}
