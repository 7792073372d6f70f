package build

import (
	"cmp"
	"slices"

	"simulacrum/db/sql/builtins"
	"simulacrum/db/sql/internal/scalar"
	"simulacrum/db/sql/tree"
	"simulacrum/db/sql/types"
)

// enterDialect makes the builder read a stored text as its own dialect does, until leave is called.
// fixFormat is scalar.Pin.Format.
//
// The dialect decides twice: when names and types are resolved, and when functions run. For the latter
// the functions are pinned, unless the session would compute the same. Then they remain equal to those
// of the statement, which can therefore use an index on the expression.
func (b *Builder) enterDialect(d tree.Dialect, fixFormat bool) (leave func()) {
	if b.f == nil || b.cfg.Settings == nil {
		return func() {}
	}
	outer, session, outerPin, visit := b.cfg, b.session, b.pin, b.f.Visit
	b.session = cmp.Or(b.session, b.cfg)
	cfg, settings := *b.cfg, *b.session.Settings
	settings.Postgres, settings.IntegerDivision = d.Postgres, d.IntegerDivision
	cfg.Settings, cfg.NullsLast = &settings, d.Postgres
	inKeyOrder := b.inKeyOrder
	b.cfg, b.inKeyOrder = &cfg, false

	pin, own := scalar.Pin{Postgres: d.Postgres, IntegerDivision: d.IntegerDivision, Format: fixFormat}, b.session.Settings
	// An enclosing text would pin what is left unpinned here.
	all := d.Postgres != own.Postgres || outerPin != nil
	if b.binder == nil && (all || pin.Changes(own)) {
		b.pin = &pin
		b.f.Visit = func(e scalar.Expr) scalar.Expr {
			if builtins.IsPortable(e) || !all && !readsOtherSettings(e) {
				return e
			}
			return pinOperation(pin, e)
		}
	}
	return func() { b.cfg, b.session, b.pin, b.f.Visit, b.inKeyOrder = outer, session, outerPin, visit, inKeyOrder }
}

// readsOtherSettings reports whether an operation can depend on more than the dialect.
func readsOtherSettings(e scalar.Expr) bool {
	call, ok := e.(*scalar.Call)
	return ok && call.Overload.UserDefined || slices.ContainsFunc(scalar.Children(e), func(arg scalar.Expr) bool {
		return builtins.PrintsBySession(arg.Type()) && arg.Type().Family != types.DecimalFamily
	})
}

func pinOperation(pin scalar.Pin, e scalar.Expr) scalar.Expr {
	switch e := e.(type) {
	case *scalar.Cast:
		return pin.Cast(e)
	case *scalar.Call:
		if !e.Overload.Pinned {
			return &scalar.Call{Overload: pin.Call(e.Overload), Args: e.Args, Typ: e.Typ}
		}
	case *scalar.Quantified:
		if !e.Overload.Pinned {
			own := *e
			own.Overload = pin.Call(e.Overload)
			return &own
		}
	}
	return e
}

// pinned returns x with the dialect that enterDialect has set, for a caller that normalizes it later.
func (b *Builder) pinned(x scalar.Expr) scalar.Expr {
	if b.pin == nil {
		return x
	}
	return b.f.Expr(x)
}

// pinnedAggregate is like pinned for an aggregate.
func (b *Builder) pinnedAggregate(a *scalar.Aggregate) *scalar.Aggregate {
	if b.pin == nil || a == nil || builtins.IsPortableName(a.Name) {
		return a
	}
	return b.pin.Aggregate(a)
}

// pinnedSetFunc is like pinned for a function that returns rows.
func (b *Builder) pinnedSetFunc(f *scalar.SetFunc) *scalar.SetFunc {
	if b.pin == nil || builtins.IsPortableName(f.Name) {
		return f
	}
	return b.pin.SetFunc(f)
}

// typeInDialect returns a name that means in the session's dialect what n means in the builder's.
func (b *Builder) typeInDialect(n *tree.TypeName) *tree.TypeName {
	if len(n.Name) != 1 || n.Name[0] != "json" || b.cfg.Settings == nil {
		return n
	}
	own := *n
	if own.Name = []string{"pg_catalog", "json"}; b.cockroach() {
		own.Name = []string{"jsonb"}
	}
	return &own
}
