package layertest

import (
	"testing"

	"pgregory.net/rapid"

	"simulacrum/internal/host/soak"
	"simulacrum/sim"
	"simulacrum/sim/disk"
	"simulacrum/sim/env"
)

// TestTransactions runs the check of the scenario mvcc under rapid, which shrinks a failing sequence.
func TestTransactions(t *testing.T) {
	soak.Slow(t)
	s := sim.New(sim.Config{Seed: 1, Knobs: map[string]int64{"storage.memtable": 16 << 10, "storage.block": 256, "storage.level0.tables": 2}})
	defer s.Close()
	p := s.Machine("n1", sim.MachineConfig{}).Start("test")
	task := p.Go("test", func(task env.Task) {
		var store scratchStore
		if err := store.prepare(task, &diskEnv{Proc: p, fs: disk.New(s, "n1", disk.Config{}).Mount(p)}, "store"); err != nil {
			t.Fatal(err)
		}
		rapid.Check(t, func(rt *rapid.T) {
			draw := func(n int, label string) int { return rapid.IntRange(0, n-1).Draw(rt, label) }
			if _, err := checkMVCC(task, &store, nil, draw); err != nil {
				rt.Fatal(err)
			}
		})
	})
	for !task.Done() && s.Step() {
	}
	if !task.Done() || len(s.Findings()) > 0 {
		t.Fatalf("the check has not finished: %v", s.Findings())
	}
}
