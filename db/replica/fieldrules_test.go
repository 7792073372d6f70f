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
