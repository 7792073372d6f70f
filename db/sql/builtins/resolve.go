package builtins

import (
	"slices"
	"strings"

	"simulacrum/db/sql/internal/scalar"
	"simulacrum/db/sql/sqlstate"
	"simulacrum/db/sql/types"
)

const noFunctionHint = "No function matches the given name and argument types. You might need to add explicit type casts."

const noOperatorHint = "No operator matches the given name and argument types. You might need to add explicit type casts."

// ResolveFunction finds the function that a call means, as PostgreSQL does. params are the types that the arguments must be
// converted to, result is what it returns. Errors: 42883 if there is none, 42725 if several fit equally well.
func ResolveFunction(name string, args []*types.Type) (o *scalar.Overload, params []*types.Type, result *types.Type, err error) {
	return resolveAmong(tablesFor(name, args).functions[name], name, args)
}

func resolveAmong(list []*scalar.Overload, name string, args []*types.Type) (*scalar.Overload, []*types.Type, *types.Type, error) {
	i, params, err := choose(len(list), func(i int) ([]*types.Type, bool) { return list[i].Params, list[i].Variadic }, args, false)
	if err != nil {
		return nil, nil, nil, functionError(err, name, args)
	}
	return bindTypes(list[i], params), params, list[i].Returns(params), nil
}

// ResolveAggregate is ResolveFunction for aggregates.
func ResolveAggregate(name string, args []*types.Type) (a *scalar.Aggregate, params []*types.Type, result *types.Type, err error) {
	return ResolveSessionAggregate(nil, name, args)
}

// ResolveSessionAggregate is ResolveAggregate for the dialect of a session. s may be nil.
func ResolveSessionAggregate(s *scalar.Settings, name string, args []*types.Type) (*scalar.Aggregate, []*types.Type, *types.Type, error) {
	list := sessionTables(s, name, args).aggregates[name]
	if len(args) == 1 && args[0].Collate != nil && citext.aggregates[name] != nil { // min and max must not convert to text
		a := *citext.aggregates[name][0]
		a.Params, a.Returns = args, func(args []*types.Type) *types.Type { return args[0] }
		return &a, args, args[0], nil
	}
	i, params, err := choose(len(list), func(i int) ([]*types.Type, bool) { return list[i].Params, false }, args, false)
	if err != nil {
		return nil, nil, nil, functionError(err, name, args)
	}
	if slices.Contains(comparingFunctions, name) {
		if err := CheckComparable(params[0], "ordering"); err != nil {
			return nil, nil, nil, err
		}
	}
	return bindAggregateTypes(list[i], params), params, list[i].Returns(params), nil
}

// ResolveWindow is ResolveFunction for functions that serve in windows only.
func ResolveWindow(name string, args []*types.Type) (w *scalar.WindowFunc, params []*types.Type, result *types.Type, err error) {
	list := all.windows[name]
	i, params, err := choose(len(list), func(i int) ([]*types.Type, bool) { return list[i].Params, false }, args, false)
	if err != nil {
		return nil, nil, nil, functionError(err, name, args)
	}
	return list[i], params, list[i].Returns(params), nil
}

// ResolveSet is ResolveFunction for functions that return rows. SetFunc.Columns tells their columns, given params.
func ResolveSet(name string, args []*types.Type) (f *scalar.SetFunc, params []*types.Type, err error) {
	return ResolveSessionSet(nil, name, args)
}

// ResolveSessionSet is ResolveSet for the dialect of a session. s may be nil.
func ResolveSessionSet(s *scalar.Settings, name string, args []*types.Type) (*scalar.SetFunc, []*types.Type, error) {
	list := sessionTables(s, name, args).sets[name]
	i, params, err := choose(len(list), func(i int) ([]*types.Type, bool) { return list[i].Params, list[i].Variadic }, args, false)
	if err == errAmbiguous && !slices.ContainsFunc(args, func(t *types.Type) bool { return t.Family != types.UnknownFamily }) {
		// generate_series(NULL, NULL) is of integers, as in CockroachDB.
		if first := slices.IndexFunc(list, func(f *scalar.SetFunc) bool { return len(f.Params) == len(args) }); first >= 0 {
			i, params, err = first, list[first].Params, nil
		}
	}
	if err != nil {
		return nil, nil, functionError(err, name, args)
	}
	return list[i], params, nil
}

