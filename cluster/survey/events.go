package survey

import (
	"fmt"
	"slices"
	"strings"

	"simulacrum/db/kv"
	"simulacrum/sim"
)

// compare finds what has changed since the last look.
func (s *Survey) compare(tree []Leaf, at sim.Time) {
	for i := range s.Tree {
		old := &s.Tree[i]
		if find(tree, old.Desc.RangeID) == nil {
			s.event(at, old.Desc.RangeID, KindMerge, "r%d is merged into its left neighbour", old.Desc.RangeID)
		}
	}
	for i := range tree {
		now := &tree[i]
		old := find(s.Tree, now.Desc.RangeID)
		if old == nil {
			s.event(at, now.Desc.RangeID, KindSplit, "r%d is split off at %s", now.Desc.RangeID, now.Desc.StartKey)
			continue
		}
		if text := s.moved(old.Desc, now.Desc); text != "" {
			s.event(at, now.Desc.RangeID, KindCopy, "r%d: %s", now.Desc.RangeID, text)
		}
		if old.last != now.last && old.last != 0 {
			s.event(at, now.Desc.RangeID, KindLease, "r%d: lease from %s to %s", now.Desc.RangeID, s.name(old.last), s.name(now.last))
			if s.Unsaid == 0 {
				s.Events[len(s.Events)-1].Reason = s.lostLease(old, now)
			}
		}
	}
}

func find(list []Leaf, id kv.RangeID) *Leaf {
	i := slices.IndexFunc(list, func(l Leaf) bool { return l.Desc.RangeID == id })
	if i < 0 {
		return nil
	}
	return &list[i]
}

// follow notes who has each lease. Of a range that nobody serves it is who had it: otherwise
// a lease that is taken over when it has run out would not seem to move.
func (s *Survey) follow(tree []Leaf) {
	for i := range tree {
		now := &tree[i]
		if now.Holder != 0 {
			now.last, now.deaths = now.Holder, len(s.c.NodeOf(now.Holder).Deaths())
		} else if old := find(s.Tree, now.Desc.RangeID); old != nil {
			now.last, now.deaths = old.last, old.deaths
		}
	}
}

// lostLease says why the holder of a lease lost it; "" if it seems to have given it away.
func (s *Survey) lostLease(old, now *Leaf) string {
	name, n := s.name(old.last), s.c.NodeOf(old.last)
	if n == nil {
		return name + " lost its disk"
	}
	if deaths := n.Deaths(); len(deaths) > old.deaths {
		why, _, _ := strings.Cut(deaths[old.deaths], "\n")
		return name + " went down: " + why
	}
	switch {
	case n.Paused():
		return name + " is paused"
	case s.lostHolder(now.Desc, old.last) != "":
		return name + " is cut off from most voters"
	case old.Holder == 0:
		return "the lease of " + name + " expired"
	}
	return ""
}

// moved tells how the copies of a range differ from what they were; "" if not at all.
func (s *Survey) moved(old, now *kv.RangeDescriptor) string {
	var parts []string
	for _, rd := range now.Replicas {
		was, had := old.ReplicaByID(rd.ReplicaID)
		switch {
		case !had:
			parts = append(parts, fmt.Sprintf("replica on %s is added%s", s.name(rd.NodeID), typeOf(rd)))
		case was.Type != rd.Type:
			parts = append(parts, fmt.Sprintf("replica on %s is now a %s", s.name(rd.NodeID), role(rd)))
		}
	}
	for _, rd := range old.Replicas {
		if _, has := now.ReplicaByID(rd.ReplicaID); !has {
			parts = append(parts, fmt.Sprintf("replica on %s is removed", s.name(rd.NodeID)))
		}
	}
	return strings.Join(parts, ", ")
}

func role(rd kv.ReplicaDescriptor) string {
	return [...]string{kv.VoterFull: "voter", kv.VoterIncoming: "incoming voter", kv.VoterOutgoing: "outgoing voter",
		kv.VoterDemoting: "voter being demoted to learner", kv.Learner: "learner", kv.NonVoter: "non-voter"}[rd.Type]
}

func typeOf(rd kv.ReplicaDescriptor) string {
	if rd.Type == kv.VoterFull {
		return ""
	}
	return " as a " + role(rd)
}

func (s *Survey) event(at sim.Time, id kv.RangeID, kind, format string, args ...any) {
	if len(s.Events) == maxEvents {
		s.Unsaid++
		return
	}
	s.Events = append(s.Events, Event{At: at, Range: id, Kind: kind, Text: fmt.Sprintf(format, args...)})
}
