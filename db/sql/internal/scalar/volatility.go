package scalar

import (
	"cmp"
	"slices"

	"simulacrum/db/sql/types"
)

// VolatilityOf returns how the value of e can change while a plan is valid. Placeholders and subqueries
// count as Stable, since they are known when the statement runs.
func VolatilityOf(e Expr) Volatility {
	v := Immutable
	Walk(e, func(e Expr) bool {
		v = max(v, ownVolatility(e, castVolatility))
		return true
	})
	return v
}

// DeclaredVolatility returns the volatility of e's own operation as PostgreSQL's catalog has it, which
// decides whether an index may store the result. It exceeds that of VolatilityOf where a schema change
// can alter the result, as by renaming an enum's label.
func DeclaredVolatility(e Expr) Volatility { return ownVolatility(e, declaredCastVolatility) }

// ownVolatility returns the volatility of e without that of its arguments.
func ownVolatility(e Expr, ofCast func(from, to *types.Type) Volatility) Volatility {
	switch e := e.(type) {
	case *Call:
		if !e.Overload.PrintsArgs {
			return e.Overload.Volatility
		}
		v := Immutable
		for _, a := range e.Args {
			v = max(v, ofCast(a.Type(), types.StringType))
		}
		return v
	case *Placeholder, *Subquery:
		return Stable
	case *Quantified:
		if e.Overload != nil {
			return e.Overload.Volatility
		}
	case *Cast:
		return ofCast(e.X.Type(), e.Typ)
	}
	return Immutable
}

// declaredCastVolatility is like castVolatility, but the text of a value is also Stable if reading or
// printing it needs the catalog.
func declaredCastVolatility(from, to *types.Type) Volatility {
	if from.Family == types.ArrayFamily && to.Family == types.ArrayFamily && from.Elem != nil && to.Elem != nil {
		return declaredCastVolatility(from.Elem, to.Elem)
	}
	needsCatalog := func(t *types.Type) bool {
		return t.Family == types.EnumFamily || t.Family == types.ArrayFamily || t.Family == types.TupleFamily || t.Subtype() != nil
	}
	if isText(from) && needsCatalog(to) || isText(to) && needsCatalog(from) {
		return Stable
	}
	if from.Family == types.BytesFamily { // a stored expression ignores bytea_output: see Pin
		return Immutable
	}
	return castVolatility(from, to)
}

// castVolatility returns Stable if a cast reads the time zone, the style of dates, intervals or
// bytes, the time, or the names of objects.
func castVolatility(from, to *types.Type) Volatility {
	if from.Elem != nil && from.Elem.Family != types.OIDFamily {
		from = from.Elem
	}
	if to.Elem != nil && to.Elem.Family != types.OIDFamily {
		to = to.Elem
	}
	from, to = cmp.Or(from.Subtype(), from.WithCollation(nil)), cmp.Or(to.Subtype(), to.WithCollation(nil))
	for i, field := range from.Fields {
		target := to
		if i < len(to.Fields) {
			target = to.Fields[i]
		}
		if target.Family != types.TupleFamily && castVolatility(field, target) == Stable {
			return Stable
		}
	}
	var stable bool
	switch {
	case isObjectName(to):
		stable = to.OID != from.OID
	case isText(from):
		stable = isTime(to) || slices.ContainsFunc(to.Fields, func(field *types.Type) bool { return castVolatility(from, field) == Stable })
	case isText(to):
		stable = isObjectName(from) || from.Family == types.BytesFamily || isTime(from) && from.Family != types.TimeFamily && from.Family != types.TimeTZFamily
	case from.Family != to.Family:
		stable = from.Family == types.TimestampTZFamily || to.Family == types.TimestampTZFamily || to.Family == types.TimeTZFamily
	}
	if stable {
		return Stable
	}
	return Immutable
}

func isText(t *types.Type) bool {
	return t.Family == types.StringFamily || t.Family == types.CITextFamily
}

// isObjectName reports whether t is regclass or a similar type.
func isObjectName(t *types.Type) bool { return t.Family == types.OIDFamily && t.OID != types.OIDOID }

func isTime(t *types.Type) bool {
	switch t.Family {
	case types.DateFamily, types.TimeFamily, types.TimeTZFamily, types.TimestampFamily, types.TimestampTZFamily, types.IntervalFamily:
		return true
	}
	return false
}

// Calls reports whether e calls a function that is at least as volatile as v.
func Calls(e Expr, v Volatility) (found bool) {
	Walk(e, func(e Expr) bool {
		if c, ok := e.(*Call); ok && ownVolatility(c, castVolatility) >= v {
			found = true
		}
		return !found
	})
	return found
}

// TimeLiteral returns the literal that e converts to a type with dates or times, or nil if e is
// another expression. The session's settings decide what such a literal means.
func TimeLiteral(e Expr) *Const {
	if c, ok := e.(*Cast); ok {
		if k, ok := c.X.(*Const); ok && k.Literal != 0 && !isObjectName(cmp.Or(c.Typ.Elem, c.Typ)) && castVolatility(k.Typ, c.Typ) == Stable {
			return k
		}
	}
	return nil
}
