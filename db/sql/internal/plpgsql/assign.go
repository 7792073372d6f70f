package plpgsql

import (
	"slices"

	"simulacrum/db/sql/builtins"
	"simulacrum/db/sql/internal/scalar"
	"simulacrum/db/sql/sqlstate"
	"simulacrum/db/sql/types"
)

// assignment is target := expression.
type assignment struct {
	v    *variable
	path []selector
	expr *query
}

// selector selects a part of a value: a field, or else adjacent subscripts such as [1][2:3].
type selector struct {
	field      string
	subscripts []subscript
}

// subscript is [low] or [low:high]. The bounds of a slice may be nil.
type subscript struct {
	low, high *query
	slice     bool
}

// atAssignment reports whether an assignment starts at the next token. Most keywords of PL/pgSQL
// are not reserved, so this is checked first.
func (c *compiler) atAssignment() bool {
	parts := c.peekName()
	return parts != nil && matches(c.peek(2*len(parts)-1), ":=", "=", "[")
}

func (c *compiler) assignment() *assignment {
	parts := c.dottedName()
	_, fields := c.scope.lookup(parts)
	s := &assignment{v: c.assignable(parts[:len(parts)-max(len(fields)-1, 0)]).v}
	for _, name := range fields {
		s.path = append(s.path, selector{field: name})
	}
	for c.is("[", ".") {
		var next selector
		if c.accept(".") {
			next.field = c.identifier()
		} else {
			for c.accept("[") {
				next.subscripts = append(next.subscripts, c.subscript())
			}
		}
		s.path = append(s.path, next)
	}
	c.expectOneOf(":=", "=")
	s.expr = c.expression(";")
	return s
}

func (c *compiler) subscript() (s subscript) {
	if !c.is(":") {
		s.low = c.expression(":", "]")
	}
	if s.slice = c.accept(":"); s.slice && !c.is("]") {
		s.high = c.expression("]")
	}
	c.expect("]")
	return s
}

func (s *assignment) exec(f *frame) jump {
	if x := f.eval(s.expr); s.path == nil {
		f.store(s.v, x)
	} else {
		f.storePart(s.v, s.path, x)
	}
	return jump{}
}

// storePart assigns to the part of a variable that path selects.
func (f *frame) storePart(v *variable, path []selector, x value) {
	d := f.replace(v.name, f.values[v.slot], path, x)
	if f.err == nil && f.check(types.CheckSize(d)) {
		f.values[v.slot].datum = d
	}
}

// replace returns a copy of old in which x replaces the part that path selects. name is the variable
// or field that holds old.
func (f *frame) replace(name string, old value, path []selector, x value) types.Datum {
	switch {
	case len(path) == 0:
		return f.cast(x, old.typ)
	case path[0].subscripts == nil:
		return f.replaceField(name, old, path, x)
	case old.typ.Family == types.ArrayFamily:
		return f.replaceElements(name, old, path, x)
	case old.typ.Family == types.JSONFamily:
		args := []types.Datum{old.datum, f.replace(name, value{typ: old.typ}, path[1:], x)}
		for _, s := range path[0].subscripts {
			if s.slice {
				f.failf(sqlstate.DatatypeMismatch, "jsonb subscript does not support slices")
				return nil
			}
			step := f.eval(s.low)
			if family := step.typ.Family; family != types.StringFamily && family != types.IntFamily {
				f.failf(sqlstate.DatatypeMismatch, "subscript type %s is not supported", step.typ)
			}
			args = append(args, step.datum)
		}
		return f.apply(builtins.AssignJSON(), args)
	}
	f.failf(sqlstate.DatatypeMismatch, "cannot subscript type %s because it does not support subscripting", old.typ)
	return nil
}

func (f *frame) replaceField(name string, old value, path []selector, x value) types.Datum {
	field := path[0].field
	if !isComposite(old.typ) {
		f.failf(sqlstate.DatatypeMismatch, "cannot assign to field %q of column %q because its type %s is not a composite type", field, name, old.typ)
		return nil
	}
	i, err := findField(name, old.typ, field)
	if err != nil {
		f.check(err)
		return nil
	}
	items := make([]types.Datum, len(old.typ.Fields))
	if row, ok := old.datum.(*types.Tuple); ok {
		copy(items, row.Items)
	}
	items[i] = f.replace(field, fieldAt(old, i), path[1:], x)
	return &types.Tuple{Items: items}
}

func (f *frame) replaceElements(name string, old value, path []selector, x value) types.Datum {
	bound := func(q *query) types.Datum {
		if q == nil {
			return types.Bool(true) // AssignSlice takes this for an omitted bound
		}
		return f.cast(f.eval(q), types.Int4Type)
	}
	isSlice := slices.ContainsFunc(path[0].subscripts, func(s subscript) bool { return s.slice })
	var bounds []types.Datum
	for _, s := range path[0].subscripts {
		switch {
		case s.slice:
			bounds = append(bounds, bound(s.low), bound(s.high))
		case isSlice: // among slices, [n] means [1:n]
			bounds = append(bounds, types.Int(1), bound(s.low))
		default:
			bounds = append(bounds, bound(s.low))
		}
	}
	function, part := builtins.AssignSlice(old.typ), value{typ: old.typ}
	if !isSlice {
		function, part = builtins.AssignElement(old.typ), value{element(old.datum, bounds), old.typ.Elem}
	}
	return f.apply(function, append([]types.Datum{old.datum, f.replace(name, part, path[1:], x)}, bounds...))
}

// element returns an element of an array, or NULL if there is none with these subscripts.
func element(d types.Datum, subscripts []types.Datum) types.Datum {
	a, ok := d.(*types.Array)
	if !ok || len(a.Dimensions()) != len(subscripts) {
		return nil
	}
	at := 0
	for i, dim := range a.Dimensions() {
		n, ok := subscripts[i].(types.Int)
		if n -= types.Int(dim.Lower); !ok || n < 0 || n >= types.Int(dim.Length) {
			return nil
		}
		at = at*int(dim.Length) + int(n)
	}
	return a.Items[at]
}

// apply calls one of the functions that UPDATE uses to assign to subscripts.
func (f *frame) apply(function *scalar.Overload, args []types.Datum) (d types.Datum) {
	if f.err == nil {
		var err error
		d, err = function.Eval(nil, args)
		f.check(err)
	}
	return d
}
