package kv

import (
	"fmt"
	"testing"

	"simulacrum/db/codec"
	"simulacrum/internal/tools/formats"
)

func TestFormats(t *testing.T) {
	formats.Run(t, "kv", func(s *formats.Suite) {
		formats.Adjust(s, func(k *ErrorKind) { *k += NotLeaseholder })
		formats.Adjust(s, func(q *GetRequest) {
			if q.Locking == (Locking{}) {
				q.Row = nil
			}
		})
		formats.Adjust(s, func(q *DeleteRequest) {
			if !q.EndsRow {
				q.MovedTo = nil
			}
		})
		formats.Adjust(s, func(q *PushTxnRequest) {
			if !q.Pusher.MixedLevels && !q.Pushee.MixedLevels {
				q.WaitsAt, q.DetectsDeadlocks = nil, false
			}
		})
		formats.Message(s, "split trigger", DecodeCommitTrigger, func(c *CommitTrigger) { c.Merge, c.Change = nil, nil })
		formats.Message(s, "merge trigger", DecodeCommitTrigger, func(c *CommitTrigger) { c.Split, c.Change = nil, nil })
		formats.Adjust(s, func(c *CommitTrigger) { c.Split, c.Merge = nil, nil })

		for m := Method(1); m < numMethods; m++ {
			if m == TruncateLog { // reserved, and never sent
				continue
			}
			// Even without input, the decoders return a value of the method's type.
			request := decodeBody(m, RequestHeader{}, Locking{}, codec.NewReader(nil))
			response := decodeResponse(m, codec.NewReader(nil))
			formats.Check(s, "request "+m.String(),
				func(q *Request, b []byte) []byte { return appendRequest(b, *q) },
				formats.FromReader(func(r *codec.Reader) *Request { return new(decodeRequest(r)) }),
				func(q *Request) { *q = formats.FillLike(s, request) })
			formats.Check(s, "response "+m.String(),
				func(p *Response, b []byte) []byte { return (*p).Encode(b) },
				formats.FromReader(func(r *codec.Reader) *Response { return new(decodeResponse(m, r)) }),
				func(p *Response) { *p = formats.FillLike(s, response) })
		}
		for kind := NotLeaseholder; kind < numErrorKinds; kind++ {
			formats.Check(s, fmt.Sprintf("error kind %d", kind),
				func(text *string, b []byte) []byte { return Errorf(kind, "%s", *text).Encode(b) },
				formats.FromReader(func(r *codec.Reader) string { return DecodeError(r).Message }))
		}
		formats.Message[Error](s, "error", DecodeError)
		formats.Message[Txn](s, "transaction", DecodeTxn)
		formats.Message[Lease](s, "lease", DecodeLease)
		formats.Check(s, "range descriptor", (*RangeDescriptor).Encode, ParseDescriptor)

		formats.Adjust(s, func(q *Request) { *q = formats.Fill[*PutRequest](s) })
		formats.Adjust(s, func(p *Response) { *p = formats.Fill[*IncrementResponse](s) })
		formats.Adjust(s, func(e *Error) { *e = Error{Kind: Timeout} })
		s.Skip("kv.Header", "Patient", "RecordFirst", "CanRenewDeadline") // they stay at the gateway
		s.Skip("kv.BatchRequest", "ProxyTo")                              // db/kvclient encodes it
		formats.Message(s, "batch request", DecodeBatchRequest, func(ba *BatchRequest) {
			if ba.Txn == nil {
				ba.Settled = Settled{}
			}
			if ba.Txn == nil || !ba.Txn.MixedLevels {
				ba.Waited = 0
			}
		})
		formats.Message[BatchResponse](s, "batch response", DecodeBatchResponse)
	})
}
