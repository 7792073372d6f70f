package scalar

import (
	"fmt"

	"simulacrum/db/sql/types"
)

// Pin makes functions compute as in one dialect, whatever the session's. The pinned functions equal
// none that a statement calls, and other nodes do not know them, so they run at the gateway.
type Pin struct {
	Postgres, IntegerDivision bool
	// Format also replaces extra_float_digits and bytea_output by the dialect's defaults.
	Format bool
}

// Changes reports whether the pin overrides any of a session's settings.
func (p Pin) Changes(s *Settings) bool {
	own := p.apply(*s)
	return own.Postgres != s.Postgres || own.IntegerDivision != s.IntegerDivision || own.ByteaEscape != s.ByteaEscape || own.ExtraFloat != min(s.ExtraFloat, 1)
}

func (p Pin) apply(s Settings) *Settings {
	s.Postgres, s.IntegerDivision, s.Pinned = p.Postgres, p.IntegerDivision, true
	s.ExtraFloat = min(s.ExtraFloat, 1) // all positive values mean the same
	if p.Format {
		s.ByteaEscape, s.ExtraFloat = false, 0
		if p.Postgres {
			s.ExtraFloat = 1
		}
	}
	return &s
}

func (p Pin) context(c *Context) *Context {
	if c == nil || c.Settings == nil {
		return &Context{Settings: p.apply(*DefaultSettings())}
	}
	if c.memo == nil { // the copies must share it
		c.memo = map[string]any{}
	}
	own := *c
	own.Settings = p.apply(*c.Settings)
	return &own
}

// Call returns the pinned form of a function or operator.
func (p Pin) Call(o *Overload) *Overload {
	own := *o
	own.Pinned, own.Kernel = true, nil
	own.Instance = fmt.Sprint(p, o.Name, o.Params, o.Instance)
	own.Eval = func(c *Context, args []types.Datum) (types.Datum, error) { return o.Eval(p.context(c), args) }
	return &own
}

// Cast returns a call that converts as e does.
func (p Pin) Cast(e *Cast) Expr {
	convert := &Overload{
		Name: e.Typ.Internal(), Params: []*types.Type{e.X.Type()}, Volatility: castVolatility(e.X.Type(), e.Typ), Instance: fmt.Sprint(e.Kind),
		Returns: func([]*types.Type) *types.Type { return e.Typ },
		Eval:    func(c *Context, args []types.Datum) (types.Datum, error) { return castDatum(c, args[0], e) },
	}
	return &Call{Overload: p.Call(convert), Args: []Expr{e.X}, Typ: e.Typ}
}

// Aggregate returns the pinned form of an aggregate.
func (p Pin) Aggregate(a *Aggregate) *Aggregate {
	own := *a
	own.Partial, own.Final = nil, ""
	own.New = func(c *Context) State { return a.New(p.context(c)) }
	return &own
}

// SetFunc returns the pinned form of a function that returns rows.
func (p Pin) SetFunc(f *SetFunc) *SetFunc {
	own := *f
	own.Start = func(c *Context, args []types.Datum) (func() ([]types.Datum, error), error) {
		return f.Start(p.context(c), args)
	}
	return &own
}
