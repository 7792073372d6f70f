package admin

import (
	"bytes"
	"slices"
	"strings"

	"simulacrum/db/keys"
	"simulacrum/db/kv"
	"simulacrum/db/sql/catalog"
	"simulacrum/db/sql/row"
	"simulacrum/db/sql/schema"
	"simulacrum/db/sql/sqlstate"
	"simulacrum/db/sql/tree"
	"simulacrum/db/sql/types"
)

// listedSpan is a table or index whose ranges SHOW RANGES lists.
type listedSpan struct {
	table *catalog.Table
	index *catalog.Index // nil: the whole table
	keys.Span
	hidden bool // the user may not see the values in its keys
}

// ShowRanges runs SHOW RANGES and SHOW RANGE ... FOR ROW.
func (c *Context) ShowRanges(s *tree.Show) (*Result, error) {
	cat := c.Catalog
	parts, err := listedSpans(cat, s)
	if err != nil {
		return nil, err
	}
	names := []string{"start_key", "end_key", "range_id", "range_size_mb", "lease_holder", "lease_holder_locality", "replicas", "replica_localities"}
	cols := []*types.Type{types.StringType, types.StringType, types.IntType, types.FloatType, types.IntType, types.StringType, types.ArrayOf(types.IntType), types.ArrayOf(types.StringType)}
	if s.On == "DATABASE" {
		names, cols = append([]string{"table_name"}, names...), append([]*types.Type{types.StringType}, cols...)
	}
	var rows [][]types.Datum
	for i := range parts {
		p := &parts[i]
		p.hidden = schema.AccessOf(cat).CheckReadAll(p.table) != nil
		span := p.Span
		if s.Row != nil {
			if span.Key, err = c.rowKey(p, s.Row); err != nil {
				return nil, err
			}
			span.EndKey = span.Key.Next()
		}
		for at := span.Key; at.Less(span.EndKey); {
			r, err := c.rangeAt(at)
			if err != nil {
				return nil, err
			}
			line := c.rangeRow(p, r, at)
			if s.On == "DATABASE" {
				line = append([]types.Datum{types.String(p.table.Name)}, line...)
			}
			rows = append(rows, line)
			at = r.Desc.EndKey
		}
	}
	return &Result{names, cols, rows}, nil
}

// rowKey returns the key for SHOW RANGE ... FOR ROW. The values are either a whole row of the table
// or a prefix of the index columns.
func (c *Context) rowKey(p *listedSpan, values []tree.Expr) (keys.Key, error) {
	x, err := row.IndexOf(p.table, p.index)
	if err != nil {
		return nil, err
	}
	cols := slices.DeleteFunc(slices.Clone(p.table.Columns), func(c catalog.Column) bool { return c.State != catalog.Public || c.Hidden && c.Virtual })
	if len(values) == len(cols) {
		var key []tree.Expr
		for i := range x.KeyColumns() {
			at := slices.IndexFunc(cols, func(c catalog.Column) bool { return c.ID == x.KeyColumn(i).ID })
			if at < 0 {
				return nil, sqlstate.New(sqlstate.FeatureNotSupported, "SHOW RANGE ... FOR ROW does not compute the expressions of index %q", p.index.Name)
			}
			key = append(key, values[at])
		}
		values = key
	}
	return c.keyOf(x, values, "FOR ROW")
}

func listedSpans(cat *schema.Catalog, s *tree.Show) ([]listedSpan, error) {
	if s.On == "DATABASE" {
		var all []listedSpan
		i := slices.IndexFunc(cat.Databases(), func(d *catalog.Database) bool { return d.Name == s.Name })
		if i < 0 {
			return nil, sqlstate.New(sqlstate.InvalidCatalogName, "database %q does not exist", s.Name)
		}
		for _, tab := range cat.Tables(cat.Databases()[i].ID) {
			if len(tab.Indexes) > 0 {
				k := keys.TablePrefix(uint64(tab.ID))
				all = append(all, listedSpan{table: tab, Span: keys.Span{Key: k, EndKey: k.PrefixEnd()}})
			}
		}
		return all, nil
	}
	if s.Table == nil {
		return nil, sqlstate.New(sqlstate.SyntaxError, "SHOW RANGES needs a table, an index or a database").WithHint("SHOW RANGES FROM TABLE t")
	}
	tab, err := cat.Table(*s.Table)
	index := s.Index
	if s.On == "INDEX" && index == "" {
		tab, _, err = cat.Alterable(&tree.AlterTable{Kind: "INDEX", Name: *s.Table})
		index = s.Table.Table
	}
	if err != nil {
		return nil, err
	}
	if len(tab.Indexes) == 0 {
		return nil, sqlstate.New(sqlstate.WrongObjectType, "%q is not a table", tab.Name)
	}
	p := listedSpan{table: tab, index: tab.Primary()}
	if index != "" {
		if p.index = tab.IndexNamed(index); p.index == nil {
			return nil, sqlstate.New(sqlstate.UndefinedObject, "index %q does not exist", index)
		}
	}
	k := keys.IndexPrefix(uint64(tab.ID), uint64(p.index.ID))
	p.Span = keys.Span{Key: k, EndKey: k.PrefixEnd()}
	return []listedSpan{p}, nil
}

func (c *Context) rangeRow(p *listedSpan, r *kv.RangeStatsResponse, at keys.Key) []types.Datum {
	holder, where := kv.NodeID(0), c.Topology
	if where != nil {
		holder = where.Holder(at)
	}
	locality := func(n kv.NodeID) types.Datum {
		if where == nil || n == 0 {
			return nil
		}
		return types.String(where.Locality(n))
	}
	var nodes []kv.NodeID
	for _, d := range r.Desc.Replicas {
		nodes = append(nodes, d.NodeID)
	}
	slices.Sort(nodes)
	var ids, places []types.Datum
	for _, n := range nodes {
		ids, places = append(ids, types.Int(n)), append(places, locality(n))
	}
	lease := types.Datum(nil)
	if holder != 0 {
		lease = types.Int(holder)
	}
	return []types.Datum{p.boundary(r.Desc.StartKey), p.boundary(r.Desc.EndKey), types.Int(r.Desc.RangeID), types.Float(float64(r.Bytes) / 1e6), lease, locality(holder),
		types.NewArray(types.IntType, ids), types.NewArray(types.StringType, places)}
}

// boundary formats a range boundary as a path of values. It returns NULL for a key outside the span.
func (p *listedSpan) boundary(k keys.Key) types.Datum {
	if bytes.Compare(k, p.Key) <= 0 || bytes.Compare(k, p.EndKey) >= 0 {
		return nil
	}
	if p.hidden {
		return types.String("<insufficient privilege>")
	}
	text := strings.TrimPrefix(row.Print(p.table, k), "/"+p.table.Name)
	if p.index != nil {
		text = strings.TrimPrefix(text, "/"+p.index.Name)
	}
	return types.String(text)
}
