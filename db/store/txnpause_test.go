package store

import (
	"slices"
	"testing"
	"time"

	"simulacrum/db/kv"
	"simulacrum/sim"
	"simulacrum/sim/env"
)

func TestQueryPausesOnlyAfterQuickFailures(t *testing.T) {
	s := sim.New(sim.Config{Knobs: map[string]int64{"txn.pause": int64(5 * time.Second)}})
	defer s.Close()
	attempts := []time.Duration{2 * time.Second, 0, time.Hour}
	var sent []time.Duration
	x := newTxns(s.World(), 1, kv.SenderFunc(func(task env.Task, _ *kv.BatchRequest) *kv.BatchResponse {
		sent = append(sent, time.Duration(s.Now()).Round(time.Second))
		_ = task.Sleep(attempts[len(sent)-1]) // the attempt fails in any case
		return kv.ErrorResponse(kv.Errorf(kv.Timeout, "no answer"))
	}))
	s.World().Go("query", func(task env.Task) { _, _ = x.QueryTxn(task, &kv.QueryTxnRequest{}) })
	s.RunUntil(sim.Time(time.Minute))
	if want := []time.Duration{0, 2 * time.Second, 7 * time.Second}; !slices.Equal(sent, want) {
		t.Errorf("the query was sent at %v, want %v", sent, want)
	}
}
