package builtins

import (
	"cmp"
	"slices"

	"simulacrum/db/sql/internal/scalar"
	"simulacrum/db/sql/sqlstate"
	"simulacrum/db/sql/types"
)

// NewCall calls a function by name, with its arguments converted to what it takes.
func NewCall(name string, args ...scalar.Expr) (scalar.Expr, error) {
	return NewSessionCall(nil, name, args...)
}

// NewSessionCall is NewCall for a session, whose dialect selects among the overloads. s may be nil.
func NewSessionCall(s *scalar.Settings, name string, args ...scalar.Expr) (scalar.Expr, error) {
	if e, ok, err := special(name, args); ok {
		return e, err
	}
	if (name == "quote_literal" || name == "quote_nullable") && hasAmbiguousChar(s, args) {
		return nil, functionError(errAmbiguous, name, typesOf(args))
	}
	from := sessionTables(s, name, typesOf(args))
	o, params, result, err := resolveAmong(from.functions[name], name, typesOf(args))
	if err == nil && slices.Contains(comparingFunctions, name) {
		if err := CheckComparable(params[0], "equality"); err != nil {
			return nil, err
		}
	}
	if list := all.postgres[name]; list != nil && s != nil && s.Postgres && from == all {
		if po, pp, pr, perr := resolveAmong(list, name, typesOf(args)); perr == nil {
			o, params, result, err = po, pp, pr, nil
		}
	}
	if err != nil {
		if cast, err := functionStyleCast(name, args); cast != nil || err != nil {
			return cast, err
		}
		return nil, err
	}
	args, err = CoerceAll(args, params)
	return &scalar.Call{Overload: o, Args: args, Typ: result}, err
}

// NewOperator applies an operator to one or two arguments; comparisons too.
func NewOperator(s *scalar.Settings, op string, args ...scalar.Expr) (scalar.Expr, error) {
	if cmp, ok := comparisons[op]; ok && len(args) == 2 && (all.operators[op] == nil || category(args[0].Type()) != 'G' && category(args[1].Type()) != 'G') {
		return NewComparison(cmp, args[0], args[1])
	}
	o, params, result, err := ResolveOperator(s, op, typesOf(args)...)
	if err != nil {
		return nil, err
	}
	if (op == "@>" || op == "<@" || op == "&&") && params[0].Elem != nil {
		if err := CheckComparable(params[0], "equality"); err != nil {
			return nil, err
		}
	}
	if op == "||" && result.Family == types.StringFamily && hasAmbiguousChar(s, args) {
		return nil, operatorError(errAmbiguous, op, typesOf(args))
	}
	args, err = CoerceAll(args, params)
	return &scalar.Call{Overload: o, Args: args, Typ: result}, err
}

// hasAmbiguousChar reports whether the arguments are strings, one of them a "char", in the
// PostgreSQL dialect. There "char" fits a text parameter and a polymorphic one equally well.
func hasAmbiguousChar(s *scalar.Settings, args []scalar.Expr) bool {
	found := false
	for _, a := range args {
		if f := a.Type().Family; f != types.StringFamily && f != types.UnknownFamily {
			return false
		}
		found = found || a.Type().OID == types.OIDChar
	}
	return found && s != nil && s.Postgres
}

var comparisons = map[string]scalar.CompareOp{
	"=": scalar.EQ, "<>": scalar.NE, "!=": scalar.NE, "<": scalar.LT, "<=": scalar.LE, ">": scalar.GT, ">=": scalar.GE,
	"IS NOT DISTINCT FROM": scalar.IsNotDistinctFrom, "IS DISTINCT FROM": scalar.IsDistinctFrom,
}

