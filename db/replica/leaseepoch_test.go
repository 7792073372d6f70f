package replica

import (
	"bytes"
	"testing"

	"simulacrum/db/concurrency"
	"simulacrum/db/hlc"
	"simulacrum/db/keys"
	"simulacrum/db/kv"
	"simulacrum/db/liveness"
	"simulacrum/db/storage"
)

// oneRecord is liveness that knows one record of another node, and holds its own epoch.
type oneRecord struct {
	Epochs
	seen liveness.Seen
}

func (e oneRecord) Record(kv.NodeID) liveness.Seen       { return e.seen }
func (e oneRecord) Self() (int64, hlc.Timestamp)         { return 7, hlc.Max }
func (e oneRecord) Failing() bool                        { return false }
func (e oneRecord) HoldsEpoch(int64, hlc.Timestamp) bool { return true }

// A lease that follows one of an epoch begins above the record that ended the epoch, also if
// that was written by a clock ahead of the own: up to there the last holder may have served.
func TestLeaseStartsAboveEndOfEpoch(t *testing.T) {
	now, later := hlc.Timestamp{Wall: 100}, hlc.Timestamp{Wall: 150}
	for _, c := range []struct {
		what        string
		held, found int64 // the lease's epoch, 0: none; and that of the record
		version     hlc.Timestamp
		above       hlc.Timestamp
	}{
		{"epoch ended by a clock ahead", 1, 2, later, later.Next()},
		{"epoch ended before", 1, 2, hlc.Timestamp{Wall: 50}, now},
		{"epoch not ended by this record", 2, 2, later, now},
		{"lease of no epoch", 0, 2, later, now},
	} {
		self := kv.ReplicaDescriptor{NodeID: 1, StoreID: 1, ReplicaID: 1}
		r := &Replica{cfg: &Config{NodeID: 1, Tunables: &Tunables{EpochLeases: true}, Epochs: oneRecord{seen: liveness.Seen{Record: liveness.Record{Epoch: c.found}, Version: c.version}}}, self: self}
		r.state.Desc = &kv.RangeDescriptor{StartKey: keys.ClientStart, EndKey: keys.Max}
		r.state.Lease = kv.Lease{Sequence: 3, Epoch: c.held, Replica: kv.ReplicaDescriptor{NodeID: 2, StoreID: 2, ReplicaID: 2}}
		if l, err := r.leaseFor(self, now); err != nil || l.Start != c.above || l.Epoch != 7 {
			t.Errorf("%s: %s %v, not from %s", c.what, l, err, c.above)
		}
	}
}

// told is a storage.Reader that has one value.
type told struct {
	storage.Reader
	key, value []byte
}

func (s told) Get(k []byte) ([]byte, bool, error) { return s.value, bytes.Equal(k, s.key), nil }

// Whoever takes a lease from a holder whose epoch is over knows what that had been told of reads,
// though they lie above the beginning of his own.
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
