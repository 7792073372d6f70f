package batcheval

import (
	"simulacrum/db/kv"
	"simulacrum/db/mvcc"
)

// prefetch starts the block reads for all keys of a batch, which the device then serves in
// parallel. A batch that may reach its limit before its last request is not prefetched.
func (ev *evaluation) prefetch() {
	ba, engine := ev.in.Batch, ev.ec.Engine()
	if len(ba.Requests) < 2 || !engine.Prefetches() || ba.MaxKeys > 0 && ba.MaxKeys < int64(len(ba.Requests)) {
		return
	}
	for _, q := range ba.Requests {
		if _, reverse := q.(*kv.ReverseScanRequest); !reverse && (q.Method().Reads() || q.Method().Intents()) {
			lo, _ := mvcc.EncodeSpan(q.Span())
			engine.Prefetch(lo, q.Span().IsPoint())
		}
	}
}
