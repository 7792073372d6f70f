package story

import (
	"testing"

	"simulacrum/db/batcheval"
	"simulacrum/db/keys"
	"simulacrum/db/kv"
	"simulacrum/db/replica"
	"simulacrum/internal/verdict/report"
)

func TestRangeLookupsAreNoSteps(t *testing.T) {
	row := keys.TablePrefix(100)
	var told []string
	n := New(func(s report.TxnStep) { told = append(told, s.Key) })
	for _, key := range []keys.Key{keys.Meta2Key(row), row} {
		ba := &kv.BatchRequest{Requests: []kv.Request{&kv.GetRequest{Key: key}}}
		n.Evaluated(new(replica.Replica), ba, &batcheval.Result{Responses: []kv.Response{new(kv.GetResponse)}})
	}
	if len(told) != 1 || told[0] != row.String() {
		t.Errorf("the steps have the keys %q, want only %s", told, row)
	}
}
