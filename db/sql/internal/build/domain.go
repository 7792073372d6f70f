package build

import (
	"slices"

	"simulacrum/db/sql/catalog"
	"simulacrum/db/sql/internal/memo"
	"simulacrum/db/sql/internal/scalar"
	"simulacrum/db/sql/sqlstate"
	"simulacrum/db/sql/tree"
	"simulacrum/db/sql/types"
)

// A value of a domain is a value of its base type, and operators, functions and the optimizer treat it
// as such. The constraints are checked where a value is converted to the domain: in a cast, and on its
// way into a column, a parameter, a variable or a result.

// validator checks the domain constraints of one type.
type validator struct {
	domain *catalog.UserType // nil if the type is not a domain
	value  scalar.Col        // VALUE in checks
	checks []scalar.Expr     // one for each of domain.Domain.Checks
	// parts are for the base type of a domain, the elements of an array, or the fields of a row. An
	// entry is nil if there is nothing to check.
	parts      []*validator
	volatility scalar.Volatility // the highest among all checks
}

// newValidator compiles the constraints of a type. It returns nil if the type has no domain in it.
func (b *Builder) newValidator(t *types.Type) *validator {
	if !t.HasDomain() || b.err != nil {
		return nil
	}
	v, parts := &validator{}, t.Fields
	if t.Elem != nil {
		parts = []*types.Type{t.Elem}
	}
	if t.DomainID != 0 {
		if v.domain = b.domain(t); v.domain == nil {
			return nil
		}
		base := v.domain.Domain.Base
		parts, v.value = []*types.Type{base}, b.m.NewCol(catalog.DomainValue, base)
		for _, k := range v.domain.Domain.Checks {
			x := b.stored(inCheck, k.Expr, []column{{id: v.value, name: catalog.DomainValue}}, types.BoolType)
			v.checks, v.volatility = append(v.checks, x), max(v.volatility, scalar.VolatilityOf(x))
		}
	}
	for _, part := range parts {
		inner := b.newValidator(part)
		if v.parts = append(v.parts, inner); inner != nil {
			v.volatility = max(v.volatility, inner.volatility)
		}
	}
	return v
}

// domain returns the descriptor of a domain, or nil after an error.
func (b *Builder) domain(t *types.Type) *catalog.UserType {
	u, err := b.cat.TypeByID(catalog.ID(t.DomainID))
	if err != nil {
		b.fail(err)
		return nil
	}
	b.use(&u.Header)
	return u
}

// validate returns an error if a value violates a constraint. outer is the domain that the error names:
// the outermost of several that are defined over each other.
func (v *validator) validate(c *scalar.Context, d types.Datum, outer *catalog.UserType) error {
	if v == nil {
		return nil
	}
	if v.domain == nil {
		return v.validateParts(c, d)
	}
	if outer == nil {
		outer = v.domain
	}
	if d == nil && v.domain.Domain.NotNull {
		err := sqlstate.New(sqlstate.NotNullViolation, "domain %s does not allow null values", outer.Name)
		err.DataType = outer.Name
		return err
	}
	if err := v.parts[0].validate(c, d, outer); err != nil {
		return err
	}
	for i, check := range v.checks {
		holds, err := scalar.Eval(c, check, func(scalar.Col) types.Datum { return d })
		if err != nil {
			return err
		}
		if holds == types.Bool(false) {
			name := v.domain.Domain.Checks[i].Name
			err := sqlstate.New(sqlstate.CheckViolation, "value for domain %s violates check constraint %q", outer.Name, name)
			err.DataType, err.Constraint = outer.Name, name
			return err
		}
	}
	return nil
}

func (v *validator) validateParts(c *scalar.Context, d types.Datum) (err error) {
	switch d := d.(type) {
	case *types.Array:
		for i := 0; i < len(d.Items) && err == nil; i++ {
			err = v.parts[0].validate(c, d.Items[i], nil)
		}
	case *types.Tuple:
		for i := 0; i < min(len(d.Items), len(v.parts)) && err == nil; i++ {
			err = v.parts[i].validate(c, d.Items[i], nil)
		}
	}
	return err
}

// checkDomains returns an expression that has the value of x, or fails if that violates a domain
// constraint of t. x must already have been converted to t.
func (b *Builder) checkDomains(x scalar.Expr, t *types.Type) scalar.Expr {
	if !t.HasDomain() || b.err != nil {
		return x
	}
	// Equal casts must get the same function, because expressions are compared by its address.
	id := catalog.ID(t.UserID())
	i := slices.IndexFunc(b.overloads[id], func(o *scalar.Overload) bool { return id != 0 && types.Equal(o.Params[0], t) })
	if i < 0 {
		v := b.newValidator(t)
		if v == nil {
			return x
		}
		i = b.rememberOverload(id, &scalar.Overload{Name: "check_domain", Params: []*types.Type{t}, NullArgs: true, Volatility: v.volatility, UserDefined: true,
			Returns: func([]*types.Type) *types.Type { return t },
			Eval:    func(c *scalar.Context, a []types.Datum) (types.Datum, error) { return a[0], v.validate(c, a[0], nil) }})
	}
	return &scalar.Call{Overload: b.overloads[id][i], Args: []scalar.Expr{x}, Typ: t}
}

// rememberOverload adds a function to those that were made for a descriptor, and returns its position.
func (b *Builder) rememberOverload(id catalog.ID, o *scalar.Overload) int {
	if b.overloads == nil {
		b.overloads = map[catalog.ID][]*scalar.Overload{}
	}
	b.overloads[id] = append(b.overloads[id], o)
	return len(b.overloads[id]) - 1
}

// typeDefault returns the value of a column that has no default of its own: that of its domain, or NULL.
func (b *Builder) typeDefault(c *catalog.Column) scalar.Expr {
	if c.Type.DomainID == 0 || c.State != catalog.Public {
		return memo.Null(c.Type)
	}
	if u := b.domain(c.Type); u != nil && u.Domain.Default != "" {
		return b.stored(inDefault, u.Domain.Default, nil, c.Type)
	}
	return b.checkDomains(memo.Null(c.Type), c.Type)
}

// hasDomainDefault reports whether the domain of a column has a default.
func (b *Builder) hasDomainDefault(c *catalog.Column) bool {
	if c.Type.DomainID == 0 {
		return false
	}
	u := b.domain(c.Type)
	return u != nil && u.Domain.HasDefault()
}

// domainOf returns the domain of x, which was built from e, or 0. Only a name and a cast have a domain:
// the type of another expression may have kept it although the value was not checked.
func (b *Builder) domainOf(e tree.Expr, x scalar.Expr) uint64 {
	_, checked := x.(*scalar.Call)
	col := memo.AsVar(x)
	if isNode[*tree.Cast](e) && checked || isNode[*tree.ColumnRef](e) && (col == 0 || b.m.Col(col).Table != nil) {
		return x.Type().DomainID
	}
	return 0
}
