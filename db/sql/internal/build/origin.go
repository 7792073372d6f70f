package build

import (
	"simulacrum/db/sql/catalog"
	"simulacrum/db/sql/internal/memo"
	"simulacrum/db/sql/internal/scalar"
)

// Origin is the column of a table or view that a result column returns unchanged. Drivers use it to
// look up nullability and keys. It is zero for a computed column.
type Origin struct {
	Table  catalog.ID
	Column catalog.ColumnID // as pg_attribute.attnum
}

func (b *Builder) origin(t *catalog.Table, c *catalog.Column) Origin {
	if b.cockroach() {
		return Origin{t.ID, c.ID}
	}
	return Origin{t.ID, t.Attnum(c.ID)}
}

// setOrigins marks the columns of q as those of t with the same names, and returns q.
func (b *Builder) setOrigins(q *query, t *catalog.Table) *query {
	for i := range q.cols {
		q.cols[i].origin = Origin{}
		if c := t.ColumnNamed(q.cols[i].name); c != nil {
			q.cols[i].origin = b.origin(t, c)
		}
	}
	return q
}

// originOf returns the origin of x if it is one of cols.
func originOf(x scalar.Expr, cols []column) Origin {
	id := memo.AsVar(x)
	for i := range cols {
		if cols[i].id == id {
			return cols[i].origin
		}
	}
	return Origin{}
}
