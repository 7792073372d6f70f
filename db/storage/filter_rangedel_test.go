package storage

import (
	"testing"
	"time"

	"simulacrum/sim/env"
)

// A filter covers only point keys, so a table that it excludes can still delete the key.
func TestFrontSeesRangeDeletionInFilteredTable(t *testing.T) {
	w := newWorld(t, 1, map[string]int64{"storage.level0.tables": 1})
	w.prefix = func([]byte) int { return 1 }
	w.run(func(task env.Task) {
		e := w.open(task)
		putSynced(t, task, e)
		must(t, e.Compact(task))
		defer e.NewSnapshot().Close() // keeps the deletion in level 1
		var b Batch
		b.DeleteRange([]byte("a"), []byte("m"))
		b.Put([]byte("z"), []byte("v"))
		e.Commit(&b, false, nil)
		must(t, e.Flush(task))
		must(t, task.Sleep(time.Second))
		if n := len(e.state.levels[1]); n != 1 {
			t.Errorf("level 1 has %d tables, want 1", n)
		}
		if k, _, ok, err := e.Front([]byte("k"), []byte("k\xff")); ok || err != nil {
			t.Errorf("Front of a deleted key returned %q, %v", k, err)
		}
	})
}
