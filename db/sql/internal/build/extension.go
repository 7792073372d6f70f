package build

import (
	"slices"

	"simulacrum/db/sql/builtins"
	"simulacrum/db/sql/catalog"
	"simulacrum/db/sql/internal/memo"
	"simulacrum/db/sql/internal/scalar"
	"simulacrum/db/sql/sqlstate"
	"simulacrum/db/sql/tree"
	"simulacrum/db/sql/types"
)

// inDescriptor reports whether the text being built may come from a descriptor. Such text must mean
// the same in every session, whatever its database and search path.
func (b *Builder) inDescriptor() bool { return b.internal || b.inStored || len(b.views) > 0 }

// hasExtension reports whether an extension is installed in the session's database.
func (b *Builder) hasExtension(name string) bool {
	cat, ok := b.cat.(interface {
		Extension(string) (*catalog.Extension, *catalog.Schema)
	})
	if !ok {
		return false
	}
	x, _ := cat.Extension(name)
	return x != nil
}

// checkExtension fails if e calls a function or operator of an extension that is not installed.
func (b *Builder) checkExtension(e scalar.Expr, kind string, pos int) {
	call, ok := e.(*scalar.Call)
	if !ok || call.Overload.Extension == "" || b.inDescriptor() || b.usesExtension || b.hasExtension(call.Overload.Extension) {
		return
	}
	b.fail(sqlstate.New(sqlstate.UndefinedFunction, "%s %s does not exist for these argument types", kind, call.Overload.Name).
		WithHint("It needs CREATE EXTENSION %s.", call.Overload.Extension).At(pos))
}

// trigramOperands reads the operands of 'a' % 'b' and 'a' <-> 'b' as text if pg_trgm is installed.
// Otherwise these would be the operators of numbers and of tsquery.
func (b *Builder) trigramOperands(op string, args []scalar.Expr) []scalar.Expr {
	if op != "%" && op != "<->" || len(args) != 2 || args[0].Type().Family != types.UnknownFamily ||
		args[1].Type().Family != types.UnknownFamily || !b.hasExtension("pg_trgm") {
		return args
	}
	return []scalar.Expr{b.implicit(args[0], types.StringType, 0), args[1]}
}

// structuredSubscript builds x[i] for a type that has a types.Definition. If value is not nil, it
// builds the result of assigning that to x[i].
func (b *Builder) structuredSubscript(p *place, x scalar.Expr, chain []*tree.Subscript, value tree.Expr) scalar.Expr {
	f, set := builtins.Subscripting(x.Type())
	pos, operands := chain[0].Position(), []tree.Expr{chain[0].Low}
	if value != nil {
		f, operands = set, []tree.Expr{value, chain[0].Low}
	}
	switch {
	case f == nil:
		b.failf(pos, sqlstate.DatatypeMismatch, "cannot subscript type %s because it does not support subscripting", x.Type())
	case len(chain) > 1 || chain[0].Slice:
		b.failf(pos, sqlstate.FeatureNotSupported, "%s allows only one subscript", x.Type())
	default:
		call := &scalar.Call{Overload: f, Args: []scalar.Expr{x}, Typ: f.Returns(nil)}
		for i, e := range operands {
			call.Args = append(call.Args, b.coerce(b.expr(p, e), f.Params[i+1], types.Assignment, pos))
		}
		return call
	}
	return memo.Null(types.UnknownType)
}

// rangeConstructor builds a call of the function that is named after a user's range type. It returns
// nil for other names.
func (b *Builder) rangeConstructor(p *place, e *tree.Func) scalar.Expr {
	if b.err != nil || b.cat == nil || IsBuiltin(e.Name[len(e.Name)-1]) {
		return nil
	}
	t := b.typeName(&tree.TypeName{Name: e.Name})
	if b.err = nil; t.Subtype() == nil { // the caller reports an unknown name
		return nil
	}
	x, err := builtins.NewRange(t, b.args(p, e))
	if err != nil {
		b.fail(sqlstate.As(err).At(e.Position()))
		return memo.Null(t)
	}
	return b.settle(x)
}

// meansBuiltin reports whether a call means a built-in function rather than c, which is the routine
// that fits it best, or nil. An extension's function wins only if it matches exactly and c does not.
func (b *Builder) meansBuiltin(qualified []string, site *callSite, c *candidate) bool {
	name := qualified[len(qualified)-1]
	if !builtins.YieldsToRoutine(name) {
		return len(qualified) == 1 && IsBuiltin(name) && b.prefersBuiltin(name, site, c)
	}
	args := typesOf(site.args)
	_, params, _, err := builtins.ResolveFunction(name, args)
	if err != nil {
		_, params, err = builtins.ResolveSet(name, args)
	}
	if err != nil || c == nil {
		return err == nil
	}
	competes := slices.ContainsFunc(args, func(t *types.Type) bool { return b.reachesExtensionOf(qualified, t) })
	return competes && slices.EqualFunc(params, args, builtins.SameType) && !slices.EqualFunc(c.params, args, builtins.SameType)
}

// reachesExtensionOf reports whether a call by this name can mean a function of the extension that
// defines the argument type t. A qualified call can only if it names the extension's schema.
func (b *Builder) reachesExtensionOf(qualified []string, t *types.Type) bool {
	if t.Extension() == "" || len(qualified) == 1 {
		return t.Extension() != ""
	}
	cat, ok := b.cat.(extensionReader)
	return ok && cat.HasExtension(qualified[len(qualified)-2], t.Extension())
}
