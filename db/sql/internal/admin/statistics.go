package admin

import (
	"bytes"
	"fmt"
	"hash/fnv"
	"math/rand/v2"
	"slices"
	"strings"

	"simulacrum/db/hlc"
	"simulacrum/db/sql/catalog"
	"simulacrum/db/sql/internal/settings"
	"simulacrum/db/sql/internal/stats"
	"simulacrum/db/sql/row"
	"simulacrum/db/sql/sqlstate"
	"simulacrum/db/sql/tree"
	"simulacrum/db/sql/types"
)

// sample is a reservoir sample of a table's rows. Values are stored in their key encoding.
type sample struct {
	rows      int64
	reservoir [][][]byte
	sketches  []stats.Sketch // by column, over all rows
	bytes     []int64        // by column, over all rows
	limit     int            // capacity of the reservoir
	buckets   int            // per histogram; 0 disables histograms
	buf       []byte
}

// namedColumns returns the columns that CREATE STATISTICS ... ON lists.
func namedColumns(tab *catalog.Table, names []string, eligible []*catalog.Column) (cols []*catalog.Column, quoted []string, err error) {
	for _, n := range names {
		if tab.ColumnNamed(n) == nil {
			return nil, nil, sqlstate.New(sqlstate.UndefinedColumn, "column %q does not exist", n)
		}
		i := slices.IndexFunc(eligible, func(c *catalog.Column) bool { return c.Name == n })
		if i < 0 {
			return nil, nil, sqlstate.New(sqlstate.FeatureNotSupported, "unable to create statistics on column %q: its type has no order", n)
		}
		cols, quoted = append(cols, eligible[i]), append(quoted, tree.Quote(n))
	}
	return cols, quoted, nil
}

// defaultColumns returns the columns that get statistics by default, leading index columns first.
func defaultColumns(tab *catalog.Table) (cols []*catalog.Column, quoted []string) {
	add := func(col *catalog.Column) {
		if col.State == catalog.Public && !col.Virtual && row.Keyable(col.Type) && !slices.Contains(cols, col) {
			cols, quoted = append(cols, col), append(quoted, tree.Quote(col.Name))
		}
	}
	for i := range tab.Indexes {
		if x := &tab.Indexes[i]; x.State == catalog.Public {
			add(tab.Column(x.Columns[0].Column))
		}
	}
	for i := range tab.Columns {
		add(&tab.Columns[i])
	}
	return cols, quoted
}

func covers(all []catalog.ColumnStatistics, cols []catalog.ColumnID) bool {
	return slices.ContainsFunc(all, func(s catalog.ColumnStatistics) bool { return slices.Equal(s.Columns, cols) })
}

// keptAutomatic is how many older automatic statistics are retained for a column.
const keptAutomatic = 4

// supersede copies into st what remains valid of old, which may be nil: the statistics of other
// columns and the most recent automatic ones.
func supersede(st, old *catalog.Statistics) {
	if old == nil {
		return
	}
	earlier := slices.Clone(old.Earlier)
	var others []catalog.ColumnStatistics
	for _, o := range old.Columns {
		if !covers(st.Columns, o.Columns) {
			others = append(others, o)
		} else if o.Name == automatic {
			o.Buckets = nil
			earlier = append(earlier, o)
		}
	}
	st.Columns = append(others, st.Columns...)
	for i, o := range earlier {
		newer := 0
		for _, n := range earlier[i+1:] {
			if slices.Equal(n.Columns, o.Columns) {
				newer++
			}
		}
		if newer < keptAutomatic {
			st.Earlier = append(st.Earlier, o)
		}
	}
}

