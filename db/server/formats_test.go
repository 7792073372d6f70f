package server

import (
	"slices"
	"testing"
	"time"

	"github.com/cockroachdb/pebble/v2/vfs"

	"simulacrum/db/placement"
	"simulacrum/db/sql/pgwire"
	"simulacrum/db/store"
	"simulacrum/db/version"
	"simulacrum/internal/tools/formats"
)

func TestFormats(t *testing.T) {
	formats.Run(t, "server", func(s *formats.Suite) {
		s.Skip("replica.Message", "Raft") // db/replica has its samples
		formats.Message[store.RaftBatch](s, "raft batch", raftKind.Request)
		formats.Message[store.SnapshotChunk](s, "snapshot chunk", snapshotKind.Request)
		formats.Message[store.SnapshotReply](s, "snapshot reply", snapshotKind.Response)
		formats.Message[store.AppliedRequest](s, "applied request", appliedKind.Request)
		formats.Message[store.AppliedReply](s, "applied reply", appliedKind.Response)
		formats.Message[store.ChecksumRequest](s, "checksum request", checksumKind.Request)
		formats.Message[store.ChecksumReply](s, "checksum reply", checksumKind.Response)
		formats.Message[Versions](s, "versions", versionKind.Request)
		formats.Message[position](s, "position", positionKind.Request)
		formats.Message[recollection](s, "position recalled", recallKind.Response)
		fs := vfs.NewMem()
		for v := version.V1; v <= s.Version; v++ {
			if err := version.Store(fs, v); err != nil {
				t.Fatal(err)
			}
		}
		s.Pin("version markers", slices.Sorted(slices.Values(formats.Must(fs.List("/"))))...)

		formats.Message[pgwire.Bytes](s, "postgres stream", pgwire.StreamKind.Request)

		formats.Adjust(s, func(c *placement.Conjunction) { c.Replicas = 1 })
		formats.Adjust(s, func(c *placement.Config) {
			c.Replicas, c.Voters, c.MaxBytes, c.GCTTL = 7, 5, c.MaxBytes<<20, c.GCTTL*time.Second
		})
		formats.Check(s, "placement",
			func(l *placement.Layout, b []byte) []byte { return append(b, l.String()...) },
			func(b []byte) (*placement.Layout, error) { return placement.ParseLayout(string(b)) })
	})
}
