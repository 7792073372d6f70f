package replica

import (
	"slices"
	"strings"
	"testing"

	"simulacrum/db/batcheval"
	"simulacrum/db/internal/fieldrule/fieldruletest"
	"simulacrum/db/kv"
)

func TestEveryFieldHasARule(t *testing.T) {
	for _, problem := range slices.Concat(
		fieldruletest.Incomplete(stepRules),
		fieldruletest.Incomplete(splitRules),
		fieldruletest.Incomplete(mergeRules),
		fieldruletest.Incomplete(recordRules),
		fieldruletest.Incomplete(counterRules),
	) {
		t.Error(problem)
	}
}

func TestRecordAndCounterRules(t *testing.T) {
	record := func(status kv.TxnStatus, ts int64) *kv.Txn {
		return &kv.Txn{TxnMeta: kv.TxnMeta{Key: []byte("a"), WriteTS: wall(ts)}, Status: status}
	}
	for _, c := range []struct{ got, want string }{
		{CheckTxnRecord(record(kv.Pending, 5), record(kv.Aborted, 4)), ""},
		{CheckTxnRecord(record(kv.Pending, 5), record(kv.Staging, 4)), "WriteTS never decreases"},
		{CheckTxnRecord(record(kv.Committed, 5), record(kv.Aborted, 5)), "Status stays once it is final"},
		{counterRules.Broken(&batcheval.Counter{Value: 1, Limit: 9}, &batcheval.Counter{Value: 8, Limit: 9}), ""},
		{counterRules.Broken(&batcheval.Counter{Value: 1, Limit: 9}, &batcheval.Counter{Value: 10, Limit: 9}), "Value does not pass the limit"},
	} {
		if !strings.Contains(c.got, c.want) || c.want == "" && c.got != "" {
			t.Errorf("got %q, want %q", c.got, c.want)
		}
	}
}

type brokenRules struct {
	Observer
	descriptions []string
}

func (o *brokenRules) RuleBroken(description string) {
	o.descriptions = append(o.descriptions, description)
}

// A step that leaves the applied state alone skips some rules, but none that it can break.
func TestStepChecksWhatHasChanged(t *testing.T) {
	for want, change := range map[string]func(*Replica){
		"state.Closed never decreases":  func(r *Replica) { r.state.AppliedIndex, r.state.Closed = 6, wall(1) },
		"state.Lease.Start stays":       func(r *Replica) { r.state.AppliedIndex, r.state.Lease.Start = 6, wall(1) },
		"only with the applied index":   func(r *Replica) { r.state.Closed = wall(9) },
		"lies from the truncated index": func(r *Replica) { r.log.truncated.index = 6 },
		"proposals.assigned never":      func(r *Replica) { r.proposals.assigned-- },
	} {
		o, self := &brokenRules{}, kv.ReplicaDescriptor{ReplicaID: 1}
		r := &Replica{cfg: &Config{Observer: o}, self: self}
		r.state = State{Desc: &kv.RangeDescriptor{Replicas: []kv.ReplicaDescriptor{self}}, AppliedIndex: 5, Closed: wall(2)}
		r.log.last.index, r.hard.Commit, r.proposals.assigned = 7, 7, 1
		r.checkStep()
		change(r)
		r.checkStep()
		if len(o.descriptions) != 1 || !strings.Contains(o.descriptions[0], want) {
			t.Errorf("got %q, want %q", o.descriptions, want)
		}
	}
}