// ResolveOperator finds the operator that a sign means for one or two arguments. "/" of integers depends on the settings.
func ResolveOperator(s *scalar.Settings, op string, args ...*types.Type) (o *scalar.Overload, params []*types.Type, result *types.Type, err error) {
	list := tablesFor(op, args).operators[op]
	if op == "/" && s != nil && s.IntegerDivision {
		list = all.integerDivision
	}
	if o, params, err = chooseOperator(list, op, args); err != nil {
		return nil, nil, nil, operatorError(err, op, args)
	}
	return o, params, o.Returns(params), nil
}

func typeList(args []*types.Type) string {
	names := make([]string, len(args))
	for i, a := range args {
		names[i] = bare(a).String()
	}
	return strings.Join(names, ", ")
}

// bare is the type without its modifiers, as messages about signatures have it.
func bare(t *types.Type) *types.Type {
	if b := types.ByOID(t.OID); b != nil && t.Family != types.TupleFamily {
		return b.WithCollation(t.Collation())
	}
	return t.WithoutDomain()
}

func functionError(err error, name string, args []*types.Type) error {
	if err := unsupportedFunction(name); err != nil {
		return err
	}
	if err == errAmbiguous {
		return sqlstate.New(sqlstate.AmbiguousFunction, "function %s(%s) is not unique", name, typeList(args)).
			WithHint("Could not choose a best candidate function. You might need to add explicit type casts.")
	}
	return sqlstate.New(sqlstate.UndefinedFunction, "function %s(%s) does not exist", name, typeList(args)).WithHint(noFunctionHint)
}

func operatorError(err error, op string, args []*types.Type) error {
	if err := unsupportedOperator(op); err != nil {
		return err
	}
	call := op + " " + bare(args[0]).String()
	if len(args) == 2 {
		call = bare(args[0]).String() + " " + op + " " + bare(args[1]).String()
	}
	if err == errAmbiguous {
		return sqlstate.New(sqlstate.AmbiguousFunction, "operator is not unique: %s", call).
			WithHint("Could not choose a best candidate operator. You might need to add explicit type casts.")
	}
	return sqlstate.New(sqlstate.UndefinedFunction, "operator does not exist: %s", call).WithHint(noOperatorHint)
}

var (
	errNone      = sqlstate.New(sqlstate.UndefinedFunction, "no candidate fits")
	errAmbiguous = sqlstate.New(sqlstate.AmbiguousFunction, "several candidates fit")
)

// candidate is one function among several, with a parameter for each argument.
type candidate struct {
	index  int
	params []*types.Type
}

// choose is PostgreSQL's choice among functions of one name (its manual, chapter 10.3). binary is set for operators with two sides: there
// an unknown literal is taken for the other side's type if such an operator exists.
func choose(n int, get func(i int) (params []*types.Type, variadic bool), args []*types.Type, binary bool) (int, []*types.Type, error) {
	original := args
	args = withoutCollations(args)
	known := args
	if binary && (args[0].Family == types.UnknownFamily) != (args[1].Family == types.UnknownFamily) {
		t := args[0]
		if t.Family == types.UnknownFamily {
			t = args[1]
		}
		known = []*types.Type{t, t}
	}
	var fits []candidate
	for i := range n {
		params, ok := expand(get(i))(len(args))
		if !ok {
			continue
		}
		if exact(params, known) {
			return i, concrete(params, known), nil
		}
		if acceptable(params, args) {
			fits = append(fits, candidate{i, params})
		}
	}
	if len(fits) == 0 {
		return 0, nil, errNone
	}
	fits = best(preferPlain(fits, args), func(c candidate) int { return matches(c.params, args, false) })
	if len(fits) > 1 {
		fits = best(fits, func(c candidate) int { return matches(c.params, args, true) })
	}
	if len(fits) > 1 {
		fits = byUnknowns(fits, args)
	}
	if len(fits) > 1 && len(args) == 1 { // f(anyarray) takes arrays, and f(anyelement) the rest
		fits = best(fits, func(c candidate) int {
			if p := c.params[0]; p == types.AnyArrayType && args[0].Family == types.ArrayFamily || p == types.AnyElementType && args[0].Family != types.ArrayFamily {
				return 1
			}
			return 0
		})
	}
	if len(fits) > 1 {
		return 0, nil, errAmbiguous
	}
	return fits[0].index, concrete(fits[0].params, original), nil
}

