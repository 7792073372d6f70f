package storage

import (
	"testing"

	"simulacrum/sim/env"
)

func TestWriteAfterStageSurvivesFlush(t *testing.T) {
	w := newWorld(t, 1, nil)
	w.run(func(task env.Task) {
		e := w.open(task)
		var staged, attach, later Batch
		staged.Put([]byte("k"), []byte("old"))
		s := e.NewStage()
		must(t, s.Add(task, staged.Repr()))
		s.Finish()
		attach.Attach(s)
		e.Commit(&attach, false, nil)
		later.Put([]byte("k"), []byte("new"))
		e.Commit(&later, false, nil)
		must(t, e.Flush(task))
		if v, _, err := e.Get([]byte("k")); string(v) != "new" {
			t.Errorf("got %q, %v; want the later write", v, err)
		}
	})
}
