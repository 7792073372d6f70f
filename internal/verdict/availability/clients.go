package availability

import (
	"slices"
	"time"

	"simulacrum/checker"
	"simulacrum/checker/history"
	"simulacrum/nemesis"
)

// ClientUnits returns the units of a system whose members form one range, from the operations of its
// clients. If some member refuses most requests even without faults, as a follower may, it is enough
// that any member serves.
func (m *Model) ClientUnits(r *Range, ops []history.Op) (units []*Unit) {
	for _, writes := range []bool{false, true} {
		own := slices.DeleteFunc(slices.Clone(ops), func(op history.Op) bool { return !isRequest(&op, writes) })
		allServe := m.allGatewaysServe(own)
		byGateway := map[string]*Unit{}
		for i := range own {
			op, gateway := &own[i], AnyGateway
			if allServe {
				gateway = op.Gateway
			}
			if byGateway[gateway] == nil {
				byGateway[gateway] = &Unit{Range: r, Gateway: gateway, Writes: writes}
				units = append(units, byGateway[gateway])
			}
			q := Request{Period{time.Duration(op.Call), time.Duration(op.Return)}, checker.Answered(op)}
			if slices.ContainsFunc(m.during(q.Period), func(x *instant) bool { return x.hindersClient(r, op, allServe) }) {
				if !q.Served {
					continue
				}
				q.From = q.To // only its answer counts
			}
			byGateway[gateway].Requests = append(byGateway[gateway].Requests, q)
		}
	}
	return units
}

// isRequest reports whether an operation is a finished read or write. Others, such as watches, may
// wait for any time.
func isRequest(op *history.Op, writes bool) bool {
	if op.Return == history.Never || op.Err == history.Undone {
		return false
	}
	if slices.ContainsFunc(op.Actions, func(a history.Action) bool { return a.F.Writes() }) {
		return writes
	}
	return !writes && slices.ContainsFunc(op.Actions, func(a history.Action) bool { return a.F == history.Read || a.F == history.Scan })
}

func (m *Model) isNode(name string) bool {
	return slices.ContainsFunc(m.Topology.Nodes, func(p nemesis.Place) bool { return p.Name == name })
}

// allGatewaysServe reports whether each gateway served most of its requests while no fault was near.
func (m *Model) allGatewaysServe(ops []history.Op) bool {
	var disturbed []Period
	for _, f := range m.Faults {
		disturbed = AppendPeriod(disturbed, Period{f.From, f.over()})
	}
	balance, started := map[string]int{}, false
	for i := range ops {
		op := &ops[i]
		started = started || checker.Answered(op)
		if _, isDisturbed := periodAt(disturbed, time.Duration(op.Return)); isDisturbed || !started {
			continue
		}
		// One failure outweighs four answers, so that members that led in turn do not pass.
		if checker.Answered(op) {
			balance[op.Gateway]++
		} else {
			balance[op.Gateway] -= 4
		}
	}
	return !slices.ContainsFunc(ops, func(op history.Op) bool { return balance[op.Gateway] <= 0 || !m.isNode(op.Gateway) })
}

// hindersClient reports whether an operation may have waited because of its client's own position.
func (x *instant) hindersClient(r *Range, op *history.Op, allServe bool) bool {
	switch {
	case !x.isHealthy(op.Client), !x.health.Connected(op.Client, op.Gateway):
		return true
	case allServe, x.excuse(r, AnyGateway) != "":
		return false
	}
	// The client has asked a member that need not serve, or cannot reach the one that does.
	return slices.ContainsFunc(x.nodes, func(p nemesis.Place) bool {
		if x.excuse(r, p.Name) != "" {
			return p.Name == op.Gateway
		}
		return !x.health.Connected(op.Client, p.Name)
	})
}

// IsStranded reports whether an operation failed at a running gateway that its client reached, but
// that some range did not have to serve. Nothing shows a client that it should leave such a gateway.
func (m *Model) IsStranded(op *history.Op) bool {
	if checker.Answered(op) || op.Return == history.Never {
		return false
	}
	return slices.ContainsFunc(m.during(Period{time.Duration(op.Call), time.Duration(op.Return) + 1}), func(x *instant) bool {
		if x.health.AllConnected() || !x.health.Connected(op.Client, op.Gateway) {
			return false
		}
		if x.isHealthy(op.Gateway) {
			return x.excuseOfAnyRange(op.Gateway) != ""
		}
		// A gateway with a slow processor or a bad disk responds too.
		return x.isRunning(op.Gateway) && x.isCutOff(op.Gateway)
	})
}

// isRunning reports whether no fault has ended or paused a node's process.
func (x *instant) isRunning(node string) bool {
	return !slices.ContainsFunc(x.model.Faults, func(f Fault) bool {
		return f.StopsProcesses() && f.From < x.To && x.From < f.To && slices.Contains(f.Nodes, node)
	})
}

// isCutOff reports whether some range in use has a majority that a node cannot reach.
func (x *instant) isCutOff(node string) bool {
	return slices.ContainsFunc(x.model.Ranges, func(r *Range) bool { return !r.Idle && x.lacksMajority(r, node, x.isHealthy) == unreachable })
}
