package build

import (
	"slices"

	"simulacrum/db/sql/builtins"
	"simulacrum/db/sql/catalog"
	"simulacrum/db/sql/internal/scalar"
	"simulacrum/db/sql/sqlstate"
	"simulacrum/db/sql/types"
)

// callSite holds the typed arguments of a call of a user-defined routine.
type callSite struct {
	args      []scalar.Expr
	names     []string // of the arguments; "" for a positional one
	variadic  bool     // VARIADIC was written before the last argument
	procedure bool     // the call is a CALL statement
}

// candidate is a routine whose parameters can be matched with the arguments of a call.
type candidate struct {
	desc *catalog.Routine
	// positions has, for each argument, the index of its parameter in desc.Params.
	positions []int
	// params has, for each argument, the declared type that it must be converted to.
	params []*types.Type
	// packed is set if the trailing arguments become the array of a VARIADIC parameter.
	packed bool
	bound  polymorphism
}

// takesArgument reports whether a call passes a value for a parameter. CALL also does for OUT parameters.
func takesArgument(r *catalog.Routine, p catalog.Param) bool { return r.Procedure || p.IsInput() }

// match assigns the arguments of a call to the parameters of a routine. It returns nil if their
// number, their names or their polymorphic types do not fit.
func (site *callSite) match(r *catalog.Routine) *candidate {
	var slots []int
	for i, p := range r.Params {
		if takesArgument(r, p) {
			slots = append(slots, i)
		}
	}
	c := &candidate{desc: r}
	for i, name := range site.names {
		at := -1
		switch {
		case name != "":
			at = slices.IndexFunc(r.Params, func(p catalog.Param) bool { return p.Name == name && takesArgument(r, p) })
		case i < len(slots):
			at = slots[i]
		case c.packed:
			at = slots[len(slots)-1]
		}
		if at < 0 || name != "" && slices.Contains(c.positions, at) {
			return nil
		}
		t := r.Params[at].Type
		if r.Params[at].Mode == catalog.ParamVariadic && !site.variadic {
			if name != "" {
				return nil
			}
			c.packed, t = true, r.Params[at].Element()
		}
		c.positions, c.params = append(c.positions, at), append(c.params, t)
	}
	for _, at := range slots {
		if !slices.Contains(c.positions, at) && r.Params[at].Default == "" {
			return nil
		}
	}
	if !c.bound.unify(c.params, typesOf(site.args)) {
		return nil
	}
	return c
}

// choose returns the routine that a call means, by the rules of PostgreSQL's manual, section 10.3.
func (site *callSite) choose(name string, routines []*catalog.Routine, args []*types.Type) (*candidate, error) {
	kind := "function"
	if site.procedure {
		kind = "procedure"
	}
	var all []*candidate
	var lists [][]*types.Type
	ambiguous := map[*candidate]bool{}
	for _, r := range routines {
		c := site.match(r)
		if c == nil {
			continue
		}
		// Defaults and VARIADIC can give several routines the same effective parameters.
		switch i := slices.IndexFunc(all, func(o *candidate) bool { return slices.EqualFunc(o.params, c.params, builtins.SameType) }); {
		case i < 0:
			all, lists = append(all, c), append(lists, c.params)
		case all[i].desc.Schema != r.Schema, c.packed && !all[i].packed:
		case all[i].packed && !c.packed:
			all[i] = c
		default:
			ambiguous[all[i]] = true
		}
	}
	i, err := builtins.ChooseRoutine(kind, name, lists, args)
	if err != nil {
		return nil, err
	}
	if ambiguous[all[i]] {
		return nil, builtins.AmbiguousRoutine(kind, name, args)
	}
	return all[i], nil
}

// polymorphism holds the types that a call gives to anyelement and to anycompatible. Each is nil
// until an argument determines it.
type polymorphism struct{ element, compatible *types.Type }

// unify binds the polymorphic types among params, and reports whether the arguments agree on them.
// It also rejects a row of one named type for a parameter of another.
func (p *polymorphism) unify(params, args []*types.Type) bool {
	var compatible []*types.Type
	for i, param := range params {
		arg := args[i]
		if param.CompositeID() != 0 && arg.CompositeID() != 0 && param.OID != arg.OID {
			return false
		}
		if param.Family != types.AnyFamily {
			continue
		}
		if isCompatibleFamily(param) && p.compatible == nil {
			p.compatible = types.StringType // if all arguments are unknown literals
		}
		if arg.Family == types.UnknownFamily {
			continue
		}
		if arg = elementFor(param, arg); arg == nil {
			return false
		}
		if isCompatibleFamily(param) {
			compatible = append(compatible, arg)
		} else if p.element == nil {
			p.element = builtins.BareType(arg)
		} else if !builtins.SameType(p.element, arg) {
			return false
		}
	}
	if compatible == nil {
		return true
	}
	common, err := builtins.CommonType("argument", compatible...)
	if err != nil {
		return false
	}
	p.compatible = builtins.BareType(common)
	return !slices.ContainsFunc(compatible, func(t *types.Type) bool { return !builtins.CastAllowed(t, common, types.Implicit) })
}

func isCompatibleFamily(t *types.Type) bool {
	return t.OID == types.OIDAnyCompatible || t.OID == types.OIDAnyCompatibleArray || t.OID == types.OIDAnyCompatibleNonArray
}

// elementFor returns the element type that an argument gives a polymorphic parameter, or nil if the
// parameter does not accept it.
func elementFor(param, arg *types.Type) *types.Type {
	switch param.OID {
	case types.OIDAnyArray, types.OIDAnyCompatibleArray:
		return arg.Elem
	case types.OIDAnyNonArray, types.OIDAnyCompatibleNonArray:
		if arg.Family == types.ArrayFamily {
			return nil
		}
	case types.OIDAnyEnum:
		if arg.Family != types.EnumFamily {
			return nil
		}
	}
	return arg
}

// actual returns the type that a declared type has in the call.
func (p *polymorphism) actual(declared *types.Type) (*types.Type, error) {
	if declared.Family != types.AnyFamily {
		return declared, nil
	}
	t := p.element
	if isCompatibleFamily(declared) {
		t = p.compatible
	}
	switch {
	case t == nil:
		return nil, sqlstate.New(sqlstate.DatatypeMismatch, "could not determine polymorphic type because input has type unknown")
	case declared.OID != types.OIDAnyArray && declared.OID != types.OIDAnyCompatibleArray:
		return t, nil
	case t.Family == types.ArrayFamily:
		return nil, sqlstate.New(sqlstate.UndefinedObject, "could not find array type for data type %s", t)
	}
	return types.ArrayOf(t), nil
}

// ResultType returns the type of a routine's result, given the types of its parameters. Several OUT
// parameters make a row, as do any of a procedure. Otherwise the result has the type declared.
func ResultType(r *catalog.Routine, params []*types.Type, declared *types.Type) *types.Type {
	var fields []*types.Type
	var labels []string
	for i, p := range r.Params {
		if !p.IsOutput() {
			continue
		}
		if fields, labels = append(fields, params[i]), append(labels, p.Name); p.Name == "" {
			labels[len(labels)-1] = "column" + itoa(len(labels))
		}
	}
	if len(fields) > 1 || len(fields) == 1 && r.Procedure {
		return types.TupleOf(fields, labels)
	}
	return declared
}
