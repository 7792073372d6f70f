package replica

import "simulacrum/db/keys"

// WaitsForTxn reports whether requests for a span wait for a transaction: for its lock, or for its
// merge of the range. It lets an observer distinguish contention from an outage.
func (r *Replica) WaitsForTxn(span keys.Span) bool {
	return r.frozen != nil || r.Requests().HasLockWaiter(span)
}
