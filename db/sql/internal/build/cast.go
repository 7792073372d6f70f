package build

import (
	"slices"
	"strings"

	"simulacrum/db/sql/internal/memo"
	"simulacrum/db/sql/internal/scalar"
	"simulacrum/db/sql/parser"
	"simulacrum/db/sql/sqlstate"
	"simulacrum/db/sql/tree"
	"simulacrum/db/sql/types"
)

func (b *Builder) cast(p *place, e *tree.Cast) scalar.Expr {
	name := *e.Type
	name.Collate = ""
	t := b.typeName(&name)
	x := b.checkDomains(b.convert(p, e, t), t)
	if e.Type.Collate != "" {
		return b.collate(x, e.Type.Collate, e.Position())
	}
	return x
}

// convert builds a cast to t, without the constraints of domains. Literals and some ARRAY constructors
// are built with that type.
func (b *Builder) convert(p *place, e *tree.Cast, t *types.Type) scalar.Expr {
	if a, ok := e.X.(*tree.ArrayLit); ok && len(a.Items) == 0 {
		return b.explicit(&scalar.Array{Typ: t}, t, e.Position())
	}
	if a, ok := e.X.(*tree.ArrayLit); ok && t.Family == types.ArrayFamily && !t.HasDomain() && !b.cockroach() && mixesLiterals(a) {
		return b.convertItems(p, a, t)
	}
	if t.OID == types.OIDRegClass && b.internal { // a job runs a stored text in another database
		b.addDatabase(e, b.lastTable)
	}
	if s, ok := e.X.(*tree.StrLit); ok && t.OID == types.OIDRegClass && !b.cockroach() && !p.stored {
		b.checkRelationLiteral(s)
	}
	if s, ok := e.X.(*tree.StrLit); ok && t.Elem != nil && t.Elem.Family == types.OIDFamily && strings.HasPrefix(t.Elem.Internal(), "reg") {
		if names := b.nameArray(s, t); names != nil {
			return names
		}
	}
	x := b.expr(p, e.X)
	if s, ok := e.X.(*tree.StrLit); ok && t.Family == types.StringFamily {
		x = &scalar.Const{Value: types.String(s.Value), Typ: types.StringType}
	}
	if t.Family == types.StringFamily {
		x = b.withName(p, x)
	}
	if !b.cockroach() && (types.CountsTime(x.Type(), t) || convertsDigits(x.Type(), t) || convertsDigits(t, x.Type())) {
		b.failf(e.Position(), sqlstate.CannotCoerce, "cannot cast type %s to %s", x.Type(), t)
	}
	if t.HasDomain() {
		return b.explicit(x, t, e.Position())
	}
	return b.inheritCollation(b.explicit(x, t, e.Position()), x)
}

// convertsDigits reports whether a cast is between "char" and an integer type other than INT4. It would
// convert the digits and not the code, and PostgreSQL does not have it.
func convertsDigits(char, integer *types.Type) bool {
	return char.OID == types.OIDChar && integer.Family == types.IntFamily && integer.Width != 32
}

// mixesLiterals reports whether an ARRAY constructor has both a string and a number.
func mixesLiterals(a *tree.ArrayLit) bool {
	return slices.ContainsFunc(a.Items, isNode[*tree.StrLit]) && slices.ContainsFunc(a.Items, isNode[*tree.NumLit])
}

func isNode[T tree.Expr](x tree.Expr) bool {
	_, ok := x.(T)
	return ok
}

// convertItems builds ARRAY[...]::t as PostgreSQL does: it casts each item, so they need no common type.
func (b *Builder) convertItems(p *place, a *tree.ArrayLit, t *types.Type) scalar.Expr {
	out := &scalar.Array{Typ: t}
	for _, item := range a.Items {
		out.Items = append(out.Items, b.convert(p, &tree.Cast{X: item}, t.Elem))
	}
	return out
}

// nameArray builds a literal such as '{int,text}'::REGTYPE[], whose elements are looked up in the
// catalog one by one. It returns nil unless the literal is a plain list.
func (b *Builder) nameArray(s *tree.StrLit, t *types.Type) scalar.Expr {
	d, err := types.ParseText(s.Value, types.ArrayOf(types.StringType), nil)
	names, ok := d.(*types.Array)
	if err != nil || !ok || names.Dims != nil {
		return nil
	}
	out := &scalar.Array{Typ: t}
	for _, name := range names.Items {
		var item scalar.Expr = memo.Null(t.Elem)
		if name != nil {
			item = b.explicit(&scalar.Const{Value: name, Typ: types.StringType}, t.Elem, s.Position())
		}
		out.Items = append(out.Items, item)
	}
	return out
}

// annotate is x:::type. A number that is written as a decimal may be taken for an integer if it is one.
func (b *Builder) annotate(p *place, e *tree.Annotate) scalar.Expr {
	x, t := b.expr(p, e.X), b.typeName(e.Type)
	if k, ok := x.(*scalar.Const); ok && t.Family == types.IntFamily {
		if d, ok := k.Value.(types.Decimal); ok {
			if n, err := d.Int64(); err == nil {
				x = &scalar.Const{Value: types.Int(n), Typ: types.IntType}
			}
		}
	}
	return b.implicit(x, t, e.Position())
}

// checkRelationLiteral fails if 'name'::REGCLASS names no relation. PostgreSQL resolves the literal
// with the statement's other names, so the error does not depend on whether a row needs it.
func (b *Builder) checkRelationLiteral(s *tree.StrLit) {
	indexes, ok := b.cat.(interface {
		HasIndex(name tree.TableName) bool
	})
	name, err := parser.ParseTableName(s.Value)
	if !ok || err != nil { // the cast also reads numbers, and reports malformed names
		return
	}
	if _, err := b.cat.Table(*name); err != nil && sqlstate.CodeOf(err) == sqlstate.UndefinedTable && !indexes.HasIndex(*name) {
		b.failf(s.Position(), sqlstate.UndefinedTable, "relation %q does not exist", s.Value)
	}
}
