package batcheval

import (
	"simulacrum/db/kv"
	"simulacrum/db/rules"
)

// backfill writes the entries whose keys have never been written. checkThreshold has made sure that
// no deletion after q.ReadAt has been collected.
func (ev *evaluation) backfill(q *kv.BackfillRequest) (kv.Response, error) {
	if ev.Txn != nil || q.ReadAt.IsEmpty() {
		return nil, kv.Errorf(kv.BadRequest, "Backfill needs a read timestamp, and no transaction")
	}
	out := &kv.BackfillResponse{}
	for i, e := range q.Entries {
		if i > 0 && !q.Entries[i-1].Key.Less(e.Key) || !q.Span().ContainsKey(e.Key) {
			return nil, kv.Errorf(kv.BadRequest, "entry %s is out of order, or outside of %s", e.Key, q.Span())
		}
		ok, err := ev.writer.PutIfUnwritten(e.Key, ev.Timestamp, e.Value)
		if err != nil {
			return nil, err
		}
		if !ok {
			out.Skipped = append(out.Skipped, e.Key)
		}
	}
	if len(out.Skipped) > 0 {
		ev.ec.Env().Probe(rules.BackfillSkippedKey)
	}
	return out, nil
}
