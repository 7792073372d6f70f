package virtual

import (
	"slices"
	"strconv"
	"strings"

	"simulacrum/db/sql/catalog"
	"simulacrum/db/sql/internal/scalar"
	"simulacrum/db/sql/parser"
	"simulacrum/db/sql/schema"
	"simulacrum/db/sql/sqlstate"
	"simulacrum/db/sql/tree"
	"simulacrum/db/sql/types"
)

// languages are the rows of pg_language. The OID of plpgsql is below PostgreSQL's first OID for user
// objects, so pg_dump does not define it.
var languages = []struct {
	name string
	oid  uint32
}{{"internal", 12}, {"c", 13}, {"sql", 14}, {"plpgsql", 13565}}

func languageOID(name string) uint32 {
	for _, l := range languages {
		if l.name == name {
			return l.oid
		}
	}
	return 0
}

func pgLanguage(w *writer) {
	for _, l := range languages {
		w.add("oid", l.oid, "lanname", l.name, "lanowner", roleOID(schema.Root), "lanispl", l.name == "plpgsql",
			"lanpltrusted", catalog.CheckLanguage(l.name) == nil, "lanplcallfoid", 0, "laninline", 0, "lanvalidator", 0)
	}
}

// routines returns the user-defined routines of the session's database. The OID of each is its ID.
func (s *Source) routines() []*catalog.Routine {
	return slices.DeleteFunc(s.routinesAndSymbols(), (*catalog.Routine).IsSymbolic)
}

// routinesAndSymbols is routines with the operators and casts.
func (s *Source) routinesAndSymbols() []*catalog.Routine {
	if db := s.database(); db != nil {
		return s.Catalog.Routines(db.ID)
	}
	return nil
}

// routine returns the user-defined routine with an OID, or nil.
func (s *Source) routine(oid uint32) *catalog.Routine {
	r, _ := s.Catalog.RoutineByID(catalog.ID(oid))
	return r
}

var volatilityLetters = map[scalar.Volatility]string{scalar.Immutable: "i", scalar.Stable: "s", scalar.Volatile: "v"}

// userProcedures adds the rows of pg_proc for user-defined routines.
func userProcedures(w *writer) {
	for _, r := range w.routines() {
		var inputs, all []int
		var modes, names, defaults, config []string
		variadic := uint32(0)
		for _, p := range r.Params {
			oid := int(w.typeOID(p.Type))
			all, modes, names = append(all, oid), append(modes, string(p.Mode)), append(names, p.Name)
			if p.IsInput() {
				inputs = append(inputs, oid)
			}
			if p.Default != "" {
				defaults = append(defaults, w.paramDefault(r, p))
			}
			if p.Mode == catalog.ParamVariadic {
				variadic = w.typeOID(p.Element())
			}
		}
		for _, f := range r.Config {
			config = append(config, f.Name+"="+f.Value)
		}
		body := r.Body
		if r.Standard {
			body = ""
		}
		row := []any{"oid", r.ID, "proname", r.Name, "pronamespace", r.Schema, "proowner", roleOID(r.Owner), "prolang", languageOID(r.Language),
			"procost", r.Cost, "prorows", r.Rows, "provariadic", variadic, "prokind", r.Kind()[:1], "prosecdef", r.Definer, "proleakproof", r.Leakproof,
			"proisstrict", r.Strict, "proretset", r.Set, "provolatile", volatilityLetters[r.Volatility], "proparallel", strings.ToLower(r.Parallel[:1]),
			"pronargs", len(inputs), "pronargdefaults", len(defaults), "prorettype", w.typeOID(r.Returns), "proargtypes", inputs,
			"proargdefaults", some(strings.Join(defaults, ", ")), "prosrc", body, "prosqlbody", standardBody(w.Source, r), "proacl", w.publicACL(&r.Header, "f")}
		if slices.ContainsFunc(r.Params, func(p catalog.Param) bool { return p.Mode != catalog.ParamIn }) {
			row = append(row, "proallargtypes", all, "proargmodes", modes)
		}
		if strings.Join(names, "") != "" {
			row = append(row, "proargnames", names)
		}
		if config != nil {
			row = append(row, "proconfig", config)
		}
		w.add(row...)
	}
}

func (s *Source) paramDefault(r *catalog.Routine, p catalog.Param) string {
	return s.columnExpression(&catalog.Table{Database: r.Database, Schema: r.Schema}, &catalog.Column{Type: p.Type}, p.Default)
}

