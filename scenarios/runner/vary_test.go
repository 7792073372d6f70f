package runner

import (
	"strings"
	"testing"

	"simulacrum/internal/host/soak"
	"simulacrum/simtest/run"
)

func TestVariedRequests(t *testing.T) {
	soak.Slow(t)
	small := 0
	for seed := range uint64(8) {
		q := run.Request{Scenario: "append", Seed: seed}
		setup, _, err := Scenarios{}.Prepare(q)
		if err != nil {
			t.Fatal(err)
		}
		r, err := Resolve(q)
		if err != nil {
			t.Fatal(err)
		}
		if got, want := r.Pin().String(), setup.Pinned().String(); got != want {
			t.Fatalf("seed %d: Resolve draws\n%s\nand the command draws\n%s", seed, got, want)
		}
		if len(r.Topology.Nodes) < 9 {
			small++
		}
		q.AsWritten = true
		if r, err = Resolve(q); err != nil || len(r.Topology.Nodes) != 9 || r.Scenario.Pace.StopEarly || !strings.Contains(q.Again(), " -as-written") {
			t.Fatalf("%s: %v\n%s", q.Again(), err, r.Scenario)
		}
	}
	if small < 4 {
		t.Errorf("%d of 8 seeds have a smaller cluster", small)
	}
}
