package explain

import (
	"slices"
	"testing"

	"simulacrum/simtest/explain/counters"
)

func TestRankFunctions(t *testing.T) {
	// Each function has one block, with these counts by phase in the reduced run and in a future.
	functions := []struct {
		pkg, name       string
		reduced, future [ignored]uint64
	}{
		{"app", "hot", [ignored]uint64{9000, 90, 9}, [ignored]uint64{9000, 90, 9}},
		{"app", "coincidence", [ignored]uint64{1, 1, 0}, [ignored]uint64{1, 0, 0}},
		{"app", "rareInWindow", [ignored]uint64{1, 1, 0}, [ignored]uint64{1, 1, 0}},
		{"app", "rareForOperations", [ignored]uint64{1, 0, 1}, [ignored]uint64{1, 0, 1}},
		{"app", "onlyInFuture", [ignored]uint64{}, [ignored]uint64{0, 0, 1}},
		{"app", "key.String", [ignored]uint64{0, 0, 1}, [ignored]uint64{0, 0, 1}},
		{"simulacrum/checker", "simulator", [ignored]uint64{0, 0, 1}, [ignored]uint64{0, 0, 1}},
	}
	events := [ignored]uint64{10_000, 100, 10}
	reduced, future := &profile{events: events}, &profile{events: events}
	var blocks []counters.Block
	for _, f := range functions {
		blocks = append(blocks, counters.Block{Package: f.pkg, Function: f.name, Statements: 1})
		for ph := range ignored {
			reduced.blocks[ph], future.blocks[ph] = append(reduced.blocks[ph], f.reduced[ph]), append(future.blocks[ph], f.future[ph])
		}
	}
	var got []string
	for _, s := range rankFunctions([]*profile{reduced, future}, true, blocks) {
		got = append(got, s.Function)
	}
	if want := []string{"rareForOperations", "rareInWindow", "coincidence", "hot"}; !slices.Equal(got, want) {
		t.Errorf("got %v, want %v", got, want)
	}
}