// ofRoutine returns a function such as pg_get_function_result. builtin answers for other OIDs, and may be nil.
func ofRoutine(user func(*Source, *catalog.Routine) types.Datum, builtin function) function {
	return func(s *Source, a []types.Datum) (types.Datum, error) {
		if r := s.routine(oidOf(a[0])); r != nil {
			return user(s, r), nil
		}
		if builtin == nil {
			return nil, nil
		}
		return builtin(s, a)
	}
}

var paramModeNames = map[catalog.ParamMode]string{
	catalog.ParamIn: "IN", catalog.ParamOut: "OUT", catalog.ParamInOut: "INOUT", catalog.ParamVariadic: "VARIADIC", catalog.ParamTable: "OUT",
}

// paramList returns the columns of RETURNS TABLE, or all other parameters, as CREATE FUNCTION has them.
func (s *Source) paramList(r *catalog.Routine, tableColumns, withDefaults bool) string {
	var list []string
	for _, p := range r.Params {
		if (p.Mode == catalog.ParamTable) != tableColumns {
			continue
		}
		text := s.typeName(p.Type)
		if p.Name != "" {
			text = tree.Quote(p.Name) + " " + text
		}
		if !tableColumns && (p.Mode != catalog.ParamIn || r.Procedure) {
			text = paramModeNames[p.Mode] + " " + text
		}
		if withDefaults && p.Default != "" {
			text += " DEFAULT " + s.paramDefault(r, p)
		}
		list = append(list, text)
	}
	return strings.Join(list, ", ")
}

func routineArguments(s *Source, r *catalog.Routine) types.Datum {
	return types.String(s.paramList(r, false, true))
}

func routineIdentity(s *Source, r *catalog.Routine) types.Datum {
	return types.String(s.paramList(r, false, false))
}

func routineResult(s *Source, r *catalog.Routine) types.Datum {
	switch columns := s.paramList(r, true, false); {
	case r.Procedure:
		return nil
	case columns != "":
		return types.String("TABLE(" + columns + ")")
	case r.Set:
		return types.String("SETOF " + s.typeName(r.Returns))
	}
	return types.String(s.typeName(r.Returns))
}

func standardBody(_ *Source, r *catalog.Routine) types.Datum {
	if !r.Standard {
		return nil
	}
	return types.String(r.Body)
}

// argumentDefault is pg_get_function_arg_default.
func argumentDefault(s *Source, a []types.Datum) (types.Datum, error) {
	r, n := s.routine(oidOf(a[0])), int(a[1].(types.Int))
	if r == nil || n < 1 || n > len(r.Params) || r.Params[n-1].Default == "" {
		return nil, nil
	}
	return types.String(s.paramDefault(r, r.Params[n-1])), nil
}

// routineDefinition is pg_get_functiondef.
func routineDefinition(s *Source, r *catalog.Routine) types.Datum {
	lines := []string{"CREATE OR REPLACE " + strings.ToUpper(r.Kind()) + " " + s.qualifiedRoutine(r) + "(" + s.paramList(r, false, true) + ")"}
	if !r.Procedure {
		lines = append(lines, " RETURNS "+types.TextOf(routineResult(s, r)))
	}
	lines = append(lines, " LANGUAGE "+r.Language)
	if options := routineOptions(r); options != "" {
		lines = append(lines, options)
	}
	for _, f := range r.Config {
		lines = append(lines, " SET "+tree.Quote(f.Name)+" TO "+settingLiterals(f))
	}
	body := r.Body
	if !r.Standard {
		delimiter := "$" + r.Kind()
		for strings.Contains(body, delimiter) {
			delimiter += "x"
		}
		body = "AS " + delimiter + "$" + body + delimiter + "$"
	}
	return types.String(strings.Join(append(lines, body), "\n") + "\n")
}

// routineOptions returns the attributes that differ from their defaults, each after a space.
func routineOptions(r *catalog.Routine) (text string) {
	add := func(differs bool, option string) {
		if differs {
			text += " " + option
		}
	}
	add(r.Volatility == scalar.Immutable, "IMMUTABLE")
	add(r.Volatility == scalar.Stable, "STABLE")
	add(r.Parallel != "UNSAFE", "PARALLEL "+r.Parallel)
	add(r.Strict, "STRICT")
	add(r.Definer, "SECURITY DEFINER")
	add(r.Leakproof, "LEAKPROOF")
	add(r.Cost != 100, "COST "+strconv.FormatFloat(r.Cost, 'g', 6, 32))
	add(r.Set && r.Rows != 1000, "ROWS "+strconv.FormatFloat(r.Rows, 'g', 6, 32))
	return text
}

