package checker

import (
	"testing"

	"simulacrum/checker/history"
)

func TestLatencyOf(t *testing.T) {
	h := &history.History{Ops: []history.Op{{Outcome: history.Info, Return: history.Never}, {Outcome: history.Fail, Return: 1000}}}
	if l := LatencyOf(h); l != nil {
		t.Errorf("without a successful operation: %+v", l)
	}
	for took := int64(200); took > 0; took-- {
		h.Ops = append(h.Ops, history.Op{Outcome: history.OK, Call: 7, Return: 7 + took})
	}
	if got, want := *LatencyOf(h), (Latency{P50: 100, P95: 190, P99: 198, Max: 200}); got != want {
		t.Errorf("got %+v, want %+v", got, want)
	}
}