// CreateStatistics runs CREATE STATISTICS or ANALYZE. Without a table it analyzes every table of the
// current database that the user can read. If asOf is not zero, rows are read at that time.
func (c *Context) CreateStatistics(s *tree.CreateStats, asOf hlc.Timestamp) error {
	if s.Table.Table != "" || s.Table.ID != 0 {
		tab, err := c.Catalog.Table(s.Table)
		if err != nil {
			return err
		}
		for _, t := range c.Catalog.Hierarchy().Tree(tab) {
			if err == nil && (t == tab || c.Catalog.Check(t, catalog.Select) == nil) {
				err = c.analyze(t, s, asOf)
			}
		}
		return err
	}
	db, err := c.database("")
	if err != nil {
		return err
	}
	for _, tab := range c.Catalog.Tables(db.ID) {
		if tab.Kind != catalog.TableKind || tab.Temporary || c.Catalog.Check(tab, catalog.Select) != nil {
			continue
		}
		if err := c.analyze(tab, s, asOf); err != nil {
			return err
		}
	}
	return nil
}

// analyze counts the rows of a table and covers its columns from a random sample.
func (c *Context) analyze(tab *catalog.Table, s *tree.CreateStats, asOf hlc.Timestamp) (err error) {
	cat := c.Catalog
	if tab.Kind != catalog.TableKind {
		return sqlstate.New(sqlstate.WrongObjectType, "cannot create statistics on %q: it is not a table", tab.Name)
	}
	if err := cat.Check(tab, catalog.Select); err != nil {
		return err
	}
	cols, names := defaultColumns(tab)
	if len(s.Columns) > 0 {
		if cols, names, err = namedColumns(tab, s.Columns, cols); err != nil {
			return err
		}
	}
	all := sample{
		limit: int(c.Env.Knob(knobSampleRows)), sketches: make([]stats.Sketch, len(cols)), bytes: make([]int64, len(cols)),
	}
	if settings.ClusterEnabled(cat, "sql.stats.histogram_collection.enabled") {
		all.buckets = int(c.Env.Knob(knobBuckets))
	}
	query := fmt.Sprintf("SELECT %s FROM [%d AS t]", strings.Join(names, ", "), tab.ID)
	add := func(b *types.Batch) error { return all.add(c.Rand, b, cols) }
	if asOf == (hlc.Timestamp{}) {
		err = c.Exec.Run(query, add)
	} else {
		err = c.Exec.QueryAsOf(query, asOf, add)
	}
	if err != nil {
		return err
	}
	st := &catalog.Statistics{Rows: all.rows, At: c.TxnStart}
	if len(s.Columns) < 2 {
		for i, col := range cols {
			st.Columns = append(st.Columns, all.describe(i, col))
		}
	}
	if len(s.Columns) > 1 {
		var together []catalog.IndexColumn
		for _, col := range cols {
			together = append(together, catalog.IndexColumn{Column: col.ID})
		}
		if m, ok := all.multiColumn(cols, together); ok {
			st.Columns = append(st.Columns, m)
		}
	}
	for i := range tab.Indexes { // multi-column statistics for index prefixes
		x := &tab.Indexes[i]
		for n := 2; n <= len(x.Columns) && len(s.Columns) == 0 && settings.ClusterEnabled(cat, "sql.stats.multi_column_collection.enabled"); n++ {
			if m, ok := all.multiColumn(cols, x.Columns[:n]); ok && !covers(st.Columns, m.Columns) {
				st.Columns = append(st.Columns, m)
			}
		}
	}
	for i := range st.Columns {
		st.Columns[i].Name, st.Columns[i].At, st.Columns[i].Rows = s.Name, st.At, st.Rows
	}
	supersede(st, cat.Statistics(tab))
	e := cat.Edit(c.Task, c.Exec)
	if err := e.SetStatistics(tab, st); err != nil {
		return err
	}
	return e.Submit()
}

// add counts the rows of a batch and offers them to the sample.
func (s *sample) add(rng *rand.Rand, b *types.Batch, cols []*catalog.Column) error {
	for i := range b.N {
		s.rows++
		at := len(s.reservoir)
		if at < s.limit {
			s.reservoir = append(s.reservoir, make([][]byte, len(cols)))
		} else if at = int(rng.Int64N(s.rows)); at >= s.limit {
			at = -1
		}
		for j, v := range b.Cols {
			k, err := row.AppendVecKey(s.buf[:0], cols[j].Type, v, i)
			if err != nil {
				return err
			}
			s.bytes[j] += int64(len(k))
			if row.Invertible(cols[j].Type) && !v.IsNull(i) { // documents are large and their order is useless, so keep a hash
				h := fnv.New64a()
				h.Write(k)
				k = h.Sum(k[:0])
			}
			s.buf = k
			s.sketches[j].Add(k)
			if at >= 0 {
				s.reservoir[at][j] = bytes.Clone(k)
			}
		}
	}
	return nil
}