// settingLiterals returns the value of a SET clause as string literals, one for each schema of a search path.
func settingLiterals(f catalog.Field) string {
	tokens, err := parser.Tokenize(f.Value)
	if f.Name != "search_path" || err != nil {
		return tree.QuoteText(f.Value)
	}
	var list []string
	for _, t := range tokens {
		if t.Kind == parser.WordToken || t.Kind == parser.QuotedToken {
			list = append(list, tree.QuoteText(t.Text))
		}
	}
	if list == nil {
		return tree.QuoteText("")
	}
	return strings.Join(list, ", ")
}

func (s *Source) qualifiedRoutine(r *catalog.Routine) string {
	return tree.Quote(s.Catalog.RoutineName(r).Schema) + "." + tree.Quote(r.Name)
}

// isVisible reports whether the search path finds a routine.
func (s *Source) isVisible(r *catalog.Routine) bool {
	return slices.ContainsFunc(s.Catalog.RoutinesNamed(tree.TableName{Table: r.Name}), func(o *catalog.Routine) bool { return o.ID == r.ID })
}

func routineVisible(s *Source, r *catalog.Routine) types.Datum { return types.Bool(s.isVisible(r)) }

// routineReference returns a routine as a regprocedure, or without withParams as a regproc.
func (s *Source) routineReference(r *catalog.Routine, withParams bool) types.OID {
	name := tree.Quote(r.Name)
	if !s.isVisible(r) || !withParams && len(s.Catalog.RoutinesNamed(tree.TableName{Table: r.Name})) > 1 {
		name = s.qualifiedRoutine(r)
	}
	if withParams {
		var params []*types.Type
		for _, p := range r.Inputs() {
			params = append(params, p.Type)
		}
		name += s.typeList(params)
	}
	return types.OID{ID: uint32(r.ID), Name: name}
}

func (s *Source) typeList(list []*types.Type) string {
	names := make([]string, len(list))
	for i, t := range list {
		names[i] = s.typeName(t)
	}
	return "(" + strings.Join(names, ",") + ")"
}

// castRoutine casts a name or an OID to regproc or regprocedure.
func (s *Source) castRoutine(to, text string, isText bool, oid uint32) (types.Datum, error) {
	withParams := to == "regprocedure"
	if !isText {
		if r := s.routine(oid); r != nil {
			return s.routineReference(r, withParams), nil
		}
		return s.builtinReference(oid, withParams && s.postgres()), nil
	}
	ref, err := parser.ParseRoutineRef(text)
	if err != nil {
		return s.castBuiltin(text, withParams, nil)
	}
	for _, p := range ref.Params {
		parser.Ints{p.Type}.SetWidth(s.Catalog.IntIs32Bits())
	}
	if len(s.Catalog.RoutinesNamed(ref.Name)) == 0 {
		return s.castBuiltin(text, withParams, ref)
	}
	if ref.HasParams != withParams && s.postgres() {
		if withParams {
			return nil, sqlstate.New(sqlstate.InvalidTextRepresentation, "expected a left parenthesis")
		}
		return nil, sqlstate.New(sqlstate.UndefinedFunction, "function %q does not exist", text)
	}
	r, err := s.Catalog.FindRoutine("ROUTINE", ref)
	if err != nil {
		if builtin, builtinErr := s.castBuiltin(text, withParams, ref); builtinErr == nil {
			return builtin, nil
		}
		return nil, err
	}
	return s.routineReference(r, withParams), nil
}

// arrayFunctions are the parameters of the functions that pg_type lists for arrays. Drivers look them up.
var arrayFunctions = map[string]string{
	"array_in": "(cstring,oid,integer)", "array_out": "(anyarray)", "array_recv": "(internal,oid,integer)", "array_send": "(anyarray)",
}

func (s *Source) builtinReference(oid uint32, withParams bool) types.OID {
	out := types.OID{ID: oid}
	procedures(s.postgres(), func(at uint32, p *procedure) {
		if at != oid {
			return
		}
		if out.Name = p.name; withParams {
			out.Name += s.typeList(p.params)
		}
	})
	return out
}

// castBuiltin finds a built-in function by name. In the PostgreSQL dialect the parameter types of a
// regprocedure select the overload. ref is nil if the text does not parse.
func (s *Source) castBuiltin(text string, withParams bool, ref *tree.RoutineRef) (types.Datum, error) {
	name, _, _ := strings.Cut(strings.ToLower(text), "(")
	name = strings.TrimPrefix(strings.TrimSpace(name), "pg_catalog.")
	if !slices.Contains(procedureNames(), name) && arrayFunctions[name] == "" {
		return nil, sqlstate.New(sqlstate.UndefinedFunction, "unknown function: %s()", name)
	}
	if !withParams || !s.postgres() {
		return types.OID{ID: functionOID(name), Name: name}, nil
	}
	if params := arrayFunctions[name]; params != "" {
		return types.OID{ID: functionOID(name), Name: name + params}, nil
	}
	if ref == nil || !ref.HasParams {
		return nil, sqlstate.New(sqlstate.InvalidTextRepresentation, "expected a left parenthesis")
	}
	var params []*types.Type
	for _, def := range ref.Params {
		t, err := s.resolveType(def.Type)
		if err != nil {
			return nil, err
		}
		params = append(params, t)
	}
	var out types.Datum
	procedures(true, func(at uint32, p *procedure) {
		if out == nil && p.name == name && slices.Equal(typeOIDs(p.params), typeOIDs(params)) {
			out = types.OID{ID: at, Name: name + s.typeList(params)}
		}
	})
	if out == nil {
		return nil, sqlstate.New(sqlstate.UndefinedFunction, "function %q does not exist", text)
	}
	return out, nil
}

