package batcheval

import (
	"cmp"

	"simulacrum/db/hlc"
	"simulacrum/db/keys"
	"simulacrum/db/kv"
	"simulacrum/db/mvcc"
	"simulacrum/db/rules"
)

// clearRange removes all versions in a span. An earlier command must have raised the GC threshold
// above them, because followers read without latches. A lock is a conflict, as for any write, so the
// request waits for its holder or resolves it.
func (ev *evaluation) clearRange(q *kv.ClearRangeRequest) (kv.Response, error) {
	s := q.Span()
	if s.Key.Less(keys.SystemEnd) {
		return nil, kv.Errorf(kv.BadRequest, "%s is not of tables or clients, and cannot be cleared", s)
	}
	lo, hi := mvcc.EncodeSpan(s)
	it := ev.reader.NewIter(lo, hi)
	defer it.Close()
	for ok := it.First(); ok; ok = it.Next() {
		k, ts, err := mvcc.DecodeKey(it.Key())
		switch gc := ev.ec.GCThreshold(); {
		case err != nil:
			return nil, err
		case ts.IsEmpty():
			ev.ec.Env().Probe(rules.ClearRefused)
			return nil, ev.lockConflict(keys.Span{Key: k, EndKey: s.EndKey})
		case gc.Less(ts):
			ev.ec.Env().Probe(rules.ClearRefused)
			return nil, kv.Errorf(kv.BadRequest, "%s has a value of %s, above the GC threshold %s, and cannot be cleared", k, ts, gc)
		}
	}
	if err := it.Err(); err != nil {
		return nil, err
	}
	stats, err := mvcc.ComputeStats(ev.reader, s)
	if err != nil || stats.Keys == 0 {
		return &kv.ClearRangeResponse{}, err
	}
	ev.Batch.DeleteRange(lo, hi)
	ev.writer.Stats.Sub(stats)
	return &kv.ClearRangeResponse{Count: stats.Keys}, nil
}

// lockConflict returns the error for a span whose first key is locked. It includes the locks on the
// next keys, so that they are resolved together.
func (ev *evaluation) lockConflict(s keys.Span) error {
	_, _, err := mvcc.Scan(ev.reader, s, hlc.Max, mvcc.Limit{Keys: kv.DefaultPage}, mvcc.ReadOptions{Lock: kv.LockForUpdate})
	return cmp.Or[error](err, kv.Errorf(kv.BadRequest, "%s has a lock without a holder, and cannot be cleared", s.Key))
}
