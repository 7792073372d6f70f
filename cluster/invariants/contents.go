package invariants

import (
	"bytes"
	"encoding/hex"
	"fmt"
	"simulacrum/cluster"
	"simulacrum/db/codec"

	"simulacrum/db/batcheval"
	"simulacrum/db/keys"
	"simulacrum/db/kv"
	"simulacrum/db/mvcc"
	"simulacrum/db/replica"
)

// appendContents appends all that the replicas of a range have in common, key by key: what
// belongs to keys of clients first, then what is local to the range.
func appendContents(b []byte, r cluster.Replica) ([]byte, error) {
	spans := replica.ReplicatedSpans(r.Desc())
	for i := len(spans) - 1; i >= 0; i-- {
		err := cluster.ScanEngine(r, spans[i], func(key, value []byte) { b = codec.AppendBytes(codec.AppendBytes(b, key), value) })
		if err != nil {
			return b, err
		}
	}
	return b, nil
}

// stored is one key of an engine with its value.
type stored struct{ key, value []byte }

// entriesOf reads what appendContents wrote.
func entriesOf(b []byte) (all []stored) {
	for r := codec.MakeReader(b); r.Len() > 0; {
		all = append(all, stored{r.View(), r.View()})
	}
	return all
}

// difference is the first key in which two replicas differ.
type difference struct {
	key  []byte    // of the engine
	side [2][]byte // its values; nil: the replica does not have the key
}

// firstDifference compares what appendContents wrote of two replicas. It is nil if they are the
// same.
func firstDifference(x, y []byte) *difference {
	a, b := entriesOf(x), entriesOf(y)
	i := 0
	for i < len(a) && i < len(b) && bytes.Equal(a[i].key, b[i].key) && bytes.Equal(a[i].value, b[i].value) {
		i++
	}
	switch {
	case i == len(a) && i == len(b):
		return nil
	case i == len(a):
		return &difference{b[i].key, [2][]byte{nil, b[i].value}}
	case i == len(b):
		return &difference{a[i].key, [2][]byte{a[i].value, nil}}
	case bytes.Equal(a[i].key, b[i].key):
		return &difference{a[i].key, [2][]byte{a[i].value, b[i].value}}
	}
	// One has a key that the other does not have. The local keys of a range sort below those
	// of clients, and come later here.
	for _, e := range b[i:] {
		if bytes.Equal(e.key, a[i].key) {
			return &difference{b[i].key, [2][]byte{nil, b[i].value}}
		}
	}
	return &difference{a[i].key, [2][]byte{a[i].value, nil}}
}

// between says what the key holds at two replicas.
func (d *difference) between(a, b kv.ReplicaDescriptor) string {
	return fmt.Sprintf("%s holds %s at %s, and %s at %s", keyText(d.key), valueText(d.key, d.side[0]), a, valueText(d.key, d.side[1]), b)
}

// keyText is an engine key for people.
func keyText(key []byte) string {
	if _, _, ok := keys.DecodeRangeID(key); ok {
		return keys.Key(key).String()
	}
	k, ts, err := mvcc.DecodeKey(key)
	switch {
	case err != nil:
		return "0x" + hex.EncodeToString(key)
	case ts.IsEmpty():
		return k.String()
	}
	return fmt.Sprintf("%s at %s", k, ts)
}

// maxValueText is how much is told of a value that has no other text than its bytes.
const maxValueText = 64

// valueText is what stands at an engine key, for people.
func valueText(key, value []byte) string {
	if value == nil {
		return "nothing"
	}
	if _, _, ok := keys.DecodeRangeID(key); !ok {
		k, _, err := mvcc.DecodeKey(key)
		if _, _, record := keys.DecodeTxnRecordKey(k); err == nil && record {
			if txn, err := batcheval.DecodeRecord(key, value); err == nil {
				return fmt.Sprintf("the record of %s, %s", txn.TxnMeta, txn.Status)
			}
		} else if _, v, bare, err := mvcc.DecodeVersion(key, value); err == nil && !bare {
			if !v.Exists {
				return "a deletion"
			}
			if len(v.Bytes) > maxValueText {
				return fmt.Sprintf("%q and %d bytes more", v.Bytes[:maxValueText], len(v.Bytes)-maxValueText)
			}
			return fmt.Sprintf("%q", v.Bytes)
		} else if rec, err := mvcc.DecodeRecord(key, value); err == nil {
			return rec.String()
		}
	}
	if len(value) > maxValueText {
		return fmt.Sprintf("0x%x and %d bytes more", value[:maxValueText], len(value)-maxValueText)
	}
	return fmt.Sprintf("0x%x", value)
}
