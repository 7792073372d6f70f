package invariants

import (
	"fmt"

	"simulacrum/db/keys"
	"simulacrum/db/kv"
	"simulacrum/db/liveness"
	"simulacrum/db/mvcc"
	"simulacrum/db/storage"
)

// epochs stores the last committed liveness record of each node.
type epochs struct {
	nodes map[kv.NodeID]liveness.Record // looked up only
}

func newEpochs() epochs { return epochs{nodes: map[kv.NodeID]liveness.Record{}} }

// apply takes in the liveness records that a batch writes. Nobody writes them by a
// transaction: what is written is committed.
func (e *epochs) apply(repr []byte) error {
	ops, err := storage.ReadOps(repr)
	if err != nil {
		return err
	}
	records := keys.NodeLivenessSpan()
	for op := range ops {
		if op.Kind != "put" || keys.Key(op.Key).Less(keys.LocalEnd) {
			continue
		}
		k, at, err := mvcc.DecodeKey(op.Key)
		if err != nil {
			return err
		}
		if !records.ContainsKey(k) || at.IsEmpty() {
			continue
		}
		_, v, _, err := mvcc.DecodeVersion(op.Key, op.Value)
		if err != nil {
			return err
		}
		r, err := liveness.DecodeRecord(v.Bytes)
		if err != nil {
			return err
		}
		if err := e.note(r); err != nil {
			return err
		}
	}
	return nil
}

// note returns an error if a record cannot follow the node's previous one.
func (e *epochs) note(r liveness.Record) error {
	before := e.nodes[r.NodeID]
	if r.Revision != before.Revision+1 || r.Epoch < before.Epoch || r.Expiration.Less(before.Expiration) {
		return fmt.Errorf("the record %s follows %s", &r, &before)
	}
	e.nodes[r.NodeID] = r
	return nil
}
