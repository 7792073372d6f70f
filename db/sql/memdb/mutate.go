package memdb

import (
	"slices"

	"simulacrum/db/sql/catalog"
	"simulacrum/db/sql/plan"
	"simulacrum/db/sql/scalar"
	"simulacrum/db/sql/sqlstate"
	"simulacrum/db/sql/types"
)

// change is what a mutation does to one row.
type change struct {
	t        *catalog.Table
	old, now row
}

// mutate reads the mutation's input and notes what changes; the tables themselves change in apply. It returns what RETURNING asks for.
func (x *runner) mutate(n *plan.Mutate) ([][]types.Datum, error) {
	op, err := x.c.Build(n.Input)
	if err != nil {
		return nil, err
	}
	defer op.Close()
	in := n.Input.Base().Cols
	var out [][]types.Datum
	if n.Keep != 0 {
		x.kept[n.Keep] = []row{}
	}
	for {
		b, err := op.Next()
		if err != nil || b == nil {
			return out, err
		}
		for i := range b.N {
			r := rowOf(b, i)
			at := func(c scalar.Col) types.Datum {
				if c == 0 {
					return nil
				}
				return r[slices.IndexFunc(in, func(x plan.Col) bool { return x.ID == c })]
			}
			res, err := x.write(n, at)
			if err != nil {
				return nil, err
			}
			out = append(out, res)
		}
	}
}

// write notes the change of one row.
func (x *runner) write(n *plan.Mutate, at func(scalar.Col) types.Datum) ([]types.Datum, error) {
	load := func(list []scalar.Col) row {
		r := make(row, len(n.Columns))
		for i, c := range list {
			r[i] = at(c)
		}
		return r
	}
	var old, now row
	switch {
	case n.Op == plan.InsertOp || n.Op == plan.UpsertOp && (n.Canary == 0 || at(n.Canary) == nil):
		now = load(n.Insert)
	case n.Op == plan.DeleteOp:
		old = load(n.Old)
	default:
		old, now = load(n.Old), load(n.New)
	}
	if now != nil {
		if err := x.valid(n, now, at); err != nil {
			return nil, err
		}
	}
	x.changes = append(x.changes, change{n.Table, full(n, old), full(n, now)})
	if n.Keep != 0 {
		k := make(row, 2*len(n.Columns))
		copy(k, old)
		copy(k[len(n.Columns):], now)
		x.kept[n.Keep] = append(x.kept[n.Keep], k)
	}
	res := now
	if res == nil {
		res = old
	}
	var out []types.Datum
	for _, f := range n.Returning {
		out = append(out, res[slices.Index(n.Columns, f.Column)])
	}
	for _, c := range n.Passed {
		out = append(out, at(c))
	}
	return out, nil
}

// full puts values in the order of the table's columns.
func full(n *plan.Mutate, r row) row {
	if r == nil {
		return nil
	}
	out := make(row, len(n.Table.Columns))
	for i, id := range n.Columns {
		out[position(n.Table, id)] = r[i]
	}
	return out
}

// valid checks NOT NULL and CHECK.
func (x *runner) valid(n *plan.Mutate, now row, at func(scalar.Col) types.Datum) error {
	for i, id := range n.Columns {
		c := n.Table.Column(id)
		if now[i] == nil && c.NotNull {
			return n.NullError(c)
		}
	}
	for _, c := range n.Checks {
		if at(c.Col) == types.Datum(types.Bool(false)) {
			return sqlstate.New(sqlstate.CheckViolation, "new row for relation %q violates check constraint %q", n.Table.Name, c.Check.Name)
		}
	}
	return nil
}

// apply changes the tables and checks their unique indexes.
func (x *runner) apply() error {
	changes := x.changes
	x.changes = nil
	var gone, come []change
	for _, c := range changes {
		if c.old != nil {
			gone = append(gone, c)
		}
		if c.now != nil {
			come = append(come, c)
		}
	}
	for i := 0; i < len(gone); {
		t := gone[i].t
		old := map[string]bool{}
		for ; i < len(gone) && gone[i].t == t; i++ {
			k, _ := keyOf(t, t.Primary(), gone[i].old)
			old[k] = true
			x.db.count(t, gone[i].old, -1)
		}
		x.db.rows[t.ID] = slices.DeleteFunc(slices.Clone(x.db.rows[t.ID]), func(r row) bool {
			k, _ := keyOf(t, t.Primary(), r)
			return old[k]
		})
	}
	for _, c := range come {
		x.db.rows[c.t.ID] = append(x.db.rows[c.t.ID], c.now)
		x.db.count(c.t, c.now, 1)
	}
	checked := map[*catalog.Table]bool{}
	for _, c := range come {
		for i := range c.t.Indexes {
			ix := &c.t.Indexes[i]
			if !ix.Unique {
				continue
			}
			twice := false
			if ix.Predicate == "" {
				k, null := keyOf(c.t, ix, c.now)
				twice = !null && x.db.keys[c.t.ID][ix.ID][k] > 1
			} else if !checked[c.t] {
				var err error
				if twice, err = x.partialTwice(c.t, ix); err != nil {
					return err
				}
			}
			if twice {
				return sqlstate.New(sqlstate.UniqueViolation, "duplicate key value violates unique constraint %q", ix.Name)
			}
		}
		checked[c.t] = true
	}
	return nil
}

// keyOf returns a row's key in an index, and whether a NULL is in it.
func keyOf(t *catalog.Table, ix *catalog.Index, r row) (string, bool) {
	var key []byte
	null := false
	for _, c := range ix.Columns {
		d := r[position(t, c.Column)]
		null = null || d == nil
		key = types.AppendKey(key, d)
	}
	return string(key), null
}

// count keeps how many rows have each key of the unique indexes.
func (db *DB) count(t *catalog.Table, r row, by int) {
	all := db.keys[t.ID]
	if all == nil {
		all = map[catalog.IndexID]map[string]int{}
		db.keys[t.ID] = all
	}
	for i := range t.Indexes {
		ix := &t.Indexes[i]
		if !ix.Unique || ix.Predicate != "" {
			continue
		}
		if all[ix.ID] == nil { // the index is new
			all[ix.ID] = map[string]int{}
			for _, o := range db.rows[t.ID] {
				k, _ := keyOf(t, ix, o)
				all[ix.ID][k]++
			}
			if by > 0 {
				continue // r is among the rows
			}
		}
		k, _ := keyOf(t, ix, r)
		all[ix.ID][k] += by
	}
}

func (x *runner) partialTwice(t *catalog.Table, ix *catalog.Index) (bool, error) {
	rows, err := x.entries(t, ix)
	if err != nil {
		return false, err
	}
	seen := map[string]bool{}
	for _, r := range rows {
		k, null := keyOf(t, ix, r)
		if seen[k] && !null {
			return true, nil
		}
		seen[k] = true
	}
	return false, nil
}
