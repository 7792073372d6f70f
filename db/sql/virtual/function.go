package virtual

import (
	"fmt"
	"slices"
	"strings"

	"simulacrum/db/sql/catalog"
	"simulacrum/db/sql/parser"
	"simulacrum/db/sql/sqlstate"
	"simulacrum/db/sql/tree"
	"simulacrum/db/sql/types"
)

// Function answers a function that looks into the catalog, such as pg_get_constraintdef. Casts to the reg types are "cast_regclass"
// and the like. Functions that it does not know fail with 0A000.
func Function(name string, args []types.Datum, s *Source) (types.Datum, error) {
	if what, ok := strings.CutPrefix(name, "has_"); ok {
		return s.privilege(strings.TrimSuffix(what, "_privilege"), args)
	}
	switch name {
	case "shown_table":
		return s.seen(args[0].(types.OID))
	case "is_admin":
		return types.Bool(s.Catalog.IsAdmin(s.User)), nil
	}
	if f := functions[name]; f != nil {
		return f(s, args)
	}
	if to, ok := strings.CutPrefix(name, "cast_"); ok {
		return s.cast(to, args[0])
	}
	if to, ok := strings.CutPrefix(name, "to_"); ok {
		d, err := s.cast(to, args[0])
		if err != nil {
			return nil, nil // to_regclass('nothing') is NULL
		}
		return d, nil
	}
	return nil, sqlstate.New(sqlstate.FeatureNotSupported, "function %s is not supported yet", name)
}

// utf8 is PostgreSQL's number of the only encoding.
const utf8 = 6

type function func(s *Source, args []types.Datum) (types.Datum, error)

// always answers the same.
func always(d types.Datum) function {
	return func(*Source, []types.Datum) (types.Datum, error) { return d, nil }
}

var functions map[string]function

func init() {
	functions = lookups()
	for _, what := range []string{"operator", "collation", "opclass", "opfamily", "statistics_obj", "ts_config", "ts_dict", "ts_parser", "ts_template", "conversion"} {
		functions["pg_"+what+"_is_visible"] = always(types.Bool(true))
	}
}

func lookups() map[string]function {
	return map[string]function{
		"acldefault": aclDefault, "format_type": formatType, "pg_get_expr": func(_ *Source, a []types.Datum) (types.Datum, error) { return a[0], nil },
		"pg_get_indexdef": indexDefinition, "pg_get_constraintdef": constraintDefinition, "pg_get_viewdef": viewDefinition, "pg_get_userbyid": userByID,
		"pg_get_serial_sequence": serialSequence, "obj_description": objectComment, "col_description": columnComment, "shobj_description": databaseComment,
		"pg_table_is_visible": visible, "pg_char_to_encoding": always(types.Int(utf8)),
		"pg_relation_is_updatable": always(types.Int(28)), "pg_column_is_updatable": always(types.Bool(true)), "pg_get_partkeydef": ofTable((*Source).partitionKey),
		"pg_get_ruledef": always(nil), "pg_get_triggerdef": triggerDefinition, "pg_relation_is_publishable": always(types.Bool(true)),
		"pg_partition_ancestors": partitionAncestors, "pg_partition_root": partitionRoot, "pg_partition_tree": partitionTree,
		"pg_get_partition_constraintdef": ofTable((*Source).partitionConstraint), "pg_available_extensions": availableExtensions,
		"pg_size_pretty": func(_ *Source, a []types.Datum) (types.Datum, error) {
			return types.String(pretty(int64(a[0].(types.Int)))), nil
		},
		"pg_get_function_result": ofRoutine(routineResult, ofProcedure(resultOf)), "pg_get_function_arguments": ofRoutine(routineArguments, ofProcedure((*procedure).arguments)),
		"pg_get_function_identity_arguments": ofRoutine(routineIdentity, ofProcedure((*procedure).arguments)), "pg_get_functiondef": ofRoutine(routineDefinition, nil),
		"pg_get_function_sqlbody": ofRoutine(standardBody, nil), "pg_get_function_arg_default": argumentDefault,
		"pg_function_is_visible": ofRoutine(routineVisible, always(types.Bool(true))), "pg_type_is_visible": typeVisible,
		"pg_get_statisticsobjdef_columns": always(nil), "pg_table_size": always(types.Int(0)), "pg_relation_size": always(types.Int(0)), "pg_total_relation_size": always(types.Int(0)),
		"pg_database_size": always(types.Int(0)), "pg_tablespace_location": always(types.String("")),
		"pg_sequence_parameters": func(s *Source, a []types.Datum) (types.Datum, error) {
			t, _ := s.find(oidOf(a[0]))
			if t == nil || t.Sequence == nil {
				return nil, sqlstate.New(sqlstate.UndefinedTable, "unknown sequence (OID=%d)", oidOf(a[0]))
			}
			q := t.Sequence
			return types.NewTuple(types.Int(q.Start), types.Int(q.Min), types.Int(q.Max), types.Int(q.Increment), types.Bool(q.Cycle), types.Int(q.Cache), types.OID{ID: q.Type.OID}), nil
		},
		"default_to_database_primary_region": homeOrPrimary,
		"pg_has_role": func(s *Source, a []types.Datum) (types.Datum, error) {
			user := types.Datum(types.String(s.User))
			if len(a) > 2 {
				user = a[0]
			}
			return s.hasRole(s.role(user), s.role(a[len(a)-2]), types.TextOf(a[len(a)-1]))
		},
	}
}

