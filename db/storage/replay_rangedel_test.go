package storage

import (
	"testing"

	"simulacrum/sim/env"
)

// Recovery writes the key and its deletion to different tables, neither of which is in the manifest yet.
func TestReplayKeepsRangeDeletionOfEarlierMemtable(t *testing.T) {
	w := newWorld(t, 1, map[string]int64{"storage.memtable": 4 << 10})
	w.run(func(task env.Task) {
		e := w.open(task)
		e.limits.memtable = 1 << 20 // no flush before the crash
		var put, del Batch
		put.Put([]byte("b"), make([]byte, 8<<10))
		e.Commit(&put, false, nil)
		del.DeleteRange([]byte("a"), []byte("c"))
		e.Commit(&del, false, nil)
		putSynced(t, task, e)
	})
	w.crash(false)
	w.run(func(task env.Task) {
		if _, found, err := w.open(task).Get([]byte("b")); found || err != nil {
			t.Errorf("deleted key: found %t, error %v", found, err)
		}
	})
}
