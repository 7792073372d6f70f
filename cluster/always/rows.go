package always

import (
	"slices"

	"simulacrum/db/hlc"
	"simulacrum/db/keys"
	"simulacrum/db/sql/catalog"
	rowcodec "simulacrum/db/sql/row"
	"simulacrum/db/sql/types"
)

// RowChange asks for the values of a row directly before and after a commit that wrote it.
type RowChange struct {
	Key    keys.Key
	Commit hlc.Timestamp

	// Table is "" if the key is not that of a row, or the commit did not write it.
	Table string
	// Before and After have the text of each stored column. They are nil where the row is absent.
	Before, After map[string]string
}

// DecodeRows fills in the changes.
func (r *Record) DecodeRows(changes []*RowChange) error {
	if len(changes) == 0 || r.err != nil {
		return r.err
	}
	changes = slices.SortedStableFunc(slices.Values(changes), func(a, b *RowChange) int { return a.Commit.Compare(b.Commit) })
	s, d := newStore(r), descriptors{tables: map[uint64]*catalog.Table{}, replaced: map[uint64]bool{}}
	for _, commit := range r.commits() {
		if len(changes) == 0 {
			break
		}
		s.apply(commit)
		if err := d.apply(commit); err != nil {
			return err
		}
		wanted := map[string][]*RowChange{}
		for ; len(changes) > 0 && changes[0].Commit.LessEq(commit.Timestamp); changes = changes[1:] {
			if c := changes[0]; c.Commit == commit.Timestamp {
				wanted[string(c.Key)] = append(wanted[string(c.Key)], c)
			}
		}
		for i, w := range commit.writes {
			for _, c := range wanted[string(w.key)] {
				id := indexOf(w.key)
				t := d.tables[id.table]
				if t == nil || uint64(t.Primary().ID) != id.index {
					continue
				}
				c.Table = d.root(t).Name
				if old := s.old[i]; old.Key != nil {
					c.Before = decodeRow(t, w.key, old.Value)
				}
				if w.exists {
					c.After = decodeRow(t, w.key, w.value)
				}
			}
		}
	}
	return nil
}

// decodeRow returns the text of each stored column. It omits those that cannot be decoded, such as
// one that is being added.
func decodeRow(t *catalog.Table, key keys.Key, value []byte) map[string]string {
	texts := map[string]string{}
	index, err := rowcodec.IndexOf(t, t.Primary())
	if err != nil {
		return texts
	}
	for i := range t.Columns {
		column := &t.Columns[i]
		if column.Virtual {
			continue
		}
		decoder, err := index.DecoderOf([]catalog.ColumnID{column.ID})
		vec := types.NewVec(column.Type, 1)
		if err != nil || decoder.Row(key, value, []*types.Vec{vec}) != nil {
			continue
		}
		texts[column.Name] = "NULL"
		if v := vec.Get(0); v != nil {
			texts[column.Name] = types.FormatText(v, column.Type, nil)
		}
	}
	return texts
}
