package invariants

import (
	"testing"

	"simulacrum/db/concurrency"
	"simulacrum/db/keys"
	"simulacrum/db/kv"
)

func TestLatchesThatADrainWaitsFor(t *testing.T) {
	span := keys.Span{Key: keys.Key("m"), EndKey: keys.Key("p")}
	for _, tc := range []struct {
		key  keys.Key
		want bool
	}{
		{keys.Key("n"), true},
		{keys.Key("p"), false},
		{keys.RangeDescriptorKey(span.Key), true},
		{keys.AbortSpanKey(2, kv.TxnID{1}), false},
	} {
		if got := latchesRange([]concurrency.Latch{{Span: keys.Span{Key: tc.key}}}, span); got != tc.want {
			t.Errorf("%s: got %t", tc.key, got)
		}
	}
}
