package scenarios

import "simulacrum/simtest/harness"

var _ harness.Inspector = (*run)(nil)

// Inspect implements harness.Inspector. A node that is down has only its files to show.
func (x *run) Inspect(node int) string {
	n := x.cluster.Nodes()[node]
	if s := n.Server(); s != nil && !s.Engine().Closed() {
		return s.Engine().Inspect() + "disk " + n.Disk().String()
	}
	return "the node is not running\ndisk " + n.Disk().String()
}
