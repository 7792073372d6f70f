package rpc

import "simulacrum/sim/env"

// classify returns the probes by which faults know a request and its answer; "": they do not.
func (n *Node) classify(f *frame) (request, answer env.Probe) {
	if k := n.kinds[f.kind]; k != nil && k.Classify != nil {
		return k.Classify(f.payload)
	}
	return "", ""
}

// receiveRequest admits a peer's request, unless a fault intercepts it.
func (n *Node) receiveRequest(c env.Conn, f *frame) {
	kind, _ := n.classify(f)
	if kind == "" || !env.Intercepts(n.e, kind) {
		n.admit(c, f)
		return
	}
	env.Postpone(n.e, kind, func() {
		if !n.stopped {
			n.receiveRequest(c, f)
		}
	})
}

// answer sends the answer to a peer's request, unless a fault intercepts it.
func (n *Node) answer(c env.Conn, request, reply *frame) {
	if _, kind := n.classify(request); kind != "" && env.Intercepts(n.e, kind) {
		env.Postpone(n.e, kind, func() { n.sendAnswer(c, reply) })
		return
	}
	n.sendAnswer(c, reply)
}
