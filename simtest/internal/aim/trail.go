package aim

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
	"time"

	"simulacrum/nemesis"
	"simulacrum/sim"
	"simulacrum/sim/env"
)

const (
	// maxVisits is the number of visits of each probe that a trail keeps, except for roles.
	maxVisits = 64
	// maxDelay is the longest time from a probe to a fault that is aimed at it.
	maxDelay = time.Second
	// triggerLead is how long before its former visit an aimed fault starts to wait for a probe.
	triggerLead = 2 * time.Second
)

// Visit is a moment at which a machine reached a probe.
type Visit struct {
	Probe env.Probe
	At    time.Duration
	Node  string
	Range int64 // 0: none
}

// Trail holds the first visits of each probe in one run.
type Trail struct {
	visits []Visit
	counts map[env.Probe]int // of the known probes; looked up only
}

// Record returns a trail that the simulation fills as it runs. It does not change the run.
func Record(s *sim.Sim, known []env.Probe) *Trail {
	t := &Trail{counts: make(map[env.Probe]int, len(known))}
	for _, p := range known {
		t.counts[p] = 0
	}
	s.OnProbe(func(p *sim.Proc, probe env.Probe, _ int64) {
		n, isKnown := t.counts[probe]
		if !isKnown {
			return
		}
		t.counts[probe]++
		if n < maxVisits || strings.HasPrefix(string(probe), env.RolePrefix) {
			t.visits = append(t.visits, Visit{probe, time.Duration(s.Now()), p.Name(), s.Range()})
		}
	})
	return t
}

// Visits returns the recorded visits up to and including a time, in order.
func (t *Trail) Visits(until time.Duration) []Visit {
	n, _ := slices.BinarySearchFunc(t.visits, until+1, func(v Visit, at time.Duration) int { return cmp.Compare(v.At, at) })
	return t.visits[:n]
}

// Rare returns the last visit of each probe between two times. The probes with the fewest visits in the
// run come first, and of those the latest.
func (t *Trail) Rare(from, until time.Duration) (rare []Visit) {
	seen := map[env.Probe]bool{}
	for _, v := range slices.Backward(t.Visits(until)) {
		if v.At >= from && !seen[v.Probe] {
			seen[v.Probe] = true
			rare = append(rare, v)
		}
	}
	slices.SortStableFunc(rare, func(a, b Visit) int { return cmp.Compare(t.counts[a.Probe], t.counts[b.Probe]) })
	return rare
}

// roleOf returns the selector of a role that a node had at a time, or "". It takes the latest.
func (t *Trail) roleOf(node string, at time.Duration) string {
	seen := map[Visit]bool{}
	for _, v := range slices.Backward(t.Visits(at)) {
		role, isRole := strings.CutPrefix(string(v.Probe), env.RolePrefix)
		key := Visit{Probe: v.Probe, Range: v.Range}
		if !isRole || seen[key] {
			continue
		}
		seen[key] = true
		if v.Node == node && v.Range != 0 {
			return fmt.Sprintf("role:%s/r%d", role, v.Range)
		} else if v.Node == node {
			return "role:" + role
		}
	}
	return ""
}

// AtRoles returns a fault whose targets are the roles that its nodes had at its start. A fault that
// cannot take roles is returned as it is.
func (t *Trail) AtRoles(f nemesis.Fault, start time.Duration, topo nemesis.Topology) nemesis.Fault {
	aimed, withoutRole, roles := f, -1, 0
	aimed.Who = nil
	for i, group := range f.Who {
		names, before := nemesis.Fault{Kind: f.Kind, Who: [][]string{group}}.Targets(topo), roles
		if len(names) == 0 || slices.ContainsFunc(group, isRelative) {
			return f
		}
		for j, name := range names {
			if role := t.roleOf(name, start); role != "" {
				names[j] = role
				roles++
			}
		}
		if roles == before {
			withoutRole = i
		}
		aimed.Who = append(aimed.Who, names)
	}
	if roles == 0 {
		return f
	}
	// A node on the other side of a partition may have the role in another run.
	if withoutRole >= 0 {
		isNode := func(name string) bool {
			return slices.ContainsFunc(topo.Nodes, func(p nemesis.Place) bool { return p.Name == name })
		}
		if group := aimed.Who[withoutRole]; slices.ContainsFunc(group, isNode) {
			aimed.Who[withoutRole] = append(slices.DeleteFunc(group, isNode), "role:others")
		}
	}
	return validOr(aimed, f)
}

// isRelative reports whether a selector means the same in every run.
func isRelative(selector string) bool {
	return selector == "all" || selector == nemesis.Any || strings.HasPrefix(selector, "role:")
}

// AtProbe returns a fault that waits for any node to reach a probe: its own, or a rare one that came
// shortly before its start.
func (t *Trail) AtProbe(f nemesis.Fault, start time.Duration) nemesis.Fault {
	aimed, node := f, f.At.Node
	if f.At.Probe == "" {
		rare := t.Rare(start-maxDelay, start)
		if len(rare) == 0 {
			return f
		}
		v := rare[0]
		aimed.At, node = nemesis.Trigger{Probe: v.Probe, Delay: (start - v.At).Truncate(time.Microsecond)}, v.Node
	}
	visited := start - aimed.At.Delay
	after := max(0, visited-triggerLead)
	for _, v := range t.Visits(visited - time.Millisecond) {
		if v.Probe == aimed.At.Probe {
			after = max(after, (v.At+visited)/2) // the previous visit must not trigger it
		}
	}
	aimed.At.Node, aimed.At.Nth, aimed.At.After = nemesis.Any, 1, after.Truncate(time.Millisecond)
	if len(f.Who) == 1 && slices.Equal(f.Who[0], []string{node}) {
		aimed.Who = [][]string{{nemesis.Any}}
	}
	return validOr(aimed, f)
}

// CanVary reports whether a fault may hit other nodes, or more often. The checks assume that enough
// replicas survive, clocks keep their bounds and connections outlast a dial. Only the original plan ensures that.
func CanVary(f nemesis.Fault) bool {
	removesReplicas := f.Kind.LosesData() || f.Kind.Family() == nemesis.Membership
	return !removesReplicas && f.Kind.Family() != nemesis.Clock && f.Kind != nemesis.Reset
}

func validOr(aimed, original nemesis.Fault) nemesis.Fault {
	if !CanVary(original) || aimed.Validate() != nil {
		return original
	}
	return aimed
}
