package storage

import (
	"testing"

	"simulacrum/sim/disk"
	"simulacrum/sim/disk/crashtest"
	"simulacrum/sim/env"
)

// An import that a power loss interrupts at any point can be repeated, and later writes shadow the
// imported keys, also after a compaction.
func TestImportSurvivesEveryCrash(t *testing.T) {
	format := TableFormat{block: 256, filterBits: 10, table: 300}
	builder, want := NewImageBuilder(format, Options{}), map[string]string{"first": "x", string(numberedKey(1)): "new"}
	var all Batch
	for n := range 5 {
		all.Put(numberedKey(n), numberedValue(n))
		if n != 1 && n != 3 {
			want[string(numberedKey(n))] = string(numberedValue(n))
		}
	}
	must(t, builder.Add(&all))
	images, err := builder.Cut()
	if must(t, err); len(images) < 2 || builder.Add(&all) == nil {
		t.Fatalf("got %d images, or keys out of order were accepted", len(images))
	}
	rec := crashtest.NewRecorder(disk.Config{})
	runOn(t, rec, nil, func(w *world, task env.Task) { must(t, w.open(task).Import(task, images)) })
	_, err = rec.Check(20_000, func(image *crashtest.Image) error {
		runOn(t, image.FS(), nil, func(w *world, task env.Task) {
			e := w.open(task)
			must(t, e.Import(task, images))
			var b Batch
			b.Put([]byte("first"), []byte("x"))
			b.Put(numberedKey(1), []byte("new"))
			b.Delete(numberedKey(3))
			e.Commit(&b, false, nil)
			sameAs(t, e, want)
			must(t, e.Compact(task))
			if sameAs(t, e, want); e.Import(task, images) == nil {
				t.Error("a store with commits accepts an import")
			}
		})
		return nil
	})
	must(t, err)
}
