package fetch

import (
	"errors"
	"slices"

	"simulacrum/db/kv"
	"simulacrum/db/sql/catalog"
	"simulacrum/db/sql/row"
	"simulacrum/db/sql/types"
)

// Until the backfill of a unique index has ended, two rows can have the same key in it, and the
// entry at that key belongs to only one of them. A write to the other row must leave the entry
// alone. Otherwise the backfill would find no duplicate, and publish an index that lacks a row.
//
// The writer therefore sends a guard before each request for an old key: an InitPut of the row's
// old entry, which fails if the key has another value. It costs no round trip unless it fails.

// needsGuard reports whether two rows may share a key of the index. That includes the copy of a unique
// index, because uniqueness across regions holds only at the end of each statement.
func needsGuard(x *catalog.Index) bool {
	return x.Unique && x.State == catalog.WriteOnly && !x.Backfilled
}

func (w *Writer) isGuard(r kv.Request) bool { return !w.spec.Fill && r.Method() == kv.InitPut }

// dropFailedGuard reports whether err is the failure of a guard after which the batch can be sent
// again. It then removes the guard, and the deletion of another row's entry. An update that keeps
// the key of another row's entry is a duplicate.
func (w *Writer) dropFailedGuard(err error) (retry bool, _ error) {
	var e *kv.Error
	if !errors.As(err, &e) || e.Kind != kv.ConditionFailed || e.Actual == nil || e.Index < 0 || !w.isGuard(w.requests[e.Index]) {
		return false, err
	}
	from, to := int(e.Index), int(e.Index)+1
	same, decodeErr := sameRow(w.spec.Table, w.indexes[w.of[from]].row, w.requests[from].(*kv.InitPutRequest), e.Actual.Value)
	switch {
	case decodeErr != nil:
		return false, decodeErr
	case same: // another schema change has altered the columns that the entry stores
	case w.requests[to].Method() == kv.Delete:
		to++
	default:
		return false, err
	}
	w.requests, w.of = slices.Concat(w.requests[:from], w.requests[to:]), slices.Delete(w.of, from, to)
	return true, nil
}

// sameRow reports whether a guard and the stored value at its key have the same primary key.
func sameRow(t *catalog.Table, index *row.Index, guard *kv.InitPutRequest, stored []byte) (bool, error) {
	var ids []catalog.ColumnID
	var columns []*types.Vec
	for _, k := range t.Primary().Columns {
		if index.Has(k.Column) {
			ids, columns = append(ids, k.Column), append(columns, types.NewVec(t.Column(k.Column).Type, 0))
		}
	}
	decoder, err := index.Decoder(ids)
	if err != nil {
		return false, err
	}
	if err := errors.Join(decoder.Row(guard.Key, guard.Value, columns), decoder.Row(guard.Key, stored, columns)); err != nil {
		return false, err
	}
	return !slices.ContainsFunc(columns, func(v *types.Vec) bool { return types.CompareRows(v, 0, v, 1) != 0 }), nil
}
