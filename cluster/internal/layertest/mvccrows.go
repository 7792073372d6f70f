package layertest

import (
	"errors"
	"math"
	"reflect"
	"slices"

	"simulacrum/db/keys"
	"simulacrum/db/kv"
	"simulacrum/db/mvcc"
)

// rowNotes is what the transaction of a version has done to the key's row, apart from updating it.
type rowNotes struct {
	keyUpdated bool
	ends       []rowEnd
}

// rowEnd is a write that has deleted a row, or moved it to another key.
type rowEnd struct {
	seq     int32
	movedTo string
}

// rowEnds returns what op adds to the ends of rows if it has the given sequence number.
func (op *operation) rowEnds(seq int32) []rowEnd {
	if op.kind != "endrow" {
		return nil
	}
	return []rowEnd{{seq, op.movedTo}}
}

// addVersion adds the newest committed version.
func (k *modelKey) addVersion(v mvcc.Value, notes rowNotes) {
	k.rowNotes = append([]rowNotes{notes}, k.rowNotes[:len(k.versions)]...) // clones share the old slice
	k.versions = slices.Insert(k.versions, 0, v)
}

// notesAtCommit returns the notes of the version that the intent becomes, without the ignored requests.
func (k *modelKey) notesAtCommit(ignored []kv.SeqRange) (notes rowNotes) {
	lastWrite, _ := k.intent.last(math.MaxInt32, ignored)
	notes.keyUpdated = slices.ContainsFunc(k.locks, func(l modelLock) bool {
		return l.strength == kv.LockForUpdate && l.seq < lastWrite.seq && !kv.SeqIgnored(ignored, l.seq)
	})
	for _, end := range k.intent.ends {
		if !kv.SeqIgnored(ignored, end.seq) {
			notes.ends = append(notes.ends, end)
		}
	}
	return notes
}

// rowChange follows the row that the key held at ref forward in time, until the row ends. It returns
// nil if the row is unchanged, or if t sees its own write.
func (k *modelKey) rowChange(ref kv.RowRef, t *kv.Txn) (change *kv.RowChange) {
	if in := k.intent; in != nil && in.id == idOf(t) && in.epoch == t.Epoch {
		if _, ok := in.last(t.Sequence, t.IgnoredSeqs); ok {
			return nil
		}
	}
	for i, v := range slices.Backward(k.versions) {
		later := ref.Timestamp.Less(v.Timestamp)
		for _, end := range k.rowNotes[i].ends {
			endsThisRow := later || v.Timestamp == ref.Timestamp && end.seq > ref.Sequence
			if !endsThisRow {
				continue
			}
			if end.movedTo == "" {
				return &kv.RowChange{Kind: kv.RowDeleted}
			}
			return &kv.RowChange{Kind: kv.RowMoved, To: keys.Key(end.movedTo), Ref: kv.RowRef{Timestamp: v.Timestamp, Sequence: end.seq}}
		}
		switch {
		case !later:
		case !v.Exists:
			return &kv.RowChange{Kind: kv.RowDeleted}
		case k.rowNotes[i].keyUpdated:
			change = &kv.RowChange{Kind: kv.RowKeyUpdated}
		case change == nil:
			change = &kv.RowChange{Kind: kv.RowUpdated}
		}
	}
	return change
}

// checkRowChange compares what has happened to a row since a drawn time with the model.
func (m *machine) checkRowChange(name string, t *kv.Txn) {
	k := m.model.key(name)
	ref := kv.RowRef{Timestamp: m.time("row"), Sequence: int32(m.draw(4, "row sequence"))}
	if len(k.versions) > 0 && m.draw(2, "at a version") == 0 {
		ref.Timestamp = oneOf(m, "version", k.versions...).Timestamp
	}
	noteInput(m.process, ref)
	got, err := mvcc.RowChangeSince(m.eng, keys.Key(name), ref, t)
	if errors.Is(err, errInjected) || !m.succeeded(err) {
		return
	}
	if want := k.rowChange(ref, t); !reflect.DeepEqual(got, want) {
		m.fail("the change of the row %q since %+v is %+v, want %+v", name, ref, got, want)
	}
}
