package flow

import "simulacrum/db/kv"

// detourShift puts the index of a share above all values of Flows.Number.
const detourShift = 48

// place returns the node that runs q, the request for share i. That is the planned node, unless this
// one cannot reach it. The share then runs here, since reads go around a broken link and streams do not.
func (f *Flows) place(q *Request, i int, planned kv.NodeID) kv.NodeID {
	address := f.cfg.Address(planned)
	if !f.cfg.RPC.Suspect(address) {
		return planned
	}
	f.cfg.RPC.Connect(address) // to notice when the link heals
	if len(q.Hash) > 0 {
		// This node may hold the rows of another share of the same exchange.
		q.Flow |= uint64(i+1) << detourShift
	}
	return f.cfg.Node
}
