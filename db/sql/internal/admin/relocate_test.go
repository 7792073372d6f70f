package admin

import (
	"testing"

	"simulacrum/db/keys"
	"simulacrum/db/kv"
	"simulacrum/sim/env"
)

func TestLivenessRecordShowsNodeThatGatewayDoesNotKnow(t *testing.T) {
	const withRecord = 2
	send := func(_ env.Task, ba *kv.BatchRequest) *kv.BatchResponse {
		exists := ba.Requests[0].Span().Key.Equal(keys.NodeLivenessKey(withRecord))
		return &kv.BatchResponse{Responses: []kv.Response{&kv.GetResponse{Exists: exists}}}
	}
	c := &Context{DB: kv.NewDB(kv.SenderFunc(send), 0), KnowsNode: func(n kv.NodeID) bool { return n == 1 }}
	for store, want := range []bool{0: false, 1: true, withRecord: true, 3: false} {
		if got, err := c.isInCluster(int64(store)); got != want || err != nil {
			t.Errorf("isInCluster(%d) = %t, %v; want %t", store, got, err, want)
		}
	}
}
