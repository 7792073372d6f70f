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

// connFor returns the connection that carries a request. An urgent request also keeps the usual
// connection of its kind open, so that the first ordinary request to this peer need not dial.
func (p *peer) connFor(k *Kind, m env.Message) (*conn, error) {
	usual := p.links[k.Class]
	if !k.isUrgent(m) {
		return usual.get()
	}
	if c, err := usual.get(); err == nil { // a failure does not concern this request
		c.usedAt = usual.wantedAt
	}
	return p.links[System].get()
}
