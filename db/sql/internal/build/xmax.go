package build

import (
	"simulacrum/db/sql/catalog"
	"simulacrum/db/sql/internal/memo"
	"simulacrum/db/sql/internal/scalar"
	"simulacrum/db/sql/plan"
	"simulacrum/db/sql/tree"
	"simulacrum/db/sql/types"
)

// xmax returns the system column xmax if the RETURNING clause of an INSERT names it. Applications
// compare it with 0 to learn whether ON CONFLICT has updated a row. PostgreSQL then shows the ID of
// the transaction; here the value is 1.
func (m *mutator) xmax(returning []tree.SelectItem) []column {
	const name = "xmax"
	named := false
	for _, item := range returning {
		tree.Walk(item.X, func(n tree.Node) {
			if r, ok := n.(*tree.ColumnRef); ok && r.Parts[len(r.Parts)-1] == name {
				named = true
			}
		})
	}
	if !named || m.b.err != nil || m.t.Kind != catalog.TableKind || m.t.ColumnNamed(name) != nil {
		return nil
	}
	number := func(n types.Int) scalar.Expr { return &scalar.Const{Value: n, Typ: types.Int4Type} }
	x := number(0)
	if m.spec.Canary != 0 {
		inserted := &scalar.IsNull{X: m.b.m.Var(m.spec.Canary)}
		x = &scalar.Case{Whens: []scalar.When{{Cond: inserted, Then: x}}, Else: number(1), Typ: types.Int4Type}
	} else if m.spec.Op != plan.InsertOp { // a blind UPSERT does not know
		return nil
	}
	id := m.b.m.NewCol(name, types.Int4Type)
	m.project([]memo.Item{{Col: id, X: x}})
	return []column{{id: id, name: name, table: m.alias, hidden: true}}
}