// routineComments adds the rows of pg_description for routines.
func routineComments(w *writer) {
	for _, r := range w.routinesAndSymbols() {
		if r.Comment != "" {
			w.add("objoid", routineOID(r), "classoid", postgresIDs[routineClass(r)], "description", r.Comment)
		}
	}
}

// specificName identifies a routine among its overloads in information_schema.
func specificName(r *catalog.Routine) string { return r.Name + "_" + strconv.Itoa(int(r.ID)) }

// executableRoutines returns the routines that information_schema shows to the user.
func (s *Source) executableRoutines() []*catalog.Routine {
	return slices.DeleteFunc(s.routines(), func(r *catalog.Routine) bool { return s.Catalog.CheckExecute(r) != nil })
}

const routineColumns = `specific_catalog text, specific_schema text, specific_name text, routine_catalog text, routine_schema text, routine_name text,
	routine_type text, data_type text, routine_definition text, type_udt_catalog text, type_udt_schema text, type_udt_name text, routine_body text,
	external_name text, external_language text, parameter_style text=GENERAL, is_deterministic text, sql_data_access text=MODIFIES, is_null_call text,
	schema_level_routine text=YES, max_dynamic_result_sets int4=0, security_type text, character_maximum_length int4, numeric_precision int4,
	numeric_scale int4, datetime_precision int4, dtd_identifier text, created timestamptz, last_altered timestamptz`

func informationRoutines(w *writer) {
	for _, r := range w.executableRoutines() {
		in, body, security := w.Catalog.RoutineName(r).Schema, "EXTERNAL", "INVOKER"
		if r.Language == "sql" {
			body = "SQL"
		}
		if r.Definer {
			security = "DEFINER"
		}
		row := []any{"specific_catalog", w.Database, "specific_schema", in, "specific_name", specificName(r), "routine_catalog", w.Database, "routine_schema", in,
			"routine_name", r.Name, "routine_type", strings.ToUpper(r.Kind()), "routine_body", body, "external_language", strings.ToUpper(r.Language),
			"is_deterministic", yes(r.Volatility == scalar.Immutable), "security_type", security}
		if !r.Procedure {
			row = append(row, "data_type", dataType(r.Returns), "type_udt_catalog", w.Database, "type_udt_schema", w.typeSchema(r.Returns),
				"type_udt_name", r.Returns.Internal(), "is_null_call", yes(r.Strict), "dtd_identifier", "0")
		}
		switch {
		case !schema.AccessOf(w.Catalog).ActsFor(r.Owner):
		case r.Standard:
			row = append(row, "routine_definition", "")
		default:
			row = append(row, "routine_definition", r.Body)
		}
		w.add(row...)
	}
}

const parameterColumns = `specific_catalog text, specific_schema text, specific_name text, ordinal_position int8, parameter_mode text, parameter_name text,
	data_type text, is_result text=NO, as_locator text=NO, character_maximum_length int4, numeric_precision int4, numeric_scale int4, datetime_precision int4,
	udt_catalog text, udt_schema text, udt_name text, dtd_identifier text, parameter_default text`

func informationParameters(w *writer) {
	for _, r := range w.executableRoutines() {
		for i, p := range r.Params {
			mode := paramModeNames[p.Mode]
			if p.Mode == catalog.ParamVariadic {
				mode = "IN"
			}
			w.add("specific_catalog", w.Database, "specific_schema", w.Catalog.RoutineName(r).Schema, "specific_name", specificName(r), "ordinal_position", i+1,
				"parameter_mode", mode, "parameter_name", some(p.Name), "data_type", dataType(p.Type), "udt_catalog", w.Database, "udt_schema", w.typeSchema(p.Type),
				"udt_name", p.Type.Internal(), "dtd_identifier", strconv.Itoa(i+1), "parameter_default", some(w.paramDefault(r, p)))
		}
	}
}
