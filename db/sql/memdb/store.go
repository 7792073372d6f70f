package memdb

import (
	"bytes"
	"cmp"
	"slices"

	"simulacrum/db/hlc"
	"simulacrum/db/keys"
	"simulacrum/db/kv"
	"simulacrum/sim/env"
)

// store is a sorted list of keys with their versions. It implements kv.TxnSender and kv.Stepper as
// one transaction that never ends, which is enough for the operators of package exec.
type store struct {
	txn     kv.Txn
	entries []*entry // sorted by key
	log     []*entry // the entry of each write; the write log[i] has the sequence number i+1
	visible int32    // the last write that reads see
}

type entry struct {
	key      keys.Key
	versions []version // oldest first
}

type version struct {
	sequence int32
	exists   bool
	value    []byte
}

// at returns the newest version up to a sequence number.
func (e *entry) at(sequence int32) version {
	for _, v := range slices.Backward(e.versions) {
		if v.sequence <= sequence {
			return v
		}
	}
	return version{}
}

func (s *store) sequence() int32 { return int32(len(s.log)) }

func (s *store) search(key keys.Key) (int, bool) {
	return slices.BinarySearchFunc(s.entries, key, func(e *entry, key keys.Key) int { return e.key.Compare(key) })
}

func (s *store) get(key keys.Key, sequence int32) version {
	if i, ok := s.search(key); ok {
		return s.entries[i].at(sequence)
	}
	return version{}
}

func (s *store) write(key keys.Key, value []byte, exists bool) {
	i, ok := s.search(key)
	if !ok {
		s.entries = slices.Insert(s.entries, i, &entry{key: key})
	}
	e := s.entries[i]
	s.log = append(s.log, e)
	e.versions = append(e.versions, version{s.sequence(), exists, value})
}

// undo removes the writes after a sequence number.
func (s *store) undo(sequence int32) {
	for _, e := range s.log[sequence:] {
		e.versions = e.versions[:len(e.versions)-1]
	}
	s.log, s.visible = s.log[:sequence], min(s.visible, sequence)
}

// budget is what the scans of a batch may still return.
type budget struct {
	header      *kv.Header
	keys, bytes int64
}

func (b *budget) spent() bool {
	return b.header.MaxKeys > 0 && b.keys >= b.header.MaxKeys || b.header.MaxBytes > 0 && b.bytes >= b.header.MaxBytes
}

// scan returns the rows of a span, and the part of it that the budget has left unread.
func (s *store) scan(span keys.Span, reverse bool, b *budget) (rows []kv.KeyValue, resume keys.Span) {
	from, _ := s.search(span.Key)
	to, _ := s.search(span.EndKey)
	for i := range to - from {
		e := s.entries[from+i]
		if reverse {
			e = s.entries[to-1-i]
		}
		v := e.at(s.visible)
		switch {
		case !v.exists:
			continue
		case b.spent() && reverse:
			return rows, keys.Span{Key: span.Key, EndKey: e.key.Next()}
		case b.spent():
			return rows, keys.Span{Key: e.key, EndKey: span.EndKey}
		}
		if rows == nil {
			rows = make([]kv.KeyValue, 0, min(int64(to-from-i), cmp.Or(b.header.MaxKeys, 64), 64))
		}
		rows = append(rows, kv.KeyValue{Key: e.key, Value: v.value})
		b.keys, b.bytes = b.keys+1, b.bytes+int64(len(e.key)+len(v.value))
	}
	return rows, keys.Span{}
}

// Send implements kv.Sender. Locks have no effect, because there is no other transaction.
func (s *store) Send(_ env.Task, ba *kv.BatchRequest) *kv.BatchResponse {
	br, limits := &kv.BatchResponse{Responses: make([]kv.Response, len(ba.Requests))}, budget{header: &ba.Header}
	for i, request := range ba.Requests {
		switch r := request.(type) {
		case *kv.GetRequest:
			v := s.get(r.Key, s.visible)
			br.Responses[i] = &kv.GetResponse{Value: v.value, Exists: v.exists}
		case *kv.ScanRequest:
			rows, resume := s.scan(r.Span(), false, &limits)
			br.Responses[i] = &kv.ScanResponse{Rows: rows, Resume: resume}
		case *kv.ReverseScanRequest:
			rows, resume := s.scan(r.Span(), true, &limits)
			br.Responses[i] = &kv.ReverseScanResponse{Rows: rows, Resume: resume}
		case *kv.PutRequest:
			s.write(r.Key, r.Value, true)
			br.Responses[i] = &kv.PutResponse{}
		case *kv.DeleteRequest:
			br.Responses[i] = &kv.DeleteResponse{Existed: s.get(r.Key, s.sequence()).exists}
			s.write(r.Key, nil, false)
		case *kv.ConditionalPutRequest:
			if v := s.get(r.Key, s.sequence()); v.exists != r.ExpectedExists || !bytes.Equal(v.value, r.Expected) {
				return kv.ErrorResponse(&kv.Error{Kind: kv.ConditionFailed, Index: int32(i)})
			}
			s.write(r.Key, r.Value, true)
			br.Responses[i] = &kv.ConditionalPutResponse{}
		default:
			return kv.ErrorResponse(unsupportedRequest(r.Method().String()))
		}
	}
	return br
}

func unsupportedRequest(name string) *kv.Error {
	return kv.Errorf(kv.BadRequest, "%s is not supported in memory", name)
}

// Step implements kv.Stepper.
func (s *store) Step() { s.visible = s.sequence() }

// SaveStep serves kv.TxnHandle.SaveStep.
func (s *store) SaveStep() (restore func()) {
	visible := s.visible
	return func() { s.visible = visible }
}

// Begin implements kv.TxnStarter.
func (s *store) Begin(env.Task, kv.TxnOptions) (kv.TxnSender, *kv.Error) { return s, nil }

// The operators do not call the remaining methods of kv.TxnSender.

func (s *store) Txn() *kv.Txn               { return &s.txn }
func (s *store) SetPriority(int32)          {}
func (s *store) Restart(env.Task) *kv.Error { return unsupportedRequest("Restart") }
func (s *store) Savepoint(env.Task) (kv.Savepoint, *kv.Error) {
	return kv.Savepoint{}, unsupportedRequest("Savepoint")
}
func (s *store) RollbackTo(env.Task, kv.Savepoint) *kv.Error { return unsupportedRequest("RollbackTo") }
func (s *store) FixTimestamp(env.Task, hlc.Timestamp) *kv.Error {
	return unsupportedRequest("FixTimestamp")
}
