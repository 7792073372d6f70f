package plan

import (
	"slices"

	"simulacrum/db/sql/builtins"
	"simulacrum/db/sql/catalog"
	"simulacrum/db/sql/internal/scalar"
	"simulacrum/db/sql/types"
)

// Exclusion compares the keys of an EXCLUDE constraint. A key has a value for each of Columns.
type Exclusion struct {
	Table   *catalog.Table
	Index   *catalog.Index
	Columns []catalog.ColumnID
	// tests has the operator of each column, applied to the variables 1 and 2.
	tests []scalar.Expr
}

// NewExclusion resolves the operators of the constraint that x belongs to.
func NewExclusion(t *catalog.Table, x *catalog.Index) (*Exclusion, error) {
	e := &Exclusion{Table: t, Index: x}
	for _, k := range x.Named() {
		typ := t.Column(k.Column).Type
		test, err := builtins.NewOperator(nil, k.Operator, &scalar.Var{Col: 1, Typ: typ}, &scalar.Var{Col: 2, Typ: typ})
		if err != nil {
			return nil, err
		}
		e.Columns, e.tests = append(e.Columns, k.Column), append(e.tests, test)
	}
	return e, nil
}

// Conflict reports whether two keys satisfy all operators.
func (e *Exclusion) Conflict(a, b []types.Datum) bool {
	for i, test := range slices.Backward(e.tests) { // equalities usually come first, and Group has checked them
		// None of the operators that a constraint can use fails or depends on the session.
		holds, _ := scalar.Eval(nil, test, func(c scalar.Col) types.Datum { return [...]types.Datum{a[i], b[i]}[c-1] })
		if holds != types.Bool(true) {
			return false
		}
	}
	return true
}

// Group returns a string that is the same for all keys that can conflict with each other.
func (e *Exclusion) Group(key []types.Datum) string {
	var b []byte
	for i, k := range e.Index.Named() {
		if k.Operator == "=" {
			b = types.AppendKey(b, key[i])
		}
	}
	return string(b)
}

// Prefix returns the values that the index entries of all conflicting keys begin with.
func (e *Exclusion) Prefix(key []types.Datum) []types.Datum {
	if n := slices.IndexFunc(e.Index.Columns, func(k catalog.IndexColumn) bool { return k.Operator != "=" }); n >= 0 {
		return key[:n]
	}
	return key
}
