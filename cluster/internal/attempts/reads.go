package attempts

import (
	"bytes"
	"encoding/binary"
	"fmt"
	"slices"

	"simulacrum/db/keys"
	"simulacrum/db/kv"
)

// maxKeys is the number of keys that are followed in one attempt, so that bulk loads stay cheap.
const maxKeys = 256

// value is what a key holds for the reads of an attempt from a sequence number on.
type value struct {
	seq     int32 // 0 if the attempt has read the value, and not written it
	bytes   []byte
	exists  bool
	unknown bool // the write has failed, and may have been executed
}

// String returns the start of the value.
func (v value) String() string {
	if !v.exists {
		return "no value"
	}
	return fmt.Sprintf("%.40q", v.bytes)
}

// knownKey has the values of a key, by ascending sequence number.
type knownKey struct {
	key    keys.Key
	values []value
}

// visible returns the value that a read with a sequence number must find, if that is known.
func (k *knownKey) visible(txn *kv.Txn, seq int32) (value, bool) {
	for _, v := range slices.Backward(k.values) {
		if v.seq <= seq && !txn.SeqIgnored(v.seq) {
			return v, !v.unknown
		}
	}
	return value{}, false
}

// knownValues are the keys that an attempt has written or read, in ascending order.
type knownValues []knownKey

func (all knownValues) search(key keys.Key) (int, bool) {
	return slices.BinarySearchFunc(all, key, func(k knownKey, key keys.Key) int { return k.key.Compare(key) })
}

// within returns the part of the list that lies in a span.
func (all knownValues) within(s keys.Span) knownValues {
	if !s.Valid() {
		return nil
	}
	from, _ := all.search(s.Key)
	to := from
	for to < len(all) && s.ContainsKey(all[to].key) {
		to++
	}
	return all[from:to]
}

// follow adds a key without values, and reports whether it did.
func (all *knownValues) follow(key keys.Key) bool {
	i, found := all.search(key)
	if found || len(*all) == maxKeys {
		return false
	}
	*all = slices.Insert(*all, i, knownKey{key: key.Clone()})
	return true
}

// set appends a value to each followed key of a span.
func (all knownValues) set(s keys.Span, v value) {
	part := all.within(s)
	for i := range part {
		v.bytes = bytes.Clone(v.bytes)
		part[i].values = append(part[i].values, v)
	}
}

// Answered implements kvclient.AttemptObserver.
func (o *observer) Answered(ba *kv.BatchRequest, br *kv.BatchResponse) {
	for i, q := range ba.Requests {
		switch {
		case q.Method().Intents() && br.Err != nil:
			o.write(q.Span(), value{seq: q.Seq(), unknown: true})
		case q.Method().Intents():
			o.write(kv.Covered(q, br.Responses[i]), written(q, br.Responses[i]))
		case br.Err == nil && ba.WaitPolicy <= kv.WaitError: // the other policies skip or ignore locks
			o.read(ba.Txn, q, br.Responses[i])
		}
	}
}

func (o *observer) write(s keys.Span, v value) {
	if s.Valid() && s.IsPoint() {
		o.known.follow(s.Key)
	} else {
		o.deletedRange = true
	}
	o.known.set(s, v)
}

// written returns the value that a successful write leaves.
func written(q kv.Request, r kv.Response) value {
	v := value{seq: q.Seq(), exists: true}
	switch q := q.(type) {
	case *kv.PutRequest:
		v.bytes = q.Value
	case *kv.ConditionalPutRequest:
		v.bytes = q.Value
	case *kv.InitPutRequest:
		v.bytes = q.Value
	case *kv.IncrementRequest:
		v.bytes = binary.BigEndian.AppendUint64(nil, uint64(r.(*kv.IncrementResponse).Value))
	case *kv.DeleteRequest:
		v.exists = false
	default:
		// A DeleteRange leaves no intent at an absent key, where a weak transaction may later find a value.
		v.unknown = true
	}
	return v
}

// read judges the response to a request that writes nothing.
func (o *observer) read(txn *kv.Txn, q kv.Request, r kv.Response) {
	switch r := r.(type) {
	case *kv.GetResponse:
		if q.(*kv.GetRequest).Row != nil { // it returns no value if the row has changed
			return
		}
		got := value{bytes: r.Value, exists: r.Exists}
		for _, k := range o.known.within(q.Span()) {
			o.compare(txn, q, &k, got)
		}
		// After a DeleteRange the result may be the attempt's own write, which a savepoint can undo.
		if txn.Isolation.Weak() || o.deletedRange {
			return
		}
		isFirstAccess := o.known.follow(q.Span().Key)
		if isFirstAccess {
			o.known.set(q.Span(), got)
		}
	case *kv.ScanResponse, *kv.ReverseScanResponse:
		rows, _ := kv.ScanResult(r)
		for _, k := range o.known.within(kv.Covered(q, r)) {
			o.compare(txn, q, &k, findRow(rows, k.key, q.Method() == kv.ReverseScan))
		}
	}
}

// findRow returns the value of a key in the result of a scan.
func findRow(rows []kv.KeyValue, key keys.Key, descending bool) value {
	i, found := slices.BinarySearchFunc(rows, key, func(row kv.KeyValue, key keys.Key) int {
		if descending {
			return key.Compare(row.Key)
		}
		return row.Key.Compare(key)
	})
	if !found {
		return value{}
	}
	return value{bytes: rows[i].Value, exists: true}
}

// compare reports a violation if a read of a key has not found its known value.
func (o *observer) compare(txn *kv.Txn, q kv.Request, k *knownKey, got value) {
	want, ok := k.visible(txn, q.Seq())
	if !ok {
		return
	}
	if got.exists == want.exists && bytes.Equal(got.bytes, want.bytes) {
		o.checker.reads++
		return
	}
	if o.run.ReadsMayBeStale() {
		return
	}
	verb := "written"
	if want.seq == 0 {
		verb = "read"
	}
	o.report(&o.checker.wrongReads, txn, fmt.Sprintf("read %s at %s, where it had %s %s", got, k.key, verb, want))
}
