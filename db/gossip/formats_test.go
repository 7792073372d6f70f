package gossip

import (
	"testing"

	"simulacrum/internal/tools/formats"
)

func TestFormats(t *testing.T) {
	formats.Run(t, "gossip", func(s *formats.Suite) {
		formats.Message[request](s, "request", Kind.Request)
		formats.Message[response](s, "response", Kind.Response)
		formats.Check(s, "node descriptor", (*NodeDescriptor).Encode, DecodeNodeDescriptor)
		formats.Check(s, "store descriptor", (*StoreDescriptor).Encode, DecodeStoreDescriptor)
		s.Pin("keys", SentinelKey, PlacementKey, SchemaKey, NodeKey(12), StoreKey(12), LivenessKey(12), HeartbeatsKey(12))
	})
}
