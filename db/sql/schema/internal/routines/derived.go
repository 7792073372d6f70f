package routines

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"simulacrum/db/sql/builtins"
	"simulacrum/db/sql/catalog"
	"simulacrum/db/sql/internal/build"
	"simulacrum/db/sql/internal/scalar"
	"simulacrum/db/sql/schema/internal/ddl"
	"simulacrum/db/sql/schema/internal/lookup"
	"simulacrum/db/sql/schema/internal/records"
	"simulacrum/db/sql/schema/internal/sqltext"
	"simulacrum/db/sql/schema/internal/tabledesc"
	"simulacrum/db/sql/schema/internal/usertypes"
	"simulacrum/db/sql/schema/internal/validate"
	"simulacrum/db/sql/sqlstate"
	"simulacrum/db/sql/tree"
	"simulacrum/db/sql/types"
)

// derivation defines an aggregate, operator or cast.
type derivation struct {
	*ddl.Statement
	r *catalog.Routine
}

func derive(e *ddl.Statement, kind string, n tree.TableName, params []*tree.RoutineParam) (derivation, error) {
	r, err := emptyRoutine(e, n)
	if err != nil {
		return derivation{}, err
	}
	r.Derived = &catalog.Derived{Kind: kind}
	r.Language = "internal"
	r.Volatility = scalar.Immutable
	r.Cost = 1
	err = setParams(e, r, &tree.CreateRoutine{Params: params})
	return derivation{e, r}, err
}

// sampleArguments returns a NULL for each parameter. Polymorphic ones get the element type inet, so
// that a call shows whether its result is polymorphic too.
func sampleArguments(params []catalog.Param) (args []tree.Expr) {
	for _, p := range params {
		t := p.Type
		if t.Family == types.AnyFamily {
			t = types.Named("inet")
			if p.Type.OID == types.OIDAnyArray || p.Type.OID == types.OIDAnyCompatibleArray {
				t = types.ArrayOf(t)
			}
		}
		args = append(args, &tree.Value{Type: t})
	}
	return args
}

func callOf(function tree.TableName, params []catalog.Param) *tree.Func {
	return &tree.Func{Name: slices.DeleteFunc([]string{function.Schema, function.Table}, func(s string) bool { return s == "" }), Args: sampleArguments(params)}
}

// bind resolves a function for arguments of the given types. It returns its stored text, and makes
// its result that of the routine.
func (d derivation) bind(function tree.TableName, params []catalog.Param) (string, error) {
	result, uses, err := validate.DescribeExpr(d.Statement, callOf(function, params))
	if err != nil {
		return "", err
	}
	for _, id := range uses {
		if f, err := d.Catalog.RoutineByID(id); err == nil && f.Name == function.Table {
			if f.Set {
				return "", sqlstate.New(sqlstate.InvalidObjectDefinition, "function %s must not return a set", f.Signature())
			}
			function = d.Catalog.RoutineName(f)
		}
	}
	// The sample type in the result shows that the result is polymorphic: see sampleArguments.
	if at := slices.IndexFunc(params, func(p catalog.Param) bool { return p.Type.Family == types.AnyFamily }); at >= 0 && lookup.SameType(cmp.Or(result.Elem, result), types.Named("inet")) {
		element, array := "anyelement", "anyarray"
		if strings.Contains(params[at].Type.Name, "compatible") {
			element = "anycompatible"
			array = "anycompatiblearray"
		}
		if result.Elem != nil {
			element = array
		}
		result = types.Pseudo(element)
	}
	d.r.Returns = result
	d.r.DependsOn = records.Union(d.r.DependsOn, uses)
	return tree.String(callOf(function, nil)), nil
}

// CreateAggregate runs CREATE AGGREGATE.
func CreateAggregate(e *ddl.Statement, s *tree.CreateAggregate) error {
	if slices.ContainsFunc(s.Params, func(p *tree.RoutineParam) bool { return paramMode(p.Mode) != catalog.ParamIn }) {
		return sqlstate.New(sqlstate.FeatureNotSupported, "aggregates with VARIADIC or OUT parameters are not supported")
	}
	d, err := derive(e, catalog.AggregateKind, s.Name, s.Params)
	if err != nil {
		return err
	}
	a := d.r.Derived
	if a.State, err = e.Catalog.SignatureType(d.r, s.State); err != nil {
		return err
	}
	if s.Initial != nil {
		a.Initial = &s.Initial.Value
	}
	params := append([]catalog.Param{{Type: a.State}}, d.r.Params...)
	if a.Function, err = d.bind(s.Transition, params); err != nil {
		return err
	}
	a.FinalExtra = s.FinalExtra
	if !a.FinalExtra {
		// The final function takes only the state.
		params = params[:1]
	}
	if s.Final != nil {
		if a.Final, err = d.bind(*s.Final, params); err != nil {
			return err
		}
	}
	if err := addRoutine(e, d.r, s.Replace); err != nil {
		return err
	}
	call := callOf(e.Catalog.RoutineName(d.r), d.r.Params) // building a call checks that the parts fit together
	call.Star = call.Args == nil
	_, _, err = validate.DescribeExpr(e, call)
	return err
}

