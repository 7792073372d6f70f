package replica

import (
	"bytes"
	"testing"

	"simulacrum/db/concurrency"
	"simulacrum/db/hlc"
	"simulacrum/db/keys"
	"simulacrum/db/kv"
	"simulacrum/db/storage"
)

// told is a storage.Reader that has one value.
type told struct {
	storage.Reader
	key, value []byte
}

func (s told) Get(k []byte) ([]byte, bool, error) { return s.value, bytes.Equal(k, s.key), nil }

// A lease that is taken over inherits the summary of reads that its predecessor got, even above its own start.
func TestReadsOutlastALease(t *testing.T) {
	at := func(ns int64) hlc.Timestamp { return hlc.Timestamp{Wall: ns} }
	r := &Replica{rangeID: 7}
	k := keys.Span{Key: keys.Key("k")}
	before := concurrency.ReadSummary{Low: at(50), Marks: []concurrency.SpanRead{{Span: k, ReadMark: concurrency.ReadMark{TS: at(145)}}}}
	stored := told{key: keys.ReadSummaryKey(7), value: before.Encode(nil)}
	for _, test := range []struct {
		change LeaseChange
		marks  int
	}{
		{LeaseChange{Next: kv.Lease{Start: at(115)}}, 1},                 // taken
		{LeaseChange{Next: kv.Lease{Start: at(150)}}, 0},                 // begins above it
		{LeaseChange{Next: kv.Lease{Start: at(115)}, Transfer: true}, 0}, // handed over, by one who knew better
	} {
		got, err := r.readsBefore(&test.change, stored)
		if err != nil || got.Low != test.change.Next.Start || len(got.Marks) != test.marks {
			t.Errorf("%+v: %s, %v", test.change, got, err)
		}
	}
}