// withoutCollations returns the types as overload resolution sees them.
func withoutCollations(list []*types.Type) []*types.Type {
	for i, t := range list {
		if t.Collation() != nil {
			list = slices.Clone(list)
			list[i] = t.WithCollation(nil)
		}
	}
	return list
}

// commonCollation returns the collation that some of the types have, or nil. It fails if they have several.
func commonCollation(list ...*types.Type) (*types.Collation, error) {
	var found *types.Collation
	for _, t := range list {
		if c := t.Collation(); found == nil {
			found = c
		} else if c != nil && *c != *found {
			return nil, sqlstate.New("42P22", "could not determine which collation to use: %q or %q", found.Name, c.Name).
				WithHint("Use the COLLATE clause to set the collation explicitly.")
		}
	}
	return found, nil
}

// expand returns a function that gives as many parameters as there are arguments.
func expand(params []*types.Type, variadic bool) func(n int) ([]*types.Type, bool) {
	return func(n int) ([]*types.Type, bool) {
		if !variadic {
			return params, n == len(params)
		}
		if n < len(params)-1 {
			return nil, false
		}
		out := append([]*types.Type{}, params[:len(params)-1]...)
		for len(out) < n {
			out = append(out, params[len(params)-1])
		}
		return out, true
	}
}

func sameType(a, b *types.Type) bool {
	if a.Family == types.ArrayFamily && b.Family == types.ArrayFamily {
		return a.Elem != nil && b.Elem != nil && sameType(a.Elem, b.Elem)
	}
	return a.OID == b.OID && a.Family == b.Family && a.TypeID == b.TypeID
}

func exact(params, args []*types.Type) bool {
	for i, p := range params {
		if polymorphic(p) || p.Family == types.AnyFamily || args[i].Family == types.UnknownFamily || !sameType(p, args[i]) {
			return false
		}
	}
	return true
}

// acceptable tells whether the arguments convert to the parameters by themselves, and what stands for anyelement fits together.
func acceptable(params, args []*types.Type) bool {
	var elem *types.Type
	for i, p := range params {
		a := args[i]
		if p == asText && a.Family == types.ArrayFamily {
			return false
		}
		if !polymorphic(p) {
			if !CastAllowed(a, p, types.Implicit) {
				return false
			}
			continue
		}
		if a.Family == types.UnknownFamily {
			continue
		}
		if p.Family == types.ArrayFamily {
			if a.Family != types.ArrayFamily || a.Elem == nil {
				return false
			}
			a = a.Elem
		}
		if p == anyEnum && a.Family != types.EnumFamily {
			return false
		}
		if elem != nil && !sameType(elem, a) && !CastAllowed(a, elem, types.Implicit) && !CastAllowed(elem, a, types.Implicit) {
			return false
		}
		elem = a
	}
	return true
}

// concrete replaces what is polymorphic by the types of the call.
func concrete(params, args []*types.Type) []*types.Type {
	var elem *types.Type
	for i, p := range params {
		a := args[i]
		if !polymorphic(p) || a.Family == types.UnknownFamily {
			continue
		}
		if p.Family == types.ArrayFamily {
			a = a.Elem
		}
		if elem == nil || !sameType(elem, a) && CastAllowed(elem, a, types.Implicit) && !CastAllowed(a, elem, types.Implicit) {
			elem = a
		}
	}
	if elem == nil {
		elem = types.StringType
	}
	for i, p := range params {
		a := args[i]
		if p.Family == types.ArrayFamily && a.Elem != nil {
			a = a.Elem
		}
		if polymorphic(p) && !types.Equal(a, elem) { // one argument's modifiers must not cut another
			elem = bare(elem)
		}
	}
	for i, p := range params {
		if c := args[i].Collation(); c != nil && polymorphic(p) {
			elem = elem.WithCollation(c)
		}
	}
	out := make([]*types.Type, len(params))
	for i, p := range params {
		switch {
		case p == types.AnyArrayType:
			out[i] = types.ArrayOf(elem)
		case polymorphic(p):
			out[i] = elem
		case p == asText:
			out[i] = types.StringType
		case p.Family == types.AnyFamily || p == anyArray:
			if out[i] = args[i]; args[i].Family == types.UnknownFamily {
				out[i] = types.StringType
			}
		default:
			out[i] = p
			if sameType(p, args[i]) || p.IsRecord() && args[i].Family == types.TupleFamily {
				out[i] = args[i]
			}
		}
	}
	return out
}