// pretty writes a number of bytes as PostgreSQL does: in the largest unit that leaves more than 10 of them.
func pretty(n int64) string {
	units := []string{"bytes", "kB", "MB", "GB", "TB", "PB"}
	i := 0
	for i < len(units)-1 && (n >= 10*1024 || n <= -10*1024) {
		n = (n + 512) >> 10
		i++
	}
	return fmt.Sprintf("%d %s", n, units[i])
}

func oidOf(d types.Datum) uint32 {
	switch d := d.(type) {
	case types.OID:
		return d.ID
	case types.Int:
		return uint32(d)
	}
	return 0
}

func formatType(s *Source, a []types.Datum) (types.Datum, error) {
	if a[0] == nil {
		return nil, nil
	}
	t := types.ByOID(oidOf(a[0]))
	if oidOf(a[0]) == 0 && s.postgres() { // of a dropped column
		return types.String("-"), nil
	}
	if t == nil {
		if name := pseudoTypeNames[oidOf(a[0])]; name != "" {
			return types.String(name), nil
		}
		if t := s.typeWithOID(oidOf(a[0])); t != nil {
			return types.String(s.typeName(t)), nil
		}
		return types.String("???"), nil
	}
	if t.Extension() != "" {
		return types.String(s.typeName(t)), nil
	}
	if len(a) > 1 && a[1] != nil {
		t = withModifier(t, int32(a[1].(types.Int)))
	}
	return types.String(t.String()), nil
}

// withModifier is a type with the atttypmod of a column.
func withModifier(t *types.Type, m int32) *types.Type {
	if m < 0 {
		return t
	}
	out := *t
	if t.Family == types.ArrayFamily {
		out.Elem = withModifier(t.Elem, m)
	}
	switch t.OID {
	case types.OIDInterval:
		return intervalWith(m)
	case types.OIDVarchar, types.OIDBPChar:
		out.Width = m - 4
	case types.OIDBit, types.OIDVarBit:
		out.Width = m
	case types.OIDNumeric:
		out.Precision, out.Scale = (m-4)>>16, (m-4)&0xffff
	case types.OIDTime, types.OIDTimeTZ, types.OIDTimestamp, types.OIDTimestampTZ:
		out.Precision, out.PrecisionSet = m, true
	}
	return &out
}

