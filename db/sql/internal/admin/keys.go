package admin

import (
	"simulacrum/db/keys"
	"simulacrum/db/sql/row"
	"simulacrum/db/sql/schema"
	"simulacrum/db/sql/sqlstate"
	"simulacrum/db/sql/tree"
)

// maxKeys is how many entries SHOW KEYS lists for each index.
const maxKeys = 10_000

// ShowKeys runs SHOW KEYS, which lists the stored keys and values of each index of a table.
func (c *Context) ShowKeys(s *tree.Show) (*Result, error) {
	if s.Table == nil {
		return nil, sqlstate.New(sqlstate.SyntaxError, "SHOW KEYS needs a table").WithHint("SHOW KEYS FROM TABLE t")
	}
	cat := c.Catalog
	tab, err := cat.Table(*s.Table)
	if err != nil {
		return nil, err
	}
	if err := schema.AccessOf(cat).CheckReadAll(tab); err != nil {
		return nil, err
	}
	if err := c.Txn.Step(); err != nil {
		return nil, err
	}
	var out [][]string
	for i := range tab.Indexes {
		x := &tab.Indexes[i]
		if s.Index != "" && x.Name != s.Index {
			continue
		}
		from := keys.IndexPrefix(uint64(tab.ID), uint64(x.ID))
		rows, err := c.Txn.Scan(c.Task, from, from.PrefixEnd(), maxKeys)
		if err != nil {
			return nil, err
		}
		for _, r := range rows {
			out = append(out, []string{row.Print(tab, r.Key), row.PrintValue(tab, x, r.Key, r.Value)})
		}
	}
	return TextResult([]string{"key", "value"}, out), nil
}
