package survey

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
	"time"

	"simulacrum/cluster"
	"simulacrum/db/keys"
	"simulacrum/db/kv"
	"simulacrum/db/placement"
	"simulacrum/nemesis"
)

// spot is where a copy of a range is, or might be.
type spot struct {
	node  *cluster.Node
	voter bool
}

// misplaced returns what is wrong with a range's placement, or "": the number or the roles of its replicas,
// their nodes, their diversity, or its leaseholder. A request of an operator that no node has taken counts too.
// The database only promises that no single replica could be placed better.
func (s *Survey) misplaced(d *kv.RangeDescriptor, holder kv.NodeID) string {
	var at []spot
	voters := 0
	for _, rd := range d.Replicas {
		switch {
		case rd.Type != kv.VoterFull && rd.Type != kv.NonVoter:
			return fmt.Sprintf("a replica on %s is a %s", s.name(rd.NodeID), role(rd))
		case s.replica(d, rd) == nil:
			return fmt.Sprintf("a replica is on %s%s", s.name(rd.NodeID), s.why(rd.NodeID))
		case s.c.NodeOf(rd.NodeID).Left():
			return fmt.Sprintf("a replica is on %s, which has left", s.name(rd.NodeID))
		case s.c.NodeOf(rd.NodeID).Leaves():
			return fmt.Sprintf("a replica is on %s, which is being decommissioned", s.name(rd.NodeID))
		}
		at = append(at, spot{s.c.NodeOf(rd.NodeID), rd.Type == kv.VoterFull})
		if rd.Type == kv.VoterFull {
			voters++
		}
	}
	var living []*cluster.Node
	for _, n := range s.c.Nodes() {
		if n.Joined() && !n.Leaves() && n.Running() {
			living = append(living, n)
		}
	}
	if k := s.c.EffectivePlacement().Boundary(d.Span()); k != nil {
		return fmt.Sprintf("its keys from %s on have another placement, but it is not split there", k)
	}
	wish := s.c.EffectivePlacement().For(d.StartKey)
	wanted := max(wish.NumVoters(), systemVoters(s.c.Placement(), d))
	want := min(wanted, len(living))
	if want < wanted && want > 3 && want%2 == 0 {
		want-- // one more survives no more
	}
	if want == 2 && wanted > 2 && voters == 1 {
		want = 1 // a single voter waits for a third node
	}
	if others := min(wish.NumNonVoters(), len(living)-want); voters != want || len(at)-voters != others {
		if others == 0 && len(at) == voters {
			return fmt.Sprintf("%d replicas, not %d", voters, want)
		}
		return fmt.Sprintf("%d voters and %d non-voters, not %d and %d", voters, len(at)-voters, want, others)
	}
	return cmp.Or(s.improvable(wish, at, living), unpreferred(wish, at, holder), s.c.Undone())
}

// systemVoters returns how many voters a range that all others depend on needs, to survive as many failures
// as any configured part of the users' data. It returns 0 for other ranges, and for one that has a part of its
// own. The database derives the same in Layout.Effective, which may be wrong.
func systemVoters(configured *placement.Layout, d *kv.RangeDescriptor) (n int) {
	firstUserKey := keys.TablePrefix(keys.FirstUserTable)
	for _, p := range configured.Parts {
		if !d.StartKey.Less(firstUserKey) || p.Span.ContainsKey(d.StartKey) {
			return 0
		}
		if firstUserKey.Less(p.Span.EndKey) {
			tolerated := (p.Config.NumVoters() - 1) / 2
			n = max(n, 2*tolerated+1)
		}
	}
	return n
}

// improvable says which one copy would stand better elsewhere, or in another's role. Of the
// same question the answer is remembered.
func (s *Survey) improvable(wish *placement.Config, at []spot, living []*cluster.Node) string {
	var key strings.Builder
	for _, n := range living {
		key.WriteString(n.Name() + " ")
	}
	if now := key.String(); now != s.world {
		s.world, s.answers = now, map[string]string{}
	}
	key.Reset()
	key.WriteString(wish.String())
	for _, c := range at {
		fmt.Fprintf(&key, " %s %t", c.node.Name(), c.voter)
	}
	if _, known := s.answers[key.String()]; !known {
		s.answers[key.String()] = improve(wish, at, living)
	}
	return s.answers[key.String()]
}

