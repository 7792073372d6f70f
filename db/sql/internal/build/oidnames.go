package build

import (
	"strings"

	"simulacrum/db/sql/catalog"
	"simulacrum/db/sql/internal/memo"
	"simulacrum/db/sql/internal/scalar"
	"simulacrum/db/sql/types"
)

// withName looks up the name of a regclass or a similar value in a column of a table, which stores only
// the number. It returns other expressions unchanged.
func (b *Builder) withName(p *place, x scalar.Expr) scalar.Expr {
	t, col := x.Type(), memo.AsVar(x)
	if col == 0 || p.stored || t.Family != types.OIDFamily || !strings.HasPrefix(t.Internal(), "reg") {
		return x
	}
	if table := b.m.Col(col).Table; table == nil || table.Kind == catalog.VirtualKind {
		return x
	}
	return b.explicit(b.explicit(x, types.OIDType, 0), t, 0)
}

// nameResults applies withName to the result columns of a statement.
func (b *Builder) nameResults(r *Root) {
	for i, col := range r.Cols {
		if x := b.withName(&place{}, b.m.Var(col)); memo.AsVar(x) == 0 {
			r.Cols[i] = b.m.NewCol(r.Names[i], x.Type())
			r.Rel = b.f.Project(r.Rel, r.Rel.Props().Out, []memo.Item{{Col: r.Cols[i], X: b.f.Expr(x)}})
		}
	}
}
