package memdb

import (
	"slices"

	"simulacrum/db/sql/catalog"
	"simulacrum/db/sql/parser"
	"simulacrum/db/sql/plan"
	"simulacrum/db/sql/scalar"
	"simulacrum/db/sql/sqlstate"
	"simulacrum/db/sql/tree"
	"simulacrum/db/sql/types"
)

// scan returns the rows that a scan finds, in the order of its index.
func (x *runner) scan(n *plan.Scan) ([]row, error) {
	rows, err := x.entries(n.Table, n.Index)
	if err != nil {
		return nil, err
	}
	ids := keyColumns(n.Index)
	key := func(r row) []types.Datum {
		out := make([]types.Datum, len(ids))
		for i, id := range ids {
			out[i] = r[position(n.Table, id)]
		}
		return out
	}
	compare := func(a, b []types.Datum) int { // as far as the shorter one goes
		for i := range min(len(a), len(b)) {
			if c := types.Compare(a[i], b[i]); c != 0 {
				if i < len(n.Index.Columns) && n.Index.Columns[i].Desc {
					return -c
				}
				return c
			}
		}
		return 0
	}
	rows = slices.Clone(rows)
	slices.SortStableFunc(rows, func(a, b row) int { return compare(key(a), key(b)) })
	if n.Spans != nil {
		spans, err := x.spans(n.Spans)
		if err != nil {
			return nil, err
		}
		rows = slices.DeleteFunc(rows, func(r row) bool {
			k := key(r)
			return !slices.ContainsFunc(spans, func(s span) bool {
				lo, hi := compare(k, s.start), compare(k, s.end)
				return (lo > 0 || lo == 0 && !s.startOut) && (hi < 0 || hi == 0 && !s.endOut)
			})
		})
	}
	if n.Reverse {
		slices.Reverse(rows)
	}
	if n.Limit > 0 && int64(len(rows)) > n.Limit {
		rows = rows[:n.Limit]
	}
	return rows, nil
}

// holds fails if an index lacks a column that is read of it, or one is read twice, as reading a cluster's would.
func holds(t *catalog.Table, ix *catalog.Index, fetch []plan.Fetch) error {
	for i, f := range fetch {
		if slices.ContainsFunc(fetch[:i], func(g plan.Fetch) bool { return g.Column == f.Column }) {
			return sqlstate.New(sqlstate.Internal, "column %q is read twice from index %q", t.Column(f.Column).Name, ix.Name)
		}
		in := slices.Contains(ix.Storing, f.Column) || slices.Contains(ix.Suffix, f.Column) || ix.ID == t.Primary().ID && !t.Column(f.Column).Virtual
		if !in && !slices.ContainsFunc(ix.Columns, func(c catalog.IndexColumn) bool { return c.Column == f.Column }) {
			return sqlstate.New(sqlstate.Internal, "index %q does not hold column %q", ix.Name, t.Column(f.Column).Name)
		}
	}
	return nil
}

// widen computes the virtual columns of existing rows, which a new index may be the first to store.
func (db *DB) widen(name tree.TableName) error {
	t, err := db.Cat.Table(name)
	if err != nil || len(db.rows[t.ID]) == 0 {
		return err
	}
	q := &tree.Select{Body: &tree.SelectCore{From: []tree.TableExpr{&tree.TableRef{Name: tree.TableName{ID: uint64(t.ID)}, Index: "primary"}}}}
	for _, c := range t.Columns {
		x, err := parser.ParseExpr(tree.Quote(c.Name))
		if err != nil {
			return err
		}
		q.Body.(*tree.SelectCore).Items = append(q.Body.(*tree.SelectCore).Items, tree.SelectItem{X: x})
	}
	r, err := db.Run(q, &db.Config)
	if err != nil {
		return err
	}
	rows := make([]row, len(r.Rows))
	for i := range rows {
		rows[i] = r.Rows[i]
	}
	db.rows[t.ID], db.keys = rows, map[catalog.ID]map[catalog.IndexID]map[string]int{}
	return nil
}

// entries are the rows that have an entry in an index: those that fulfil its predicate.
func (x *runner) entries(t *catalog.Table, ix *catalog.Index) ([]row, error) {
	rows := x.db.rows[t.ID]
	if ix.Predicate == "" {
		return rows, nil
	}
	e, err := parser.ParseExpr(ix.Predicate)
	if err != nil {
		return nil, err
	}
	q := &tree.Select{Body: &tree.SelectCore{Items: []tree.SelectItem{{X: e}}, From: []tree.TableExpr{&tree.TableRef{Name: tree.TableName{ID: uint64(t.ID)}, Index: "primary"}}}}
	r, err := x.db.Run(q, &x.db.Config)
	if err != nil {
		return nil, err
	}
	// The primary key's order is that of the result.
	all, err := x.scan(&plan.Scan{Table: t, Index: t.Primary()})
	if err != nil {
		return nil, err
	}
	var out []row
	for i, v := range r.Rows {
		if v[0] == types.Datum(types.Bool(true)) {
			out = append(out, all[i])
		}
	}
	return out, nil
}

type span struct {
	start, end       []types.Datum
	startOut, endOut bool
}

func (x *runner) spans(list []plan.Span) ([]span, error) {
	var out []span
	for _, s := range list {
		a, okA, err := x.bound(s.Start)
		if err != nil {
			return nil, err
		}
		b, okB, err := x.bound(s.End)
		if err != nil {
			return nil, err
		}
		if okA && okB {
			out = append(out, span{a, b, s.StartOut, s.EndOut})
		}
	}
	return out, nil
}

// bound evaluates one end of a span; ok is false if a value turned out NULL, for which no comparison holds.
func (x *runner) bound(list []scalar.Expr) (out []types.Datum, ok bool, err error) {
	for _, e := range list {
		d, err := scalar.Eval(x.c.Eval, e, nil)
		if err != nil {
			return nil, false, err
		}
		if _, isConst := e.(*scalar.Const); d == nil && !isConst {
			return nil, false, nil
		}
		out = append(out, d)
	}
	return out, true, nil
}