// matches counts the arguments that need no conversion, and if preferred is set those too that become the preferred type of their kind.
func matches(params, args []*types.Type, preferred bool) int {
	n := 0
	for i, p := range params {
		if args[i].Family == types.UnknownFamily {
			continue
		}
		if sameType(p, args[i]) || preferred && isPreferred(p) && category(p) == category(args[i]) {
			n++
		}
	}
	return n
}

func best(fits []candidate, score func(candidate) int) []candidate {
	var out []candidate
	top := -1
	for _, c := range fits {
		switch s := score(c); {
		case s > top:
			top, out = s, append(out[:0:0], c)
		case s == top:
			out = append(out, c)
		}
	}
	return out
}

// byUnknowns decides by literals of unknown type: they are text if that is possible, else of the one kind that all
// candidates accept there; at last they are taken for the type that all other arguments have.
func byUnknowns(fits []candidate, args []*types.Type) []candidate {
	var same *types.Type
	unknowns, mixed := 0, false
	for _, a := range args {
		if a.Family == types.UnknownFamily {
			unknowns++
		} else if same == nil {
			same = a
		} else if !sameType(same, a) {
			mixed = true
		}
	}
	if unknowns == 0 {
		return fits
	}
	if left := byCategory(fits, args); len(left) > 0 {
		fits = left
	}
	if len(fits) == 1 || same == nil || mixed {
		return fits
	}
	all := make([]*types.Type, len(args))
	for i := range all {
		all[i] = same
	}
	var out []candidate
	for _, c := range fits {
		if acceptable(c.params, all) {
			out = append(out, c)
		}
	}
	if len(out) == 1 {
		return out
	}
	return fits
}

func byCategory(fits []candidate, args []*types.Type) []candidate {
	wanted := make([]byte, len(args))
	preferred := make([]bool, len(args))
	for i, a := range args {
		if a.Family != types.UnknownFamily {
			continue
		}
		conflict := false
		for _, c := range fits {
			k := category(c.params[i])
			switch {
			case wanted[i] == 0 || wanted[i] == k:
				wanted[i] = k
				preferred[i] = preferred[i] || isPreferred(c.params[i])
			case k == 'S':
				wanted[i], preferred[i] = 'S', isPreferred(c.params[i])
			case wanted[i] != 'S':
				conflict = true
			}
		}
		if conflict && wanted[i] != 'S' {
			return nil
		}
	}
	var out []candidate
next:
	for _, c := range fits {
		for i, w := range wanted {
			if w != 0 && (category(c.params[i]) != w || preferred[i] && !isPreferred(c.params[i])) {
				continue next
			}
		}
		out = append(out, c)
	}
	return out
}

// category is PostgreSQL's kind of a type, as pg_type.typcategory has it.
func category(t *types.Type) byte {
	switch t.Family {
	case types.BoolFamily:
		return 'B'
	case types.IntFamily, types.FloatFamily, types.DecimalFamily, types.OIDFamily:
		return 'N'
	case types.StringFamily, types.CITextFamily:
		return 'S'
	case types.DateFamily, types.TimeFamily, types.TimeTZFamily, types.TimestampFamily, types.TimestampTZFamily:
		return 'D'
	case types.IntervalFamily:
		return 'T'
	case types.INetFamily:
		return 'I'
	case types.BitFamily:
		return 'V'
	case types.ArrayFamily:
		return 'A'
	case types.EnumFamily:
		return 'E'
	case types.UnknownFamily:
		return 'X'
	case types.AnyFamily, types.TupleFamily, types.VoidFamily:
		return 'P'
	}
	if d := t.Family.Definition(); d != nil {
		return d.Category
	}
	return 'U'
}

// isPreferred is pg_type.typispreferred: what a literal becomes if its kind is all that is known.
func isPreferred(t *types.Type) bool {
	switch t.OID {
	case types.OIDBool, types.OIDFloat8, types.OIDOID, types.OIDText, types.OIDTimestampTZ, types.OIDInterval, types.OIDINet, types.OIDVarBit:
		return true
	}
	return false
}
