package memdb

import (
	"bytes"
	"slices"

	"simulacrum/db/sql/catalog"
	"simulacrum/db/sql/internal/admin"
	keyrow "simulacrum/db/sql/row"
	"simulacrum/db/sql/tree"
	"simulacrum/db/sql/types"
)

// analyze computes exact statistics for every column of a table, with one bucket per value.
func (db *DB) analyze(s *tree.CreateStats) error {
	t, err := db.Cat.Table(s.Table)
	if err != nil {
		return err
	}
	columns := slices.DeleteFunc(slices.Clone(t.Columns), func(c catalog.Column) bool { return c.Virtual || !keyrow.Keyable(c.Type) })
	rows, err := db.selectRows(t, columns, nil)
	if err != nil {
		return err
	}
	st := &catalog.Statistics{Rows: int64(len(rows))}
	for i, c := range columns {
		column := catalog.ColumnStatistics{Columns: []catalog.ColumnID{c.ID}, AvgSize: 8}
		var keys [][]byte
		for _, r := range rows {
			if r[i] == nil {
				column.Nulls++
				continue
			}
			key, err := keyrow.EncodeKey(nil, c.Type, r[i], false)
			if err != nil {
				return err
			}
			keys = append(keys, key)
		}
		slices.SortFunc(keys, bytes.Compare)
		for j, key := range keys {
			if j == 0 || !bytes.Equal(key, keys[j-1]) {
				column.Buckets = append(column.Buckets, catalog.Bucket{Upper: key})
			}
			column.Buckets[len(column.Buckets)-1].Equal++
		}
		column.Distinct = int64(len(column.Buckets)) + min(column.Nulls, 1)
		st.Columns = append(st.Columns, column)
	}
	db.Cat.SetStatistics(t, st)
	return nil
}

// inject runs INJECT STATISTICS, the only supported form of ALTER TABLE.
func (db *DB) inject(alter *tree.AlterTable) error {
	s, ok := alter.Commands[0].(*tree.InjectStatistics)
	if !ok || len(alter.Commands) > 1 {
		return unsupported("ALTER TABLE")
	}
	t, err := db.Cat.Table(alter.Name)
	if err != nil {
		return err
	}
	r, err := db.evaluate(s.JSON)
	if err != nil {
		return err
	}
	if r.Rows[0][0] == nil {
		return unsupported("NULL as statistics")
	}
	st, err := admin.ParseStatistics(t, types.FormatText(r.Rows[0][0], r.Types[0], nil), s.JSON.Position())
	if err == nil {
		db.Cat.SetStatistics(t, st)
	}
	return err
}
