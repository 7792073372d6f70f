package search

import (
	"slices"

	"simulacrum/db/sql/builtins"
	"simulacrum/db/sql/catalog"
	"simulacrum/db/sql/internal/scalar"
	"simulacrum/db/sql/plan"
	"simulacrum/db/sql/types"
)

// unsharded returns a hash-sharded index without its first column.
func unsharded(ix *catalog.Index) *catalog.Index {
	return &catalog.Index{Unique: ix.Unique, Columns: ix.Named(), Suffix: ix.Suffix}
}

func intConst(n int) scalar.Expr { return &scalar.Const{Value: types.Int(n), Typ: types.IntType} }

// shardOf returns the bucket of a key, which has a value for each named column of ix.
func (o *optimizer) shardOf(ix *catalog.Index, key []scalar.Expr) scalar.Expr {
	return o.f.Expr(&scalar.Call{Overload: builtins.Functions(catalog.ShardFunction)[0], Typ: types.IntType,
		Args: append([]scalar.Expr{intConst(ix.Buckets)}, key[:len(ix.Named())]...)})
}

// constrainSharded returns the spans of a hash-sharded index. A whole key is in one bucket; any
// other span is read in all of them.
func (s *scanner) constrainSharded(ix *catalog.Index) constraint {
	c := s.constrain(unsharded(ix))
	wholeKeys := c.fixed >= len(ix.Named())
	if !wholeKeys && len(c.spans)*ix.Buckets > maxSpans {
		return constraint{}
	}
	var spans []plan.Span
	add := func(bucket scalar.Expr, p plan.Span) {
		p.Start, p.End = slices.Concat([]scalar.Expr{bucket}, p.Start), slices.Concat([]scalar.Expr{bucket}, p.End)
		spans = append(spans, p)
	}
	for _, p := range c.spans {
		if wholeKeys {
			add(s.o.shardOf(ix, p.Start), p)
			continue
		}
		for bucket := range ix.Buckets {
			add(intConst(bucket), p)
		}
	}
	if c.spans = spans; spans != nil {
		c.fixed++
	}
	return c
}
