package mvcc

import (
	"cmp"
	"slices"

	"simulacrum/db/codec"
	"simulacrum/db/hlc"
	"simulacrum/db/keys"
	"simulacrum/db/kv"
	"simulacrum/db/storage"
)

// rowNotes is stored with a version whose transaction did more than update the key's row. See
// kv.RowRef.
type rowNotes struct {
	keyUpdated bool     // it wrote under kv.LockForUpdate
	ends       []rowEnd // by ascending sequence
}

// rowEnd records that a write deleted the key's row, or moved it to another key.
type rowEnd struct {
	sequence int32
	movedTo  keys.Key
}

func (n *rowNotes) encode(b []byte) []byte {
	return appendRowEnds(codec.AppendBool(b, n.keyUpdated), n.ends)
}

func appendRowEnds(b []byte, ends []rowEnd) []byte {
	b = codec.AppendUvarint(b, uint64(len(ends)))
	for _, e := range ends {
		b = codec.AppendBytes(codec.AppendVarint(b, int64(e.sequence)), e.movedTo)
	}
	return b
}

func decodeRowEnds(r *codec.Reader) (ends []rowEnd) {
	for range r.Count(-1, 2) {
		ends = append(ends, rowEnd{r.Int32(), r.Bytes()})
	}
	return ends
}

// decodeRowNotes returns the notes at the start of b, and the bytes after them.
func decodeRowNotes(b []byte) (*rowNotes, []byte, error) {
	r := codec.NewReader(b)
	n := &rowNotes{keyUpdated: r.Bool(), ends: decodeRowEnds(r)}
	return n, b[len(b)-r.Len():], r.Err()
}

// notesAtCommit returns the notes for the version that the record's intent becomes, or nil.
// Locks and writes that were rolled back leave no note.
func (r *Record) notesAtCommit(ignored []kv.SeqRange) *rowNotes {
	in := r.Intent
	keyUpdated := slices.ContainsFunc(r.Locks, func(h Held) bool {
		return h.Strength == kv.LockForUpdate && in.keepsWriteAfter(h.Txn.Sequence, ignored) && !kv.SeqIgnored(ignored, h.Txn.Sequence)
	})
	ends := slices.DeleteFunc(slices.Clone(in.ends), func(e rowEnd) bool { return kv.SeqIgnored(ignored, e.sequence) })
	if !keyUpdated && len(ends) == 0 {
		return nil
	}
	return &rowNotes{keyUpdated, ends}
}

// keepsWriteAfter reports whether the intent has a write after seq that was not rolled back.
func (in *Intent) keepsWriteAfter(seq int32, ignored []kv.SeqRange) bool {
	return slices.ContainsFunc(in.past(ignored, Value{}), func(p Past) bool { return p.Sequence > seq })
}

// EndRow is Delete that also records that the key's row is gone, or has moved to movedTo.
func (w *Writer) EndRow(k keys.Key, ts hlc.Timestamp, movedTo keys.Key) (existed bool, err error) {
	prior, err := w.apply(k, ts, true, func(Value) (Value, error) {
		return Value{notes: &rowNotes{ends: []rowEnd{{movedTo: movedTo}}}}, nil
	})
	return prior.Exists && err == nil, err
}

// RowChangeSince returns what committed transactions have done to the row that k held at ref. It
// returns nil if they have not written it, or if txn sees its own write there.
func RowChangeSince(r storage.Reader, k keys.Key, ref kv.RowRef, txn *kv.Txn) (change *kv.RowChange, err error) {
	st, err := look(r, k)
	if err != nil {
		return nil, err
	}
	if in := st.rec.intentOf(txn.ID); in != nil && in.Txn.Epoch == txn.Epoch {
		if _, own := in.at(txn.Sequence, txn.IgnoredSeqs, st.prov); own {
			return nil, nil
		}
	}
	lo, hi := pointBounds(k)
	for v := st.last; !v.Timestamp.IsEmpty() && ref.Timestamp.LessEq(v.Timestamp); {
		// Versions come newest first. Those after the end of the row belong to other rows.
		if c := v.changeSince(ref); c != nil && (change == nil || c.Kind >= kv.RowMoved || c.Kind > change.Kind) {
			change = c
		}
		if v, err = newestFrom(r, append(versionKey(lo, v.Timestamp, 1), 0), hi); err != nil {
			return nil, err
		}
	}
	return change, nil
}

// WriteAfterRowEnd moves the write timestamp of a transaction above the versions of k if a change has
// deleted or moved its row. At READ COMMITTED the statement continues without that row, but no lock or
// read orders it after the change, whose timestamp can be ahead of the clocks. change may be nil.
func WriteAfterRowEnd(r storage.Reader, k keys.Key, change *kv.RowChange, txn *kv.Txn) error {
	if change == nil || change.Kind < kv.RowMoved || txn.Isolation != kv.ReadCommitted {
		return nil
	}
	st, err := look(r, k)
	if err == nil {
		txn.WriteTS = txn.WriteTS.Forward(st.last.Timestamp.Next())
	}
	return err
}

// changeSince returns what a version at or above ref did to the row, or nil.
func (v *Value) changeSince(ref kv.RowRef) *kv.RowChange {
	notes, later := cmp.Or(v.notes, &rowNotes{}), ref.Timestamp.Less(v.Timestamp)
	i := slices.IndexFunc(notes.ends, func(e rowEnd) bool { return later || e.sequence > ref.Sequence })
	switch {
	case i >= 0 && len(notes.ends[i].movedTo) > 0:
		return &kv.RowChange{Kind: kv.RowMoved, To: notes.ends[i].movedTo, Ref: kv.RowRef{Timestamp: v.Timestamp, Sequence: notes.ends[i].sequence}}
	case i >= 0, later && !v.Exists:
		return &kv.RowChange{Kind: kv.RowDeleted}
	case !later:
		return nil
	case notes.keyUpdated:
		return &kv.RowChange{Kind: kv.RowKeyUpdated}
	}
	return &kv.RowChange{Kind: kv.RowUpdated}
}
