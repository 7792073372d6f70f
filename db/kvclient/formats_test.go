package kvclient

import (
	"testing"

	"simulacrum/db/keys"
	"simulacrum/db/kv"
	"simulacrum/internal/tools/formats"
)

func TestFormats(t *testing.T) {
	formats.Run(t, "kvclient", func(s *formats.Suite) {
		s.Skip("kvclient.proxyRequest", "Batch") // db/kv has its samples
		formats.Message(s, "proxy request", proxyKind.Request, func(q *proxyRequest) {
			q.Batch = &kv.BatchRequest{Requests: []kv.Request{&kv.GetRequest{Key: keys.Key("k")}}}
		})
	})
}
