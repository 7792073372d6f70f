package session

import (
	"testing"

	"simulacrum/db/hlc"
	"simulacrum/db/kv"
	"simulacrum/internal/tools/formats"
)

func TestFormats(t *testing.T) {
	formats.Run(t, "session", func(s *formats.Suite) {
		// These fields get small values below, since db/kv has the full samples of their types.
		s.Skip("session.request", "Batch")
		s.Skip("session.response", "Batch", "Err")
		for act := actBegin; act < numActions; act++ {
			formats.Message(s, "request "+actionNames[act], Kind.Request, func(q *request) {
				full := *q
				q.Action, q.Name, q.CommitWait, q.Level, q.Savepoint, q.Timestamp = act, "", false, 0, kv.Savepoint{}, hlc.Timestamp{}
				switch act {
				case actBegin:
					q.Step, q.Name, q.CommitWait = 1, full.Name, full.CommitWait
					q.Level = levelOf(kv.TxnOptions{Isolation: kv.Isolation(full.Level), MixedLevels: q.Again, WriteLatest: q.Prioritize})
				case actBatch:
					q.Batch = &kv.BatchRequest{Requests: []kv.Request{&kv.GetRequest{Key: []byte("key")}}}
				case actRollbackTo:
					q.Savepoint = full.Savepoint
				case actFix:
					q.Timestamp = full.Timestamp
				}
			})
		}
		formats.Message(s, "response", Kind.Response, func(p *response) {
			if p.Txn != nil {
				p.Txn, p.Err = view(p.Txn), kv.Errorf(kv.Timeout, "message")
				p.Batch = &kv.BatchResponse{Responses: []kv.Response{&kv.PutResponse{}}}
			}
		})
	})
}
