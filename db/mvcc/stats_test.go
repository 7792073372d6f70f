package mvcc

import (
	"testing"

	"simulacrum/db/hlc"
	"simulacrum/db/keys"
	"simulacrum/db/storage"
	"simulacrum/sim/env"
)

// Writers and ComputeStats share their arithmetic, so comparing the two cannot find an error in it.
// This test compares the statistics with the sizes of the entries in the engine.
func TestStatsMatchEngineBytes(t *testing.T) {
	withEngine(t, 1, func(_ env.Task, eng *storage.Engine) {
		type version struct {
			key   string
			value []byte // nil: a deletion
			local int64
		}
		history := []version{
			{key: "a", value: []byte("first")},
			{key: "a", value: []byte("a longer value"), local: 1},
			{key: "b\x00escaped", value: []byte{}},
			{key: "a"},
			{key: "a", value: []byte("again")},
			{key: "b\x00escaped"},
		}
		var got, want Stats
		liveBytes := map[string]int64{}
		for i, v := range history {
			k, ts := keys.Key(v.key), hlc.Timestamp{Wall: int64(10 + i)}
			w := Writer{Reader: eng, Batch: eng.NewBatch(), Local: hlc.Timestamp{Wall: v.local}}
			var err error
			if v.value == nil {
				_, err = w.Delete(k, ts)
			} else {
				err = w.Put(k, ts, v.value)
			}
			if err != nil {
				t.Fatal(err)
			}
			eng.Commit(w.Batch, false, nil)
			got.Add(w.Stats)

			bare, engineKey := EncodeKey(nil, k, hlc.Timestamp{}), EncodeKey(nil, k, ts)
			stored, ok, err := eng.Get(engineKey)
			if err != nil || !ok {
				t.Fatalf("version %d is missing: %v", i, err)
			}
			size := int64(len(engineKey) + len(stored))
			want.Versions++
			want.ValBytes += size - int64(len(bare))
			if previous, seen := liveBytes[v.key]; !seen {
				want.Keys++
				want.KeyBytes += int64(len(bare))
			} else if previous > 0 {
				want.Live--
				want.LiveBytes -= previous
			}
			liveBytes[v.key] = 0
			if v.value != nil {
				liveBytes[v.key] = size
				want.Live++
				want.LiveBytes += size
			}
			if got != want {
				t.Fatalf("after version %d: got %+v, want %+v", i, got, want)
			}
		}
	})
}
