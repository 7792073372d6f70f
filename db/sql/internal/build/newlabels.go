package build

import (
	"cmp"
	"slices"

	"simulacrum/db/sql/internal/scalar"
	"simulacrum/db/sql/sqlstate"
	"simulacrum/db/sql/types"
)

// labelReader is a catalog.Reader that knows which enum labels its transaction has added.
type labelReader interface {
	UncommittedLabels(enum *types.Type) []string
}

// checkLabels refuses the conversion of text to an enum label that the transaction has added, as
// PostgreSQL 15 does. A migration that needs this must fail here too.
func (b *Builder) checkLabels(x scalar.Expr) scalar.Expr {
	t := x.Type()
	if t == nil || cmp.Or(t.Elem, t).Family != types.EnumFamily {
		return x
	}
	cat, ok := b.cat.(labelReader)
	if !ok || b.cockroach() {
		return x
	}
	enum := cmp.Or(t.Elem, t)
	added := cat.UncommittedLabels(enum)
	if len(added) == 0 {
		return x
	}
	check := func(_ *scalar.Context, args []types.Datum) (types.Datum, error) {
		values := args
		if array, ok := args[0].(*types.Array); ok {
			values = array.Items
		}
		for _, d := range values {
			if d != nil && slices.Contains(added, types.FormatText(d, enum, nil)) {
				return nil, sqlstate.New("55P04", "unsafe use of new value %q of enum type %s", types.FormatText(d, enum, nil), enum.Name).
					WithHint("New enum values must be committed before they can be used.")
			}
		}
		return args[0], nil
	}
	switch x := x.(type) {
	case *scalar.Const:
		_, err := check(nil, []types.Datum{x.Value})
		b.fail(err)
	case *scalar.Cast, *scalar.Placeholder: // volatile, so that it runs on the gateway
		return &scalar.Call{Args: []scalar.Expr{x}, Typ: t, Overload: &scalar.Overload{Name: "check_label", Params: []*types.Type{t},
			Volatility: scalar.Volatile, Returns: func([]*types.Type) *types.Type { return t }, Eval: check}}
	}
	return x
}