// CreateOperator runs CREATE OPERATOR.
func CreateOperator(e *ddl.Statement, s *tree.CreateOperator) error {
	params := []*tree.RoutineParam{{Type: s.Left}, {Type: s.Right}}
	if s.Left == nil {
		params = params[1:]
	}
	d, err := derive(e, catalog.OperatorKind, s.Name, params)
	if err != nil {
		return err
	}
	if d.r.Derived.Function, err = d.bind(s.Function, d.r.Params); err != nil {
		return err
	}
	var args []scalar.Expr
	for _, p := range d.r.Params {
		args = append(args, &scalar.Var{Typ: p.Type})
	}
	ofUserType := slices.ContainsFunc(d.r.Params, func(p catalog.Param) bool { return p.Type.UserID() != 0 && p.Type.DomainID == 0 })
	if !ofUserType && !d.r.IsPolymorphic() {
		if _, err := builtins.NewOperator(scalar.DefaultSettings(), d.r.Name, args...); err == nil {
			return sqlstate.New(sqlstate.FeatureNotSupported, "redefining the built-in operator %s is not supported", d.r.Signature())
		}
	}
	// An operator is visible in the whole database. If it takes the place of a built-in one, the
	// statements of other roles call its function with their privileges.
	if (ofUserType || d.r.IsPolymorphic()) && !slices.ContainsFunc(d.r.Params, func(p catalog.Param) bool { return ownsType(e, p.Type) }) {
		return sqlstate.New(sqlstate.InsufficientPrivilege, "must be owner of an operand type of operator %s", d.r.Signature())
	}
	return addRoutine(e, d.r, false)
}

// ownsType reports whether the user owns a type. Admins own the built-in ones.
func ownsType(e *ddl.Statement, t *types.Type) bool {
	o := e.Catalog.Descriptor(catalog.ID(t.UserID()))
	return e.Catalog.IsAdmin(e.Session.User) || o != nil && t.DomainID == 0 && e.Catalog.CheckOwner(o.Header(), "type") == nil
}

// CreateCast runs CREATE CAST.
func CreateCast(e *ddl.Statement, s *tree.CreateCast) error {
	// A cast has no schema, but every descriptor needs one.
	d, err := derive(e, catalog.CastKind, tree.TableName{Schema: "public", Table: tree.CastName}, []*tree.RoutineParam{{Type: s.From}, {Type: s.To}})
	if err != nil {
		return err
	}
	from, to := d.r.Params[0].Type, d.r.Params[1].Type
	builtin := from.UserID()+to.UserID() == 0 && (from.Family == types.StringFamily) == (to.Family == types.StringFamily) && builtins.CastAllowed(from, to, types.Explicit)
	switch {
	case !ownsType(e, from) && !ownsType(e, to):
		return sqlstate.New(sqlstate.InsufficientPrivilege, "must be owner of type %s or type %s", from, to)
	case usertypes.IsPseudoType(from) || usertypes.IsPseudoType(to) || from.DomainID+to.DomainID != 0:
		return tabledesc.WrongObject("a cast cannot have a pseudo-type or a domain")
	case lookup.SameType(from, to):
		return sqlstate.New(sqlstate.InvalidObjectDefinition, "source data type and target data type are the same")
	case builtin || sameSignature(e.Catalog, d.r) != nil:
		return sqlstate.New(sqlstate.DuplicateObject, "cast from type %s to type %s already exists", from, to)
	case s.Function != nil && len(s.Function.Params) > 1:
		return sqlstate.New(sqlstate.FeatureNotSupported, "a cast function with more than one argument is not supported")
	case s.Function != nil:
		if d.r.Derived.Function, err = d.bind(s.Function.Name, d.r.Params[:1]); err != nil {
			return err
		}
		if !types.Equivalent(d.r.Returns, to) {
			return sqlstate.New(sqlstate.InvalidObjectDefinition, "return data type of cast function must match the target data type")
		}
	}
	d.r.Returns = to
	d.r.Derived.Context = s.Context
	if s.Context == "IMPLICIT" {
		e.Runner.Notice("AS IMPLICIT does not affect the choice of functions and operators: their arguments need an explicit cast")
	}
	return addRoutine(e, d.r, false)
}

// appliesSymbolic reports whether a stored expression of a table uses an operator or cast.
func appliesSymbolic(e *ddl.Statement, t *catalog.Table, text string, r *catalog.Routine) bool {
	for _, query := range []string{fmt.Sprintf("SELECT %s FROM [%d AS %s]", text, t.ID, tree.Quote(t.Name)), sqltext.ConditionQuery(t) + text} {
		if q, err := sqltext.ParseSelect(query); err == nil {
			if uses, err := build.DirectDependencies(e.Catalog.As(records.Root), &catalog.View{Postgres: e.Session.Postgres}, q); err == nil {
				return slices.Contains(uses, r.ID)
			}
		}
	}
	return false
}
