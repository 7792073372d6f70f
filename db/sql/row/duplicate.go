package row

import (
	"strings"

	"simulacrum/db/keys"
	"simulacrum/db/sql/sqlstate"
	"simulacrum/db/sql/tree"
	"simulacrum/db/sql/types"
)

// Duplicate is the error of an insert that found the key k of a unique index taken: 23505, in PostgreSQL's words.
func Duplicate(x *Index, k keys.Key, cause error) *sqlstate.Error {
	e := sqlstate.New(sqlstate.UniqueViolation, "duplicate key value violates unique constraint %q", x.Desc.Name)
	e.Table, e.Constraint, e.Cause = x.Table.Name, x.Desc.Name, cause
	var names, values []string
	rest := k[len(x.prefix):]
	for i, c := range x.key[:x.indexed] {
		v := types.NewVec(c.col.Type, 1)
		n, ok := readElement(rest, v)
		if collation := c.col.Type.Collation(); !ok || collation != nil && collation.Nondeterministic { // such a key lacks the text
			return e
		}
		if rest = rest[n:]; i < x.Desc.Implicit {
			continue
		}
		name := c.col.Name
		if c.col.Hidden && c.col.Virtual { // an indexed expression
			name = tree.Unmarked(c.col.Computed)
		}
		names = append(names, name)
		if v.IsNull(0) {
			values = append(values, "null")
		} else {
			values = append(values, types.FormatText(v.Get(0), c.col.Type, nil))
		}
	}
	return e.WithDetail("Key (%s)=(%s) already exists.", strings.Join(names, ", "), strings.Join(values, ", ")).
		Showing(sqlstate.Row{Table: uint64(x.Table.ID), Columns: names})
}
