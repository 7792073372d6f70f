package row

import (
	"slices"

	"simulacrum/db/keys"
	"simulacrum/db/sql/catalog"
	"simulacrum/db/sql/sqlstate"
	"simulacrum/db/sql/types"
)

// Index knows how one index of a table is stored. It is immutable.
type Index struct {
	Table *catalog.Table
	Desc  *catalog.Index

	prefix  keys.Key
	key     []keyColumn // of every entry; then, of non-unique secondary indexes, the suffix
	indexed int         // columns that are indexed: the first of key
	suffix  []keyColumn // columns of the primary key that are not indexed; nil for the primary index
	stored  []*catalog.Column
	primary bool

	decoders []prepared // of IndexOf
}

type prepared struct {
	cols []catalog.ColumnID
	dec  *Decoder
}

// IndexOf is NewIndex for descriptors that do not change any more: what it prepares is kept with them.
func IndexOf(t *catalog.Table, x *catalog.Index) (*Index, error) {
	if c, ok := x.Stored().(*Index); ok && c.Desc == x && c.Table == t {
		return c, nil
	}
	c, err := NewIndex(t, x)
	if err == nil {
		x.SetStored(c)
	}
	return c, err
}

// maxDecoders is how many choices of columns an index keeps decoders for.
const maxDecoders = 16

// DecoderOf is Decoder for an index of IndexOf, which keeps it.
func (c *Index) DecoderOf(cols []catalog.ColumnID) (*Decoder, error) {
	for i := range c.decoders {
		if slices.Equal(c.decoders[i].cols, cols) {
			return c.decoders[i].dec, nil
		}
	}
	d, err := c.Decoder(cols)
	if err == nil && len(c.decoders) < maxDecoders {
		c.decoders = append(c.decoders, prepared{slices.Clone(cols), d})
	}
	return d, err
}

type keyColumn struct {
	col  *catalog.Column
	desc bool
}

// NewIndex prepares an index of a table.
func NewIndex(t *catalog.Table, x *catalog.Index) (*Index, error) {
	c := &Index{Table: t, Desc: x, prefix: keys.IndexPrefix(uint64(t.ID), uint64(x.ID)), indexed: len(x.Columns)}
	c.primary = len(t.Indexes) > 0 && t.Indexes[0].ID == x.ID
	for _, k := range x.Columns {
		col := t.Column(k.Column)
		if col == nil {
			return nil, corrupt("index %q of table %q has a column %d that does not exist", x.Name, t.Name, k.Column)
		}
		if !Keyable(col.Type) {
			return nil, sqlstate.New(sqlstate.FeatureNotSupported, "column %q can not be indexed: its type has no order in keys yet", col.Name)
		}
		c.key = append(c.key, keyColumn{col: col, desc: k.Desc})
	}
	if !c.primary {
		for _, id := range x.Suffix {
			col := t.Column(id)
			if col == nil {
				return nil, corrupt("index %q of table %q ends with a column %d that does not exist", x.Name, t.Name, id)
			}
			c.suffix = append(c.suffix, keyColumn{col: col})
		}
		if !x.Unique {
			c.key = append(c.key, c.suffix...)
		}
	}
	c.stored = c.storedColumns()
	return c, nil
}

// storedColumns are the columns that are, or may be, in the value: by ascending ID. Those of the key are among
// them for what it loses.
func (c *Index) storedColumns() []*catalog.Column {
	var out []*catalog.Column
	if c.primary {
		for i := range c.Table.Columns {
			if col := &c.Table.Columns[i]; !col.Virtual {
				out = append(out, col)
			}
		}
		return sortedByID(out)
	}
	has := make(map[catalog.ColumnID]bool)
	add := func(col *catalog.Column) {
		if col != nil && !has[col.ID] {
			has[col.ID] = true
			out = append(out, col)
		}
	}
	for _, k := range c.key {
		add(k.col)
	}
	for _, k := range c.suffix {
		add(k.col)
	}
	for _, id := range c.Desc.Storing {
		add(c.Table.Column(id))
	}
	return sortedByID(out)
}

