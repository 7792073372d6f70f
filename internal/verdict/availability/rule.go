package availability

import (
	"cmp"
	"slices"
	"time"

	"simulacrum/checker"
	"simulacrum/nemesis"
)

// instant applies the rule in a period in which none of its inputs changes.
type instant struct {
	Period
	model  *Model
	health *nemesis.Health
	nodes  []nemesis.Place
	system []*Range

	hasSystem map[string]bool // results of reachesSystem; looked up only
}

func (x *instant) isHealthy(node string) bool { return !slices.Contains(x.health.Unhealthy, node) }

// excuse returns why a range need not serve a gateway, or "".
func (x *instant) excuse(r *Range, gateway string) string {
	if gateway == AnyGateway {
		return x.excuseOfAll(r)
	}
	_, isBusy := periodAt(x.model.Busy, x.From)
	switch {
	case x.health.Excuse != "":
		return x.health.Excuse
	case !x.isHealthy(gateway):
		return unhealthyGateway
	case isBusy:
		return operatorBusy
	}
	why := x.lacksMajority(r, gateway, x.isHealthy)
	switch {
	case why == unknownRange:
		return why
	case r.System && x.reachesSystem(gateway):
		return ""
	case why != "":
		return why
	case x.model.Direct && !x.neighborsAreConnected(gateway):
		return indirect
	}
	// Gateways look ranges up in the system ranges, and voters need them to take over a lease.
	if !x.reachesSystem(gateway) || x.lacksMajority(r, gateway, x.reachesSystem) != "" {
		return systemLost
	}
	return ""
}

// excuseOfAll returns why a range need serve no gateway at all, or "".
func (x *instant) excuseOfAll(r *Range) (why string) {
	for _, n := range x.nodes {
		if !x.isHealthy(n.Name) {
			continue
		}
		why = x.excuse(r, n.Name)
		if why == "" {
			return ""
		}
	}
	return cmp.Or(why, noMajority)
}

// lacksMajority returns "" if each configuration of a range has a connected majority of eligible
// voters, of which the gateway reaches one. Otherwise it returns what is missing.
func (x *instant) lacksMajority(r *Range, gateway string, eligible func(node string) bool) string {
	why := unknownRange
	for _, v := range r.Voters {
		if !v.contains(x.From) {
			continue
		}
		able := slices.DeleteFunc(slices.Clone(v.Nodes), func(n string) bool { return slices.Contains(v.Absent, n) || !eligible(n) })
		majority := len(v.Nodes)/2 + 1
		isEntry := func(n string) bool {
			return x.health.Connected(gateway, n) && x.hasClique(x.neighbors(n, able), majority-1)
		}
		switch {
		case !x.hasClique(able, majority):
			return noMajority
		case !slices.ContainsFunc(able, isEntry):
			return unreachable
		}
		why = ""
	}
	return why
}

// neighbors returns the other nodes among the given ones to which a node is connected.
func (x *instant) neighbors(node string, among []string) []string {
	return slices.DeleteFunc(slices.Clone(among), func(n string) bool { return n == node || !x.health.Connected(node, n) })
}

// hasClique reports whether size of the nodes are all connected to one another.
func (x *instant) hasClique(nodes []string, size int) bool {
	if size <= 1 || x.health.AllConnected() {
		return len(nodes) >= size
	}
	for i := 0; len(nodes)-i >= size; i++ {
		if x.hasClique(x.neighbors(nodes[i], nodes[i+1:]), size-1) {
			return true
		}
	}
	return false
}

// neighborsAreConnected reports whether a node and its healthy neighbors all reach the same nodes.
func (x *instant) neighborsAreConnected(node string) bool {
	for _, via := range x.nodes {
		if !x.isHealthy(via.Name) || !x.health.Connected(node, via.Name) {
			continue
		}
		for _, to := range x.nodes {
			if x.isHealthy(to.Name) && x.health.Connected(via.Name, to.Name) != x.health.Connected(node, to.Name) {
				return false
			}
		}
	}
	return true
}

