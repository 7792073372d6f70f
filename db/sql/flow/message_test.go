package flow

import (
	"bytes"
	"testing"
	"time"

	"simulacrum/db/codec"
	"simulacrum/db/hlc"
	"simulacrum/db/internal/fuzztest"
	"simulacrum/db/keys"
	"simulacrum/db/kv"
	"simulacrum/db/sql/internal/scalar"
	"simulacrum/db/sql/sqlstate"
	"simulacrum/db/sql/types"
	"simulacrum/sim/env"
)

func messages() []env.Message {
	ts := hlc.Timestamp{Wall: 7, Logical: 1}
	leaf := &kv.Leaf{Txn: kv.NewTxn(kv.TxnID{1}, "t", 1, ts, ts), Seq: 3}
	s := scalar.DefaultSettings()
	s.Location, s.Postgres = types.FixedZone(3600), true
	return []env.Message{
		&Request{Leaf: leaf, Part: []byte("part"), Spans: []keys.Span{{Key: keys.Key("a"), EndKey: keys.Key("b")}, {Key: keys.Key("c")}}, Settings: *s,
			TxnStart: 1, StatementStart: 2, Memory: 3, Left: time.Second},
		&Response{Rows: []byte("rows")},
		&Response{End: &End{Rows: 4, Nanos: 5, Reads: &kv.LeafReads{Spans: []keys.Span{{Key: keys.Key("a")}}, Observed: []kv.ObservedTimestamp{{NodeID: 2, TS: ts}}, Bytes: 6}, Moved: []keys.Key{keys.Key("a")}}},
		&Response{End: &End{Err: sqlstate.New(sqlstate.DivisionByZero, "division by zero")}},
		&Response{End: &End{Other: "node is stopping"}},
	}
}

func decode(m env.Message, b []byte) (env.Message, error) {
	r := codec.NewReader(b)
	if _, ok := m.(*Request); ok {
		return decodeRequest(r), r.Done()
	}
	return decodeResponse(r), r.Done()
}

// TestMessagesComeBack: what was encoded is decoded as it was, and has the size that it says.
func TestMessagesComeBack(t *testing.T) {
	for _, m := range messages() {
		b := m.Encode(nil)
		got, err := decode(m, b)
		if err != nil {
			t.Errorf("%v: %v", m, err)
			continue
		}
		if !bytes.Equal(got.Encode(nil), b) || m.Size() != len(b) {
			t.Errorf("%v came back as %v, %d bytes for %d", m, got, len(b), m.Size())
		}
	}
}

// FuzzMessages: no bytes are more than an error.
func FuzzMessages(f *testing.F) {
	for _, m := range messages() {
		f.Add(m.Encode(nil))
	}
	f.Fuzz(fuzztest.Target(func(t *testing.T, b []byte) {
		for _, m := range []env.Message{&Request{}, &Response{}} {
			if got, err := decode(m, b); err == nil {
				got.Encode(nil)
			}
		}
	}))
}
