package store

import (
	"bytes"
	"fmt"
	"testing"
	"time"

	"simulacrum/db/replica"
	"simulacrum/internal/tools/formats"
	"simulacrum/sim/env"
)

// Builds that compute different checksums of equal replicas would stop each other's nodes.
func TestFormats(t *testing.T) {
	formats.Run(t, "store", func(s *formats.Suite) {
		c, _ := checksCluster(t, map[string]int64{"consistency.rate": 1 << 30})
		n := c.node(1)
		r, b := n.store.Replica(1), n.engine.NewBatch()
		for _, span := range replica.ReplicatedSpans(r.Desc()) {
			b.DeleteRange(span.Key, span.EndKey)
			b.Put(span.Key, bytes.Repeat([]byte("value"), 30_000))
		}
		n.engine.Commit(b, false, nil)
		n.store.ComputeChecksum(r, 301)
		var reply *ChecksumReply
		n.proc.Go("collect", func(task env.Task) { reply = n.store.HandleChecksum(task, &ChecksumRequest{ID: 301}) })
		c.run(50 * time.Millisecond)
		if reply == nil || !reply.Known {
			t.Fatalf("no checksum: %v", reply)
		}
		s.Pin("checksum", fmt.Sprintf("%x of %d bytes", reply.Sum, reply.Bytes))
	})
}