func improve(wish *placement.Config, at []spot, living []*cluster.Node) string {
	now := judgement(wish, at)
	for i, old := range at {
		for _, n := range living {
			next := slices.Clone(at)
			k := slices.IndexFunc(at, func(c spot) bool { return c.node == n })
			switch {
			case k < 0 && n.Disk().Used() <= n.Disk().Size()/2: // a disk that fills up is given nothing
				next[i] = spot{n, old.voter}
			case k >= 0 && old.voter && !at[k].voter:
				next[i].voter, next[k].voter = false, true
			default:
				continue
			}
			if then := judgement(wish, next); slices.Compare(then[:], now[:]) < 0 {
				why := "replicas on %s are less diverse than they could be"
				if then[0]+then[1] < now[0]+now[1] {
					why = "replicas on %s violate " + wish.String()
				}
				return fmt.Sprintf(why+": %s would be better than %s", names(at), n.Name(), old.node.Name())
			}
		}
	}
	return ""
}

// several is how many copies a node holds that can well do without one.
const several = 4

// unused names a node that has served for at least so long and was given nothing, though another
// holds several copies, one of which could as well be there; "" if there is none. Who has joined is
// there to be used, and no range is misplaced if he is not.
func (s *Survey) unused(bound time.Duration) string {
	for i, n := range s.c.Nodes() {
		idle := s.idle(i)
		if idle < bound || n.Leaves() || n.Disk().Used() > n.Disk().Size()/2 {
			continue
		}
		if from := s.relieved(n); from != nil {
			return fmt.Sprintf("%s joined %.1f s ago and has no replicas, though %s could hand it some", n.Name(), idle.Seconds(), from.Name())
		}
	}
	return ""
}

// idle is for how long a node has served without any copy.
func (s *Survey) idle(node int) time.Duration {
	end := s.c.Sim().Now()
	since := end
	for _, m := range slices.Backward(s.Moments) {
		if l := m.Nodes[node]; !l.Here || !l.Up || l.Replicas > 0 {
			break
		}
		since = m.At
	}
	return time.Duration(end - since)
}

// relieved is a node with several copies of which the other could have one, so that no range would
// stand worse; nil if there is none.
func (s *Survey) relieved(by *cluster.Node) *cluster.Node {
	now := s.Moments[len(s.Moments)-1]
	for _, leaf := range s.Tree {
		wish := s.c.EffectivePlacement().For(leaf.Desc.StartKey)
		if len(leaf.Desc.Voters(0)) == 1 && wish.NumVoters() > 2 {
			continue // it stays where it is until a third node joins
		}
		var at []spot
		for _, rd := range leaf.Desc.Replicas {
			if n := s.c.NodeOf(rd.NodeID); n != nil {
				at = append(at, spot{n, rd.Type == kv.VoterFull})
			}
		}
		before := judgement(wish, at)
		for i, old := range at {
			next := slices.Clone(at)
			next[i].node = by
			after := judgement(wish, next)
			if now.Nodes[slices.Index(s.c.Nodes(), old.node)].Replicas >= several && slices.Compare(after[:], before[:]) <= 0 {
				return old.node
			}
		}
	}
	return nil
}

func names(at []spot) string {
	var all []string
	for _, c := range at {
		all = append(all, c.node.Name())
	}
	return strings.Join(all, ", ")
}

// judgement is what speaks against a set of copies, the gravest first: violated constraints
// of voters and of all, nearness of voters and of all.
func judgement(wish *placement.Config, at []spot) [4]int {
	var voters, all []nemesis.Place
	for _, c := range at {
		if all = append(all, c.node.Place()); c.voter {
			voters = append(voters, c.node.Place())
		}
	}
	return [4]int{cluster.Violated(wish.VoterConstraints, voters), cluster.Violated(wish.Constraints, all), -distance(voters), -distance(all)}
}

// distance adds up how far apart copies are: two in different regions are further apart
// than any number in different zones of one. A zone counts for two racks, as it does for the allocator.
func distance(at []nemesis.Place) int {
	n := 0
	for i := range at {
		for k := range i {
			n += between(at[i], at[k])
		}
	}
	return n
}

func between(p, q nemesis.Place) int {
	switch {
	case p.Region != q.Region:
		return 1_000_000
	case p.Zone != q.Zone:
		return 2
	case p.Rack != q.Rack:
		return 1
	}
	return 0
}

// unpreferred says which voter should have the lease instead of the holder.
func unpreferred(wish *placement.Config, at []spot, holder kv.NodeID) string {
	rank := func(c spot) int {
		for i, p := range wish.LeasePreferences {
			if cluster.Satisfies(c.node.Place(), p) {
				return i
			}
		}
		return len(wish.LeasePreferences)
	}
	i := slices.IndexFunc(at, func(c spot) bool { return c.node.ID() == holder })
	if i < 0 {
		return "" // nobody needs it
	}
	for _, c := range at {
		if c.voter && rank(c) < rank(at[i]) {
			return fmt.Sprintf("the lease is on %s, though %s is preferred", at[i].node.Name(), c.node.Name())
		}
	}
	return ""
}