func sortedByID(cols []*catalog.Column) []*catalog.Column {
	for i := range cols { // they nearly always ascend already
		for j := i; j > 0 && cols[j].ID < cols[j-1].ID; j-- {
			cols[j], cols[j-1] = cols[j-1], cols[j]
		}
	}
	return cols
}

// inKey reports whether the column is in the key of every entry.
func (c *Index) inKey(id catalog.ColumnID) bool {
	for _, k := range c.key {
		if k.col.ID == id {
			return true
		}
	}
	return false
}

// KeyColumns are the number of columns that a prefix of a key may state.
func (c *Index) KeyColumns() int { return len(c.key) }

// KeyColumn is the i-th column of keys.
func (c *Index) KeyColumn(i int) *catalog.Column { return c.key[i].col }

// Primary reports whether the index is the table's primary one.
func (c *Index) Primary() bool { return c.primary }

// Span is the whole index.
func (c *Index) Span() keys.Span { return keys.Span{Key: c.prefix, EndKey: c.prefix.PrefixEnd()} }

// Has reports whether the index tells the column's values.
func (c *Index) Has(id catalog.ColumnID) bool {
	for _, col := range c.stored {
		if col.ID == id {
			return true
		}
	}
	return false
}

// AppendPrefix appends what keys begin with whose first columns have the given values.
func (c *Index) AppendPrefix(b []byte, vals []types.Datum) ([]byte, error) {
	if len(vals) > len(c.key) {
		return b, sqlstate.New(sqlstate.Internal, "%d values for the %d key columns of index %q", len(vals), len(c.key), c.Desc.Name)
	}
	b = append(b, c.prefix...)
	var err error
	for i, d := range vals {
		if b, err = EncodeKey(b, c.key[i].col.Type, d, c.key[i].desc); err != nil {
			return b, err
		}
	}
	return b, nil
}

// AppendVecPrefix is AppendPrefix of row i of vectors, one for each of the first columns, of the columns' types.
func (c *Index) AppendVecPrefix(b []byte, vals []*types.Vec, i int) ([]byte, error) {
	b = append(b, c.prefix...)
	var err error
	for k, v := range vals {
		from := len(b)
		if b, err = AppendVecKey(b, c.key[k].col.Type, v, i); err != nil {
			return b, err
		}
		if c.key[k].desc {
			invert(b[from:])
		}
	}
	return b, nil
}

// AppendVecKey is EncodeKey of row i of a vector of type t, in ascending order. Common types need no Datum.
func AppendVecKey(b []byte, t *types.Type, v *types.Vec, i int) ([]byte, error) {
	switch {
	case v.IsNull(i):
		return append(b, tagNull), nil
	case v.Form == types.Words && v.Type.Family != types.FloatFamily:
		return appendInt(b, v.Words[i]), nil
	case v.Form == types.Text && v.Type.Family == types.StringFamily:
		return appendText(append(b, tagText), v.Text[i]), nil
	}
	return appendElement(b, t, v.Get(i))
}

// Unique reports that a key whose first n columns are stated, none of them NULL, names one row at most.
func (c *Index) Unique(n int) bool {
	return n >= c.indexed && (c.primary || c.Desc.Unique) || n >= len(c.key)
}

// Bound is an end of a range of an index: the values of its first columns, left out or not.
type Bound struct {
	Values []types.Datum
	Out    bool
}

// Range is the keys between two bounds. ok is false if nothing can be there.
func (c *Index) Range(start, end Bound) (s keys.Span, ok bool, err error) {
	from, err := c.AppendPrefix(nil, start.Values)
	if err != nil {
		return s, false, err
	}
	to, err := c.AppendPrefix(nil, end.Values)
	if err != nil {
		return s, false, err
	}
	s.Key, s.EndKey = from, to
	if start.Out && len(start.Values) > 0 {
		s.Key = s.Key.PrefixEnd()
	}
	if !end.Out || len(end.Values) == 0 {
		s.EndKey = s.EndKey.PrefixEnd()
	}
	return s, s.Key.Less(s.EndKey), nil
}