// NewComparison compares two expressions after converting them to one type. Rows are compared field by field.
func NewComparison(op scalar.CompareOp, left, right scalar.Expr) (scalar.Expr, error) {
	if c, ok := right.(*scalar.Const); ok && c.Value == nil && isUnordered(left.Type()) && (op == scalar.IsDistinctFrom || op == scalar.IsNotDistinctFrom) {
		return &scalar.Compare{Op: op, Left: left, Right: &scalar.Const{Typ: left.Type()}}, nil // needs no equality
	}
	composite := left.Type().CompositeID()+right.Type().CompositeID() != 0
	l, r, err := ComparisonTypes(op, left.Type(), right.Type())
	if err != nil {
		return nil, err
	}
	if left, err = coerceOperand(left, l); err != nil {
		return nil, err
	}
	if right, err = coerceOperand(right, r); err != nil {
		return nil, err
	}
	if composite && op != scalar.IsDistinctFrom && op != scalar.IsNotDistinctFrom {
		left, right = asCompositeKey(left), asCompositeKey(right)
	}
	return &scalar.Compare{Op: op, Left: left, Right: right}, nil
}

// coerceOperand converts one side of a comparison.
func coerceOperand(e scalar.Expr, t *types.Type) (scalar.Expr, error) {
	if e.Type().Family == types.DateFamily {
		return Coerce(e, t, types.Comparison)
	}
	return Coerce(e, t, types.Implicit)
}

// ComparisonTypes returns the types that both sides of a comparison must be converted to, or 42883.
func ComparisonTypes(op scalar.CompareOp, l, r *types.Type) (*types.Type, *types.Type, error) {
	if l.Family == types.TupleFamily && r.Family == types.TupleFamily && len(l.Fields) > 0 && len(r.Fields) > 0 {
		if len(l.Fields) != len(r.Fields) {
			return nil, nil, sqlstate.New(sqlstate.SyntaxError, "unequal number of entries in row expressions")
		}
		lf, rf := make([]*types.Type, len(l.Fields)), make([]*types.Type, len(r.Fields))
		for i := range lf {
			var err error
			if lf[i], rf[i], err = ComparisonTypes(op, l.Fields[i], r.Fields[i]); err != nil {
				return nil, nil, err
			}
		}
		return types.TupleOf(lf, l.Labels), types.TupleOf(rf, r.Labels), nil
	}
	if isUnordered(l) || isUnordered(r) {
		return nil, nil, operatorError(errNone, op.String(), []*types.Type{l, r})
	}
	if l.Family == r.Family && l.Family != types.UnknownFamily && l.Family != types.ArrayFamily && l.Family != types.TupleFamily && types.Equivalent(l, r) {
		return l, r, nil // INT2 and INT8 compare as they are, so that an index on the column serves
	}
	t := comparable(l.WithCollation(nil), r.WithCollation(nil))
	if t == nil {
		return nil, nil, operatorError(errNone, op.String(), []*types.Type{l, r})
	}
	c, err := commonCollation(l, r)
	return t.WithCollation(c), t.WithCollation(c), err
}

// comparable returns the type in which values of two types are compared, or nil.
func comparable(l, r *types.Type) *types.Type {
	switch {
	case l.Family == types.UnknownFamily && r.Family == types.UnknownFamily:
		return types.StringType
	case l.Family == types.UnknownFamily:
		return bare(r)
	case r.Family == types.UnknownFamily:
		return bare(l)
	case l.Family == types.ArrayFamily && r.Family == types.ArrayFamily && l.Elem != nil && r.Elem != nil:
		if e := comparable(l.Elem, r.Elem); e != nil {
			return types.ArrayOf(e)
		}
		return nil
	case l.Family == r.Family:
		switch {
		case l.Family == types.StringFamily:
			return types.StringType
		case l.TypeID != r.TypeID:
			return nil
		case r.Width > l.Width:
			return bare(r)
		}
		return bare(l)
	case category(l) == 'S' && category(r) == 'S': // citext and another string type
		return types.StringType
	case numberRank(l) > 0 && numberRank(r) > 0:
		if l.Family == types.FloatFamily || r.Family == types.FloatFamily {
			return types.FloatType
		}
		return types.DecimalType
	case implicitCast(l, r):
		return bare(r)
	case implicitCast(r, l):
		return bare(l)
	}
	return nil
}

