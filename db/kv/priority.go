package kv

import (
	"time"

	"simulacrum/db/hlc"
)

// The bounds of the classes of priorities. A transaction draws its priority from above MinPriority up to
// MaxDrawnPriority. Those between that and MaxPriority belong to starving transactions.
const (
	MinPriority      int32 = 0
	MaxDrawnPriority int32 = 1<<30 - 1
	MaxPriority      int32 = 1<<31 - 1
)

// SeniorPriority returns the priority of a starving transaction, given when its first attempt began. An
// earlier time gives a higher priority. The scale starts over every three years, which reverses the order
// of the transactions that span that moment, and does no other harm.
func SeniorPriority(began hlc.Timestamp) int32 {
	const step, steps = int64(100 * time.Millisecond), int64(MaxPriority - MaxDrawnPriority - 1)
	return MaxPriority - 1 - int32(began.Wall/step%steps)
}

// Outranks reports whether m pushes a live transaction without waiting for it. MaxPriority outranks all
// others, and all others outrank MinPriority. A starving transaction outranks those that are younger, as in
// the wound-wait scheme, unless either has MixedLevels.
func (m *TxnMeta) Outranks(other *TxnMeta) bool {
	switch {
	case m.ID == TxnID{} || m.Priority <= other.Priority:
		return false
	case m.Priority == MaxPriority || other.Priority == MinPriority:
		return true
	case m.Priority <= MaxDrawnPriority || m.MixedLevels || other.MixedLevels:
		return false // with MixedLevels, clients can rely on the same waits as in PostgreSQL
	}
	return other.Priority > MaxDrawnPriority || m.Priority > SeniorPriority(other.MinTS)
}
