package admin

import (
	"bytes"
	"cmp"
	"encoding/json"
	"math"
	"slices"

	"simulacrum/db/sql/catalog"
	"simulacrum/db/sql/row"
	"simulacrum/db/sql/schema"
	"simulacrum/db/sql/sqlstate"
	"simulacrum/db/sql/tree"
	"simulacrum/db/sql/types"
)

// statisticJSON is one item of SHOW STATISTICS USING JSON and of INJECT STATISTICS, with CockroachDB's names.
type statisticJSON struct {
	Name     string       `json:"name,omitempty"`
	Created  string       `json:"created_at"`
	Columns  []string     `json:"columns"`
	Rows     int64        `json:"row_count"`
	Distinct int64        `json:"distinct_count"`
	Nulls    int64        `json:"null_count"`
	Size     int64        `json:"avg_size,omitempty"`
	Type     string       `json:"histo_col_type"`
	Buckets  []bucketJSON `json:"histo_buckets,omitempty"`
}

type bucketJSON struct {
	Equal    int64   `json:"num_eq"`
	Less     int64   `json:"num_range"`
	Distinct float64 `json:"distinct_range"`
	Upper    string  `json:"upper_bound"`
}

// ShowStatisticsJSON runs SHOW STATISTICS USING JSON.
func (c *Context) ShowStatisticsJSON(s *tree.Show) (*Result, error) {
	if s.Table == nil {
		return nil, sqlstate.New(sqlstate.SyntaxError, "SHOW STATISTICS needs a table").WithHint("SHOW STATISTICS FOR TABLE t")
	}
	cat := c.Catalog
	tab, err := cat.Table(*s.Table)
	if err == nil {
		err = schema.AccessOf(cat).CheckReadAll(tab) // histograms contain row values
	}
	if err != nil {
		return nil, err
	}
	all := []statisticJSON{}
	if st := cat.Statistics(tab); st != nil {
		for _, of := range slices.Concat(st.Earlier, st.Columns) {
			if item, ok := toJSON(tab, &of); ok {
				all = append(all, item)
			}
		}
	}
	text, err := json.Marshal(all)
	if err != nil {
		return nil, err
	}
	d, err := types.ParseText(string(text), types.JSONType, nil)
	if err != nil {
		return nil, err
	}
	return &Result{[]string{"statistics"}, []*types.Type{types.JSONType}, [][]types.Datum{{d}}}, nil
}

// toJSON converts stored statistics. ok is false if one of their columns was dropped.
func toJSON(tab *catalog.Table, s *catalog.ColumnStatistics) (out statisticJSON, ok bool) {
	out = statisticJSON{Name: s.Name, Created: types.FormatText(types.TimestampTZ(s.At), types.TimestampTZType, nil), Rows: s.Rows, Distinct: s.Distinct, Nulls: s.Nulls, Size: s.AvgSize}
	for _, id := range s.Columns {
		col := tab.Column(id)
		if col == nil {
			return out, false
		}
		out.Columns = append(out.Columns, col.Name)
	}
	typ := tab.Column(s.Columns[0]).Type
	for _, b := range s.Buckets {
		if d, err := row.DecodeKey(typ, b.Upper); err == nil {
			out.Type = typ.SQL()
			out.Buckets = append(out.Buckets, bucketJSON{b.Equal, b.Less, float64(b.DistinctLess), types.FormatText(d, typ, &types.Format{ExtraFloat: 1})})
		}
	}
	return out, true
}

// InjectStatistics runs INJECT STATISTICS, which replaces all statistics of a table.
func (c *Context) InjectStatistics(tab *catalog.Table, s *tree.InjectStatistics) error {
	values, err := c.Exec.Evaluate([]tree.Expr{s.JSON}, []*types.Type{types.JSONType})
	if err != nil {
		return err
	}
	if values[0] == nil {
		return sqlstate.New(sqlstate.NullValueNotAllowed, "statistics cannot be NULL")
	}
	st, err := ParseStatistics(tab, types.FormatText(values[0], types.JSONType, nil), s.JSON.Position())
	if err != nil {
		return err
	}
	e := c.Catalog.Edit(c.Task, c.Exec)
	if err := e.SetStatistics(tab, st); err != nil {
		return err
	}
	return e.Submit()
}

// ParseStatistics parses the JSON argument of INJECT STATISTICS, which is at the given position.
func ParseStatistics(tab *catalog.Table, text string, position int) (_ *catalog.Statistics, err error) {
	var items []statisticJSON
	if err := json.Unmarshal([]byte(text), &items); err != nil {
		return nil, sqlstate.New(sqlstate.InvalidParameterValue, "the statistics must be an array of objects with integer counts").
			WithHint("SHOW STATISTICS USING JSON FOR TABLE t shows the form.").At(position)
	}
	all := make([]catalog.ColumnStatistics, len(items))
	for i := range items {
		if all[i], err = fromJSON(tab, &items[i]); err != nil {
			return nil, err
		}
	}
	slices.SortStableFunc(all, func(a, b catalog.ColumnStatistics) int { return cmp.Compare(a.At, b.At) })
	st := &catalog.Statistics{}
	for _, of := range all {
		next := &catalog.Statistics{Rows: of.Rows, At: of.At, Columns: []catalog.ColumnStatistics{of}}
		supersede(next, st)
		st = next
	}
	return st, nil
}

func fromJSON(tab *catalog.Table, s *statisticJSON) (catalog.ColumnStatistics, error) {
	out := catalog.ColumnStatistics{Name: s.Name, Rows: s.Rows, Distinct: s.Distinct, Nulls: s.Nulls, AvgSize: s.Size}
	wrong := func(what string) error {
		return sqlstate.New(sqlstate.InvalidParameterValue, "the statistics of columns %q %s", s.Columns, what)
	}
	for _, name := range s.Columns {
		col := tab.ColumnNamed(name)
		if col == nil {
			return out, sqlstate.New(sqlstate.UndefinedColumn, "column %q does not exist", name)
		}
		out.Columns = append(out.Columns, col.ID)
	}
	at, err := types.ParseText(s.Created, types.TimestampTZType, nil)
	switch {
	case len(out.Columns) == 0:
		return out, wrong(`need at least one name in "columns"`)
	case err != nil:
		return out, wrong(`need a timestamp in "created_at"`)
	case min(s.Rows, s.Distinct, s.Nulls, s.Size) < 0:
		return out, wrong("have a negative count")
	case len(s.Buckets) > 0 && len(out.Columns) > 1:
		return out, wrong("cannot have a histogram, which needs a single column")
	}
	out.At = int64(at.(types.TimestampTZ))
	typ := tab.Column(out.Columns[0]).Type
	for i, b := range s.Buckets {
		d, err := types.ParseText(b.Upper, typ, nil)
		if err != nil {
			return out, err
		}
		upper, err := row.EncodeKey(nil, typ, d, false)
		if err != nil {
			return out, err
		}
		if i > 0 && bytes.Compare(out.Buckets[i-1].Upper, upper) >= 0 || min(b.Equal, b.Less) < 0 || b.Distinct < 0 {
			return out, wrong("need a histogram with ascending bounds and no negative count")
		}
		out.Buckets = append(out.Buckets, catalog.Bucket{Upper: upper, Equal: b.Equal, Less: b.Less, DistinctLess: int64(min(math.Ceil(b.Distinct), float64(b.Less)))})
	}
	return out, nil
}