// CommonType is the type of what CASE, COALESCE, VALUES, UNION and the like make of several, by PostgreSQL's rule. what names the
// construct in the error (42804): "CASE types integer and text cannot be matched".
func CommonType(what string, list ...*types.Type) (*types.Type, error) {
	if c, err := commonCollation(list...); err != nil {
		return nil, err
	} else if c != nil {
		t, err := CommonType(what, withoutCollations(list)...)
		return cmp.Or(t, types.UnknownType).WithCollation(c), err
	}
	var t *types.Type
	for _, n := range list {
		if n.Family == types.UnknownFamily {
			continue
		}
		switch {
		case t == nil:
			t = n
		case types.Equal(t, n):
		case sameType(t, n):
			t = bare(t)
		case t.Family == types.ArrayFamily && n.Family == types.ArrayFamily:
			e, err := CommonType(what, t.Elem, n.Elem)
			if err != nil {
				return nil, err
			}
			t = types.ArrayOf(e)
		case t.Family == types.TupleFamily && n.Family == types.TupleFamily && len(t.Fields) == len(n.Fields):
			fields := make([]*types.Type, len(t.Fields))
			for i := range fields {
				var err error
				if fields[i], err = CommonType(what, t.Fields[i], n.Fields[i]); err != nil {
					return nil, err
				}
			}
			t = types.TupleOf(fields, t.Labels)
		case t.Family != n.Family && (isJSON(t) && isJSON(n) || t.Subtype() != nil && n.Subtype() != nil):
			return nil, sqlstate.New(sqlstate.CannotCoerce, "%s could not convert type %s to %s", what, n, t)
		case category(t) != category(n):
			return nil, sqlstate.New(sqlstate.DatatypeMismatch, "%s types %s and %s cannot be matched", what, bare(t), bare(n))
		case !isPreferred(t) && CastAllowed(t, n, types.Implicit) && !CastAllowed(n, t, types.Implicit), t.Family == types.StringFamily && n.OID == types.OIDText:
			t = n
		}
	}
	if t == nil {
		return types.StringType, nil
	}
	for _, n := range list {
		// One value's modifiers must not round or cut another value.
		if !types.Equal(n, t) && (n.Family != types.UnknownFamily || t.Family != types.BitFamily) {
			return bare(t), nil
		}
	}
	return t, nil
}

// Coerce returns e converted to t, or the error 42804 if that is not allowed. It converts constants at
// once, unless the result depends on the session or its dialect.
func Coerce(e scalar.Expr, t *types.Type, kind types.CastKind) (scalar.Expr, error) {
	from := e.Type()
	if types.Equal(from, t) || t.Family == types.AnyFamily {
		return e, nil
	}
	if a, ok := e.(*scalar.Array); ok && t.Family == types.ArrayFamily && t.Elem != nil && from.Elem.OID == types.OIDText {
		e = untyped(a)
		from = e.Type()
	}
	if !CastAllowed(from, t, kind) {
		if kind == types.Explicit {
			return nil, sqlstate.New(sqlstate.CannotCoerce, "cannot cast type %s to %s", bare(from), bare(t))
		}
		return nil, sqlstate.New(sqlstate.DatatypeMismatch, "expected type %s, but the expression is of type %s", bare(t), bare(from))
	}
	cast := &scalar.Cast{X: e, Typ: t, Kind: kind}
	switch e := e.(type) {
	case *scalar.Const:
		if e.Value == nil {
			return &scalar.Const{Typ: t}, nil
		}
		if from.Family == types.UnknownFamily {
			cast.X = &scalar.Const{Value: e.Value, Typ: types.StringType, Literal: e.Literal}
		}
		if scalar.VolatilityOf(cast) != scalar.Immutable || category(t) == 'S' && PrintsBySession(from) {
			if from.Family == types.UnknownFamily && holdsTimes(t) { // the session decides what it means, not whether it is well formed
				if err := checkTimeSyntax(e.Value, t); err != nil {
					return nil, err
				}
			}
			return cast, nil
		}
		return foldCast(cast, e.Value)
	case *scalar.Tuple:
		if t.Family == types.TupleFamily && len(t.Fields) == len(e.Items) {
			if t.CompositeID() != 0 {
				return coerceFields(e, t, kind)
			}
			items, err := CoerceAll(e.Items, t.Fields)
			return &scalar.Tuple{Items: items, Typ: t}, err
		}
	case *scalar.Array:
		if t.Family == types.ArrayFamily && t.Elem != nil && (kind != types.Assignment || from.Elem.Family == types.UnknownFamily) {
			return coerceItems(e, t, kind)
		}
	}
	return cast, nil
}

