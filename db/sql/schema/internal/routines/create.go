package routines

import (
	"cmp"
	"slices"
	"strconv"
	"strings"

	"simulacrum/db/sql/catalog"
	"simulacrum/db/sql/internal/build"
	"simulacrum/db/sql/internal/scalar"
	"simulacrum/db/sql/schema/internal/ddl"
	"simulacrum/db/sql/schema/internal/lookup"
	"simulacrum/db/sql/schema/internal/records"
	"simulacrum/db/sql/schema/internal/sqltext"
	"simulacrum/db/sql/schema/internal/validate"
	"simulacrum/db/sql/sqlstate"
	"simulacrum/db/sql/tree"
	"simulacrum/db/sql/types"
)

// RoutineChecker is a Runner with the parts of the session that CREATE FUNCTION needs.
type RoutineChecker interface {
	// Setting returns the value of a session variable.
	Setting(name string) (string, error)
	// CheckRoutine validates the SET clauses and the body of a routine that the editor has saved. It
	// returns the descriptors that a SQL body uses.
	CheckRoutine(r *catalog.Routine) (uses []catalog.ID, err error)
}

// maxParams is PostgreSQL's limit on the input parameters of a routine.
const maxParams = 100

// invalidDefinition returns an error with the code invalid_function_definition.
func invalidDefinition(format string, args ...any) *sqlstate.Error {
	return sqlstate.New("42P13", format, args...)
}

func routineChecker(e *ddl.Statement) (RoutineChecker, error) {
	checker, ok := e.Runner.(RoutineChecker)
	if !ok {
		return nil, sqlstate.New(sqlstate.FeatureNotSupported, "functions cannot be defined without a session")
	}
	return checker, nil
}

// Create runs CREATE FUNCTION and CREATE PROCEDURE.
func Create(e *ddl.Statement, s *tree.CreateRoutine) error {
	checker, err := routineChecker(e)
	if err != nil {
		return err
	}
	r, err := newRoutine(e, s)
	if err != nil {
		return err
	}
	if err := addRoutine(e, r, s.Replace); err != nil { // first, because the body may call the routine
		return err
	}
	uses, err := checker.CheckRoutine(r)
	if err != nil || !r.Standard {
		return err
	}
	// A standard body binds its names at creation. r is in the snapshot already, so a copy is changed.
	bound := *r
	bound.DependsOn = records.Union(r.DependsOn, uses)
	if bound.Body, err = sqltext.QualifyBody(e.Catalog, r.Body, r.Database); err != nil {
		return err
	}
	return e.Writer.Save(&records.Object{Routine: &bound})
}

// addRoutine saves a routine under a new ID, or with replace under that of the one with its signature.
func addRoutine(e *ddl.Statement, r *catalog.Routine, replace bool) (err error) {
	old := sameSignature(e.Catalog, r)
	switch {
	case old == nil:
		r.ID, err = e.Writer.NewID()
	case !replace:
		err = sqlstate.New("42723", "function %q already exists with same argument types", r.Name)
	default:
		err = replaceRoutine(e, old, r)
	}
	if err != nil {
		return err
	}
	return saveRoutine(e, r)
}

// saveRoutine saves a routine that is new under its name, or has replaced another. It gives the other
// overloads a new version too: a node must not keep choosing one of them where this one fits better.
func saveRoutine(e *ddl.Statement, r *catalog.Routine) error {
	for _, other := range e.Catalog.Overloads(r.Database, r.Schema, r.Name) {
		if other.ID == r.ID || e.Writer.IsNew(other.ID) {
			continue
		}
		o, err := e.Writer.Modify(other.ID)
		if err != nil {
			return err
		}
		if err := e.Writer.Save(o); err != nil {
			return err
		}
		break // changing one descriptor is enough to revoke all leases
	}
	return e.Writer.Save(&records.Object{Routine: r})
}

// sameSignature returns another routine of the same schema, name and input types, or nil.
func sameSignature(c *lookup.Catalog, r *catalog.Routine) *catalog.Routine {
	for _, other := range c.Overloads(r.Database, records.LookupSchema(r), r.Name) {
		if other.ID != r.ID && lookup.SameParamTypes(other.Inputs(), r.Inputs()) {
			return other
		}
	}
	return nil
}

