package cluster

import (
	"simulacrum/db/kv"
	"simulacrum/nemesis"
	"simulacrum/sim/env"
)

// rearrangement returns the request that merges a range or moves its replicas, or nil if there is none.
// The database's own queues use the same requests. A new replica gets the role of the one it replaces.
func (c *Cluster) rearrangement(ask asked, d *kv.RangeDescriptor, to string, holder *Node) kv.Request {
	if ask.kind == nemesis.Unite {
		return &kv.AdminMergeRequest{Key: d.StartKey}
	}
	q := &kv.AdminChangeReplicasRequest{Key: d.StartKey, Generation: d.Generation}
	switch {
	case len(d.Replicas) == 0 || d.Joint():
		return nil
	case ask.kind == nemesis.MoveCopy:
		next := c.elsewhere(d, to, 1)
		if len(next) == 0 {
			return nil
		}
		// The one that leaves is the first in turn that does not serve the range.
		for _, rd := range d.Replicas {
			if rd.NodeID != holder.id {
				q.Changes = append(change(d, next[0], kv.RoleOf(rd.Type)), kv.ReplicaChange{NodeID: rd.NodeID, StoreID: rd.StoreID})
				break
			}
		}
	default:
		next := c.elsewhere(d, "", len(d.Replicas)-1)
		if len(next) == 0 {
			return nil
		}
		// The holder leaves as well; of those that stay there is one, for as many nodes as
		// there are. Copies whose disk is lost stay too.
		leave := append(c.others(d, "", holder), holder)
		for i, n := range next[:min(len(next), len(leave))] {
			from := leave[len(leave)-1-i]
			rd, _ := d.ReplicaOnNode(from.id)
			q.Changes = append(q.Changes, change(d, n, kv.RoleOf(rd.Type))...)
			q.Changes = append(q.Changes, change(d, from, kv.RoleNone)...)
		}
		q.LeaseTo = next[0].storeFor(d)
	}
	if len(q.Changes) == 0 {
		return nil
	}
	return q
}

// change is one replica change, as a list.
func change(d *kv.RangeDescriptor, n *Node, to kv.ReplicaRole) []kv.ReplicaChange {
	return []kv.ReplicaChange{{NodeID: n.id, StoreID: n.storeFor(d), To: to}}
}

// elsewhere lists up to so many living nodes without a copy of the range, the named one
// alone if there is a name. The search begins after the range's last copy, so that
// requests one after another go round the cluster.
func (c *Cluster) elsewhere(d *kv.RangeDescriptor, name string, count int) []*Node {
	first := 0
	for i, n := range c.nodes {
		if n.id == d.Replicas[len(d.Replicas)-1].NodeID {
			first = i + 1
		}
	}
	var all []*Node
	for i := range c.nodes {
		n := c.nodes[(first+i)%len(c.nodes)]
		if _, has := d.ReplicaOnNode(n.id); has || !n.Joined() || !n.Running() || name != "" && n.Name() != name || len(all) == count {
			continue
		}
		all = append(all, n)
	}
	return all
}

// request sends one request to the node's own replica of a range, and reports whether it
// was carried out.
func (n *Node) request(id kv.RangeID, q kv.Request) func(t env.Task) bool {
	s := n.server
	return func(t env.Task) bool {
		res := s.StoreOf(id).Send(t, n.batchOf(id, q))
		if res.Err != nil {
			n.machine.Proc().Log("nemesis: %v: %v", q, res.Err)
		}
		return res.Err == nil
	}
}

func (n *Node) batchOf(id kv.RangeID, q kv.Request) *kv.BatchRequest {
	return &kv.BatchRequest{Header: kv.Header{RangeID: id, Gateway: n.id}, Requests: []kv.Request{q}}
}