// scaled extrapolates a number of sampled rows to the table.
func (s *sample) scaled(n int) int64 { return int64(n) * s.rows / int64(max(len(s.reservoir), 1)) }

// distinct estimates the distinct values of the table. The sample has the given number of values,
// of which once occur a single time; only those are extrapolated.
func (s *sample) distinct(values, once int) int64 {
	n := len(s.reservoir)
	if int64(n) == s.rows || n == 0 {
		return int64(values)
	}
	return min(int64(values-once)+int64(float64(once)*float64(s.rows)/float64(n)), s.rows)
}

func (s *sample) describe(col int, of *catalog.Column) catalog.ColumnStatistics {
	out := catalog.ColumnStatistics{Columns: []catalog.ColumnID{of.ID}}
	var values [][]byte
	null, _ := row.EncodeKey(nil, nil, nil, false)
	nulls := 0
	for _, r := range s.reservoir {
		out.AvgSize += int64(len(r[col]))
		if bytes.Equal(r[col], null) {
			nulls++
		} else {
			values = append(values, r[col])
		}
	}
	out.Nulls = s.scaled(nulls)
	out.AvgSize /= int64(max(len(s.reservoir), 1))
	slices.SortFunc(values, bytes.Compare)
	count, _ := countDistinct(values)
	if out.Distinct = int64(count); int64(len(s.reservoir)) < s.rows {
		out.Distinct = min(max(s.sketches[col].Count(), out.Distinct), s.rows)
	} else if nulls > 0 {
		out.Distinct++
	}
	if row.Invertible(of.Type) { // the sample has hashes
		out.AvgSize = s.bytes[col] / max(s.rows, 1)
		return out
	}
	if s.buckets == 0 {
		return out
	}
	depth := max((len(values)+s.buckets-1)/s.buckets, 1)
	for from := 0; from < len(values); {
		to := min(from+depth, len(values))
		upper := values[to-1]
		first := to - 1
		for first > from && bytes.Equal(values[first-1], upper) {
			first--
		}
		for to < len(values) && bytes.Equal(values[to], upper) {
			to++
		}
		less, _ := countDistinct(values[from:first])
		out.Buckets = append(out.Buckets, catalog.Bucket{Upper: upper, Equal: s.scaled(to - first), Less: s.scaled(first - from), DistinctLess: int64(less)})
		from = to
	}
	return out
}

// countDistinct returns the number of distinct values in a sorted list, and how many occur once.
func countDistinct(values [][]byte) (distinct, once int) {
	for i := 0; i < len(values); {
		j := i + 1
		for j < len(values) && bytes.Equal(values[i], values[j]) {
			j++
		}
		distinct++
		if j == i+1 {
			once++
		}
		i = j
	}
	return distinct, once
}

// multiColumn returns the distinct count of a combination of columns.
func (s *sample) multiColumn(cols []*catalog.Column, of []catalog.IndexColumn) (out catalog.ColumnStatistics, ok bool) {
	var at []int
	for _, c := range of {
		i := slices.IndexFunc(cols, func(o *catalog.Column) bool { return o.ID == c.Column })
		if i < 0 {
			return out, false
		}
		at, out.Columns = append(at, i), append(out.Columns, c.Column)
	}
	values := make([][]byte, len(s.reservoir))
	for i, r := range s.reservoir {
		for _, a := range at {
			values[i] = append(values[i], r[a]...)
		}
	}
	slices.SortFunc(values, bytes.Compare)
	out.Distinct = s.distinct(countDistinct(values))
	return out, true
}
