package replica

import (
	"testing"

	"go.etcd.io/raft/v3/raftpb"

	"simulacrum/db/batcheval"
	"simulacrum/db/hlc"
	"simulacrum/db/keys"
	"simulacrum/db/kv"
	"simulacrum/db/mvcc"
	"simulacrum/db/storage"
	"simulacrum/internal/tools/formats"
)

func TestFormats(t *testing.T) {
	formats.Run(t, "replica", func(s *formats.Suite) {
		for kind := KindWrite; kind < numKinds; kind++ {
			formats.Check(s, "command "+kindNames[kind], (*Command).Encode,
				func(b []byte) (*Command, error) { c := new(Command); return c, c.Decode(b) },
				func(c *Command) { restrictCommand(c, kind) })
		}
		s.Skip("raftpb.Message", "Responses")
		formats.Adjust(s, func(e *raftpb.Entry) { e.Type = raftpb.EntryConfChangeV2 })
		formats.Message[Message](s, "message", DecodeMessage)
		formats.Check(s, "log entry",
			func(e *raftpb.Entry, b []byte) []byte { return encodeEntry(b, e) },
			func(b []byte) (raftpb.Entry, error) { return decodeEntry(keys.RaftLogKey(1, 9), b) },
			func(e *raftpb.Entry) { e.Index = 9 })
		formats.Check(s, "truncated state", (*entryID).encode, decodeEntryID)
		formats.Check(s, "hard state", func(h *raftpb.HardState, b []byte) []byte { return encodeHardState(b, h) }, decodeHardState)
		s.Skip("replica.State", "Desc", "Lease", "GCThreshold") // stored under their own keys
		formats.Check(s, "applied state", (*State).encodeApplied,
			func(b []byte) (*State, error) { state := new(State); return state, state.decodeApplied(b) })
		formats.Check(s, "abort span", (*batcheval.AbortNote).Encode, batcheval.DecodeAbortNote)
		formats.Check(s, "transaction record",
			func(txn *kv.Txn, _ []byte) []byte { return batcheval.EncodeRecord([]byte("key"), txn) },
			func(b []byte) (*kv.Txn, error) { return batcheval.DecodeRecord([]byte("key"), b) })

		var initial, removed storage.Batch
		WriteInitial(&initial, 301, 302, mvcc.Stats{}, hlc.Timestamp{Wall: 303, Logical: 304})
		s.Bytes("initial state", initial.Repr())
		WriteTombstone(&removed, 301, 302)
		s.Bytes("tombstone", removed.Repr())
	})
}

// restrictCommand sets the kind of c, and clears the fields that this kind does not encode.
func restrictCommand(c *Command, kind Kind) {
	full := *c
	c.Kind, c.Split, c.Merge, c.Change, c.Lease, c.TruncateTo, c.TruncateTerm = kind, nil, nil, nil, LeaseChange{}, 0, 0
	if !c.writes() {
		c.WriteTS, c.GCThreshold, c.Stats, c.Batch, c.Commits = hlc.Timestamp{}, hlc.Timestamp{}, mvcc.Stats{}, nil, nil
	}
	switch kind {
	case KindSplit:
		c.Split = full.Split
	case KindMerge:
		c.Merge = full.Merge
	case KindChange:
		c.Change = full.Change
	case KindTruncate:
		c.TruncateTo, c.TruncateTerm = full.TruncateTo, full.TruncateTerm
	case KindLease:
		if c.Lease = full.Lease; !c.Lease.Transfer {
			c.Lease.Reads = LeaseChange{}.Reads
		}
	}
}
