package kvclient

import (
	"fmt"
	"math/rand/v2"
	"testing"

	"simulacrum/db/hlc"
	"simulacrum/db/kv"
)

// Transaction IDs differ between gateways and between clock readings even if the random numbers are
// equal. Two transactions with one ID would treat each other's intents as their own.
func TestTxnIDsAreUniqueWithoutRandomness(t *testing.T) {
	seen := map[kv.TxnID]string{}
	for _, gateway := range []kv.NodeID{1, 2, 257} {
		for _, now := range []hlc.Timestamp{{Wall: 1}, {Wall: 1, Logical: 1}, {Wall: 1, Logical: 256}, {Wall: 2}, {Wall: 1 + 1<<56}} {
			txns := Txns{gateway: gateway, rand: rand.New(rand.NewPCG(1, 1))}
			id, name := txns.newID(now), fmt.Sprintf("n%d at %s", gateway, now)
			if other, ok := seen[id]; ok {
				t.Errorf("%s and %s have the same ID", other, name)
			}
			seen[id] = name
		}
	}
}
