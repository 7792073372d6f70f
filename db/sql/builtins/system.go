package builtins

import (
	"encoding/binary"
	"slices"

	"simulacrum/db/sql/internal/scalar"
	"simulacrum/db/sql/sqlstate"
	"simulacrum/db/sql/types"
)

func settings(c *scalar.Context) *scalar.Settings {
	if c == nil || c.Settings == nil {
		return scalar.DefaultSettings()
	}
	return c.Settings
}

// schemaExists asks the catalog whether a schema of the search path is there; without a session every one is.
func schemaExists(c *scalar.Context, name string) bool {
	s, err := session(c)
	if err != nil {
		return true
	}
	d, err := s.Catalog("to_regnamespace", []types.Datum{types.String(name)})
	return d != nil || err != nil
}

func sessionUser(c *scalar.Context, _ []types.Datum) (types.Datum, error) {
	if c == nil || c.Session == nil {
		return types.String(settings(c).User), nil
	}
	name, err := c.Session.Setting("session_user", nil, false)
	return types.String(name), err
}

func newUUID(c *scalar.Context) (types.UUID, error) {
	s, err := session(c)
	if err != nil {
		return types.UUID{}, err
	}
	var u types.UUID
	binary.BigEndian.PutUint64(u[:], s.Random())
	binary.BigEndian.PutUint64(u[8:], s.Random())
	u[6], u[8] = u[6]&0x0f|0x40, u[8]&0x3f|0x80
	return u, nil
}

