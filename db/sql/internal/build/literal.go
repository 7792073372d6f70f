package build

import (
	"slices"
	"strconv"
	"strings"

	"simulacrum/db/sql/builtins"
	"simulacrum/db/sql/internal/memo"
	"simulacrum/db/sql/internal/scalar"
	"simulacrum/db/sql/sqlstate"
	"simulacrum/db/sql/tree"
	"simulacrum/db/sql/types"

	"github.com/cockroachdb/apd/v3"
)

// ordinalColumn reads @2, which is CockroachDB's way to name the second column of FROM. In PostgreSQL it is an absolute value.
func (b *Builder) ordinalColumn(p *place, e *tree.Unary) scalar.Expr {
	if e.Op != "@" || b.cfg.Settings != nil && b.cfg.Settings.Postgres {
		return nil
	}
	if s, ok := e.X.(*tree.Subscript); ok { // @1[2] is (@1)[2]
		if n, ok := s.X.(*tree.NumLit); ok {
			c := *s
			c.X = &tree.Unary{Pos: e.Pos, Op: "@", X: n}
			return b.expr(p, &c)
		}
	}
	if x, ok := e.X.(*tree.Binary); ok { // @1 % 2 is (@1) % 2
		if b.ordinalFirst(x.Left) {
			c := *x
			c.Left = &tree.Unary{Pos: e.Pos, Op: "@", X: x.Left}
			return b.expr(p, &c)
		}
		return nil
	}
	n, ok := e.X.(*tree.NumLit)
	if !ok {
		return nil
	}
	i, ok := ordinal(n)
	if !ok {
		return nil
	}
	if p.s == nil || len(p.s.cols) == 0 {
		b.failf(e.Position(), sqlstate.InvalidColumnReference, "column reference @%s not allowed in this context", n.Text)
		return memo.Null(types.UnknownType)
	}
	if i < 1 || i > len(p.s.cols) {
		b.failf(e.Position(), sqlstate.UndefinedColumn, "invalid column ordinal: @%s", n.Text)
		return memo.Null(types.UnknownType)
	}
	return b.m.Var(p.s.cols[i-1].id)
}

// ordinalFirst tells whether an expression begins with an integer.
func (b *Builder) ordinalFirst(e tree.Expr) bool {
	for {
		x, ok := e.(*tree.Binary)
		if !ok {
			break
		}
		e = x.Left
	}
	n, ok := e.(*tree.NumLit)
	if ok {
		_, ok = ordinal(n)
	}
	return ok
}

func (b *Builder) text(e *tree.StrLit) scalar.Expr {
	if !b.cockroach() && strings.IndexByte(e.Value, 0) >= 0 {
		b.failf(e.Position(), sqlstate.CharacterNotInRepertoire, `invalid byte sequence for encoding "UTF8": 0x00`)
	}
	return &scalar.Const{Value: types.String(e.Value), Typ: types.UnknownType, Literal: b.binder.number(e)}
}

func (b *Builder) number(e *tree.NumLit) scalar.Expr {
	text := strings.ReplaceAll(e.Text, "_", "")
	if i, err := strconv.ParseInt(text, 0, 64); err == nil && (len(text) < 2 || text[0] != '0' || strings.ContainsAny(text, "xXoObB")) {
		return &scalar.Const{Value: types.Int(i), Typ: b.intType(i)}
	}
	if i, err := strconv.ParseInt(text, 10, 64); err == nil {
		return &scalar.Const{Value: types.Int(i), Typ: b.intType(i)}
	}
	if d, _, err := apd.NewFromString(text); err == nil && b.cockroach() {
		return &scalar.Const{Value: types.Decimal{Decimal: d}, Typ: types.DecimalType}
	}
	d, err := types.ParseText(text, types.DecimalType, nil)
	if err != nil {
		b.fail(sqlstate.As(err).At(e.Position()))
		return memo.Null(types.DecimalType)
	}
	return &scalar.Const{Value: d, Typ: types.DecimalType}
}

// intType is the type of an integer literal: INT8, or in PostgreSQL the first of INT4 and INT8 that has it.
func (b *Builder) intType(i int64) *types.Type {
	if s := b.cfg.Settings; s != nil && s.Postgres && int64(int32(i)) == i {
		return types.Int4Type
	}
	return types.IntType
}

