package admin

import (
	"simulacrum/db/keys"
	"simulacrum/db/kv"
	"simulacrum/sim/env"
)

// ClearLater deletes the data of dropped objects in a new task. If the node crashes, some of it remains.
func ClearLater(e env.Env, db *kv.DB, spans []keys.Span) {
	if len(spans) == 0 {
		return
	}
	e.Go("sql: remove dropped data", func(t env.Task) {
		for _, span := range spans {
			for more := true; more; more = !span.IsPoint() {
				var err error
				if span, err = clearPage(t, db, span, e.Knob(knobClearKeys)); err != nil {
					return
				}
			}
		}
	})
}

// clearPage deletes the first keys of a span and returns the rest. The data has no readers, so it uses
// a transaction, which writes each key twice, only if the span crosses ranges.
func clearPage(t env.Task, db *kv.DB, span keys.Span, limit int64) (rest keys.Span, err error) {
	h, request := kv.Header{MaxKeys: limit}, &kv.DeleteRangeRequest{Key: span.Key, EndKey: span.EndKey}
	for {
		br, err := db.Batch(t, h, request)
		e := kv.AsError(err)
		switch {
		case e == nil:
			return kv.ResumeOf(br.Responses[0]), nil
		case e.Kind == kv.BatchCrossesRanges:
			err = db.Txn(t, func(tx *kv.TxnHandle) error {
				br, err := tx.Batch(t, h, request)
				if err == nil {
					rest = kv.ResumeOf(br.Responses[0])
				}
				return err
			})
			return rest, err
		case !e.Ambiguous() || t.Err() != nil:
			return rest, err
		}
	}
}
