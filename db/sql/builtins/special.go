package builtins

import (
	"strings"

	"simulacrum/db/sql/internal/scalar"
	"simulacrum/db/sql/sqlstate"
	"simulacrum/db/sql/types"
)

// specialForms declares the signatures of the calls that special builds. They have no Eval.
var specialForms = []string{
	"?coalesce(anyelement, anyelement...) anyelement", "?if(bool, anyelement, anyelement) anyelement",
	"?iferror(anyelement, anyelement) anyelement", "?ifnull(anyelement, anyelement) anyelement",
	"?iserror(any) bool", "?isnull(any) bool", "?pg_typeof(any) regtype",
}

// SpecialFormNames returns the names that are called like functions but control the evaluation of
// their arguments, such as coalesce. Names does not include them.
func SpecialFormNames() []string {
	names := make([]string, len(specialForms))
	for i, s := range specialForms {
		names[i] = parseSignature(s).name
	}
	return names
}

// SpecialForms returns the signatures of a special form, for pg_proc. Use NewCall to call one.
func SpecialForms(name string) []*scalar.Overload {
	for _, s := range specialForms {
		if strings.HasPrefix(s[1:], name+"(") {
			return []*scalar.Overload{overload(scalar.Stable, def{signature: s})}
		}
	}
	return nil
}

// special makes calls that are no functions: they choose which arguments are evaluated, or look at types alone. ok is false for all other names.
func special(name string, args []scalar.Expr) (e scalar.Expr, ok bool, err error) {
	switch {
	case name == "pg_typeof" && len(args) == 1:
		t := bare(args[0].Type())
		return &scalar.Const{Value: types.OID{ID: t.OID, Name: t.String()}, Typ: types.RegTypeType}, true, nil
	case (name == "coalesce" || name == "ifnull") && len(args) > 0:
		args, t, err := together("COALESCE", args)
		if err != nil || len(args) == 1 {
			return args[0], true, err
		}
		return &scalar.Coalesce{Args: args, Typ: t}, true, nil
	case name == "if" && len(args) == 3:
		cond, err := Condition("IF", args[0])
		if err != nil {
			return nil, true, err
		}
		args, t, err := together("IF", args[1:])
		if err != nil {
			return nil, true, err
		}
		return &scalar.Case{Whens: []scalar.When{{Cond: cond, Then: args[0]}}, Else: args[1], Typ: t}, true, nil
	case name == "isnull" && len(args) == 1:
		return &scalar.IsNull{X: args[0]}, true, nil
	case name == "iserror" && len(args) == 1:
		return attempt(name, args[0], types.BoolType, func(_ types.Datum, failed bool, _ types.Datum) types.Datum { return types.Bool(failed) }, nil), true, nil
	case name == "iferror" && len(args) == 2:
		args, t, err := together("IFERROR", args)
		if err != nil {
			return nil, true, err
		}
		return attempt(name, args[0], t, func(d types.Datum, failed bool, other types.Datum) types.Datum {
			if failed {
				return other
			}
			return d
		}, args[1]), true, nil
	}
	return nil, false, nil
}

// together converts expressions to their common type.
func together(what string, args []scalar.Expr) ([]scalar.Expr, *types.Type, error) {
	t, err := CommonType(what, typesOf(args)...)
	if err != nil {
		return args, nil, err
	}
	out := make([]scalar.Expr, len(args))
	for i, a := range args {
		if out[i], err = Coerce(a, t, types.Implicit); err != nil {
			return args, nil, err
		}
	}
	return out, t, nil
}

// Condition makes a boolean of e, or fails with 42804: "argument of WHERE must be type boolean, not type integer".
func Condition(what string, e scalar.Expr) (scalar.Expr, error) {
	if f := e.Type().Family; f != types.BoolFamily && f != types.UnknownFamily {
		return nil, sqlstate.New(sqlstate.DatatypeMismatch, "argument of %s must be type boolean, not type %s", what, bare(e.Type()))
	}
	return Coerce(e, types.BoolType, types.Implicit)
}

// attempt makes a call whose function computes x itself, because an error of x is no error of the call. Its arguments are the
// columns of x, and other, which may be nil.
func attempt(name string, x scalar.Expr, t *types.Type, result func(d types.Datum, failed bool, other types.Datum) types.Datum, other scalar.Expr) scalar.Expr {
	at := map[scalar.Col]int{}
	var args []scalar.Expr
	scalar.Walk(x, func(e scalar.Expr) bool {
		if v, ok := e.(*scalar.Var); ok {
			if _, known := at[v.Col]; !known {
				at[v.Col] = len(args)
				args = append(args, v)
			}
		}
		return true
	})
	n := len(args)
	if other != nil {
		args = append(args, other)
	}
	o := &scalar.Overload{Name: name, Params: typesOf(args), Returns: always(t), Volatility: max(scalar.VolatilityOf(x), scalar.Stable), NullArgs: true,
		Eval: func(c *scalar.Context, a []types.Datum) (types.Datum, error) {
			d, err := scalar.Eval(c, x, func(col scalar.Col) types.Datum {
				if i, ok := at[col]; ok {
					return a[i]
				}
				return scalar.Missing
			})
			if err := c.Interrupted(); err != nil { // this is no error of the expression
				return nil, err
			}
			var instead types.Datum
			if len(a) > n {
				instead = a[n]
			}
			return result(d, err != nil, instead), nil
		}}
	return &scalar.Call{Overload: o, Args: args, Typ: t}
}
