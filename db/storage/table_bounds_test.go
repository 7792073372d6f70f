package storage

import (
	"testing"

	"simulacrum/sim/env"
)

func TestTableBoundsCoverDeletionsAcrossSnapshot(t *testing.T) {
	w := newWorld(t, 1, nil)
	w.run(func(task env.Task) {
		e := w.open(task)
		putSynced(t, task, e)
		must(t, e.Compact(task))
		for _, bounds := range []string{"xz", "am"} {
			defer e.NewSnapshot().Close()
			var b Batch
			b.DeleteRange([]byte(bounds[:1]), []byte(bounds[1:]))
			e.Commit(&b, false, nil)
		}
		must(t, e.Flush(task))
		if v, ok, err := e.Get([]byte("k")); ok || err != nil {
			t.Errorf("Get of a deleted key returned %q, %v", v, err)
		}
	})
}

func TestNextAfterReachingDeletionAtTableStart(t *testing.T) {
	w := newWorld(t, 1, nil)
	w.run(func(task env.Task) {
		e := w.open(task)
		defer e.NewSnapshot().Close() // keeps the deletion
		var b Batch
		b.DeleteRange([]byte("a"), []byte("b"))
		b.Put([]byte("c"), nil)
		b.Put([]byte("d"), nil)
		e.Commit(&b, false, nil)
		must(t, e.Compact(task))
		it := e.NewIter(nil, nil)
		defer it.Close()
		if !it.SeekLT([]byte("d")) || !it.Next() || string(it.Key()) != "d" {
			t.Errorf("the iterator is at %q, want d", it.Key())
		}
	})
}
