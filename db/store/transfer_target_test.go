package store

import (
	"testing"
	"time"

	"simulacrum/db/kv"
)

// The log of an idle range does not show that a follower has gone.
func TestLeaseIsNotTransferredToStoppedNode(t *testing.T) {
	r := newRules(t, 3, nil)
	r.run(time.Second) // the followers catch up
	target := r.nodes[int(r.at.id)%3]
	target.kill(false)
	r.refused(kv.NodeUnavailable, nil, &kv.TransferLeaseRequest{Key: key("a"), Target: kv.StoreID(target.id)})
	r.ok(nil, put("a", "1"))
}
