package program

import (
	"fmt"
	"slices"
	"strings"
	"time"

	"simulacrum/checker"
	"simulacrum/simtest/harness"
	"simulacrum/simtest/run"
	"simulacrum/simtest/spec"
)

// recordStarts records an unmet obligation for each node that has not got through its start. The other
// nodes may serve all requests without it, so no check of the history would notice.
func (m *monitor) recordStarts(o *harness.Outcome) {
	for _, node := range sortedKeys(m.starts) {
		s, ob := m.starts[node], spec.Obligation{Kind: "start", Name: node}
		stillExits := s.lastExit > max(o.Healed, time.Duration(o.End)-maxEarlyLife-time.Second)
		switch {
		case s.awaited != "":
			o.Record(ob, run.Unmet(fmt.Sprintf("it never started, because %s never became ready", s.awaited),
				fmt.Sprintf("compare ports, ready and ready-log with %s.log", s.awaited)))
		case s.earlyExits > 0 && stillExits:
			o.Record(ob, run.Unmet("it still exits at each start: "+s.lastError, "check its arguments"))
		}
	}
}

// MissingNode explains why some node has never started, if the scenario may be at fault. It returns ""
// if the awaited node was restarted and another has been ready: the scenario then works, and the program
// has not recovered. Package simtest calls it.
func (m *monitor) MissingNode() string {
	nodes := sortedKeys(m.starts)
	for _, node := range nodes {
		name := m.starts[node].awaited
		awaited := m.starts[name]
		if awaited == nil || awaited.awaited != "" { // the end of the chain decides
			continue
		}
		hasReadyPeer := slices.ContainsFunc(nodes, func(peer string) bool {
			return m.starts[peer].everReady && m.starts[peer].spec.Name == awaited.spec.Name
		})
		if awaited.processes <= 1 || !hasReadyPeer {
			return fmt.Sprintf("%s still waits for %s to be ready", node, name)
		}
	}
	return ""
}

// warnOfUnusedNodes warns of the nodes that got no request, although their first port is that of a node
// which got some.
func (m *monitor) warnOfUnusedNodes(o *harness.Outcome) {
	requested := map[string]bool{} // looked up only
	for i := range o.History.Ops {
		requested[o.History.Ops[i].Gateway] = true
	}
	servers := slices.DeleteFunc(sortedKeys(m.starts), func(node string) bool {
		p := m.starts[node].spec
		return p == nil || len(p.Ports) == 0
	})
	var unused []string
	for _, node := range servers {
		isUsedPeer := func(other string) bool {
			return requested[other] && m.starts[other].spec.Ports[0] == m.starts[node].spec.Ports[0]
		}
		if !requested[node] && slices.ContainsFunc(servers, isUsedPeer) {
			unused = append(unused, node)
		}
	}
	if len(unused) > 0 {
		m.remarks.Add(checker.NotReached, fmt.Sprintf("the clients sent no request to %s, so what those nodes answer was not tested", strings.Join(unused, ", ")))
	}
}
