package conn

import (
	"strings"

	"simulacrum/db/sql/catalog"
	"simulacrum/db/sql/tree"
	"simulacrum/db/sql/types"
	"simulacrum/sim/env"
)

// count counts the features that a statement used on this node, by CockroachDB's names: see crdb_internal.feature_usage.
func (s *Server) count(cat catalog.Reader, of tree.Statement) {
	add := func(name string) {
		if s.features == nil {
			s.features = map[string]int64{}
		}
		s.features[name]++
	}
	switch n := of.(type) {
	case *tree.Show:
		if n.What != "" {
			add("sql.show." + strings.ToLower(strings.ReplaceAll(n.What, " ", "_")))
		}
	case *tree.AlterTable:
		for _, c := range n.Commands {
			if a, ok := c.(*tree.AddColumn); ok {
				add("sql.schema.new_column_type." + letters(strings.ToLower(tree.String(a.Column.Type))))
			}
		}
	case *tree.CreateIndex:
		if tab, err := cat.Table(n.Table); err == nil && len(n.Storing) > 0 && len(tab.Families) > 1 {
			add("sql.schema.secondary_index_column_families")
		}
	case *tree.CreateTable:
		for _, c := range n.Columns {
			if c.Type != nil { // CREATE TABLE AS takes it from the query
				add("sql.schema.new_column_type." + letters(strings.ToLower(tree.String(c.Type))))
			}
		}
		for _, x := range n.Indexes {
			if len(x.Storing) > 0 && len(n.Families) > 1 {
				add("sql.schema.secondary_index_column_families")
			}
		}
	}
}

// letters is a name with _ for everything else.
func letters(name string) string {
	return strings.Map(func(r rune) rune {
		if r >= 'a' && r <= 'z' || r >= '0' && r <= '9' {
			return r
		}
		return '_'
	}, name)
}

// inFrom runs a statement for FROM [SHOW ...] and FROM [EXPLAIN ...], while the statement around it is planned.
func (c *Conn) inFrom(t env.Task, stmt tree.Statement) (names []string, cols []*types.Type, rows [][]types.Datum, err error) {
	defer func() { c.showed = true }() // afterwards: what the statement plans itself resets it
	var got collector
	outer := c.out
	c.out = &hold{out: &got, limit: c.buffer}
	err = c.run(t, &statement{tree: stmt}, nil, false)
	if err == nil {
		err = c.out.flush()
	}
	c.out = outer
	if err != nil {
		return nil, nil, nil, err
	}
	for _, col := range got.cols {
		if col.Name == "TRANSACTION STATUS" { // as a name that needs no quotes
			col.Name = "transaction_status"
		}
		names, cols = append(names, col.Name), append(cols, col.Type)
	}
	for _, b := range got.rows {
		for i := range b.N {
			row := make([]types.Datum, len(b.Cols))
			for j, v := range b.Cols {
				row[j] = v.Get(i)
			}
			rows = append(rows, row)
		}
	}
	return names, cols, rows, nil
}
