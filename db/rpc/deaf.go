package rpc

// Deaf reports whether the node awaits the answer to a ping, and has received nothing on any of its
// connections for longer than pings explain. Its own messages may still arrive until these
// connections time out.
func (n *Node) Deaf() bool {
	waiting := false
	for _, p := range n.measuredPeers {
		last, _ := n.measured(p)
		limit := n.pingInterval + n.pingInterval/10 + last.RTT
		for _, l := range p.links {
			c := l.conn
			if c == nil || !c.ready {
				continue
			}
			if n.e.Mono()-c.heardAt <= limit {
				return false
			}
			waiting = waiting || c.waiting
		}
	}
	return waiting
}
