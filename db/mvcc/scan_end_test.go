package mvcc

import (
	"errors"
	"fmt"
	"strings"
	"testing"
	"time"

	"simulacrum/db/hlc"
	"simulacrum/db/keys"
	"simulacrum/db/storage"
	"simulacrum/sim"
	"simulacrum/sim/disk"
	"simulacrum/sim/env"
)

func TestReverseScanPassesNewerLastKey(t *testing.T) {
	withEngine(t, 1, func(_ env.Task, eng *storage.Engine) {
		w := Writer{Batch: eng.NewBatch()}
		w.PutNew(keys.Key("a"), hlc.Timestamp{Wall: 1}, []byte("old"))
		w.PutNew(keys.Key("b"), hlc.Timestamp{Wall: 3}, []byte("new"))
		eng.Commit(w.Batch, false, nil)
		rows, _, err := ReverseScan(eng, keys.Span{Key: keys.Key("a"), EndKey: keys.Key("c")}, hlc.Timestamp{Wall: 2}, Limit{}, ReadOptions{})
		if len(rows) != 1 {
			t.Errorf("got %v, %v; want the row a", rows, err)
		}
	})
}

func TestScanReportsDamagedBlock(t *testing.T) {
	s := sim.New(sim.Config{Seed: 1, Knobs: map[string]int64{"storage.cache": 0, "storage.scrub.interval": int64(time.Hour)}})
	defer s.Close()
	p := s.Machine("n1", sim.MachineConfig{}).Start("test")
	e := testEnv{Proc: p, fs: disk.New(s, "n1", disk.Config{}).Mount(p)}
	must := func(err error) {
		if err != nil {
			t.Fatal(err)
		}
	}
	var scanErr error
	task := e.Go("test", func(task env.Task) {
		eng, err := storage.Open(task, e, "store", storage.Options{})
		must(err)
		w := Writer{Batch: eng.NewBatch()}
		for i := range 200 {
			w.PutNew(fmt.Appendf(nil, "a%03d", i), hlc.Timestamp{Wall: 1}, make([]byte, 100))
		}
		eng.Commit(w.Batch, false, nil)
		must(eng.Flush(task))
		names, err := e.fs.List("store")
		must(err)
		for _, name := range names {
			if strings.HasSuffix(name, ".sst") {
				f, err := e.fs.OpenReadWrite("store/"+name, "")
				must(err)
				_, err = f.WriteAt([]byte("damage"), 10000)
				must(errors.Join(err, f.Close()))
			}
		}
		_, _, scanErr = Scan(eng, keys.Span{Key: keys.Key("a"), EndKey: keys.Key("b")}, hlc.Timestamp{Wall: 2}, Limit{}, ReadOptions{})
	})
	for !task.Done() && s.Step() {
	}
	if scanErr == nil {
		t.Errorf("the scan returned no error; findings: %v", s.Findings())
	}
}
