package flow

import (
	"fmt"
	"time"

	"simulacrum/db/codec"
	"simulacrum/db/keys"
	"simulacrum/db/kv"
	"simulacrum/db/rpc"
	"simulacrum/db/sql/internal/scalar"
	"simulacrum/db/sql/sqlstate"
	"simulacrum/db/sql/types"
	"simulacrum/sim/env"
)

// Kind is the kind of streams that carry parts of plans. The gateway sends a Request and nothing else.
var Kind = &rpc.Kind{
	ID: 34, Name: "sql flow", Class: rpc.Default,
	Request:  func(r *codec.Reader) env.Message { return decodeRequest(r) },
	Response: func(r *codec.Reader) env.Message { return decodeResponse(r) },
}

// mostBuckets is among how many nodes rows are exchanged at most.
const mostBuckets = 1000

// Request has a node run a part of a plan.
type Request struct {
	Leaf  *kv.Leaf
	Part  []byte // as plan.Encode made it
	Spans []keys.Span
	// Where nodes exchange rows: the receiver has Bucket of Buckets, or with Hash sends the rows that fall to that one.
	Bucket, Buckets int
	Hash            []scalar.Col
	Flow            uint64 // see plan.Gather
	// What expressions depend on: the session's settings, and the times of transaction and statement in microseconds since 1970 UTC.
	Settings                 scalar.Settings
	TxnStart, StatementStart int64
	Memory                   int64         // bytes that the part may hold
	Left                     time.Duration // time until the statement's deadline; 0: it has none
}

// Size implements env.Message.
func (m *Request) Size() int { return len(m.Encode(nil)) }

// Encode implements env.Message.
func (m *Request) Encode(b []byte) []byte {
	b = codec.AppendBytes(m.Leaf.Encode(b), m.Part)
	b = codec.AppendUvarint(b, uint64(len(m.Spans)))
	for _, s := range m.Spans {
		b = codec.AppendBytes(codec.AppendBytes(b, s.Key), s.EndKey)
	}
	b = codec.AppendUvarint(codec.AppendVarint(codec.AppendVarint(b, int64(m.Bucket)), int64(m.Buckets)), m.Flow)
	b = codec.AppendUvarint(b, uint64(len(m.Hash)))
	for _, c := range m.Hash {
		b = codec.AppendVarint(b, int64(c))
	}
	s := &m.Settings
	zone, offset := "", 0
	if s.Location != nil {
		zone = s.Location.Name
		_, offset = time.Unix(0, 0).In(s.Location.Location).Zone()
	}
	for _, text := range []string{zone, s.DateStyle, s.IntervalStyle, s.User, s.Database} {
		b = codec.AppendString(b, text)
	}
	for _, flag := range []bool{s.ByteaEscape, s.Postgres, s.IntegerDivision} {
		b = codec.AppendBool(b, flag)
	}
	for _, n := range []int64{int64(offset), int64(s.ExtraFloat), s.Now, m.TxnStart, m.StatementStart, m.Memory, int64(m.Left)} {
		b = codec.AppendVarint(b, n)
	}
	return b
}

func decodeRequest(r *codec.Reader) *Request {
	m := &Request{Leaf: kv.DecodeLeaf(r), Part: r.Bytes()}
	for n := r.Count(-1, 2); n > 0 && r.Err() == nil; n-- {
		m.Spans = append(m.Spans, keys.Span{Key: r.Bytes(), EndKey: r.Bytes()})
	}
	m.Bucket, m.Buckets, m.Flow = int(r.Int32()), int(r.Int32()), r.Uvarint()
	for n := r.Count(-1, 1); n > 0 && r.Err() == nil; n-- {
		m.Hash = append(m.Hash, scalar.Col(r.Int32()))
	}
	if m.Bucket < 0 || m.Buckets < 0 || m.Buckets > mostBuckets || len(m.Hash) > 0 && m.Bucket >= m.Buckets {
		r.Failf("bucket %d of %d", m.Bucket, m.Buckets)
	}
	s := &m.Settings
	zone := r.String()
	s.DateStyle, s.IntervalStyle, s.User, s.Database = r.String(), r.String(), r.String(), r.String()
	s.ByteaEscape, s.Postgres, s.IntegerDivision = r.Bool(), r.Bool(), r.Bool()
	offset := int(r.Int32())
	if zone != "" {
		if s.Location = types.LoadZone(zone); s.Location == nil { // SET TIME ZONE 3 has no name that could be looked up
			s.Location = &types.Zone{Name: zone, Location: time.FixedZone(zone, offset)}
		}
	}
	s.ExtraFloat, s.Now = int(r.Varint()), r.Varint()
	m.TxnStart, m.StatementStart, m.Memory, m.Left = r.Varint(), r.Varint(), r.Varint(), time.Duration(r.Varint())
	return m
}