// reachesSystem reports whether the system ranges must serve a node. They must if they have a
// majority, and also if some table was configured to survive the present failure.
func (x *instant) reachesSystem(node string) bool {
	reaches, known := x.hasSystem[node]
	if known {
		return reaches
	}
	lostRanges := slices.DeleteFunc(slices.Clone(x.system), func(r *Range) bool {
		why := x.lacksMajority(r, node, x.isHealthy)
		return why == "" || why == unknownRange
	})
	reaches = x.isHealthy(node) && (len(lostRanges) == 0 || x.mustSurvive(lostRanges, node))
	if x.hasSystem == nil {
		x.hasSystem = map[string]bool{}
	}
	x.hasSystem[node] = reaches
	return reaches
}

// mustSurvive reports whether system ranges must survive the failure that a node sees, because some table
// was placed to survive any failure as large. A table that keeps its majority by luck does not count.
func (x *instant) mustSurvive(system []*Range, node string) bool {
	settled := x.model.calmBefore(x.From, x.model.Limit)
	if x.model.SystemPlaced || x.model.replicasMovedBy(x.From) || !x.neighborsAreConnected(node) {
		return false
	}
	lost := slices.DeleteFunc(slices.Clone(x.nodes), func(p nemesis.Place) bool {
		return x.isHealthy(p.Name) && x.health.Connected(node, p.Name) && !x.lacksSystemReplica(p.Name)
	})
	if slices.ContainsFunc(system, func(r *Range) bool { return x.isWeakenedByRepair(r, lost) }) {
		return false
	}
	return slices.ContainsFunc(x.model.Ranges, func(r *Range) bool {
		if r.System || x.lacksMajority(r, node, x.isHealthy) != "" {
			return false
		}
		return slices.ContainsFunc(r.Voters, func(v Voters) bool { return v.contains(settled) && x.survivesAnySuch(v.Nodes, lost) })
	})
}

// isWeakenedByRepair reports whether a range was placed to survive the loss of such nodes, until it removed
// a voter that a fault had disabled. A repair may leave fewer voters for a moment, or two in one zone for
// as long as the other zone's stores are suspect.
func (x *instant) isWeakenedByRepair(r *Range, lost []nemesis.Place) bool {
	repaired := x.model.calmBefore(x.From, x.model.Limit+x.model.Suspect)
	isRemoved := func(node string) bool {
		return slices.ContainsFunc(r.Voters, func(v Voters) bool { return v.contains(x.From) && !slices.Contains(v.Nodes, node) })
	}
	for _, old := range x.withAncestors(r) {
		if old.To > x.From || !x.survivesAnySuch(old.Nodes, lost) {
			continue
		}
		for _, f := range x.model.Faults {
			hitVoter := func(node string) bool { return slices.Contains(f.Nodes, node) && isRemoved(node) }
			if f.Disables() && repaired <= f.From && f.From < old.To && slices.ContainsFunc(old.Nodes, hitVoter) {
				return true
			}
		}
	}
	return false
}

// withAncestors returns the configurations of a system range, and the earlier ones of the ranges from
// which it may have been split.
func (x *instant) withAncestors(r *Range) (all []Voters) {
	for _, other := range x.system {
		for _, v := range other.Voters {
			if other == r || v.From < r.Voters[0].From {
				all = append(all, v)
			}
		}
	}
	return all
}

func (x *instant) lacksSystemReplica(node string) bool {
	return slices.ContainsFunc(x.system, func(r *Range) bool {
		return slices.ContainsFunc(r.Voters, func(v Voters) bool { return v.contains(x.From) && slices.Contains(v.Absent, node) })
	})
}

