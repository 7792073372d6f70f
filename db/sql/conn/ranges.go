package conn

import (
	"bytes"
	"slices"
	"strings"
	"time"

	"simulacrum/db/hlc"
	"simulacrum/db/keys"
	"simulacrum/db/kv"
	"simulacrum/db/sql/catalog"
	"simulacrum/db/sql/row"
	"simulacrum/db/sql/schema"
	"simulacrum/db/sql/sqlstate"
	"simulacrum/db/sql/tree"
	"simulacrum/db/sql/types"
	"simulacrum/sim/env"
)

// Topology is what a node knows of where ranges and nodes are.
type Topology interface {
	// Holder is the node that holds the lease of a key's range; 0 if it is not known.
	Holder(k keys.Key) kv.NodeID
	// Trip is the time of a round trip to the replica that answers for a key; false if it is not known.
	Trip(k keys.Key) (time.Duration, bool)
	// Spread tells which nodes answer reads of a span, as of a timestamp; an empty one is the present.
	Spread(t env.Task, s keys.Span, at hlc.Timestamp) ([]kv.Place, error)
	// Distance is the time of a round trip to a node.
	Distance(n kv.NodeID) time.Duration
	// Locality is that of a node, such as "region=us-east,zone=a"; "" if it is not known.
	Locality(n kv.NodeID) string
	Places
}

// localTrip is what a request costs that this node's own store answers, in nanoseconds.
const localTrip = 20_000

// tripTo is the time, in nanoseconds, of a round trip to the replica that answers for a table: see search.Config.
func (c *Conn) tripTo(t *catalog.Table) float64 {
	if where := c.s.cfg.Topology; where != nil && len(t.Indexes) > 0 {
		if d, ok := where.Trip(keys.IndexPrefix(uint64(t.ID), uint64(t.Indexes[0].ID))); ok {
			return max(float64(d), localTrip)
		}
	}
	return unknownTrip
}

// unknownTrip is assumed where no distance was measured.
const unknownTrip = 500_000

// listed is a span whose ranges are listed, with what it is called.
type listed struct {
	table *catalog.Table
	index *catalog.Index // nil: the whole table
	keys.Span
}

// showRanges runs SHOW RANGES: each range of a table, an index or a database, with the nodes that have replicas.
func (c *Conn) showRanges(t env.Task, s *tree.Show) error {
	if err := c.begin(t, false); err != nil {
		return err
	}
	cat, err := c.catalog(t)
	if err != nil {
		return err
	}
	parts, err := rangedParts(cat, s)
	if err != nil {
		return err
	}
	names := []string{"start_key", "end_key", "range_id", "range_size_mb", "lease_holder", "lease_holder_locality", "replicas", "replica_localities"}
	cols := []*types.Type{types.StringType, types.StringType, types.IntType, types.FloatType, types.IntType, types.StringType, types.ArrayOf(types.IntType), types.ArrayOf(types.StringType)}
	if s.On == "DATABASE" {
		names, cols = append([]string{"table_name"}, names...), append([]*types.Type{types.StringType}, cols...)
	}
	var rows [][]types.Datum
	for i := range parts {
		p := &parts[i]
		span := p.Span
		if s.Row != nil {
			if span.Key, err = c.rowKey(t, p, s.Row); err != nil {
				return err
			}
			span.EndKey = span.Key.Next()
		}
		for at := span.Key; at.Less(span.EndKey); {
			r, err := c.s.rangeAt(t, at)
			if err != nil {
				return err
			}
			line := c.rangeRow(p, r, at)
			if s.On == "DATABASE" {
				line = append([]types.Datum{types.String(p.table.Name)}, line...)
			}
			rows = append(rows, line)
			at = r.Desc.EndKey
		}
	}
	return c.table(names, cols, rows, "SHOW")
}

// rowKey is the key for SHOW RANGE ... FOR ROW. The values are those of all columns of the table, or else of the first ones of the index.
func (c *Conn) rowKey(t env.Task, p *listed, values []tree.Expr) (keys.Key, error) {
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
	return c.keyOf(t, x, values, "FOR ROW")
}

func rangedParts(cat *schema.Catalog, s *tree.Show) ([]listed, error) {
	if s.On == "DATABASE" {
		var all []listed
		i := slices.IndexFunc(cat.Databases(), func(d *catalog.Database) bool { return d.Name == s.Name })
		if i < 0 {
			return nil, sqlstate.New(sqlstate.InvalidCatalogName, "database %q does not exist", s.Name)
		}
		for _, tab := range cat.Tables(cat.Databases()[i].ID) {
			if len(tab.Indexes) > 0 {
				k := keys.TablePrefix(uint64(tab.ID))
				all = append(all, listed{table: tab, Span: keys.Span{Key: k, EndKey: k.PrefixEnd()}})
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
	p := listed{table: tab, index: tab.Primary()}
	if index != "" {
		if p.index = tab.IndexNamed(index); p.index == nil {
			return nil, sqlstate.New(sqlstate.UndefinedObject, "index %q does not exist", index)
		}
	}
	k := keys.IndexPrefix(uint64(tab.ID), uint64(p.index.ID))
	p.Span = keys.Span{Key: k, EndKey: k.PrefixEnd()}
	return []listed{p}, nil
}

func (c *Conn) rangeRow(p *listed, r *kv.RangeStatsResponse, at keys.Key) []types.Datum {
	holder, where := kv.NodeID(0), c.s.cfg.Topology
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
	return []types.Datum{p.border(r.Desc.StartKey), p.border(r.Desc.EndKey), types.Int(r.Desc.RangeID), types.Float(float64(r.Bytes) / 1e6), lease, locality(holder),
		types.NewArray(types.IntType, ids), types.NewArray(types.StringType, places)}
}

// border is a range's border as a path of values, with the index before them if several are listed; NULL outside of what is listed.
func (p *listed) border(k keys.Key) types.Datum {
	if bytes.Compare(k, p.Key) <= 0 || bytes.Compare(k, p.EndKey) >= 0 {
		return nil
	}
	text := strings.TrimPrefix(row.Print(p.table, k), "/"+p.table.Name)
	if p.index != nil {
		text = strings.TrimPrefix(text, "/"+p.index.Name)
	}
	return types.String(text)
}
