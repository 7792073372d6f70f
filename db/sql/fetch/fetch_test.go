package fetch_test

import (
	"errors"
	"fmt"
	"slices"
	"strings"
	"testing"

	"pgregory.net/rapid"

	"simulacrum/cluster/sqltest"
	"simulacrum/db/keys"
	"simulacrum/db/kv"
	"simulacrum/db/sql/catalog"
	"simulacrum/db/sql/fetch"
	"simulacrum/db/sql/sqlstate"
	"simulacrum/db/sql/types"
	"simulacrum/internal/host/soak"
	"simulacrum/sim/env"
)

func table(id catalog.ID) *catalog.Table {
	return &catalog.Table{
		Header: catalog.Header{ID: id, Name: "t"},
		Columns: []catalog.Column{
			{ID: 1, Name: "a", Type: types.IntType, State: catalog.Public},
			{ID: 2, Name: "b", Type: types.StringType, State: catalog.Public},
			{ID: 3, Name: "c", Type: types.IntType, State: catalog.Public},
		},
		Indexes: []catalog.Index{
			{ID: 1, Name: "primary", Unique: true, Columns: []catalog.IndexColumn{{Column: 1}}, State: catalog.Public},
			{ID: 2, Name: "t_b_idx", Columns: []catalog.IndexColumn{{Column: 2}}, Suffix: []catalog.ColumnID{1}, State: catalog.Public},
			{ID: 3, Name: "t_c_key", Unique: true, Columns: []catalog.IndexColumn{{Column: 3, Desc: true}}, Suffix: []catalog.ColumnID{1}, State: catalog.Public},
		},
	}
}

func show(b *types.Batch, row int) string {
	var s []string
	for _, v := range b.Cols {
		if v.IsNull(row) {
			s = append(s, "NULL")
		} else {
			s = append(s, types.FormatText(v.Get(row), v.Type, nil))
		}
	}
	return strings.Join(s, " ")
}

func scan(t env.Task, tx *kv.TxnHandle, s fetch.Spec, spans []fetch.Span) ([]string, error) {
	ks, err := fetch.Spans(s.Table, s.Index, spans)
	if err != nil {
		return nil, err
	}
	sc, err := fetch.NewScanner(tx, s, ks)
	if err != nil {
		return nil, err
	}
	var out []string
	for {
		b, err := sc.Next(t)
		if err != nil || b == nil {
			return out, err
		}
		for i := range b.N {
			out = append(out, show(b, i))
		}
	}
}

// TestScansFindWhatWasWritten compares random changes, scans and lookups with a plain list of rows.
func TestScansFindWhatWasWritten(t *testing.T) {
	w := sqltest.New(t, 1)
	next := catalog.ID(1000)
	rapid.Check(t, func(rt *rapid.T) {
		next++
		tab := table(next)
		rows := map[int][]types.Datum{} // by a
		var changes []fetch.Change
		for range rapid.IntRange(0, 30).Draw(rt, "changes") {
			a := rapid.IntRange(0, 9).Draw(rt, "a")
			row := []types.Datum{types.Int(a), types.String(rapid.SampledFrom([]string{"", "x", "y", "x\x00"}).Draw(rt, "b")), types.Int(a * 10)}
			if rapid.IntRange(0, 2).Draw(rt, "null") == 0 {
				row[2] = nil
			}
			old := rows[a]
			if old != nil && rapid.Bool().Draw(rt, "delete") {
				row = nil
			}
			changes = append(changes, fetch.Change{Old: old, New: row})
			if rows[a] = row; row == nil {
				delete(rows, a)
			}
		}
		sizes := drawSizes(rt)
		ahead := rapid.Bool().Draw(rt, "ahead")
		limit := int64(rapid.IntRange(0, 4).Draw(rt, "limit"))
		from, to := rapid.IntRange(0, 9).Draw(rt, "from"), rapid.IntRange(0, 9).Draw(rt, "to")
		point := rapid.IntRange(0, 9).Draw(rt, "point")
		reverse := rapid.Bool().Draw(rt, "reverse")
		w.Do(func(task env.Task, e env.Env, db *kv.DB) error {
			return db.Txn(task, func(tx *kv.TxnHandle) error {
				wr, err := fetch.NewWriter(tx, fetch.WriteSpec{Table: tab, Columns: []catalog.ColumnID{1, 2, 3}, Sizes: sizes})
				if err != nil {
					return err
				}
				for i := range changes {
					if err := wr.Write(task, &changes[i]); err != nil {
						return err
					}
				}
				if err := wr.Finish(task, false); err != nil {
					return err
				}
				spec := fetch.Spec{Table: tab, Columns: []catalog.ColumnID{3, 1}, Limit: limit, Reverse: reverse, Sizes: sizes}
				if ahead {
					spec.Ahead = e
				}
				for i := range tab.Indexes {
					spec.Index = &tab.Indexes[i]
					if i == 1 {
						spec.Columns = []catalog.ColumnID{2, 1}
					} else {
						spec.Columns = []catalog.ColumnID{3, 1}
					}
					spans := []fetch.Span{{Start: []types.Datum{types.Int(point)}, End: []types.Datum{types.Int(point)}}, {Start: []types.Datum{types.Int(from)}, End: []types.Datum{types.Int(to)}, EndOut: true}}
					in := func(a int) bool { return a == point || from <= a && a < to }
					if i > 0 {
						spans, in = nil, func(int) bool { return true }
					}
					got, err := scan(task, tx, spec, spans)
					if err != nil {
						return err
					}
					if want := expected(rows, i, in, reverse, limit); !slices.Equal(got, want) {
						rt.Fatalf("index %d %v: got %v, want %v", i, spans, got, want)
					}
				}
				return nil
			})
		})
	})
}

