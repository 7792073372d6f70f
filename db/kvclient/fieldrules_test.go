package kvclient

import (
	"testing"

	"simulacrum/db/internal/fieldrule/fieldruletest"
	"simulacrum/db/keys"
	"simulacrum/db/kv"
)

func TestEveryFieldHasARule(t *testing.T) {
	for _, problem := range fieldruletest.Incomplete(stepRules) {
		t.Error(problem)
	}
}

func TestWritesStayInFlightUntilProven(t *testing.T) {
	writes := []kv.SequencedWrite{{Key: keys.Key("a"), Sequence: 1}, {Key: keys.Key("b"), Sequence: 2}}
	before := &coordinator{txn: &kv.Txn{}, pipe: pipeliner{inFlight: writes}}
	secondUndone := &kv.Txn{IgnoredSeqs: []kv.SeqRange{{Start: 2, End: 2}}}
	for _, c := range []struct {
		name string
		pipe pipeliner
		want bool
	}{
		{"in flight", pipeliner{inFlight: writes[:1]}, true},
		{"proven", pipeliner{proofs: 1}, true},
		{"forgotten", pipeliner{}, false},
	} {
		if got := keepsUnprovenWrites(before, &coordinator{txn: secondUndone, pipe: c.pipe}); got != c.want {
			t.Errorf("the first write is %s: got %t, want %t", c.name, got, c.want)
		}
	}
}
