package replica

import (
	"time"

	"simulacrum/db/batcheval"
	"simulacrum/db/hlc"
	"simulacrum/db/kv"
	"simulacrum/db/storage"
	"simulacrum/sim/env"
)

// evalContext is a replica as evaluations see it. It implements batcheval.EvalContext.
type evalContext Replica

func (c *evalContext) Env() env.Process                  { return c.cfg.Env }
func (c *evalContext) NodeID() kv.NodeID                 { return c.cfg.NodeID }
func (c *evalContext) Clock() *hlc.Clock                 { return c.cfg.Clock }
func (c *evalContext) Engine() *storage.Engine           { return c.engine }
func (c *evalContext) Desc() *kv.RangeDescriptor         { return c.state.Desc }
func (c *evalContext) Lease() *kv.Lease                  { return &c.state.Lease }
func (c *evalContext) LeaseCovers(ts hlc.Timestamp) bool { return (*Replica)(c).leaseCovers(ts) }
func (c *evalContext) GCThreshold() hlc.Timestamp        { return c.state.GCThreshold }
func (c *evalContext) Reads() batcheval.ReadCache        { return c.reads }
func (c *evalContext) Closed() hlc.Timestamp             { return (*Replica)(c).Closed() }
func (c *evalContext) PromisedClosed() hlc.Timestamp     { return c.closing.promised }
func (c *evalContext) Observable() hlc.Timestamp         { return c.observable }
func (c *evalContext) Requests() batcheval.Requests      { return c.requests }
func (c *evalContext) TxnExpiration() time.Duration      { return c.cfg.Requests.Tunables.Expiration }

// CommittedAt implements batcheval.EvalContext.
func (c *evalContext) CommittedAt(txn *kv.TxnMeta) (at hlc.Timestamp, known bool) {
	return (*Replica)(c).CommittedAt(txn)
}

// CommittedAt returns the timestamp at which the range's log committed a transaction. An empty
// timestamp means that it did not, provided that known is set.
func (r *Replica) CommittedAt(txn *kv.TxnMeta) (at hlc.Timestamp, known bool) {
	return r.cfg.commits.find(txn, r.allSince)
}

// CheckChange implements batcheval.EvalContext.
func (c *evalContext) CheckChange(next *kv.RangeDescriptor) error {
	if _, err := confChangeOf(c.state.Desc, next); err != nil {
		return kv.Errorf(kv.BadRequest, "%s", err)
	}
	if self, _ := next.ReplicaByID(c.self.ReplicaID); !mayHoldLease(self) {
		return kv.Errorf(kv.BadRequest, "%s has the lease, and has no vote in %s", c.self, next)
	}
	return nil
}

// RightSide implements batcheval.EvalContext.
func (c *evalContext) RightSide(t *kv.MergeTrigger) (batcheval.RightSide, error) {
	s, err := rightState(c.engine, t)
	return batcheval.RightSide{LeaseAppliedIndex: s.LeaseAppliedIndex, GCThreshold: s.GCThreshold, Stats: s.Stats}, err
}
