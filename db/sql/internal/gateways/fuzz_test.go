package gateways

import (
	"bytes"
	"testing"

	"simulacrum/db/codec"
	"simulacrum/db/internal/fuzztest"
)

func FuzzMessage(f *testing.F) {
	f.Add((&message{method: "list", err: "failed", body: []byte(`{"PID":1}`)}).Encode(nil))
	f.Fuzz(fuzztest.Target(func(t *testing.T, b []byte) {
		r := codec.NewReader(b)
		if m := decode(r); r.Done() == nil && !bytes.Equal(m.Encode(nil), b) {
			t.Fatalf("%x encodes as %x", b, m.Encode(nil))
		}
	}))
}
