package catalog

import (
	"slices"
	"strings"

	"simulacrum/db/sql/internal/scalar"
	"simulacrum/db/sql/sqlstate"
	"simulacrum/db/sql/tree"
	"simulacrum/db/sql/types"
)

// Execute is the privilege to call a routine. It shares its bit with Usage, which routines do not
// have, so that the stored value of All stays the same.
const Execute = Usage

// Routine is a user-defined function or procedure.
type Routine struct {
	Header
	Database, Schema ID
	Procedure        bool
	Params           []Param
	// Returns is the declared result type. With OUT parameters it is the type of the only one, or
	// types.RecordType. A procedure without them has types.VoidType.
	Returns *types.Type
	Set     bool // RETURNS SETOF or RETURNS TABLE

	Language string // "sql" or "plpgsql"
	Body     string
	// NarrowInt is set if INT in Body has 32 bits, as it had in the session that created the routine.
	NarrowInt bool `json:",omitempty"`
	// Standard is set if Body is RETURN x or BEGIN ATOMIC ... END, whose names were resolved at creation.
	Standard bool
	// DependsOn lists the tables, types and routines that the signature, the defaults and a standard
	// body use.
	DependsOn []ID

	Volatility scalar.Volatility
	Strict     bool
	Definer    bool // SECURITY DEFINER
	Leakproof  bool
	Parallel   string  // "SAFE", "RESTRICTED" or "UNSAFE"
	Cost, Rows float64 // only shown in the catalogs
	Config     []Field // session variables that are set during a call

	Derived *Derived `json:",omitempty"` // nil for functions and procedures
}

// ParamMode is the direction of a parameter, by its letter in pg_proc.proargmodes.
type ParamMode byte

// The modes.
const (
	ParamIn       ParamMode = 'i'
	ParamOut      ParamMode = 'o'
	ParamInOut    ParamMode = 'b'
	ParamVariadic ParamMode = 'v'
	ParamTable    ParamMode = 't' // a column of RETURNS TABLE
)

// Param is a parameter of a routine.
type Param struct {
	Name    string // may be empty
	Mode    ParamMode
	Type    *types.Type
	Default string // an expression as SQL text, or ""
}

// IsInput reports whether the parameter receives a value from the caller.
func (p Param) IsInput() bool { return p.Mode != ParamOut && p.Mode != ParamTable }

// IsOutput reports whether the parameter is part of the result.
func (p Param) IsOutput() bool { return p.Mode != ParamIn && p.Mode != ParamVariadic }

// Element returns the type of the separate arguments of a VARIADIC parameter.
func (p Param) Element() *types.Type {
	switch p.Type.OID {
	case types.OIDAnyArray:
		return types.Pseudo("anyelement")
	case types.OIDAnyCompatibleArray:
		return types.Pseudo("anycompatible")
	}
	return p.Type.Elem
}

// Inputs returns the input parameters, whose types identify the routine among those of its name.
func (r *Routine) Inputs() []Param {
	return slices.DeleteFunc(slices.Clone(r.Params), func(p Param) bool { return !p.IsInput() })
}

// Outputs returns the output parameters.
func (r *Routine) Outputs() []Param {
	return slices.DeleteFunc(slices.Clone(r.Params), func(p Param) bool { return !p.IsOutput() })
}

// IsTrigger reports whether the routine is a trigger function.
func (r *Routine) IsTrigger() bool { return r.Returns.OID == types.OIDTrigger }

// Kind returns "function", "procedure" or the kind of a derived routine.
func (r *Routine) Kind() string {
	if r.Derived != nil {
		return r.Derived.Kind
	}
	if r.Procedure {
		return "procedure"
	}
	return "function"
}

// Signature returns the name and the input types, as in "f(integer,text)".
func (r *Routine) Signature() string {
	var names []string
	for _, p := range r.Inputs() {
		names = append(names, p.Type.String())
	}
	return tree.Quote(r.Name) + "(" + strings.Join(names, ",") + ")"
}

// RoutineReader is a Reader that also has routines.
type RoutineReader interface {
	Reader
	// RoutinesNamed returns the routines of a name, in the order of the search path if the name has
	// no schema. A routine hides those with the same input types in later schemas.
	RoutinesNamed(name tree.TableName) []*Routine
	// RoutineByID fails with 42883 if the routine does not exist.
	RoutineByID(id ID) (*Routine, error)
	// RoutineName returns a routine's name with its database and schema.
	RoutineName(r *Routine) tree.TableName
	// CheckExecute fails with 42501 if the current user may not call the routine.
	CheckExecute(r *Routine) error
}

// RowType returns the composite type whose fields are the table's visible columns.
func (t *Table) RowType() *types.Type {
	var fields []*types.Type
	var labels []string
	for i := range t.Columns {
		if c := &t.Columns[i]; c.State == Public && !c.Hidden {
			fields, labels = append(fields, c.Type), append(labels, c.Name)
		}
	}
	return types.CompositeOf(t.Name, uint64(t.ID), fields, labels)
}

// IsPolymorphic reports whether a parameter has a type such as anyelement.
func (r *Routine) IsPolymorphic() bool {
	return slices.ContainsFunc(r.Params, func(p Param) bool { return p.Type.Family == types.AnyFamily })
}

// CheckLanguage returns an error unless routines can be written in a language.
func CheckLanguage(name string) error {
	switch name {
	case "sql", "plpgsql":
		return nil
	case "c", "internal", "plperl", "plperlu", "plpython3u", "pltcl", "pltclu", "plv8":
		return sqlstate.New(sqlstate.FeatureNotSupported, "LANGUAGE %s is not supported", name).WithHint("Use sql or plpgsql.")
	}
	return sqlstate.New(sqlstate.UndefinedObject, "language %q does not exist", name)
}
