package kvclient

import (
	"testing"

	"simulacrum/db/kv"
)

// Each request waits for the next one in the list, so each needs a later lane.
func TestWaitersDoNotShareLanes(t *testing.T) {
	last := -1
	for _, r := range []kv.Request{&kv.GetRequest{}, &kv.PushTxnRequest{}, &kv.QueryTxnRequest{}, &kv.HeartbeatTxnRequest{}} {
		lane := laneOf(&kv.BatchRequest{Requests: []kv.Request{r}})
		if lane <= last {
			t.Errorf("%v has lane %d, after lane %d", r.Method(), lane, last)
		}
		last = lane
	}
}
