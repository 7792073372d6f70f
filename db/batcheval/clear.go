package batcheval

import (
	"simulacrum/db/keys"
	"simulacrum/db/kv"
	"simulacrum/db/mvcc"
	"simulacrum/db/rules"
)

// clearRange removes all that a span holds. The GC threshold has been raised by an earlier
// command to where no request may read what goes here; a follower that reads the past
// without latches refuses by that, too.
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
			return nil, kv.Errorf(kv.BadRequest, "%s is locked, and cannot be cleared", k)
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