// foldCast returns the result of an immutable cast of a constant. If the dialects may disagree on the
// value, it returns the cast itself, so that the session decides.
func foldCast(cast *scalar.Cast, value types.Datum) (scalar.Expr, error) {
	if elem := cast.Typ.Elem; elem != nil && elem.OID == types.OIDRegType {
		return cast, nil // "json" names another type in each dialect
	}
	// This is like a nil format, but refuses the input that PostgreSQL refuses.
	strict := &types.Format{Postgres: true, ExtraFloat: 1}
	if d, err := types.Cast(value, cast.X.Type(), cast.Typ, strict, cast.Kind); err == nil {
		return &scalar.Const{Value: d, Typ: cast.Typ}, nil
	}
	if _, err := types.Cast(value, cast.X.Type(), cast.Typ, nil, cast.Kind); err != nil {
		return nil, err
	}
	return cast, nil
}

// holdsTimes reports whether t is a date, time or interval, or an array or range of those.
func holdsTimes(t *types.Type) bool {
	if t.Family.Definition() != nil && category(t) == 'R' {
		return holdsTimes(t.Family.Definition().PartType(0))
	}
	return category(t) == 'D' || category(t) == 'T' || t.Elem != nil && holdsTimes(t.Elem)
}

// checkTimeSyntax returns an error if a literal is malformed whatever the DateStyle and the dialect.
func checkTimeSyntax(literal types.Datum, t *types.Type) (err error) {
	for _, f := range []*types.Format{{DateStyle: "MDY"}, {DateStyle: "MDY", Postgres: true}, {DateStyle: "DMY"}, {DateStyle: "YMD"}} {
		_, err = types.Cast(literal, types.StringType, t, f, types.Explicit)
		if err == nil || sqlstate.CodeOf(err) != sqlstate.InvalidDatetimeFormat && sqlstate.CodeOf(err) != sqlstate.InvalidTextRepresentation {
			return nil
		}
	}
	return err
}

// untyped takes an array of text literals for one of literals whose type the context decides, as CockroachDB does: ARRAY['1.2.3.4'] goes into an INET[].
func untyped(a *scalar.Array) *scalar.Array {
	items := make([]scalar.Expr, len(a.Items))
	for i, it := range a.Items {
		c, ok := it.(*scalar.Const)
		if !ok || c.Typ.OID != types.OIDText {
			return a
		}
		items[i] = &scalar.Const{Value: c.Value, Typ: types.UnknownType}
	}
	return &scalar.Array{Items: items, Typ: types.ArrayOf(types.UnknownType)}
}

func coerceFields(e *scalar.Tuple, t *types.Type, kind types.CastKind) (scalar.Expr, error) {
	items := make([]scalar.Expr, len(e.Items))
	for i, it := range e.Items {
		var err error
		if items[i], err = Coerce(it, t.Fields[i], kind); err != nil {
			return nil, err
		}
	}
	return &scalar.Tuple{Items: items, Typ: t}, nil
}

func coerceItems(e *scalar.Array, t *types.Type, kind types.CastKind) (scalar.Expr, error) {
	items := make([]scalar.Expr, len(e.Items))
	for i, it := range e.Items {
		to := t.Elem
		if it.Type().Family == types.ArrayFamily {
			to = t
		}
		var err error
		if items[i], err = Coerce(it, to, kind); err != nil {
			return nil, err
		}
	}
	return &scalar.Array{Items: items, Typ: t}, nil
}

// CoerceAll converts each expression to the type at its place, which a function that was found for them takes.
func CoerceAll(list []scalar.Expr, to []*types.Type) ([]scalar.Expr, error) {
	out := make([]scalar.Expr, len(list))
	for i, e := range list {
		var err error
		kind := types.Implicit
		if !CastAllowed(e.Type(), to[i], kind) {
			kind = types.Explicit // text || anything
		}
		if out[i], err = Coerce(e, to[i], kind); err != nil {
			return nil, err
		}
	}
	return out, nil
}

func typesOf(args []scalar.Expr) []*types.Type {
	out := make([]*types.Type, len(args))
	for i, a := range args {
		out[i] = a.Type()
	}
	return out
}