//house:flat declarations
func addSystem(b *tables) {
	uuid := func(c *scalar.Context, _ []types.Datum) (types.Datum, error) { return newUUID(c) }
	b.register(scalar.Volatile, []def{
		{"gen_random_uuid() uuid", uuid}, {"uuid_generate_v4() uuid", uuid},
		{"uuid_v4() bytea", func(c *scalar.Context, _ []types.Datum) (types.Datum, error) {
			u, err := newUUID(c)
			return types.Bytes(u[:]), err
		}},
		{"force_error(text, text) int", func(_ *scalar.Context, a []types.Datum) (types.Datum, error) {
			code := sqlstate.Code(text(a[0]))
			if code == "" {
				code = "XXUUU"
			}
			return nil, sqlstate.New(code, "%s", text(a[1]))
		}},
		{"force_retry(interval) int", func(c *scalar.Context, a []types.Datum) (types.Datum, error) {
			s, err := session(c)
			if err != nil || s.ClockMicros()-c.TxnStart >= a[0].(types.Interval).Micros {
				return types.Int(0), err
			}
			again := sqlstate.New(sqlstate.SerializationFailure, "restart transaction: crdb_internal.force_retry(): TransactionRetryWithProtoRefreshError: forced by crdb_internal.force_retry()")
			again.Cause = sqlstate.ErrForcedRetry
			return nil, again
		}},
		{"pg_sleep(float) void", func(c *scalar.Context, a []types.Datum) (types.Datum, error) {
			s, err := session(c)
			if err != nil {
				return nil, err
			}
			return types.String(""), s.Sleep(float(a[0]))
		}},
		{"pg_sleep_for(interval) void", func(c *scalar.Context, a []types.Datum) (types.Datum, error) {
			s, err := session(c)
			if err != nil {
				return nil, err
			}
			seconds, _ := intervalField("epoch", a[0].(types.Interval)).Float64()
			return types.String(""), s.Sleep(seconds)
		}},
		{"?set_config(text, text, bool) text", func(c *scalar.Context, a []types.Datum) (types.Datum, error) {
			s, err := session(c)
			if err != nil {
				return nil, err
			}
			local, _ := a[2].(types.Bool) // NULL means false
			switch {
			case a[0] == nil:
				return nil, sqlstate.New("22004", "SET requires parameter name")
			case a[1] == nil:
				return s.Catalog("reset_config", []types.Datum{a[0], local})
			}
			value := text(a[1])
			r, err := s.Setting(text(a[0]), &value, bool(local))
			return types.String(r), err
		}},
	})
	user := func(c *scalar.Context, _ []types.Datum) (types.Datum, error) {
		return types.String(settings(c).User), nil
	}
	database := func(c *scalar.Context, _ []types.Datum) (types.Datum, error) {
		return types.String(settings(c).Database), nil
	}
	setting := func(c *scalar.Context, a []types.Datum) (types.Datum, error) {
		s, err := session(c)
		if err != nil {
			return nil, err
		}
		r, err := s.Setting(text(a[0]), nil, false)
		if err != nil && len(a) == 2 && bool(a[1].(types.Bool)) && sqlstate.CodeOf(err) == sqlstate.UndefinedObject {
			return nil, nil
		}
		return types.String(r), err
	}
	b.register(scalar.Stable, []def{
		{"current_user() text", user}, {"session_user() text", sessionUser}, {"user() text", user}, {"current_role() text", user},
		{"current_database() text", database}, {"current_catalog() text", database},
		{"current_schema() text", func(c *scalar.Context, _ []types.Datum) (types.Datum, error) {
			for _, s := range settings(c).SearchPath {
				if schemaExists(c, s) {
					return types.String(s), nil
				}
			}
			return nil, nil
		}},
		{"current_schemas(bool) text[]", func(c *scalar.Context, a []types.Datum) (types.Datum, error) {
			var list []types.Datum
			if a[0] == types.Bool(true) && !slices.Contains(settings(c).SearchPath, "pg_catalog") {
				list = append(list, types.String("pg_catalog"))
			}
			for _, s := range settings(c).SearchPath {
				if schemaExists(c, s) {
					list = append(list, types.String(s))
				}
			}
			return types.NewArray(types.StringType, list), nil
		}},
		{"current_setting(text) text", setting}, {"current_setting(text, bool) text", setting},
	})
	constant := func(d types.Datum) evalFunc {
		return func(*scalar.Context, []types.Datum) (types.Datum, error) { return d, nil }
	}
	b.register(scalar.Stable, []def{
		{"version() text", version},
		{"pg_backend_pid() int", backendPID}, {"pg_is_in_recovery() bool", constant(types.Bool(false))}, {"pg_is_xlog_replay_paused() bool", constant(types.Bool(false))},
		{"pg_my_temp_schema() oid", constant(types.OID{})}, {"pg_client_encoding() text", constant(types.String("UTF8"))},
		{"pg_encoding_to_char(int) text", func(_ *scalar.Context, a []types.Datum) (types.Datum, error) {
			if integer(a[0]) != 6 { // the only encoding here, by PostgreSQL's number
				return types.String(""), nil
			}
			return types.String("UTF8"), nil
		}}, {"getdatabaseencoding() text", constant(types.String("UTF8"))},
		{"inet_client_addr() inet", constant(types.INet{V6: true})}, {"inet_server_addr() inet", constant(types.INet{V6: true})},
		{"inet_client_port() int", constant(types.Int(0))}, {"inet_server_port() int", constant(types.Int(0))},
	})
	b.register(scalar.Immutable, []def{
		{"?greatest(anyelement...) anyelement", furthest(1, types.Compare)}, {"?least(anyelement...) anyelement", furthest(-1, types.Compare)},
		{"?nullif(anyelement, anyelement) anyelement", func(_ *scalar.Context, a []types.Datum) (types.Datum, error) {
			if a[0] != nil && a[1] != nil && types.Compare(a[0], a[1]) == 0 {
				return nil, nil
			}
			return a[0], nil
		}},
		{"?num_nulls(any...) int", countNulls(true)}, {"?num_nonnulls(any...) int", countNulls(false)},
		{"to_uuid(text) bytea", func(_ *scalar.Context, a []types.Datum) (types.Datum, error) {
			u, err := types.ParseText(text(a[0]), types.UUIDType, nil)
			if err != nil {
				return nil, err
			}
			return types.Cast(u, types.UUIDType, types.BytesType, nil, types.Explicit)
		}},
		{"from_uuid(bytea) text", func(_ *scalar.Context, a []types.Datum) (types.Datum, error) {
			u, err := types.Cast(a[0], types.BytesType, types.UUIDType, nil, types.Explicit)
			return types.String(types.FormatText(u, nil, nil)), err
		}},
	})
}

// furthest returns greatest if want is 1, and least if it is -1.
func furthest(want int, compare func(a, b types.Datum) int) evalFunc {
	return func(_ *scalar.Context, a []types.Datum) (types.Datum, error) {
		var best types.Datum
		for _, d := range a {
			if d != nil && (best == nil || compare(d, best) == want) {
				best = d
			}
		}
		return best, nil
	}
}

func countNulls(null bool) evalFunc {
	return func(_ *scalar.Context, a []types.Datum) (types.Datum, error) {
		n := 0
		for _, d := range a {
			if (d == nil) == null {
				n++
			}
		}
		return types.Int(n), nil
	}
}