// expected is what a scan of the index finds.
func expected(rows map[int][]types.Datum, index int, in func(a int) bool, reverse bool, limit int64) []string {
	var all [][]types.Datum
	for a := range 10 {
		if r := rows[a]; r != nil && in(a) {
			all = append(all, r)
		}
	}
	slices.SortStableFunc(all, func(x, y []types.Datum) int {
		switch index {
		case 1:
			return types.Compare(x[1], y[1])
		case 2:
			return types.Compare(y[2], x[2])
		}
		return 0
	})
	if reverse {
		slices.Reverse(all)
	}
	if limit > 0 {
		all = all[:min(int(limit), len(all))]
	}
	var out []string
	for _, r := range all {
		first := r[2]
		if index == 1 {
			first = r[1]
		}
		s := "NULL"
		if first != nil {
			s = types.FormatText(first, nil, nil)
		}
		out = append(out, s+" "+types.FormatText(r[0], nil, nil))
	}
	return out
}

// TestLookupsFindEachKeysRows: in the order of the keys, over limits of pages and batches, and nothing for NULL.
func TestLookupsFindEachKeysRows(t *testing.T) {
	soak.Slow(t)
	w := sqltest.New(t, 1)
	tab := table(104)
	w.Do(func(task env.Task, _ env.Env, db *kv.DB) error {
		return db.Txn(task, func(tx *kv.TxnHandle) error {
			wr, err := fetch.NewWriter(tx, fetch.WriteSpec{Table: tab, Columns: []catalog.ColumnID{1, 2, 3}})
			if err != nil {
				return err
			}
			const n = 3000
			for a := range n {
				if err := wr.Write(task, &fetch.Change{New: []types.Datum{types.Int(a), types.String(fmt.Sprint(a % 2)), types.Int(a)}}); err != nil {
					return err
				}
			}
			if err := wr.Finish(task, false); err != nil {
				return err
			}
			l, err := fetch.NewLookup(tx, fetch.Spec{Table: tab, Index: &tab.Indexes[1], Columns: []catalog.ColumnID{1}, Sizes: fetch.Sizes{PageRows: 3, PageSpans: 2, BatchRows: 5}}, 1)
			if err != nil {
				return err
			}
			b := types.NewVec(types.StringType, 0)
			for _, d := range []types.Datum{types.String("1"), nil, types.String("none"), types.String("0"), types.String("1")} {
				b.Append(d)
			}
			l.Start([]*types.Vec{b}, 5, false)
			counts, last := [5]int{}, int32(0)
			for {
				rows, of, err := l.Next(task)
				if err != nil {
					return err
				}
				if rows == nil {
					break
				}
				for i := range rows.N {
					if of[i] < last || rows.Cols[0].Words[i]%2 != int64(map[int32]int{0: 1, 3: 0, 4: 1}[of[i]]) {
						t.Fatalf("row %d for key %d after key %d", rows.Cols[0].Words[i], of[i], last)
					}
					last = of[i]
					counts[of[i]]++
				}
			}
			if counts != [5]int{n / 2, 0, 0, n / 2, n / 2} {
				t.Errorf("found %v", counts)
			}
			return nil
		})
	})
}

