package build

import (
	"slices"

	"simulacrum/db/sql/internal/memo"
	"simulacrum/db/sql/internal/scalar"
	"simulacrum/db/sql/sqlstate"
	"simulacrum/db/sql/tree"
	"simulacrum/db/sql/types"
)

// orderKeys types ORDER BY: positions and names of the result come before columns of FROM.
func (b *Builder) orderKeys(c *core, by []*tree.Order, list []result, items []tree.SelectItem) []sortKey {
	var out []sortKey
	for _, o := range b.expandOrder(c.s, by) {
		if o.Index != nil {
			out = append(out, b.indexOrder(c, o)...)
			continue
		}
		if r, ok := o.X.(*tree.Row); ok && !r.Explicit {
			for _, x := range r.Items {
				if isConstant(x) {
					continue
				}
				out = append(out, b.sortKey(o, b.outputExpr(c, x, list, items, "ORDER BY")))
			}
			continue
		}
		out = append(out, b.sortKey(o, b.outputExpr(c, o.X, list, items, "ORDER BY")))
	}
	return out
}

func (b *Builder) outputExpr(c *core, e tree.Expr, list []result, items []tree.SelectItem, clause string) scalar.Expr {
	b.noConstant(e, clause)
	if n, ok := e.(*tree.NumLit); ok {
		i, ok := ordinal(n)
		if !ok || i < 1 || i > len(list) {
			b.failf(e.Position(), sqlstate.InvalidColumnReference, "%s position %s is not in select list", clause, n.Text)
			return memo.Null(types.UnknownType)
		}
		return list[i-1].x
	}
	if r, ok := e.(*tree.ColumnRef); ok && len(r.Parts) == 1 {
		var found scalar.Expr
		for _, x := range list {
			if x.name != r.Parts[0] {
				continue
			}
			if found != nil && memo.Text(found) != memo.Text(x.x) {
				b.failf(e.Position(), sqlstate.AmbiguousColumn, "%s %q is ambiguous", clause, r.Parts[0])
				return found
			}
			found = x.x
		}
		if found != nil {
			return found
		}
	}
	return b.known(b.expr(&place{s: c.s, clause: clause, core: c}, e))
}

// indexOrder returns the sort keys of ORDER BY INDEX t@i and ORDER BY PRIMARY KEY t. FROM must have the
// visible columns that the index names, except in a view, which an earlier release may have stored.
func (b *Builder) indexOrder(c *core, o *tree.Order) []sortKey {
	t, err := b.cat.Table(*o.Index)
	if err != nil {
		b.fail(sqlstate.As(err).At(o.Position()))
		return nil
	}
	if len(t.Indexes) == 0 {
		b.failf(o.Position(), sqlstate.WrongObjectType, "%q has no index to order by", t.Name)
		return nil
	}
	ix := t.Primary()
	if o.IndexName != "primary" && o.IndexName != "" {
		if ix = t.IndexNamed(o.IndexName); ix == nil {
			b.failf(o.Position(), sqlstate.UndefinedObject, "index %q not found", o.IndexName)
			return nil
		}
	}
	var out []sortKey
	for _, ic := range ix.Columns {
		i := slices.IndexFunc(c.s.cols, func(col column) bool {
			m := b.m.Col(col.id)
			return m.Table != nil && m.Table.ID == t.ID && m.Column == ic.Column
		})
		if i >= 0 {
			desc := ic.Desc != o.Desc
			out = append(out, sortKey{b.m.Var(c.s.cols[i].id), desc, desc})
		} else if slices.Contains(ix.Named(), ic) && !t.Column(ic.Column).Hidden && len(b.views) == 0 {
			b.failf(o.Position(), sqlstate.UndefinedColumn, "ORDER BY needs column %q of %q, which is not in FROM", t.Column(ic.Column).Name, t.Name)
			return nil
		}
	}
	return out
}

// isConstant reports that e is a literal that is neither a number nor NULL.
func isConstant(e tree.Expr) bool {
	switch e.(type) {
	case *tree.StrLit, *tree.BoolLit, *tree.BytesLit, *tree.BitLit:
		return true
	}
	return false
}

// noConstant fails for such a literal in a clause where a number would name a column: its writer has most likely meant one.
func (b *Builder) noConstant(e tree.Expr, clause string) {
	if isConstant(e) {
		b.failf(e.Position(), sqlstate.SyntaxError, "non-integer constant in %s", clause)
	}
}