// emptyRoutine returns a descriptor with the default attributes, and without an ID.
func emptyRoutine(e *ddl.Statement, n tree.TableName) (*catalog.Routine, error) {
	if n.Schema == "pg_temp" {
		var err error
		if n, err = e.TemporaryName(n); err != nil {
			return nil, err
		}
	}
	db, in, _, err := e.CreationSchema(tree.TableName{Catalog: n.Catalog, Schema: n.Schema}, false, "function")
	if err != nil {
		return nil, err
	}
	r := &catalog.Routine{
		Header:   catalog.Header{Version: 1, Name: n.Table, Owner: e.Session.User},
		Database: db.ID, Schema: in.ID, Volatility: scalar.Volatile, Parallel: "UNSAFE", Cost: 100,
		NarrowInt: e.Catalog.IntIs32Bits(),
	}
	ddl.GrantDefaults(e.Catalog, &r.Header, db.ID, in.ID, "FUNCTIONS")
	return r, nil
}

// newRoutine returns the descriptor that a statement describes, without an ID.
func newRoutine(e *ddl.Statement, s *tree.CreateRoutine) (*catalog.Routine, error) {
	r, err := emptyRoutine(e, s.Name)
	if err != nil {
		return nil, err
	}
	r.Procedure = s.Procedure
	r.Set = s.SetOf
	if r.Set {
		r.Rows = 1000
	}
	if err := setBody(r, s); err != nil {
		return nil, err
	}
	if err := setParams(e, r, s); err != nil {
		return nil, err
	}
	if err := setResult(e, r, s); err != nil {
		return nil, err
	}
	return r, setRoutineOptions(e, r, &s.Options)
}

func setBody(r *catalog.Routine, s *tree.CreateRoutine) error {
	r.Standard = s.Return != nil || s.Atomic != nil
	r.Language = s.Options.Language
	switch {
	case r.Language == "" && r.Standard:
		r.Language = "sql"
	case r.Language == "":
		return invalidDefinition("no language specified")
	}
	if err := catalog.CheckLanguage(r.Language); err != nil {
		return err
	}
	switch {
	case s.Body == nil && !r.Standard:
		return invalidDefinition("no function body specified")
	case s.Body != nil && r.Standard:
		return invalidDefinition("duplicate function body specified")
	case r.Standard && r.Language != "sql":
		return invalidDefinition("inline SQL function body only valid for language SQL")
	case s.Body != nil:
		r.Body = s.Body.Value
	case s.Atomic != nil:
		r.Body = tree.String(s.Atomic)
	default:
		r.Body = tree.String(&tree.Return{X: s.Return})
	}
	return nil
}

func paramMode(mode string) catalog.ParamMode {
	return cmp.Or(map[string]catalog.ParamMode{
		"OUT": catalog.ParamOut, "INOUT": catalog.ParamInOut, "VARIADIC": catalog.ParamVariadic, "TABLE": catalog.ParamTable,
	}[mode], catalog.ParamIn)
}

func setParams(e *ddl.Statement, r *catalog.Routine, s *tree.CreateRoutine) error {
	for _, def := range s.Params {
		t, err := e.Catalog.SignatureType(r, def.Type)
		if err != nil {
			return err
		}
		p := catalog.Param{Name: def.Name, Mode: paramMode(def.Mode), Type: t}
		if def.Default != nil {
			if p.Default, err = paramDefault(e, r, p, def.Default); err != nil {
				return err
			}
		}
		if err := checkParam(r, p); err != nil {
			return err
		}
		r.Params = append(r.Params, p)
	}
	if len(r.Inputs()) > maxParams {
		return sqlstate.New("54023", "functions cannot have more than %d arguments", maxParams)
	}
	if r.Standard && r.IsPolymorphic() {
		return invalidDefinition("SQL function with unquoted function body cannot have polymorphic arguments")
	}
	return nil
}