// survivesAnySuch reports whether voters keep a majority after the loss of any as many nodes, or of
// any zone or region if the lost nodes are all in one.
func (x *instant) survivesAnySuch(voters []string, lost []nemesis.Place) bool {
	tolerated := (len(voters) - 1) / 2
	if len(lost) <= tolerated {
		return true
	}
	region := func(p nemesis.Place) string { return p.Region }
	zone := func(p nemesis.Place) string { return p.Region + "/" + p.Zone }
	for _, domain := range []func(nemesis.Place) string{zone, region} {
		if slices.ContainsFunc(lost, func(p nemesis.Place) bool { return domain(p) != domain(lost[0]) }) {
			continue
		}
		inDomain, most := map[string]int{}, 0
		for _, p := range x.nodes {
			if slices.Contains(voters, p.Name) {
				inDomain[domain(p)]++
				most = max(most, inDomain[domain(p)])
			}
		}
		if most <= tolerated {
			return true
		}
	}
	return false
}

// calmBefore returns the start of the latest period without faults that has the given length and ends by t
// with a fault. It returns 0 if there is none.
func (m *Model) calmBefore(t, length time.Duration) (start time.Duration) {
	var calmFrom time.Duration
	for _, f := range m.Faults {
		if f.From > t {
			break
		}
		if f.From-calmFrom >= length {
			start = f.From - length
		}
		calmFrom = max(calmFrom, f.To)
	}
	return start
}

// replicasMovedBy reports whether a fault has moved or destroyed replicas by the time t.
func (m *Model) replicasMovedBy(t time.Duration) bool {
	moves := []nemesis.Kind{nemesis.MoveReplica, nemesis.ScatterRange, nemesis.Configure, nemesis.Decommission, nemesis.AddNode}
	return slices.ContainsFunc(m.Faults, func(f Fault) bool {
		return f.From <= t && (f.Kind.LosesData() || slices.Contains(moves, f.Kind))
	})
}

// ClientExcuses applies the rule to whole operations of clients, until the time end. These can meet
// locks whose records are in any range, so a client is owed service only through a gateway that all
// ranges in use must serve.
func (m *Model) ClientExcuses(end time.Duration) checker.Excuses {
	e := checker.Excuses{Away: map[string][]checker.Window{}}
	extend := func(all []checker.Window, p Period) []checker.Window {
		w := checker.Window{From: int64(p.From), To: int64(min(p.To, end))}
		if n := len(all); n > 0 && all[n-1].To == w.From {
			all[n-1].To = w.To
			return all
		}
		return append(all, w)
	}
	var longest time.Duration
	for _, x := range m.during(Period{0, end}) {
		gateways, why := x.fullGateways()
		if len(gateways) > 0 {
			e.Windows = extend(e.Windows, x.Period)
		} else if x.Length() > longest {
			longest, e.Why = x.Length(), why
		}
		for _, c := range m.Topology.Clients {
			isCutOff := len(gateways) > 0 && len(x.neighbors(c.Name, gateways)) == 0
			if isCutOff || !x.isHealthy(c.Name) {
				e.Away[c.Name] = extend(e.Away[c.Name], x.Period)
			}
		}
	}
	return e
}

// fullGateways returns the gateways that all ranges in use must serve, or else an excuse. If no link
// is broken they are all alike, and it returns only the first.
func (x *instant) fullGateways() (gateways []string, why string) {
	for _, n := range x.nodes {
		if !x.isHealthy(n.Name) {
			continue
		}
		why = x.excuseOfAnyRange(n.Name)
		if why != "" {
			continue
		}
		gateways = append(gateways, n.Name)
		if x.health.AllConnected() {
			break
		}
	}
	return gateways, cmp.Or(why, noMajority)
}

// excuseOfAnyRange returns why some range in use need not serve a gateway, or "". After healing nothing
// is excused.
func (x *instant) excuseOfAnyRange(gateway string) string {
	for _, r := range x.model.Ranges {
		if r.Idle || x.From >= x.model.Healed {
			continue
		}
		if why := x.excuse(r, gateway); why != "" && why != unknownRange {
			return why
		}
	}
	return ""
}
