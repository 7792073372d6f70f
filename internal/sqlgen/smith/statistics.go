package smith

import (
	"encoding/json"
	"slices"
	"strconv"

	"simulacrum/internal/sqlgen/sqlname"
)

// injectedStatistic is an element of the JSON array that INJECT STATISTICS takes.
type injectedStatistic struct {
	Columns  []string         `json:"columns"`
	Created  string           `json:"created_at"`
	Rows     int              `json:"row_count"`
	Distinct int              `json:"distinct_count"`
	Nulls    int              `json:"null_count"`
	Type     string           `json:"histo_col_type,omitempty"`
	Buckets  []injectedBucket `json:"histo_buckets,omitempty"`
}

type injectedBucket struct {
	Equal    int    `json:"num_eq"`
	Less     int    `json:"num_range"`
	Distinct int    `json:"distinct_range"`
	Upper    string `json:"upper_bound"`
}

// Statistics returns a statement that collects the statistics of t or injects false ones. False
// statistics make the optimizer choose the plans of large tables for small ones.
func (g *Generator) Statistics(t *Table) Statement {
	switch {
	case g.options.Postgres || g.chance(10):
		return ddl("ANALYZE " + t.FullName())
	case g.chance(30):
		on := g.maybe(30, " ON "+commas(ColumnNames(sample(g, filter(t.Columns, func(c *Column) bool { return !c.Virtual }), g.between(1, 2)))))
		return ddl("CREATE STATISTICS " + g.Name("st") + on + " FROM " + t.FullName())
	}
	rows := pick(g, []int{0, 1, 10, 1000, 1000, 100_000, 100_000, 1_000_000_000})
	var all []injectedStatistic
	for _, c := range sample(g, t.Columns, g.between(1, len(t.Columns))) {
		s := injectedStatistic{Columns: []string{sqlname.Stored(c.Name)}, Created: "2020-01-01 00:00:00", Rows: rows}
		s.Distinct = min(rows, pick(g, []int{1, 2, 10, rows / 10, rows}))
		if !c.NotNull {
			s.Nulls = pick(g, []int{0, 0, rows / 10, rows / 2, rows})
		}
		if c.Type.isInteger() && g.chance(60) {
			s.Type, s.Buckets = c.Type.SQL(), g.histogram(rows-s.Nulls)
		}
		all = append(all, s)
	}
	text, _ := json.Marshal(all) // strings and integers always encode
	return ddl("ALTER TABLE " + t.FullName() + " INJECT STATISTICS " + quote(string(text)))
}

// histogram distributes up to rows integers over a few buckets.
func (g *Generator) histogram(rows int) []injectedBucket {
	bounds := sample(g, []int{-100, -1, 0, 1, 2, 5, 10, 40, 1000}, g.between(1, 5))
	slices.Sort(bounds)
	share := rows / (2 * len(bounds))
	buckets := make([]injectedBucket, len(bounds))
	for i, upper := range bounds {
		buckets[i] = injectedBucket{Equal: g.between(0, share), Upper: strconv.Itoa(upper)}
		if i > 0 && upper > bounds[i-1]+1 {
			buckets[i].Less, buckets[i].Distinct = share, min(share, upper-bounds[i-1]-1)
		}
	}
	return buckets
}