// checkParam returns an error if a parameter cannot follow those that r has so far.
func checkParam(r *catalog.Routine, p catalog.Param) error {
	switch t := p.Type; {
	case p.Mode == catalog.ParamVariadic && t.Family != types.ArrayFamily && t.OID != types.OIDAnyArray && t.OID != types.OIDAnyCompatibleArray:
		return invalidDefinition("VARIADIC parameter must be an array")
	case r.Language == "sql" && (t.Family == types.VoidFamily || t.IsRecord() && p.IsInput()):
		return invalidDefinition("SQL functions cannot have arguments of type %s", t)
	case t.Family == types.VoidFamily:
		return sqlstate.New(sqlstate.FeatureNotSupported, "PL/pgSQL functions cannot accept type %s", t)
	}
	for _, before := range r.Params {
		switch {
		case p.Mode == catalog.ParamTable && before.IsOutput() && before.Mode != catalog.ParamTable:
			return sqlstate.New(sqlstate.SyntaxError, "OUT and INOUT arguments aren't allowed in TABLE functions")
		case before.Mode == catalog.ParamVariadic && p.IsInput():
			return invalidDefinition("VARIADIC parameter must be the last input parameter")
		case before.Mode == catalog.ParamVariadic && r.Procedure:
			return invalidDefinition("VARIADIC parameter must be the last parameter")
		case p.Name != "" && p.Name == before.Name && (p.IsInput() && before.IsInput() || p.IsOutput() && before.IsOutput()):
			return invalidDefinition("parameter name %q used more than once", p.Name)
		case before.Default != "" && p.Default == "" && p.IsInput():
			return invalidDefinition("input parameters after one with a default value must also have defaults")
		case before.Default != "" && p.Default == "" && r.Procedure:
			return invalidDefinition("procedure OUT parameters cannot appear after one with a default value")
		}
	}
	return nil
}

// paramDefault checks the default of a parameter and returns its stored text.
func paramDefault(e *ddl.Statement, r *catalog.Routine, p catalog.Param, x tree.Expr) (string, error) {
	if !p.IsInput() {
		return "", invalidDefinition("only input parameters can have default values")
	}
	if err := sqltext.CheckStorable(x, "DEFAULT", false); err != nil {
		return "", err
	}
	_, uses, err := validate.DescribeExpr(e, x)
	if err != nil {
		return "", err
	}
	r.DependsOn = records.Union(r.DependsOn, uses)
	site := build.Site{Table: &catalog.Table{Database: r.Database, Schema: r.Schema}}
	if !r.IsPolymorphic() {
		site.Want = p.Type
	}
	return sqltext.QualifyRoutines(e.Catalog, e.Bind(site, x)), validate.DefaultType(e, x, p.Type)
}

func setResult(e *ddl.Statement, r *catalog.Routine, s *tree.CreateRoutine) (err error) {
	var implied *types.Type
	switch outputs := r.Outputs(); {
	case len(outputs) > 1 || len(outputs) == 1 && r.Procedure:
		implied = types.RecordType
	case len(outputs) == 1:
		implied = outputs[0].Type
	case r.Procedure:
		implied = types.VoidType
	}
	r.Returns = implied
	if s.Returns != nil {
		if r.Returns, err = e.Catalog.SignatureType(r, s.Returns); err != nil {
			return err
		}
	}
	switch {
	case r.Returns == nil:
		return invalidDefinition("function result type must be specified")
	case implied != nil && !lookup.SameType(implied, r.Returns):
		return invalidDefinition("function result type must be %s because of OUT parameters", implied)
	case r.IsTrigger() && r.Language == "sql":
		return invalidDefinition("SQL functions cannot return type trigger")
	case r.IsTrigger() && len(r.Params) > 0:
		return invalidDefinition("trigger functions cannot have declared arguments").
			WithHint("The arguments of the trigger can be accessed through TG_NARGS and TG_ARGV instead.")
	}
	for _, out := range append(r.Outputs(), catalog.Param{Type: r.Returns}) {
		determines := func(in catalog.Param) bool {
			return in.Type.Family == types.AnyFamily && strings.Contains(in.Type.Name, "compatible") == strings.Contains(out.Type.Name, "compatible")
		}
		if out.Type.Family == types.AnyFamily && !slices.ContainsFunc(r.Inputs(), determines) {
			return invalidDefinition("cannot determine result data type").
				WithDetail("A result of type %s requires at least one input of the same polymorphic family.", out.Type)
		}
	}
	return nil
}

