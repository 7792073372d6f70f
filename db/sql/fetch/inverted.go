package fetch

import (
	"bytes"
	"slices"

	"simulacrum/db/kv"
	"simulacrum/db/sql/row"
)

// terms adds the requests that apply c to the inverted index i. was and will report whether it has the old and
// the new row. It skips the unchanged entries, unless a backfill may miss them.
func (w *Writer) terms(i int, c *Change, was, will bool) (err error) {
	var before, after []row.Pair
	if was {
		if before, err = w.indexes[i].entries.Entries(c.Old); err != nil {
			return err
		}
	}
	if will {
		if after, err = w.indexes[i].entries.Entries(c.New); err != nil {
			return err
		}
	}
	byKey := func(a, b row.Pair) int { return a.Key.Compare(b.Key) }
	for _, e := range before {
		if _, stays := slices.BinarySearchFunc(after, e, byKey); !stays {
			w.add(i, &kv.DeleteRequest{Key: e.Key, Blind: true}, len(e.Key))
		}
	}
	for _, e := range after {
		if at, there := slices.BinarySearchFunc(before, e, byKey); !there || !bytes.Equal(before[at].Value, e.Value) || w.mayEscapeBackfill(&w.indexes[i]) {
			w.add(i, &kv.PutRequest{Key: e.Key, Value: e.Value}, len(e.Key)+len(e.Value))
		}
	}
	return nil
}
