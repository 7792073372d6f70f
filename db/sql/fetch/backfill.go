package fetch

import (
	"cmp"
	"encoding/binary"
	"slices"

	"simulacrum/db/hlc"
	"simulacrum/db/kv"
	"simulacrum/sim/env"
)

// Backfiller fills one index that all writers already maintain, with entries of committed rows that
// a transaction reads. It sorts the entries and writes them outside of the transaction, which saves
// their intents. Only entries whose keys have been written before go through the transaction.
type Backfiller struct {
	w       *Writer
	db      *kv.DB
	readAt  hlc.Timestamp
	entries []kv.KeyValue
}

// NewBackfiller returns a Backfiller for the index s.Only. Create it before reading the rows.
func NewBackfiller(db *kv.DB, tx *kv.TxnHandle, s WriteSpec) (*Backfiller, error) {
	w, err := NewWriter(tx, s)
	return &Backfiller{w: w, db: db, readAt: tx.ReadTimestamp()}, err
}

// Write buffers the entries of the row c.New.
func (b *Backfiller) Write(_ env.Task, c *Change) error {
	x := &b.w.indexes[0]
	if len(b.entries) == cap(b.entries) {
		b.entries = slices.Grow(b.entries, max(len(b.entries), 256))
	}
	if !x.row.Desc.Inverted {
		key, value, err := x.entries.Entry(c.New)
		b.entries = append(b.entries, kv.KeyValue{Key: key, Value: value})
		return err
	}
	terms, err := x.entries.Entries(c.New)
	for _, e := range terms {
		b.entries = append(b.entries, kv.KeyValue{Key: e.Key, Value: e.Value})
	}
	return err
}

// versionBytes is more than a range writes for an entry beside its escaped key and its value.
const versionBytes = 48

// Finish writes the buffered entries. A duplicate in a unique index is a *sqlstate.Error (23505).
func (b *Backfiller) Finish(t env.Task) error {
	var batch, rest []kv.KeyValue
	var previous *kv.KeyValue
	bytes := 0
	for _, i := range sortedOrder(b.entries) {
		e := &b.entries[i]
		size := 2*len(e.Key) + len(e.Value) + versionBytes
		if size > b.w.most || previous != nil && previous.Key.Equal(e.Key) {
			rest = append(rest, *e)
			continue
		}
		if bytes+size > b.w.most {
			skipped, err := b.send(t, batch)
			if err != nil {
				return err
			}
			batch, rest, bytes = make([]kv.KeyValue, 0, len(batch)+len(batch)/8), append(rest, skipped...), 0
		}
		batch, previous, bytes = append(batch, *e), e, bytes+size
	}
	skipped, err := b.send(t, batch)
	if err != nil {
		return err
	}
	return b.writeInTxn(t, append(rest, skipped...))
}

// sortedOrder returns the positions of the entries by ascending key. It sorts on eight bytes after
// the common prefix, so that most comparisons need not follow a pointer.
func sortedOrder(entries []kv.KeyValue) []int32 {
	if len(entries) == 0 {
		return nil
	}
	prefix := entries[0].Key
	for i := range entries {
		for !entries[i].Key.HasPrefix(prefix) {
			prefix = prefix[:len(prefix)-1]
		}
	}
	type item struct {
		head uint64
		at   int32
	}
	items := make([]item, len(entries))
	for i := range entries {
		var head [8]byte
		copy(head[:], entries[i].Key[len(prefix):])
		items[i] = item{binary.BigEndian.Uint64(head[:]), int32(i)}
	}
	slices.SortFunc(items, func(a, b item) int {
		if a.head != b.head {
			return cmp.Compare(a.head, b.head)
		}
		return cmp.Or(entries[a.at].Key.Compare(entries[b.at].Key), cmp.Compare(a.at, b.at))
	})
	order := make([]int32, len(items))
	for i := range items {
		order[i] = items[i].at
	}
	return order
}

// send writes sorted entries outside of the transaction, and returns those that were skipped.
func (b *Backfiller) send(t env.Task, batch []kv.KeyValue) (skipped []kv.KeyValue, err error) {
	if len(batch) == 0 {
		return nil, nil
	}
	br, err := b.db.Batch(t, kv.Header{}, &kv.BackfillRequest{Key: batch[0].Key, EndKey: batch[len(batch)-1].Key.Next(), Entries: batch, ReadAt: b.readAt})
	if err != nil {
		return nil, err
	}
	left := br.Responses[0].(*kv.BackfillResponse).Skipped
	for i := 0; len(left) > 0; i++ {
		if batch[i].Key.Equal(left[0]) {
			skipped, left = append(skipped, batch[i]), left[1:]
		}
	}
	return skipped, nil
}

// writeInTxn writes entries as a Writer with WriteSpec.Fill does. They take effect only if the
// transaction commits, and thus only if their rows are unchanged.
func (b *Backfiller) writeInTxn(t env.Task, entries []kv.KeyValue) error {
	w := b.w
	for _, e := range entries {
		size := len(e.Key) + len(e.Value)
		if len(w.requests) >= writeRequests || w.bytes+size+len(e.Key)+lockBytes > w.most {
			if err := w.flush(t); err != nil {
				return err
			}
		}
		if w.indexes[0].row.Desc.Unique {
			w.add(0, &kv.InitPutRequest{Key: e.Key, Value: e.Value}, size)
		} else {
			w.add(0, &kv.PutRequest{Key: e.Key, Value: e.Value}, size)
		}
	}
	return w.flush(t)
}
