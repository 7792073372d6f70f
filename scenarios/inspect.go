package scenarios

import (
	"fmt"
	"strings"

	"simulacrum/cluster"
	"simulacrum/db/server"
	"simulacrum/simtest/harness"
)

var _ harness.Inspector = (*run)(nil)

// ClusterOf returns the database's cluster in a run, or nil if the run tests another system.
func ClusterOf(r *harness.Run) *cluster.Cluster {
	if x, ok := r.Deployment.(*run); ok {
		return x.cluster
	}
	return nil
}

// Inspect implements harness.Inspector. A node that is down has only its files to show.
func (x *run) Inspect(node int) string {
	n := x.cluster.Nodes()[node]
	var b strings.Builder
	for i, d := range n.Disks() {
		store := "the node runs the old build\n"
		if !runsOtherCommit(n) {
			store = inspectStore(n.Server(), i)
		}
		b.WriteString(store + "disk " + d.String())
	}
	return b.String()
}

// inspectStore describes the store on one disk of a node.
func inspectStore(s *server.Server, disk int) string {
	if s == nil {
		return "the node is not running\n"
	}
	stores := s.Stores()
	switch st := stores[disk]; {
	case st.Failure != nil:
		return fmt.Sprintf("store s%d is offline: %v\n", st.Store.ID(), st.Failure)
	case st.Store.Engine().Closed():
		return "the node is not running\n"
	case len(stores) > 1:
		return fmt.Sprintf("store s%d: %s", st.Store.ID(), st.Store.Engine().Inspect())
	default:
		return st.Store.Engine().Inspect()
	}
}
