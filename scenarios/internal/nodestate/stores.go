package nodestate

import (
	"fmt"
	"strings"

	"simulacrum/cluster"
	"simulacrum/db/keys"
	"simulacrum/db/server"
)

// DescribeStores describes the stores of a node. A node that is down has only its files to show.
func DescribeStores(n *cluster.Node) string {
	var b strings.Builder
	for i, d := range n.Disks() {
		store := "the node runs the old build\n"
		if !RunsOtherCommit(n) {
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

// RunsOtherCommit reports whether a node is up, but cannot be inspected.
func RunsOtherCommit(n *cluster.Node) bool { return n.Running() && n.Server() == nil }

// PrintKey returns a key with the names of its table and index, if a running node knows them.
func PrintKey(c *cluster.Cluster, key string) string {
	for _, n := range c.Nodes() {
		if s := n.Server(); s != nil {
			if text, ok := s.SQL().PrintKey(keys.Key(key)); ok {
				return text
			}
		}
	}
	return keys.Key(key).String()
}