// TestDuplicateKeys: the error names the constraint and the key, whichever index finds it, and a statement cannot
// insert a key twice though it does not see its own rows.
func TestDuplicateKeys(t *testing.T) {
	w := sqltest.New(t, 1)
	tab := table(104)
	for _, c := range []struct {
		rows [][]types.Datum
		want string
	}{
		{[][]types.Datum{{types.Int(1), nil, types.Int(7)}, {types.Int(1), nil, types.Int(8)}}, "primary: Key (a)=(1) already exists."},
		{[][]types.Datum{{types.Int(1), nil, types.Int(7)}, {types.Int(2), nil, types.Int(7)}}, "t_c_key: Key (c)=(7) already exists."},
		{[][]types.Datum{{types.Int(1), nil, nil}, {types.Int(2), nil, nil}}, ""},
	} {
		w.Do(func(task env.Task, _ env.Env, db *kv.DB) error {
			tx, err := db.Begin(task, kv.TxnOptions{})
			if err != nil {
				return err
			}
			defer tx.Rollback(task)
			if err := tx.Step(); err != nil {
				return err
			}
			wr, _ := fetch.NewWriter(tx, fetch.WriteSpec{Table: tab, Columns: []catalog.ColumnID{1, 2, 3}})
			for _, r := range c.rows {
				if err := wr.Write(task, &fetch.Change{New: r}); err != nil {
					return err
				}
			}
			got := ""
			var e *sqlstate.Error
			if err := wr.Finish(task, true); errors.As(err, &e) {
				got = e.Constraint + ": " + e.Detail
			} else if err != nil {
				return err
			}
			if got != c.want {
				t.Errorf("%v: got %q, want %q", c.rows, got, c.want)
			}
			return nil
		})
	}
}

// The index entries of one row and the commit are sent in one batch, and commit in one phase.
func TestWritesOfOneRowAreOneBatch(t *testing.T) {
	w := sqltest.New(t, 1)
	tab := table(104)
	w.Do(func(task env.Task, _ env.Env, db *kv.DB) error {
		tx, err := db.Begin(task, kv.TxnOptions{})
		if err != nil {
			return err
		}
		node := w.Cluster.Nodes()[0].Server()
		before := node.Counters().Txns
		wr, _ := fetch.NewWriter(tx, fetch.WriteSpec{Table: tab, Columns: []catalog.ColumnID{1, 2, 3}})
		if err := wr.Write(task, &fetch.Change{New: []types.Datum{types.Int(1), nil, nil}}); err != nil {
			return err
		}
		if tx.Txn().IsLocking() {
			t.Error("a write was sent before the end")
		}
		if err := wr.Finish(task, true); err != nil {
			return err
		}
		if after := node.Counters().Txns; after.Batches-before.Batches != 1 || after.OnePhase-before.OnePhase != 1 {
			t.Errorf("got %d batches and %d one-phase commits, want 1 and 1", after.Batches-before.Batches, after.OnePhase-before.OnePhase)
		}
		rows, err := db.Scan(task, keys.TablePrefix(104), keys.TablePrefix(105), 0)
		if len(rows) != 3 {
			t.Errorf("%d entries of one row in three indexes", len(rows))
		}
		return err
	})
}

// drawSizes draws thresholds that a table of a few rows crosses; 0 is the default.
func drawSizes(t *rapid.T) fetch.Sizes {
	draw := func(name string) int64 { return rapid.Int64Range(0, 3).Draw(t, name) }
	return fetch.Sizes{
		PageRows: draw("page rows"), PageBytes: draw("page bytes"), PageSpans: draw("page spans"),
		WriteRequests: draw("write requests"), WriteBytes: draw("write bytes"), BatchRows: draw("batch rows"),
	}
}
