package testcat

import (
	"fmt"
	"strconv"
	"strings"

	"simulacrum/db/sql/catalog"
	"simulacrum/db/sql/row"
	"simulacrum/db/sql/tree"
	"simulacrum/db/sql/types"
)

// ExecStatistics reads statistics: TABLE rows=N, then one line a column: COLUMN distinct=N [nulls=N] [low=N high=N]. With low and high, which are
// integers, the values are spread evenly between them.
func (c *Catalog) ExecStatistics(text string) error {
	var t *catalog.Table
	var s *catalog.Statistics
	for _, line := range strings.Split(strings.TrimSpace(text), "\n") {
		f := strings.Fields(line)
		if len(f) == 0 {
			continue
		}
		args := map[string]int64{}
		for _, a := range f[1:] {
			k, v, _ := strings.Cut(a, "=")
			n, err := strconv.ParseInt(v, 10, 64)
			if err != nil {
				return err
			}
			args[k] = n
		}
		if rows, ok := args["rows"]; ok {
			var err error
			if t, err = c.Table(tree.TableName{Table: f[0]}); err != nil {
				return err
			}
			s = &catalog.Statistics{Rows: rows}
			c.SetStatistics(t, s)
			continue
		}
		if s == nil {
			return fmt.Errorf("%q stands before a table", line)
		}
		col := t.ColumnNamed(f[0])
		if col == nil {
			return fmt.Errorf("table %s has no column %s", t.Name, f[0])
		}
		cs := catalog.ColumnStatistics{Columns: []catalog.ColumnID{col.ID}, Distinct: args["distinct"], Nulls: args["nulls"], AvgSize: 8}
		if high := args["high"]; high > args["low"] {
			if err := even(&cs, col.Type, args["low"], high, s.Rows-cs.Nulls); err != nil {
				return err
			}
		}
		s.Columns = append(s.Columns, cs)
	}
	return nil
}

// even makes a histogram of rows spread evenly over integers.
func even(cs *catalog.ColumnStatistics, t *types.Type, low, high, rows int64) error {
	const buckets = 100
	for i := range int64(buckets + 1) {
		upper, err := row.EncodeKey(nil, t, types.Int(low+(high-low)*i/buckets), false)
		if err != nil {
			return err
		}
		b := catalog.Bucket{Upper: upper, Equal: max(rows/max(cs.Distinct, 1), 1)}
		if i > 0 {
			b.Less = max(rows/buckets-b.Equal, 0)
			b.DistinctLess = max(cs.Distinct/buckets-1, 0)
		}
		cs.Buckets = append(cs.Buckets, b)
	}
	return nil
}
