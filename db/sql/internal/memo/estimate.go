package memo

import (
	"math"

	"simulacrum/db/sql/catalog"
	"simulacrum/db/sql/internal/scalar"
	"simulacrum/db/sql/internal/stats"
	"simulacrum/db/sql/plan"
	"simulacrum/db/sql/types"
)

// What is assumed where no statistics say more.
const (
	defaultRows     = 1000
	defaultDistinct = 100
	rangePart       = 1.0 / 3
	unknownPart     = 1.0 / 3
)

// tableStats are the statistics of a table, prepared.
type tableStats struct {
	rows float64
	cols map[catalog.ColumnID]*ColStats
	sets []catalog.ColumnStatistics // of several columns
}

// ColStats describe the values of a column.
type ColStats struct {
	Distinct float64
	Nulls    float64 // part of the rows, from 0 to 1
	Hist     *stats.Histogram
	Size     float64 // bytes
}

func (m *Memo) table(t *catalog.Table) *tableStats {
	if s, ok := m.tables[t.ID]; ok {
		return s
	}
	s := &tableStats{rows: defaultRows, cols: map[catalog.ColumnID]*ColStats{}}
	m.tables[t.ID] = s
	var known *catalog.Statistics
	if m.Stats != nil {
		known = m.Stats(t)
	}
	if known == nil {
		return s
	}
	s.rows = max(float64(known.Rows), 1)
	for i := range known.Columns {
		c := &known.Columns[i]
		if len(c.Columns) != 1 {
			s.sets = append(s.sets, *c)
			continue
		}
		s.cols[c.Columns[0]] = &ColStats{
			Distinct: max(float64(c.Distinct), 1), Nulls: min(float64(c.Nulls)/s.rows, 1), Size: float64(c.AvgSize), Hist: histogram(t, c),
		}
	}
	return s
}

func histogram(t *catalog.Table, c *catalog.ColumnStatistics) *stats.Histogram {
	col := t.Column(c.Columns[0])
	if col == nil {
		return nil
	}
	return stats.NewHistogram(col.Type, c.Buckets)
}

// TableRows is the estimated number of rows of a table.
func (m *Memo) TableRows(t *catalog.Table) float64 { return m.table(t).rows }

// ColStats returns what is known of a column of the statement, at its source: filters are not counted in.
func (m *Memo) ColStats(c scalar.Col) ColStats {
	meta := &m.cols[c]
	if meta.Table == nil {
		return ColStats{Distinct: defaultDistinct, Size: 8}
	}
	t := m.table(meta.Table)
	if s := t.cols[meta.Column]; s != nil {
		return *s
	}
	s := ColStats{Distinct: max(t.rows/10, 1), Size: 8}
	if meta.Type != nil && (meta.Type.Family == types.BoolFamily) {
		s.Distinct = 2
	}
	for i := range meta.Table.Indexes {
		ix := &meta.Table.Indexes[i]
		if (ix.Unique || i == 0) && len(ix.Columns) == 1 && ix.Columns[0].Column == meta.Column {
			s.Distinct = t.rows
		}
	}
	return s
}

// Selectivity estimates which part of the rows fulfils conditions. Conditions on one column count together, and one more of them
// never lets more rows through: two single values of a BOOL are all of them, while a range is taken for a part.
func (m *Memo) Selectivity(on Conds) float64 {
	part := 1.0
	type known struct {
		col  scalar.Col
		r    Ranges
		part float64
	}
	var cols []known
next:
	for i := range on {
		c := &on[i]
		if c.Cols.Len() == 1 {
			col := c.Cols.List()[0]
			if r, _, ok := RangesOf(c.X, col); ok {
				for j := range cols {
					if cols[j].col == col {
						if cols[j].r.Narrows(r) {
							cols[j].r = cols[j].r.Intersect(r)
							cols[j].part = min(cols[j].part, m.RangesPart(col, cols[j].r))
						}
						continue next
					}
				}
				cols = append(cols, known{col, r, m.RangesPart(col, r)})
				continue
			}
		}
		part *= max(m.condPart(c), m.leastPart(c))
	}
	for _, k := range cols {
		part *= k.part
	}
	return part
}

// leastPart returns a lower bound for a guessed selectivity: the share of the most common value of
// any column of the condition. Next to col = constant, normalization may reduce the condition to
// true. Without the bound, adding that equality could raise the estimate.
func (m *Memo) leastPart(c *Cond) float64 {
	if e, ok := c.X.(*scalar.Compare); ok && e.Op == scalar.EQ && AsVar(e.Left) != 0 && (c.Cols.Len() == 1 || AsVar(e.Right) != 0) {
		return 0 // distinct counts estimate an equality with a parameter or a column
	}
	part := 0.0
	for _, col := range c.Cols.List() {
		if s := m.ColStats(col); s.Hist != nil {
			part = max(part, s.Hist.MostCommon())
		} else {
			part = max(part, (1-s.Nulls)/max(s.Distinct, 1))
		}
	}
	return part
}

// RangesPart estimates which part of a column's values lies in ranges.
func (m *Memo) RangesPart(c scalar.Col, r Ranges) float64 {
	s := m.ColStats(c)
	if len(r) == 0 {
		return 0
	}
	part, points := 0.0, true
	for _, x := range r {
		part += s.part(x)
		_, single := x.Single()
		points = points && single
	}
	if points {
		return min(part, 1)
	}
	// Nothing is said by several ranges that does not hold for the one around them, less the values between them.
	whole := s.part(Range{Lo: r[0].Lo, Hi: r[len(r)-1].Hi})
	if s.Hist == nil {
		d := max(s.Distinct, 1)
		whole *= max(1-float64(len(r)-1)/d, 1/d)
		if r[len(r)-1].Hi.Open && (r[0].Lo.Open || r[0].Lo.Value == nil) {
			return whole
		}
	}
	return min(part, whole, 1)
}

