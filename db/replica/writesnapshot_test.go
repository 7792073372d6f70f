package replica

import (
	"testing"

	"go.etcd.io/raft/v3/raftpb"

	"simulacrum/db/keys"
	"simulacrum/db/kv"
	"simulacrum/db/storage"
)

// keyValues is a storage.Reader that supports only Get.
type keyValues struct {
	storage.Reader
	values map[string][]byte
}

func (r keyValues) Get(key []byte) ([]byte, bool, error) {
	v, ok := r.values[string(key)]
	return v, ok, nil
}

// A replica that is created from a snapshot keeps a vote that its store has cast in the snapshot's
// term or later. Its term is never below that of its last entry.
func TestHardStateOfSnapshot(t *testing.T) {
	const term, index = 20, 50
	key := keys.HardStateKey(1)
	for _, c := range []struct{ stored, want raftpb.HardState }{
		{raftpb.HardState{}, raftpb.HardState{Term: term, Commit: index}},
		{raftpb.HardState{Term: term - 1, Vote: 2}, raftpb.HardState{Term: term, Commit: index}},
		{raftpb.HardState{Term: term, Vote: 2}, raftpb.HardState{Term: term, Vote: 2, Commit: index}},
		{raftpb.HardState{Term: term + 1, Vote: 2}, raftpb.HardState{Term: term + 1, Vote: 2, Commit: index}},
	} {
		reader := keyValues{values: map[string][]byte{}}
		if c.stored.Term > 0 {
			reader.values[string(key)] = encodeHardState(nil, &c.stored)
		}
		desc := &kv.RangeDescriptor{RangeID: 1, StartKey: keys.Min, EndKey: keys.Max}
		var b storage.Batch
		if err := WriteSnapshot(&b, reader, &Snapshot{SnapshotHeader: SnapshotHeader{RangeID: 1, Index: index, Term: term, Desc: desc}}); err != nil {
			t.Fatal(err)
		}
		var written []byte
		for op := range b.All() {
			if key.Equal(op.Key) {
				written = op.Value
			}
		}
		if got, err := decodeHardState(written); err != nil || got != c.want {
			t.Errorf("stored %v: wrote %v, error %v; want %v", c.stored, got, err, c.want)
		}
	}
}