// addCatalog has the functions that the session answers from descriptors.
func addCatalog(b *tables) {
	b.registerTextHashes()
	b.registerSets([]set{
		catalogRows("pg_partition_ancestors(regclass)", "relid regclass"),
		catalogRows("pg_partition_tree(regclass)", "relid regclass, parentrelid regclass, isleaf bool, level int"),
		catalogRows("pg_available_extensions()", "name name, default_version text, comment text"),
	})
	for _, sig := range []string{
		"?format_type(oid, int) text", "pg_get_expr(text, oid) text", "pg_get_expr(text, oid, bool) text", "pg_get_indexdef(oid) text", "pg_get_indexdef(oid, int, bool) text",
		"pg_get_constraintdef(oid) text", "pg_get_constraintdef(oid, bool) text", "pg_get_viewdef(oid) text", "pg_get_viewdef(oid, bool) text",
		"pg_get_viewdef(text) text", "pg_get_viewdef(text, bool) text", "pg_get_userbyid(oid) text",
		"pg_sequence_parameters(oid) record", "pg_get_serial_sequence(text, text) text", "pg_get_functiondef(oid) text", "pg_get_function_result(oid) text", "pg_get_function_arguments(oid) text",
		"pg_get_function_identity_arguments(oid) text", "pg_get_function_sqlbody(oid) text", "pg_get_function_arg_default(oid, int) text", "pg_get_partkeydef(oid) text", "pg_get_statisticsobjdef_columns(oid) text",
		"obj_description(oid) text", "obj_description(oid, text) text", "col_description(oid, int) text", "shobj_description(oid, text) text",
		"pg_table_is_visible(oid) bool", "pg_type_is_visible(oid) bool", "pg_function_is_visible(oid) bool", "pg_operator_is_visible(oid) bool", "pg_collation_is_visible(oid) bool",
		"pg_opclass_is_visible(oid) bool", "pg_opfamily_is_visible(oid) bool", "pg_statistics_obj_is_visible(oid) bool", "pg_ts_config_is_visible(oid) bool", "pg_ts_dict_is_visible(oid) bool",
		"pg_ts_parser_is_visible(oid) bool", "pg_ts_template_is_visible(oid) bool", "pg_conversion_is_visible(oid) bool", "pg_char_to_encoding(text) int",
		"pg_relation_is_updatable(oid, bool) int", "pg_column_is_updatable(oid, int, bool) bool",
		"pg_table_size(regclass) int", "pg_relation_size(regclass) int", "pg_total_relation_size(regclass) int", "pg_database_size(text) int", "pg_tablespace_location(oid) text",
		"to_regclass(text) regclass", "to_regtype(text) regtype", "to_regproc(text) regproc", "to_regprocedure(text) regprocedure", "to_regnamespace(text) regnamespace", "to_regrole(text) regrole",
		"pg_get_ruledef(oid) text", "pg_get_ruledef(oid, bool) text", "pg_get_triggerdef(oid) text", "pg_get_triggerdef(oid, bool) text", "pg_trigger_depth() int",
		"pg_relation_is_publishable(regclass) bool", "pg_partition_root(regclass) regclass", "pg_get_partition_constraintdef(oid) text", "pg_size_pretty(int) text",
		"acldefault(text, oid) text[]", "shown_table(oid) oid", "is_admin() bool", "pg_has_role(any, text) bool", "pg_has_role(any, any, text) bool", "cluster_logical_timestamp() decimal", "pg_column_size(any) int",
	} {
		b.register(scalar.Stable, []def{{sig, fromCatalog(parseSignature(sig).name)}})
	}
	for _, what := range []string{"table", "any_column", "database", "schema", "sequence", "type", "function", "foreign_data_wrapper", "language", "server", "tablespace"} {
		name := "has_" + what + "_privilege"
		b.register(scalar.Stable, []def{{name + "(any, text) bool", fromCatalog(name)}, {name + "(any, any, text) bool", fromCatalog(name)}})
	}
	b.register(scalar.Stable, []def{{"has_column_privilege(any, any, text) bool", fromCatalog("has_column_privilege")}, {"has_column_privilege(any, any, any, text) bool", fromCatalog("has_column_privilege")}})
}

func fromCatalog(name string) evalFunc {
	return func(c *scalar.Context, a []types.Datum) (types.Datum, error) {
		s, err := session(c)
		if err != nil {
			return nil, err
		}
		return s.Catalog(name, a)
	}
}
