package plant

import (
	"testing"

	"simulacrum/checker"
	"simulacrum/checker/history"
)

// The check orders keys by their positions, so the anomaly must not hide a later one that was written first.
func TestSequentialIsPlantedInOrderOfPositions(t *testing.T) {
	h := &history.History{}
	add := func(actions ...history.Action) {
		at := int64(10 * (len(h.Ops) + 1))
		h.Ops = append(h.Ops, history.Op{ID: len(h.Ops), Client: "c1", Gateway: "n1", Outcome: history.OK, Call: at, Return: at + 1, Actions: actions})
	}
	positions := map[string]int{"f/0": 0, "f/1": 1, "f/2": 2}
	for _, key := range []string{"f/0", "f/2", "f/1"} {
		add(history.Action{F: history.Write, Key: key, Arg: history.Int(int64(positions[key] + 1))})
	}
	var reads []history.Action
	for _, key := range []string{"f/2", "f/1", "f/0"} {
		reads = append(reads, history.Action{F: history.Read, Key: key, Result: history.Int(int64(positions[key] + 1))})
	}
	add(reads...)
	verdicts := Sequential(h, nil, func(key string) (string, int, bool) { return "f", positions[key], true })
	if checker.Worst(verdicts...) != checker.OK {
		t.Error(verdicts)
	}
}
