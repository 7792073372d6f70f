package always

import (
	"cmp"
	"slices"

	"simulacrum/db/hlc"
	"simulacrum/db/keys"
	"simulacrum/db/sql/catalog"
	"simulacrum/db/sql/rowtext"
)

// RowChange asks for the values of a row directly before and after a commit that wrote it.
type RowChange struct {
	Key    keys.Key
	Commit hlc.Timestamp

	// Table is "" if the key is not that of a row, or the commit did not write it.
	Table string
	// Before and After have the text of each stored column outside the primary key. They are nil
	// where the row is absent.
	Before, After map[string]string
}

// DecodeRows fills in the changes. It skips the rows that it cannot decode, and returns the first error.
func (r *Record) DecodeRows(changes []*RowChange) (firstErr error) {
	if len(changes) == 0 || r.err != nil {
		return r.err
	}
	changes = slices.SortedStableFunc(slices.Values(changes), func(a, b *RowChange) int { return a.Commit.Compare(b.Commit) })
	s, d := newStore(r), descriptors{tables: map[uint64]*catalog.Table{}, replaced: map[uint64]bool{}}
	decode := func(t *catalog.Table, key, stored []byte) map[string]string {
		values, err := rowtext.Decode(t, key, stored)
		if err != nil {
			firstErr = cmp.Or(firstErr, err)
			return nil
		}
		texts := map[string]string{}
		for _, v := range values {
			texts[v.Column] = v.Text
		}
		return texts
	}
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
					c.Before = decode(t, w.key, old.Value)
				}
				if w.exists {
					c.After = decode(t, w.key, w.value)
				}
			}
		}
	}
	return firstErr
}