func (b *Builder) param(e *tree.Param) scalar.Expr {
	if e.N < 1 || e.N > 65535 {
		b.failf(e.Position(), sqlstate.UndefinedParameter, "there is no parameter $%d", e.N)
		return memo.Null(types.UnknownType)
	}
	for len(b.params) < e.N {
		b.params = append(b.params, nil)
	}
	if b.asked == nil {
		b.asked = map[int]bool{}
	}
	b.asked[e.N] = true
	t := b.params[e.N-1]
	if t == nil {
		t = types.UnknownType
	}
	return &scalar.Placeholder{N: e.N, Typ: t}
}

// settle gives placeholders the type that their context has asked for. A placeholder has one type in the whole statement: the first.
func (b *Builder) settle(e scalar.Expr) scalar.Expr {
	return memo.Map(e, func(x scalar.Expr) scalar.Expr { return b.checkLabels(b.settled(x)) })
}

func (b *Builder) settled(x scalar.Expr) scalar.Expr {
	switch x := x.(type) {
	case *scalar.Tuple:
		return b.settle(x)
	case *scalar.Cast:
		p, ok := x.X.(*scalar.Placeholder)
		if !ok || p.Typ.Family != types.UnknownFamily {
			return x
		}
		if b.params[p.N-1] == nil {
			b.params[p.N-1] = withoutLength(x.Typ.WithCollation(nil))
		}
		p = &scalar.Placeholder{N: p.N, Typ: b.params[p.N-1]}
		if types.Equal(p.Typ, x.Typ) {
			return p
		}
		return b.coerce(p, x.Typ, x.Kind, 0)
	}
	return x
}

// withoutLength returns a string or bit type, or an array of one, without its length. A placeholder
// has no length, so that the cast above it decides whether a longer value is cut or refused.
func withoutLength(t *types.Type) *types.Type {
	switch {
	case t.Family == types.ArrayFamily && withoutLength(t.Elem) != t.Elem:
		return types.ArrayOf(withoutLength(t.Elem))
	case (t.Family == types.StringFamily || t.Family == types.BitFamily) && t.Width > 0:
		return types.ByOID(t.OID)
	}
	return t
}

// nullArray gives ARRAY[NULL], which is an array of anything, the type that the context asks for; nil for others.
func nullArray(e scalar.Expr, t *types.Type) scalar.Expr {
	a, ok := e.(*scalar.Array)
	if !ok || t.Family != types.ArrayFamily || len(a.Items) == 0 || slices.ContainsFunc(a.Items, func(x scalar.Expr) bool { return !memo.IsNullConst(x) }) {
		return nil
	}
	out := &scalar.Array{Typ: t}
	for range a.Items {
		out.Items = append(out.Items, memo.Null(t.Elem))
	}
	return out
}

func (b *Builder) array(p *place, e *tree.ArrayLit) scalar.Expr {
	items := make([]scalar.Expr, len(e.Items))
	for i, x := range e.Items {
		items[i] = b.withName(p, b.expr(p, x))
	}
	if len(items) == 0 { // the context decides, as for a literal
		return &scalar.Const{Value: types.String("{}"), Typ: types.UnknownType}
	}
	return b.arrayOf(items, e.Position())
}

func (b *Builder) arrayOf(items []scalar.Expr, pos int) scalar.Expr {
	t := b.common("ARRAY", pos, items...)
	for i := range items {
		items[i] = b.implicit(items[i], t, pos)
	}
	if t.Family != types.ArrayFamily {
		t = types.ArrayOf(t)
	}
	return &scalar.Array{Items: items, Typ: t}
}

// row builds a row constructor, in which x.* stands for the fields of x.
func (b *Builder) row(p *place, e *tree.Row) scalar.Expr {
	t := &scalar.Tuple{}
	for _, x := range e.Items {
		s, star := x.(*tree.Star)
		var item scalar.Expr
		if star && s.X == nil {
			item = b.tupleOf(b.star(p.s, s))
		} else {
			item = b.expr(p, x)
		}
		switch {
		case !star || item.Type().Family != types.TupleFamily:
			t.Items = append(t.Items, item)
		case len(e.Items) == 1 && e.Labels == nil && item.Type().CompositeID() == 0: // a composite type would compare as one value
			return item
		default:
			for i := range item.Type().Fields {
				t.Items = append(t.Items, b.fieldAt(item, i, x.Position()))
			}
		}
	}
	fields := typesOf(t.Items)
	if n := len(e.Labels); n > 0 && n != len(fields) {
		b.failf(e.Position(), sqlstate.SyntaxError, "mismatch in tuple definition: %d expressions, %d labels", len(fields), n)
	}
	t.Typ = types.TupleOf(fields, e.Labels)
	return t
}

