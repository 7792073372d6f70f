package server

import (
	"bytes"
	"testing"

	"go.etcd.io/raft/v3/raftpb"

	"simulacrum/db/codec"
	"simulacrum/db/internal/fuzztest"
	"simulacrum/db/keys"
	"simulacrum/db/kv"
	"simulacrum/db/replica"
	"simulacrum/db/sql/conn"
	"simulacrum/db/sql/pgwire"
	"simulacrum/db/sql/sqlstate"
	"simulacrum/db/sql/types"
	"simulacrum/db/store"
	"simulacrum/sim/env"
)

func fuzzDescriptor() *kv.RangeDescriptor {
	return &kv.RangeDescriptor{RangeID: 3, StartKey: keys.Key("a"), EndKey: keys.Key("b"), Replicas: []kv.ReplicaDescriptor{{NodeID: 1, StoreID: 1, ReplicaID: 1}}, NextReplicaID: 2}
}

// FuzzMessages covers the RPC kinds of stores and of SQL clients. The other kinds have fuzz tests in
// their own packages.
func FuzzMessages(f *testing.F) {
	array := types.NewArray(types.IntType, []types.Datum{types.Int(1), nil})
	arrays, texts := types.NewVec(types.ArrayOf(types.IntType), 1), types.NewVec(types.StringType, 1)
	arrays.Append(array)
	texts.Append(types.String("a"))
	entries := raftpb.Message{Type: raftpb.MsgApp, Term: 2, Entries: []raftpb.Entry{{Index: 1, Data: []byte("x")}}, Snapshot: &raftpb.Snapshot{}}
	kinds := []struct {
		decode func(*codec.Reader) env.Message
		seed   env.Message
	}{
		{raftKind.Request, &store.RaftBatch{From: 1, Messages: []replica.Message{{RangeID: 3, Raft: entries}, {Wake: true}}}},
		{snapshotKind.Request, &store.SnapshotChunk{Header: replica.SnapshotHeader{Desc: fuzzDescriptor()}, Data: []byte("x")}},
		{snapshotKind.Response, &store.SnapshotReply{Reason: "busy"}},
		{appliedKind.Request, &store.AppliedRequest{}},
		{appliedKind.Response, &store.AppliedReply{}},
		{checksumKind.Request, &store.ChecksumRequest{}},
		{checksumKind.Response, &store.ChecksumReply{}},
		{pgwire.StreamKind.Request, &pgwire.Bytes{Data: []byte("Q")}},
		{conn.StreamKind.Request, &conn.Request{Action: conn.ActRun, Settings: [][2]string{{"a", "b"}}, Args: []types.Datum{array, types.String("a")}}},
		{conn.StreamKind.Response, &conn.Response{Columns: []conn.Column{{Name: "a", Type: arrays.Type}}}},
		{conn.StreamKind.Response, &conn.Response{Rows: &types.Batch{N: 1, Cols: []*types.Vec{arrays, texts}}}},
		{conn.StreamKind.Response, &conn.Response{Ready: &conn.Ready{Err: sqlstate.New(sqlstate.SyntaxError, "x")}}},
		{versionKind.Request, &Versions{Node: 1, Active: 2, Newest: 3}},
	}
	for i, k := range kinds {
		f.Add(byte(i), k.seed.Encode(nil))
	}
	f.Fuzz(func(t *testing.T, which byte, input []byte) {
		decode := kinds[int(which)%len(kinds)].decode
		fuzztest.Bounded(t, input, func(b []byte) {
			r := codec.NewReader(b)
			m := decode(r)
			if r.Done() != nil {
				return
			}
			encoded := m.Encode(nil)
			r = codec.NewReader(encoded)
			if again := decode(r); r.Done() != nil || m.Size() != len(encoded) || !bytes.Equal(again.Encode(nil), encoded) {
				t.Fatalf("%x encodes as %x, which does not round-trip: %v", b, encoded, r.Err())
			}
		})
	})
}

// FuzzCommand covers the data of Raft entries.
func FuzzCommand(f *testing.F) {
	for kind := replica.KindWrite; kind <= replica.KindChecksum; kind++ {
		for _, compact := range []bool{false, true} {
			f.Add((&replica.Command{Kind: kind, Compact: compact, Split: &replica.Split{}, Merge: &replica.Merge{}, Change: fuzzDescriptor()}).Encode(nil))
		}
	}
	f.Fuzz(fuzztest.Target(func(t *testing.T, b []byte) {
		if c := new(replica.Command); c.Decode(b) == nil && !bytes.Equal(c.Encode(nil), b) {
			t.Fatalf("%x encodes as %x", b, c.Encode(nil))
		}
	}))
}

func TestNestedRaftMessageIsRefused(t *testing.T) {
	nested := &store.RaftBatch{Messages: []replica.Message{{Raft: raftpb.Message{Responses: []raftpb.Message{{}}}}}}
	r := codec.NewReader(nested.Encode(nil))
	if raftKind.Request(r); r.Done() == nil {
		t.Error("a nested message was decoded, so deep nesting can overflow the stack")
	}
}
