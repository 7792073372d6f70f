package nemesis

import (
	"fmt"
	"slices"
	"time"
)

// Failover is the moment at which a node took over a role that requests depend on, such as a lease.
type Failover struct {
	Node string
	At   time.Duration
}

// AbortedFailovers returns the periods from a failover to a fault that took the new holder out
// before it could serve. The system must then fail over again, so liveness bounds start again.
//
// Only faults that hit any node that reaches a probe count. They follow the role from node to node,
// so no choice of holder avoids them. A fault that names its victim excuses nothing: the system
// could have moved the role elsewhere. The time between a fault and the next failover is never
// excused, so a slow failover is still a violation.
func AbortedFailovers(reports []Report, failovers []Failover, m Model) []Span {
	var all []Span
	forces := Happened(reports).forces(m)
	// lostEarlier reports whether another fault had taken the role from the node before the hit.
	lostEarlier := func(f Failover, hit Hit) bool {
		return slices.ContainsFunc(forces, func(x force) bool {
			out, _ := m.out([]*force{&x})
			return f.At <= x.from && x.from < hit.At && slices.Contains(out, f.Node)
		})
	}
	for _, rep := range reports {
		if !rep.Fault.hitsAny() {
			continue
		}
		if _, victims := m.out([]*force{{Fault: rep.Fault, one: true}}); victims == 0 {
			continue
		}
		for _, hit := range rep.Hits {
			i := slices.IndexFunc(failovers, func(f Failover) bool {
				return f.Node == hit.Node && f.At <= hit.At && hit.At-f.At < hopelessMoves && !lostEarlier(f, hit)
			})
			if i >= 0 && hit.Count > 0 {
				why := fmt.Sprintf("%s at probe %q hit each new leader or leaseholder", rep.Fault.Kind, rep.Fault.At.Probe)
				all = append(all, Span{From: failovers[i].At, To: hit.At + 1, Why: why})
			}
		}
	}
	return all
}