// find returns the table with an OID, or the index with it and its table.
func (s *Source) find(oid uint32) (*catalog.Table, *catalog.Index) {
	if t, err := s.Catalog.TableByID(catalog.ID(oid)); err == nil {
		return t, nil
	}
	if t, err := s.Catalog.TableByID(catalog.ID(oid &^ (1 << 31) >> 10)); err == nil { // the inverse of indexOID
		for _, x := range public(t) {
			if indexOID(t, x) == oid {
				return t, x
			}
		}
	}
	return nil, nil
}

func indexDefinition(s *Source, a []types.Datum) (types.Datum, error) {
	t, x := s.find(oidOf(a[0]))
	if x == nil {
		return nil, nil
	}
	if len(a) > 1 { // the definition of one column
		n := int(a[1].(types.Int))
		if ids := s.attributesOf(t, x); n > 0 && n <= len(ids) {
			c := t.Column(ids[n-1])
			if s.postgres() {
				return types.String(s.keyElement(t, c)), nil
			}
			if indexed(c) {
				return types.String(s.shown(c.Computed)), nil
			}
			return types.String(tree.Quote(c.Name)), nil
		}
	}
	return types.String(s.indexDefinition(t, x)), nil
}

func constraintDefinition(s *Source, a []types.Datum) (types.Datum, error) {
	if t := s.constraintTable(oidOf(a[0])); t != nil {
		for _, c := range s.allConstraints(t) {
			if constraintOID(t, c.name) == oidOf(a[0]) {
				return types.String(c.details), nil
			}
		}
	}
	if d := s.domainConstraintDefinition(oidOf(a[0])); d != nil {
		return d, nil
	}
	return s.triggerConstraintDefinition(oidOf(a[0])), nil
}

func viewDefinition(s *Source, a []types.Datum) (types.Datum, error) {
	t, err := s.tableOf(a[0])
	if t == nil || t.View == nil {
		return nil, err
	}
	return types.String(s.viewQuery(t)), nil
}

func userByID(s *Source, a []types.Datum) (types.Datum, error) {
	for _, r := range s.Catalog.Roles() {
		if roleOID(r.Name) == oidOf(a[0]) {
			return types.String(r.Name), nil
		}
	}
	return types.String("unknown (OID=" + types.FormatText(types.Int(oidOf(a[0])), types.IntType, nil) + ")"), nil
}

func serialSequence(s *Source, a []types.Datum) (types.Datum, error) {
	n, err := parser.ParseTableName(string(a[0].(types.String)))
	if err != nil {
		return nil, err
	}
	t, err := s.Catalog.Table(*n)
	if err != nil {
		return nil, err
	}
	c := t.ColumnNamed(string(a[1].(types.String)))
	if c == nil {
		return nil, sqlstate.New(sqlstate.UndefinedColumn, "column %q of relation %q does not exist", string(a[1].(types.String)), t.Name)
	}
	for _, id := range append(slices.Clone(c.Owns), c.Sequences...) {
		if q, err := s.Catalog.TableByID(id); err == nil {
			return types.String(s.qualifiedName(q)), nil
		}
	}
	return nil, nil
}

func columnComment(s *Source, a []types.Datum) (types.Datum, error) {
	if t, x := s.find(oidOf(a[0])); t != nil && x == nil {
		if c := s.columnAt(t, a[1]); c != nil && c.Comment != "" {
			return types.String(c.Comment), nil
		}
	}
	return nil, nil
}

// visible reports whether a table is found by its name alone.
func visible(s *Source, a []types.Datum) (types.Datum, error) {
	if u, err := s.Catalog.TypeByID(catalog.ID(oidOf(a[0]))); err == nil && u.Attributes != nil {
		return typeVisible(s, []types.Datum{types.OID{ID: types.UserOID(uint64(u.ID))}})
	}
	t, _ := s.find(oidOf(a[0]))
	if t == nil {
		return nil, nil
	}
	return types.Bool(s.Catalog.IsVisible(t)), nil
}

// role is the name of the role that an argument names, by text or OID.
func (s *Source) role(d types.Datum) string {
	if t, ok := d.(types.String); ok {
		return string(t)
	}
	for _, r := range s.Catalog.Roles() {
		if roleOID(r.Name) == oidOf(d) {
			return r.Name
		}
	}
	return ""
}

