package conn

import (
	"bytes"
	"fmt"
	"hash/fnv"
	"slices"
	"strconv"
	"strings"

	"simulacrum/db/sql/catalog"
	"simulacrum/db/sql/row"
	"simulacrum/db/sql/schema"
	"simulacrum/db/sql/sqlstate"
	"simulacrum/db/sql/stats"
	"simulacrum/db/sql/tree"
	"simulacrum/db/sql/types"
	"simulacrum/sim/env"
)

// Bounds of what CREATE STATISTICS looks at and keeps.
const (
	sampledRows = 10_000
	buckets     = 200
)

// sample is a random choice of a table's rows, each as the elements of its columns.
type sample struct {
	rows       int64
	kept       [][][]byte
	sketches   []stats.Sketch // of all rows, by column
	bytes      []int64        // likewise
	histograms bool
	buf        []byte
}

// chosen are the columns that CREATE STATISTICS ... ON names.
func chosen(tab *catalog.Table, names []string, able []*catalog.Column) (cols []*catalog.Column, quoted []string, err error) {
	for _, n := range names {
		if tab.ColumnNamed(n) == nil {
			return nil, nil, sqlstate.New(sqlstate.UndefinedColumn, "column %q does not exist", n)
		}
		i := slices.IndexFunc(able, func(c *catalog.Column) bool { return c.Name == n })
		if i < 0 {
			return nil, nil, sqlstate.New(sqlstate.FeatureNotSupported, "unable to create statistics on column %q: its type has no order", n)
		}
		cols, quoted = append(cols, able[i]), append(quoted, tree.Quote(n))
	}
	return cols, quoted, nil
}

