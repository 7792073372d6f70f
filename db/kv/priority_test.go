package kv

import (
	"testing"
	"time"

	"simulacrum/db/hlc"
)

func TestOutranks(t *testing.T) {
	second := func(n int) hlc.Timestamp {
		return hlc.Timestamp{Wall: time.Date(2026, 1, 1, 0, 0, n, 0, time.UTC).UnixNano()}
	}
	// txn returns a transaction whose present attempt took its first lock in the given second.
	txn := func(priority int32, locked int) TxnMeta {
		return TxnMeta{ID: TxnID{1}, Priority: priority, MinTS: second(locked)}
	}
	starvingSince := func(began int) TxnMeta { return txn(SeniorPriority(second(began)), 50) }
	mixed := func(m TxnMeta) TxnMeta {
		m.MixedLevels = true
		return m
	}
	for _, c := range []struct {
		name           string
		pusher, pushee TxnMeta
		want           bool
	}{
		{"drawn priorities", txn(MaxDrawnPriority, 1), txn(1, 2), false},
		{"against low", txn(1, 2), txn(MinPriority, 1), true},
		{"both low", txn(MinPriority, 1), txn(MinPriority, 2), false},
		{"high against starving", txn(MaxPriority, 2), starvingSince(1), true},
		{"both high", txn(MaxPriority, 1), txn(MaxPriority, 2), false},
		{"no transaction", TxnMeta{Priority: MaxPriority}, txn(1, 1), false},
		{"starving against high", starvingSince(1), txn(MaxPriority, 2), false},
		{"starving against younger", starvingSince(1), txn(MaxDrawnPriority, 2), true},
		{"starving against older", starvingSince(2), txn(1, 1), false},
		{"both starving, pusher older", starvingSince(1), starvingSince(2), true},
		{"both starving, pusher younger", starvingSince(2), starvingSince(1), false},
		{"both starving, same age", starvingSince(1), starvingSince(1), false},
		{"pusher has mixed levels", mixed(starvingSince(1)), txn(1, 2), false},
		{"pushee has mixed levels", starvingSince(1), mixed(txn(1, 2)), false},
	} {
		if got := c.pusher.Outranks(&c.pushee); got != c.want {
			t.Errorf("%s: got %t, want %t", c.name, got, c.want)
		}
	}
}