func (b *Builder) subscript(p *place, e *tree.Subscript) scalar.Expr {
	chain := []*tree.Subscript{e} // several subscripts are one access
	for s, ok := e.X.(*tree.Subscript); ok && !chain[len(chain)-1].Separate; s, ok = s.X.(*tree.Subscript) {
		chain = append(chain, s)
	}
	slices.Reverse(chain)
	x := b.expr(p, chain[0].X)
	t := x.Type()
	if t.Family == types.JSONFamily {
		return b.jsonSubscripts(p, x, chain)
	}
	if t.Family.Definition() != nil {
		return b.structuredSubscript(p, x, chain, nil)
	}
	if t.OID == types.OIDName && len(chain) == 1 && !e.Slice { // pg_dump reads typname[0]
		return b.nameSubscript(p, x, e)
	}
	if t.Family != types.ArrayFamily {
		b.failf(e.Position(), sqlstate.DatatypeMismatch, "cannot subscript type %s because it does not support subscripting", t)
		return memo.Null(types.UnknownType)
	}
	bound := func(y tree.Expr) scalar.Expr {
		if y == nil {
			return nil
		}
		return b.coerce(b.expr(p, y), types.IntType, types.Assignment, y.Position())
	}
	r := &scalar.Subscript{X: x, Typ: t.Elem}
	for _, s := range chain {
		r.Index = append(r.Index, scalar.Index{Low: bound(s.Low), High: bound(s.High), Slice: s.Slice})
		if s.Slice {
			r.Typ = t
		}
	}
	return r
}

// jsonSubscripts builds j[a][b] as j #> ARRAY[a, b]: each subscript is a key or an index,
// depending on the value that it meets.
func (b *Builder) jsonSubscripts(p *place, x scalar.Expr, chain []*tree.Subscript) scalar.Expr {
	path := &scalar.Array{Typ: types.ArrayOf(types.StringType)}
	for _, s := range chain {
		path.Items = append(path.Items, b.explicit(b.jsonSubscript(p, s), types.StringType, s.Position()))
	}
	return b.operator(chain[0].Position(), "#>", x, path)
}

func (b *Builder) field(x scalar.Expr, name string, pos int) scalar.Expr {
	t := x.Type()
	for i, l := range t.Labels {
		if l == name && t.Family == types.TupleFamily {
			if slices.Contains(t.Labels[i+1:], name) {
				b.failf(pos, sqlstate.AmbiguousColumn, "column reference %q is ambiguous", name)
			}
			return b.fieldAt(x, i, pos)
		}
	}
	for i := range t.Fields {
		if len(t.Labels) == 0 && name == "f"+itoa(i+1) { // the fields of an anonymous row
			return b.fieldAt(x, i, pos)
		}
	}
	if t.Family != types.TupleFamily {
		b.failf(pos, sqlstate.WrongObjectType, "column notation .%s applied to type %s, which is not a composite type", name, t)
	} else {
		b.failf(pos, sqlstate.UndefinedColumn, "could not identify column %q in record data type", name)
	}
	return memo.Null(types.UnknownType)
}

func (b *Builder) fieldAt(x scalar.Expr, i, pos int) scalar.Expr {
	t := x.Type()
	if t.Family != types.TupleFamily || i < 0 || i >= len(t.Fields) {
		b.failf(pos, sqlstate.SyntaxError, "the row has no field number %d", i+1)
		return memo.Null(types.UnknownType)
	}
	return &scalar.Field{X: x, Index: i, Typ: t.Fields[i]}
}

// signedNumber returns the text of a number after any minus signs, which are part of the constant
// and so decide its type. It reports false for any other expression.
func signedNumber(e tree.Expr) (text string, ok bool) {
	for negative := false; ; negative = !negative {
		switch x := e.(type) {
		case *tree.NumLit:
			if negative {
				return "-" + x.Text, true
			}
			return x.Text, true
		case *tree.Unary:
			if x.Op != "-" {
				return "", false
			}
			e = x.X
		default:
			return "", false
		}
	}
}

// literalType returns the type as which a column of untyped literals is read if it meets a value of
// type t. It has no limits, since the cast would silently cut or round the literals to those.
func literalType(t *types.Type) *types.Type {
	switch {
	case t.Family == types.IntervalFamily: // its fields give the unit of a plain number
		return t
	case t.Family == types.BitFamily:
		return types.VarBitType
	case t.Elem != nil && t.Elem.Family == types.BitFamily:
		return types.ArrayOf(types.VarBitType)
	}
	return builtins.BareType(t)
}