func (s *ColStats) part(r Range) float64 {
	v, single := r.Single()
	if single && v == nil {
		return max(s.Nulls, 0.001)
	}
	if s.Hist != nil {
		if single {
			return s.Hist.Equal(v)
		}
		lo, hi := r.Lo, r.Hi
		if lo.Value == nil {
			lo.Open = true
		}
		return s.Hist.Between(stats.End(lo), stats.End(hi))
	}
	values, one := 1-s.Nulls, 1/max(s.Distinct, 1) // a range has at least one value
	switch {
	case single:
		return values * one
	case (r.Lo.Open || r.Lo.Value == nil) && r.Hi.Open:
		return values
	case r.Lo.Open || r.Lo.Value == nil || r.Hi.Open:
		return values * max(rangePart, one)
	}
	return values * max(rangePart*rangePart, one)
}

func (m *Memo) condPart(c *Cond) float64 {
	switch e := c.X.(type) {
	case *scalar.Const:
		if e.Value == types.Datum(types.Bool(true)) {
			return 1
		}
		return 0
	case *scalar.Compare:
		return m.comparePart(e)
	case *scalar.Or:
		none := 1.0
		for _, a := range e.Args {
			none *= 1 - m.Selectivity(CondsOf(a))
		}
		return 1 - none
	case *scalar.And:
		return m.Selectivity(CondsOf(e))
	case *scalar.Not:
		return max(1-m.Selectivity(CondsOf(e.X)), 0.01)
	case *scalar.In:
		if col := AsVar(e.X); col != 0 {
			return min(float64(len(e.List))/m.ColStats(col).Distinct, 1)
		}
	}
	return unknownPart
}

func (m *Memo) comparePart(e *scalar.Compare) float64 {
	l, r := AsVar(e.Left), AsVar(e.Right)
	switch e.Op {
	case scalar.EQ, scalar.IsNotDistinctFrom:
		d := 1.0
		if l != 0 {
			d = m.ColStats(l).Distinct
		}
		if r != 0 {
			d = max(d, m.ColStats(r).Distinct)
		}
		if d <= 1 && l == 0 && r == 0 {
			return 0.1
		}
		return 1 / max(d, 1)
	case scalar.NE, scalar.IsDistinctFrom:
		return 0.9
	}
	return rangePart
}

func (m *Memo) filterRows(in Rel, on Conds) float64 {
	return in.Props().Rows * m.Selectivity(on)
}

func (m *Memo) joinRows(e *Join) float64 {
	l, r := e.Left.Props(), e.Right.Props()
	part := m.JoinPart(e.On, l, r)
	switch e.Kind {
	case plan.Semi:
		return l.Rows * min(part*r.Rows, 1)
	case plan.Anti:
		return l.Rows * max(1-float64(part*r.Rows), 0.1)
	case plan.Left:
		return max(l.Rows*r.Rows*part, l.Rows)
	case plan.Full:
		return max(l.Rows*r.Rows*part, l.Rows+r.Rows)
	}
	return l.Rows * r.Rows * part
}

// JoinPart estimates which part of all pairs of rows a join keeps. A column cannot have more distinct values than its side has rows.
func (m *Memo) JoinPart(on Conds, l, r *Props) float64 {
	part := 1.0
	var others Conds
	for i := range on {
		a, b := on[i].EqualCols()
		if a == 0 {
			others = append(others, on[i])
			continue
		}
		if r.Out.Has(a) {
			a, b = b, a
		}
		part /= max(m.distinctValues(a, l), m.distinctValues(b, r), 1)
	}
	return part * m.Selectivity(others)
}

// distinctValues estimates the number of distinct values of a column in a join's input. A key has
// one for each row, even if stale statistics say otherwise.
func (m *Memo) distinctValues(c scalar.Col, in *Props) float64 {
	if in.IsKey(SetOf(c)) {
		return in.Rows
	}
	return min(m.ColStats(c).Distinct, in.Rows)
}

// distinctRows estimates how many different values the columns have.
func (m *Memo) distinctRows(in Rel, cols ColSet) float64 {
	p := in.Props()
	if cols.Empty() {
		return min(p.Rows, 1)
	}
	if p.IsKey(cols) {
		return p.Rows
	}
	n := 1.0
	for _, c := range cols.List() {
		if !p.Const.Has(c) {
			n *= m.ColStats(c).Distinct
		}
		if n > p.Rows {
			break
		}
	}
	if k := m.setDistinct(cols); k > 0 {
		n = min(n, k)
	}
	return max(min(n, p.Rows*0.9), math.Min(p.Rows, 1))
}

// setDistinct looks for statistics of exactly these columns together.
func (m *Memo) setDistinct(cols ColSet) float64 {
	list := cols.List()
	t := m.cols[list[0]].Table
	if len(list) < 2 || t == nil {
		return 0
	}
	for _, s := range m.table(t).sets {
		if len(s.Columns) != len(list) {
			continue
		}
		n := 0
		for _, c := range list {
			for _, id := range s.Columns {
				if m.cols[c].Table == t && m.cols[c].Column == id {
					n++
				}
			}
		}
		if n == len(list) {
			return float64(s.Distinct)
		}
	}
	return 0
}