// setRoutineOptions applies the attributes that CREATE or ALTER has given.
func setRoutineOptions(e *ddl.Statement, r *catalog.Routine, o *tree.RoutineOptions) error {
	if r.Procedure && (o.Volatility+o.Parallel+o.Cost+o.Rows != "" || o.Strict != nil || o.Leakproof != nil) {
		return invalidDefinition("invalid attribute in procedure definition")
	}
	if o.Volatility != "" {
		r.Volatility = scalar.Volatility(slices.Index([]string{"IMMUTABLE", "STABLE", "VOLATILE"}, o.Volatility))
	}
	r.Strict = *cmp.Or(o.Strict, &r.Strict)
	r.Definer = *cmp.Or(o.Definer, &r.Definer)
	r.Leakproof = *cmp.Or(o.Leakproof, &r.Leakproof)
	r.Parallel = cmp.Or(o.Parallel, r.Parallel)
	if o.Leakproof != nil && r.Leakproof && !e.Catalog.IsAdmin(e.Session.User) {
		return sqlstate.New(sqlstate.InsufficientPrivilege, "only superuser can define a leakproof function")
	}
	costErr := setPositive(&r.Cost, "COST", o.Cost)
	rowsErr := setPositive(&r.Rows, "ROWS", o.Rows)
	if err := cmp.Or(costErr, rowsErr); err != nil {
		return err
	}
	if o.Rows != "" && !r.Set {
		return sqlstate.New(sqlstate.InvalidParameterValue, "ROWS is not applicable when function does not return a set")
	}
	for _, s := range o.Config {
		if err := setRoutineConfig(e, r, s); err != nil {
			return err
		}
	}
	return nil
}

func setPositive(field *float64, option, text string) error {
	if text == "" {
		return nil
	}
	n, err := strconv.ParseFloat(text, 32)
	if err != nil || n <= 0 {
		return sqlstate.New(sqlstate.InvalidParameterValue, "%s must be positive", option)
	}
	*field = n
	return nil
}

func setRoutineConfig(e *ddl.Statement, r *catalog.Routine, s *tree.Set) error {
	r.Config = slices.DeleteFunc(r.Config, func(f catalog.Field) bool { return s.Reset && (f.Name == s.Name || s.Name == "all") })
	if s.Reset {
		return nil
	}
	var parts []string
	for _, x := range s.Values {
		text := x.(*tree.StrLit).Value
		if s.Name == "search_path" {
			text = tree.Quote(text)
		}
		parts = append(parts, text)
	}
	f := catalog.Field{Name: s.Name, Value: strings.Join(parts, ", ")}
	if s.Values == nil { // FROM CURRENT
		checker, err := routineChecker(e)
		if err != nil {
			return err
		}
		if f.Value, err = checker.Setting(s.Name); err != nil {
			return err
		}
	}
	if i := slices.IndexFunc(r.Config, func(o catalog.Field) bool { return o.Name == f.Name }); i >= 0 {
		r.Config[i] = f
	} else {
		r.Config = append(r.Config, f)
	}
	return nil
}

// replaceRoutine copies the identity of old to r. It fails if calls that were valid for old could break.
func replaceRoutine(e *ddl.Statement, old, r *catalog.Routine) error {
	if err := e.Catalog.CheckOwner(&old.Header, old.Kind()); err != nil {
		return err
	}
	refuse := func(format string, args ...any) error {
		return invalidDefinition(format, args...).WithHint("Use DROP %s %s first.", strings.ToUpper(old.Kind()), old.Signature())
	}
	sameOutput := func(a, b catalog.Param) bool { return a.Name == b.Name && lookup.SameType(a.Type, b.Type) }
	switch {
	case old.Kind() != r.Kind():
		return sqlstate.New(sqlstate.WrongObjectType, "cannot change routine kind").WithDetail("%q is a %s.", old.Name, old.Kind())
	case r.Procedure && !lookup.SameType(old.Returns, r.Returns):
		return refuse("cannot change whether a procedure has output parameters")
	case !lookup.SameType(old.Returns, r.Returns) || old.Set != r.Set, r.Returns.IsRecord() && !slices.EqualFunc(old.Outputs(), r.Outputs(), sameOutput):
		return refuse("cannot change return type of existing function")
	}
	inputs := r.Inputs()
	for i, p := range old.Inputs() {
		if p.Name != "" && p.Name != inputs[i].Name {
			return refuse("cannot change name of input parameter %q", p.Name)
		}
		if p.Default != "" && inputs[i].Default == "" {
			return refuse("cannot remove parameter defaults from existing function")
		}
	}
	o, err := e.Writer.Modify(old.ID)
	if err != nil {
		return err
	}
	r.Header = o.Routine.Header
	return checkStaysImmutable(e, r)
}