// described are the columns that get statistics if a statement names none: those that lead an index, then the others.
func described(tab *catalog.Table) (cols []*catalog.Column, quoted []string) {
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

func describes(all []catalog.ColumnStatistics, cols []catalog.ColumnID) bool {
	return slices.ContainsFunc(all, func(s catalog.ColumnStatistics) bool { return slices.Equal(s.Columns, cols) })
}

// generations is how many automatic statistics of a column are kept beside the newest statistics.
const generations = 4

// supersede adds to new statistics what stays of the old ones, which may be nil: those of other columns, and the last automatic ones.
func supersede(st, old *catalog.Statistics) {
	if old == nil {
		return
	}
	earlier := slices.Clone(old.Earlier)
	var others []catalog.ColumnStatistics
	for _, o := range old.Columns {
		if !describes(st.Columns, o.Columns) {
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
		if newer < generations {
			st.Earlier = append(st.Earlier, o)
		}
	}
}

// clusterOn reports whether a cluster setting is on.
func clusterOn(cat *schema.Catalog, name string) bool {
	s, err := findClusterSetting(name)
	return err == nil && clusterValue(cat, *s) == "true"
}

// sampled reads the rows that statistics are made of: as of now, or at a time of the past, where they delay no writer and the nearest
// replicas may answer.
func (c *Conn) sampled(t env.Task, cat *schema.Catalog, s *tree.CreateStats, query string, fn func(*types.Batch) error) error {
	if s.AsOf == nil {
		return (&internal{c: c, t: t, cat: cat}).Run(query, fn)
	}
	at, err := c.moment(s.AsOf, c.s.cfg.Clock.Now())
	if err != nil {
		return err
	}
	c.s.opened++
	past := newConn(c.s, c.s.opened, Options{User: schema.Root, Database: c.session.Database})
	defer past.Close(t)
	return past.Query(t, query+fmt.Sprintf(" AS OF SYSTEM TIME '%d.%010d'", at.Wall, at.Logical), batches(fn))
}

// batches is a Sink that hands out rows alone.
type batches func(*types.Batch) error

func (batches) Columns([]Column) error      { return nil }
func (f batches) Rows(b *types.Batch) error { return f(b) }
func (batches) Done(string) error           { return nil }
func (batches) Notice(*sqlstate.Error)      {}
func (batches) Parameter(string, string)    {}

// createStatistics counts the rows of a table, and describes the values of its columns by a random sample.
func (c *Conn) createStatistics(t env.Task, s *tree.CreateStats) error {
	if err := c.begin(t, false); err != nil {
		return err
	}
	cat, err := c.forChange(t)
	if err != nil {
		return err
	}
	tab, err := cat.Table(s.Table)
	if err != nil {
		return err
	}
	if tab.Kind != catalog.TableKind {
		return sqlstate.New(sqlstate.WrongObjectType, "cannot create statistics on %q: it is no table", tab.Name)
	}
	if err := cat.Check(tab, catalog.Select); err != nil {
		return err
	}
	cols, names := described(tab)
	if len(s.Columns) > 0 {
		if cols, names, err = chosen(tab, s.Columns, cols); err != nil {
			return err
		}
	}
	all := sample{histograms: clusterOn(cat, "sql.stats.histogram_collection.enabled"), sketches: make([]stats.Sketch, len(cols)), bytes: make([]int64, len(cols))}
	if err := c.sampled(t, cat, s, "SELECT "+strings.Join(names, ", ")+" FROM ["+strconv.FormatUint(uint64(tab.ID), 10)+" AS t]", func(b *types.Batch) error {
		return all.add(c, b, cols)
	}); err != nil {
		return err
	}
	run := &internal{c: c, t: t, cat: cat}
	st := &catalog.Statistics{Rows: all.rows, At: c.txn.start}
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
		if m, ok := all.together(cols, together); ok {
			st.Columns = append(st.Columns, m)
		}
	}
	for i := range tab.Indexes { // of prefixes of indexes together
		x := &tab.Indexes[i]
		for n := 2; n <= len(x.Columns) && len(s.Columns) == 0 && clusterOn(cat, "sql.stats.multi_column_collection.enabled"); n++ {
			if m, ok := all.together(cols, x.Columns[:n]); ok && !describes(st.Columns, m.Columns) {
				st.Columns = append(st.Columns, m)
			}
		}
	}
	for i := range st.Columns {
		st.Columns[i].Name, st.Columns[i].At, st.Columns[i].Rows = s.Name, st.At, st.Rows
	}
	supersede(st, cat.Statistics(tab))
	e := cat.Edit(t, run)
	if err := e.SetStatistics(tab, st); err != nil {
		return err
	}
	if err := e.Finish(); err != nil {
		return err
	}
	tag := "CREATE STATISTICS"
	if s.Analyze {
		tag = "ANALYZE"
	}
	return c.out.add(event{done: true, tag: tag, data: true})
}

func (s *sample) add(c *Conn, b *types.Batch, cols []*catalog.Column) error {
	for i := range b.N {
		s.rows++
		at := len(s.kept)
		if at < sampledRows {
			s.kept = append(s.kept, make([][]byte, len(cols)))
		} else if at = int(c.s.rand.Int64N(s.rows)); at >= sampledRows {
			at = -1
		}
		for j, v := range b.Cols {
			k, err := row.EncodeKey(s.buf[:0], cols[j].Type, v.Get(i), false)
			if err != nil {
				return err
			}
			s.bytes[j] += int64(len(k))
			if row.Invertible(cols[j].Type) && !v.IsNull(i) { // documents are too long to keep, and their order tells nothing
				h := fnv.New64a()
				h.Write(k)
				k = h.Sum(k[:0])
			}
			s.buf = k
			s.sketches[j].Add(k)
			if at >= 0 {
				s.kept[at][j] = bytes.Clone(k)
			}
		}
	}
	return nil
}

// scaled is what n of the sample's rows stand for.
func (s *sample) scaled(n int) int64 { return int64(n) * s.rows / int64(max(len(s.kept), 1)) }

// distinct estimates the number of values of the table from that of the sample, of which once appeared once: if most did, there
// are as many more as there are more rows.
func (s *sample) distinct(values, once int) int64 {
	n := len(s.kept)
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
	for _, r := range s.kept {
		out.AvgSize += int64(len(r[col]))
		if bytes.Equal(r[col], null) {
			nulls++
		} else {
			values = append(values, r[col])
		}
	}
	out.Nulls = s.scaled(nulls)
	out.AvgSize /= int64(max(len(s.kept), 1))
	slices.SortFunc(values, bytes.Compare)
	count, _ := runs(values)
	if out.Distinct = int64(count); int64(len(s.kept)) < s.rows {
		out.Distinct = min(max(s.sketches[col].Count(), out.Distinct), s.rows)
	} else if nulls > 0 {
		out.Distinct++
	}
	if row.Invertible(of.Type) { // the sample has hashes
		out.AvgSize = s.bytes[col] / max(s.rows, 1)
		return out
	}
	if !s.histograms {
		return out
	}
	depth := max((len(values)+buckets-1)/buckets, 1)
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
		less, _ := runs(values[from:first])
		out.Buckets = append(out.Buckets, catalog.Bucket{Upper: upper, Equal: s.scaled(to - first), Less: s.scaled(first - from), DistinctLess: int64(less)})
		from = to
	}
	return out
}

// runs counts the different values of a sorted list, and those that appear once.
func runs(values [][]byte) (distinct, once int) {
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

// together counts the values that several columns have together.
func (s *sample) together(cols []*catalog.Column, of []catalog.IndexColumn) (out catalog.ColumnStatistics, ok bool) {
	var at []int
	for _, c := range of {
		i := slices.IndexFunc(cols, func(o *catalog.Column) bool { return o.ID == c.Column })
		if i < 0 {
			return out, false
		}
		at, out.Columns = append(at, i), append(out.Columns, c.Column)
	}
	values := make([][]byte, len(s.kept))
	for i, r := range s.kept {
		for _, a := range at {
			values[i] = append(values[i], r[a]...)
		}
	}
	slices.SortFunc(values, bytes.Compare)
	out.Distinct = s.distinct(runs(values))
	return out, true
}
