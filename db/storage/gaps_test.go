package storage

import (
	"testing"

	"simulacrum/internal/host/soak"
	"simulacrum/sim/env"
)

// A load in key order beside writes at the start of the key space does not rewrite what lies between.
func TestCompactionSkipsUntouchedTables(t *testing.T) {
	soak.Slow(t)
	w := newWorld(t, 1, map[string]int64{"storage.memtable": 8 << 10, "storage.table": 8 << 10, "storage.level.base": 256 << 10})
	w.run(func(task env.Task) {
		e, want := w.open(task), map[string]string{}
		for n := range 5000 {
			var b Batch
			b.DeleteRange([]byte("a"), []byte("b"))
			b.Put([]byte("applied"), numberedKey(n))
			b.Put(numberedKey(n), numberedValue(n))
			applyOps(want, b.Ops())
			must(t, e.CommitDurably(task, &b, "test"))
		}
		sameAs(t, e, want)
		if s := e.stats; s.CompactedBytes == 0 || s.CompactedBytes > 2*s.FlushedBytes {
			t.Errorf("%d bytes were flushed, and %d compacted", s.FlushedBytes, s.CompactedBytes)
		}
	})
}