// String prints the request for traces.
func (m *Request) String() string {
	return fmt.Sprintf("sql flow: %d bytes of a plan over %d spans for %s", len(m.Part), len(m.Spans), m.Leaf.Txn)
}

// Response is some rows, or the end of the part.
type Response struct {
	Rows []byte // as exec.EncodeBatch made them; nil: End is set
	End  *End
}

// End is the last message of a part.
type End struct {
	Rows  int64 // that were sent: others are missing
	Nanos int64 // by the node's monotonic clock
	Reads *kv.LeafReads
	Moved []keys.Key      // where spans begin whose leases are elsewhere: the gateway knew of older ones
	Err   *sqlstate.Error // of the statement, which ends it
	Other string          // why the part could not be run, though the statement may be
}

// Tags of responses.
const (
	tagRows byte = iota
	tagEnd
	tagError
	tagOther
)

// Size implements env.Message.
func (m *Response) Size() int {
	if m.End == nil {
		return 1 + codec.SizeBytes(m.Rows)
	}
	return len(m.Encode(nil))
}

// Encode implements env.Message.
func (m *Response) Encode(b []byte) []byte {
	switch e := m.End; {
	case e == nil:
		return codec.AppendBytes(append(b, tagRows), m.Rows)
	case e.Err != nil:
		b = append(b, tagError)
		for _, s := range []string{string(e.Err.Code), e.Err.Message, e.Err.Detail, e.Err.Hint} {
			b = codec.AppendString(b, s)
		}
		return b
	case e.Other != "":
		return codec.AppendString(append(b, tagOther), e.Other)
	default:
		b = e.Reads.Encode(codec.AppendVarint(codec.AppendVarint(append(b, tagEnd), e.Rows), e.Nanos))
		b = codec.AppendUvarint(b, uint64(len(e.Moved)))
		for _, k := range e.Moved {
			b = codec.AppendBytes(b, k)
		}
		return b
	}
}

func decodeResponse(r *codec.Reader) *Response {
	switch tag := r.Byte(); tag {
	case tagRows:
		return &Response{Rows: append([]byte{}, r.View()...)}
	case tagEnd:
		e := &End{Rows: r.Varint(), Nanos: r.Varint(), Reads: kv.DecodeLeafReads(r)}
		for n := r.Count(-1, 1); n > 0 && r.Err() == nil; n-- {
			e.Moved = append(e.Moved, r.Bytes())
		}
		return &Response{End: e}
	case tagError:
		return &Response{End: &End{Err: &sqlstate.Error{Code: sqlstate.Code(r.String()), Message: r.String(), Detail: r.String(), Hint: r.String()}}}
	case tagOther:
		return &Response{End: &End{Other: r.String()}}
	default:
		r.Failf("unknown part %d of a flow", tag)
	}
	return nil
}

// String prints the response for traces.
func (m *Response) String() string {
	switch e := m.End; {
	case e == nil:
		return fmt.Sprintf("sql flow: %d bytes of rows", len(m.Rows))
	case e.Err != nil:
		return "sql flow: " + e.Err.Message
	case e.Other != "":
		return "sql flow interrupted: " + e.Other
	default:
		return fmt.Sprintf("sql flow: end of %d rows", e.Rows)
	}
}
