package keys

import (
	"fmt"
	"testing"

	"simulacrum/internal/tools/formats"
)

func TestFormats(t *testing.T) {
	key, txn := Key("a\x00b\xff"), TxnID([]byte("0123456789abcdef"))
	formats.Run(t, "keys", func(s *formats.Suite) {
		for name, k := range map[string]Key{
			"abort span": AbortSpanKey(301, txn), "GC threshold": GCThresholdKey(301), "applied state": AppliedStateKey(301),
			"lease": LeaseKey(301), "read summary": ReadSummaryKey(301), "hard state": HardStateKey(301),
			"log entry": RaftLogKey(301, 302), "truncated state": TruncatedStateKey(301), "replica ID": ReplicaIDKey(301),
			"tombstone": TombstoneKey(301), "store": StoreKey("name"), "range descriptor": RangeDescriptorKey(key),
			"transaction record": TxnRecordKey(key, txn), "meta1": Meta1Key(key), "meta2": Meta2Key(key),
			"liveness": NodeLivenessKey(301), "range IDs": RangeIDCounterKey, "node IDs": NodeIDCounterKey,
			"placement": PlacementKey, "index": IndexPrefix(301, 2), "first user table": TablePrefix(FirstUserTable),
			"client start": ClientStart, "max": Max,
		} {
			s.Bytes("key "+name, k)
		}
		for shift := 0; shift < 64; shift += 7 {
			want := uint64(1) << shift
			if got, _, ok := DecodeUint(s.Bytes(fmt.Sprint("uint ", want), AppendUint(nil, want))); !ok || got != want {
				t.Errorf("the sample of %d decodes to %d", want, got)
			}
		}
	})
}