// cast finds what a value of a reg type names: a table, type, schema, role or function.
func (s *Source) cast(to string, d types.Datum) (types.Datum, error) {
	if d == nil {
		return nil, nil
	}
	text, isText := d.(types.String)
	oid := oidOf(d)
	switch to {
	case "regclass":
		return s.castClass(string(text), isText, oid)
	case "regtype":
		return s.castType(string(text), isText, oid)
	case "regnamespace":
		for _, r := range append(slices.Clone(schemaNames), s.schemas()...) {
			if isText && r == singleName(text) || !isText && uint32(s.schemaID(r)) == oid {
				return types.OID{ID: uint32(s.schemaID(r)), Name: tree.Quote(r)}, nil
			}
		}
		if isText {
			return nil, sqlstate.New(sqlstate.InvalidSchemaName, "schema %q does not exist", singleName(text))
		}
	case "regrole":
		for _, r := range s.Catalog.Roles() {
			if isText && r.Name == singleName(text) || !isText && roleOID(r.Name) == oid {
				return types.OID{ID: roleOID(r.Name), Name: tree.Quote(r.Name)}, nil
			}
		}
		if isText {
			return nil, sqlstate.New(sqlstate.UndefinedObject, "role %q does not exist", singleName(text))
		}
	case "regproc", "regprocedure":
		return s.castRoutine(to, string(text), isText, oid)
	}
	return types.OID{ID: oid}, nil
}

// singleName returns the name that a text spells as an identifier, or the text if it is not one.
func singleName(text types.String) string {
	if names := tree.SplitNames(string(text)); len(names) == 1 {
		return names[0]
	}
	return string(text)
}

// castClass finds a table or an index by its name or its OID.
func (s *Source) castClass(text string, isText bool, oid uint32) (types.Datum, error) {
	var t *catalog.Table
	var x *catalog.Index
	if isText {
		n, err := parser.ParseTableName(text)
		if err != nil {
			return nil, err
		}
		if t, err = s.Catalog.Table(*n); err == nil {
			oid = uint32(t.ID)
		} else if t, x, _ = s.Catalog.Index(*n); x != nil {
			oid = indexOID(t, x)
		} else if u, _ := s.Catalog.Type(n.Schema, n.Table); u != nil && u.Attributes != nil {
			return s.castClass("", false, uint32(u.ID))
		} else {
			return nil, err
		}
	} else if t, x = s.find(oid); t == nil {
		if u, err := s.Catalog.TypeByID(catalog.ID(oid)); err == nil && u.Attributes != nil {
			return types.OID{ID: oid, Name: s.typeName(u.Type())}, nil
		}
		return types.OID{ID: oid}, nil
	}
	switch {
	case x != nil && s.postgres() && !s.Catalog.IsVisible(t):
		return types.OID{ID: oid, Name: tree.Quote(s.Catalog.FullName(t).Schema) + "." + tree.Quote(x.Name)}, nil
	case x != nil:
		return types.OID{ID: oid, Name: tree.Quote(x.Name)}, nil
	case s.postgres():
		return types.OID{ID: oid, Name: s.relationName(t)}, nil
	}
	return types.OID{ID: oid, Name: tree.Quote(t.Name)}, nil
}

func functionOID(name string) uint32 { return roleOID("function " + name) }

func (s *Source) schemas() []string {
	var all []string
	if db := s.database(); db != nil {
		for _, x := range s.Catalog.Schemas(db.ID) {
			all = append(all, x.Name)
		}
	}
	return all
}

func (s *Source) schemaID(name string) catalog.ID {
	if id := schemaIDs[name]; id != 0 {
		return id
	}
	if db := s.database(); db != nil {
		for _, x := range s.Catalog.Schemas(db.ID) {
			if x.Name == name {
				return x.ID
			}
		}
	}
	return 0
}
