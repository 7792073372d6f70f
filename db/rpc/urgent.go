package rpc

import "simulacrum/sim/env"

// Backlogged reports whether a message of the class may have to wait behind much data.
func (n *Node) Backlogged(to string, class Class) bool {
	p := n.peers[to]
	return p != nil && p.links[class].conn != nil && p.links[class].conn.window.backlogged()
}

// SendUrgent is Send on the system connection. The message may overtake earlier ones of its kind.
func (n *Node) SendUrgent(to string, k *Kind, m env.Message) { n.sendOneway(to, k, System, m) }

func (k *Kind) isUrgent(m env.Message) bool { return k.Urgent != nil && k.Urgent(m) }

// classOf returns the class of the connection that carries a request.
func (k *Kind) classOf(m env.Message) Class {
	if k.isUrgent(m) {
		return System
	}
	return k.Class
}
