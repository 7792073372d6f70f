package search

import (
	"simulacrum/db/sql/catalog"
	"simulacrum/db/sql/internal/scalar"
	"simulacrum/db/sql/plan"
	"simulacrum/db/sql/row"
	"simulacrum/db/sql/types"
)

// termPart is the part of a table's rows that are taken to have a term: statistics do not tell.
const termPart = 0.01

// inverted adds a candidate plan that looks one term up in an inverted index, and filters the rows that
// have it. A row has at most one entry for a term, so none is returned twice.
// The plan's output has the logical estimate, even if that exceeds the estimated rows of the term.
// Otherwise the estimate would depend on the chosen index, and a further condition could raise it.
func (s *scanner) inverted(ix *catalog.Index, to *slot) {
	if s.e.NoJoin || !s.o.on("ConstrainScan") || !s.o.on("IndexJoin") && s.e.Index == 0 {
		return
	}
	t, id := s.e.Table, ix.Named()[0].Column
	var term types.Datum
	for i := 0; i < len(s.on) && term == nil; i++ {
		if terms := row.Terms(s.contained(s.on[i].X, id)); len(terms) > 0 {
			term = terms[0]
		}
	}
	if term == nil {
		return
	}
	p, r := to.e.Props(), s
	if len(s.e.Computed) > 0 {
		r = s.stored()
	}
	n := &plan.Scan{Table: t, Index: ix, Locking: s.e.Locking, Name: s.e.Name}
	n.B.Rows = max(s.o.m.TableRows(t)*termPart, 1)
	key := &scalar.Const{Value: term, Typ: t.Column(id).Type}
	if len(ix.Columns) == 1 {
		n.Spans = []plan.Span{{Start: []scalar.Expr{key}, End: []scalar.Expr{key}}}
	} else { // REGIONAL BY ROW: the rows of each region have entries of their own
		regions := t.Column(ix.Columns[0].Column).Type
		for i := range regions.Labels {
			prefix := []scalar.Expr{&scalar.Const{Value: types.Enum{Type: regions, Order: int32(i)}, Typ: regions}, key}
			n.Spans = append(n.Spans, plan.Span{Start: prefix, End: prefix})
		}
	}
	to.offer(s.computed(r, r.joined(n, r.withStored(s.on), to.n.rows, p.Rows)))
}

// contained is a value whose terms a column has in every row that fulfils a condition; nil if the condition tells of none. The
// conditions are c @> x, x <@ c, c ? 'key', c -> 'key' = x and x = ANY (c), with a constant x.
func (s *scanner) contained(cond scalar.Expr, id catalog.ColumnID) types.Datum {
	typ := s.e.Table.Column(id).Type
	switch e := cond.(type) {
	case *scalar.Call:
		if len(e.Args) != 2 {
			return nil
		}
		switch left, right := e.Args[0], e.Args[1]; e.Overload.Name {
		case "@>":
			return s.below(left, constantOf(right, typ), id)
		case "<@":
			return s.below(right, constantOf(left, typ), id)
		case "?":
			if key, ok := constantOf(right, types.StringType).(types.String); ok && s.isColumn(left, id) {
				return &types.JSON{Kind: types.JSONString, Str: string(key)}
			}
		}
	case *scalar.Compare:
		if e.Op == scalar.EQ {
			return s.below(e.Left, constantOf(e.Right, typ), id)
		}
	case *scalar.Quantified:
		if e.Op == scalar.EQ && !e.All && e.Overload == nil && typ.Elem != nil && s.isColumn(e.Array, id) {
			return types.NewArray(typ.Elem, []types.Datum{constantOf(e.X, typ.Elem)})
		}
	}
	return nil
}

// below is what a column contains if x contains d, where x is the column or a field within it; nil for any other x.
func (s *scanner) below(x scalar.Expr, d types.Datum, id catalog.ColumnID) types.Datum {
	if s.isColumn(x, id) {
		return d
	}
	field, ok := x.(*scalar.Call)
	j, isJSON := d.(*types.JSON)
	if !ok || !isJSON || field.Overload.Name != "->" {
		return nil
	}
	key, ok := constantOf(field.Args[1], types.StringType).(types.String)
	if !ok {
		return nil
	}
	return s.below(field.Args[0], types.ObjectJSON([]string{string(key)}, []*types.JSON{j}), id)
}

// constantOf is the value of x if that is a constant whose keys are those of the type; else nil.
func constantOf(x scalar.Expr, t *types.Type) types.Datum {
	k, ok := x.(*scalar.Const)
	if !ok || k.Typ.Family != t.Family || t.Elem != nil && k.Typ.Elem.Family != t.Elem.Family {
		return nil
	}
	return k.Value
}
