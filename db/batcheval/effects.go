package batcheval

import (
	"simulacrum/db/keys"
	"simulacrum/db/kv"
)

// Effects are what a command means beyond the data that it writes, for the memory of
// the replica that evaluated it: locks, records of transactions, and who waits for
// them. They follow when the command has applied, before its latches are released;
// never if it does not.
type Effects struct {
	Acquired []kv.Lock
	Updated  []kv.LockUpdate
	// Heard are transactions of which something new is known at their records.
	Heard []*kv.Txn
	// Seen are commits that took back some of their writes. What those had found is read
	// for good, and no intent stands for it any more (scenarios/found/taken-back).
	Seen []kv.LockUpdate
	// Pushed has no record, and must commit at or above its write timestamp.
	Pushed *kv.Txn
	// Tombstones are transactions whose records must not be created, or not again.
	Tombstones []Tombstone
	// Finished has a final record, and locks in other ranges.
	Finished *kv.Txn
	// Counter is the state that a kv.CounterRequest leaves.
	Counter *Counter
}

// Tombstone is a transaction that is over. By is itself if it has ended itself.
type Tombstone struct {
	Txn kv.TxnMeta
	By  keys.TxnID
}

func (fx *Effects) acquire(k keys.Key, txn kv.TxnMeta, s kv.LockStrength, d kv.LockDurability) {
	fx.Acquired = append(fx.Acquired, kv.Lock{Key: k, Txn: txn, Strength: s, Durability: d})
}

func (fx *Effects) update(u kv.LockUpdate) {
	fx.Updated = append(fx.Updated, u)
	if u.Status == kv.Committed && len(u.IgnoredSeqs) > 0 {
		fx.Seen = append(fx.Seen, u)
	}
}
