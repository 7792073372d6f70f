package server

import (
	"simulacrum/db/internal/admission"
	"simulacrum/db/keys"
	"simulacrum/db/kv"
	"simulacrum/db/kvclient"
	"simulacrum/db/rpc"
	"simulacrum/sim/env"
)

// admitAndSend serves a batch from another node, after admission if it needs that.
func (s *Server) admitAndSend(t env.Task, ba *kv.BatchRequest) *kv.BatchResponse {
	if needsAdmission(ba) {
		if err := s.admission.Admit(t, admission.Started); err != nil {
			return kv.ErrorResponse(kv.Errorf(kv.NodeUnavailable, "n%d is overloaded: %v", s.cfg.NodeID, err))
		}
	}
	return s.send(t, ba)
}

// needsAdmission reports whether a batch reads or writes user data and blocks no other request.
// Range lookups for user data count too: a cluster with cold caches sends them all to the node that
// serves liveness. Liveness records, pushes and transactions that hold locks are exempt.
func needsAdmission(ba *kv.BatchRequest) bool {
	if ba.Txn != nil && ba.Txn.Key != nil && !ba.IsCompleteTxn() {
		return false
	}
	switch q := ba.Requests[0]; q.(type) {
	case *kv.GetRequest, *kv.ScanRequest, *kv.ReverseScanRequest, *kv.PutRequest, *kv.ConditionalPutRequest,
		*kv.InitPutRequest, *kv.IncrementRequest, *kv.DeleteRequest, *kv.DeleteRangeRequest:
		key := q.Span().Key
		if key.HasPrefix(keys.Meta2) {
			key = key[len(keys.Meta2):]
		}
		return !key.Less(keys.SystemEnd)
	}
	return false
}

// Counters are the counters of one incarnation of a node.
type Counters struct {
	Admission admission.Stats
	Txns      kvclient.TxnMetrics
	RPC       rpc.Stats
}

// Counters returns the node's counters.
func (s *Server) Counters() Counters {
	return Counters{Admission: s.admission.Stats(), Txns: s.txns.Metrics(), RPC: s.rpc.Stats()}
}
