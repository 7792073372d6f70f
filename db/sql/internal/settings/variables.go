package settings

import (
	"slices"
	"strings"
	"time"

	"simulacrum/db/sql/builtins"
	"simulacrum/db/sql/search"
	"simulacrum/db/sql/sqlstate"
)

// applyFunc validates a value, stores its parsed form in the session and returns it as SHOW prints
// it. It changes nothing if it fails.
type applyFunc func(s *Session, text string) (shown string, err error)

// variable describes a session variable.
type variable struct {
	name    string // lower case
	initial string
	apply   applyFunc // nil accepts any text
	// show computes the value for SHOW, if that is not the stored text.
	show func(*Session) string
	// setMode replaces apply for variables that stand for a mode of the transaction.
	setMode  func(s *Session, text *string) error
	readOnly bool
	// noEffect variables exist because clients set them. Any value but the initial one gives a notice.
	noEffect bool
	// unlisted variables appear in SHOW ALL only after they have been set.
	unlisted bool
	// partial variables take the parts that a new value omits from their current value.
	partial bool
}

func constant(name, text string) variable { return variable{name: name, initial: text, readOnly: true} }

// byDialect describes a constant that has another value in the PostgreSQL dialect.
func byDialect(name, text, postgres string) variable {
	v := constant(name, text)
	v.show = func(s *Session) string {
		if s.Eval.Postgres {
			return postgres
		}
		return text
	}
	return v
}

func ignored(name, initial string, check applyFunc) variable {
	return variable{name: name, initial: initial, apply: check, noEffect: true}
}

// unlisted describes a variable of another system's planner or executor.
func unlisted(name, initial string, check applyFunc) variable {
	return variable{name: name, initial: initial, apply: check, noEffect: true, unlisted: true}
}

// only describes a variable of PostgreSQL whose other values would need a missing feature.
func only(name, supported string) variable {
	return variable{name: name, initial: supported, unlisted: true, apply: func(_ *Session, text string) (string, error) {
		if !strings.EqualFold(text, supported) {
			return "", sqlstate.New(sqlstate.FeatureNotSupported, "%s = %q is not supported", name, text).WithHint("The only supported value is %s.", supported)
		}
		return supported, nil
	}}
}

func timeout(name string, field func(*Session) *time.Duration) variable {
	return variable{name: name, initial: "0", apply: duration(field), show: func(s *Session) string { return formatTimeout(*field(s), s.Eval.Postgres) }}
}

// variables is sorted by name.
var variables = []variable{
	ignored("allow_prepare_as_opt_plan", "off", boolean(nil)),
	{name: "application_name"},
	{name: "bytea_output", initial: "hex", apply: oneOf(func(s *Session, v string) { s.Eval.ByteaEscape = v == "escape" }, "hex", "escape")},
	{name: "check_function_bodies", initial: "on", apply: boolean(nil), unlisted: true},
	{name: "client_encoding", initial: "UTF8", apply: applyEncoding},
	{name: "client_min_messages", initial: "notice", apply: applySeverity},
	unlisted("constraint_exclusion", "partition", oneOf(nil, "partition", "on", "off")),
	ignored("cost_scans_with_default_col_size", "off", boolean(nil)),
	unlisted("cpu_tuple_cost", "0.01", checkNumber),
	constant("crdb_version", "CockroachDB compatible simulacrum"),
	{name: "database", apply: func(s *Session, v string) (string, error) { s.Schema.Database, s.Eval.Database = v, v; return v, nil }},
	{name: "datestyle", initial: "ISO, MDY", apply: applyDateStyle, partial: true},
	{name: "deadlock_timeout", initial: "1s", unlisted: true, apply: applyDeadlockTimeout, show: func(s *Session) string { return formatTimeout(s.DeadlockTimeout, s.Eval.Postgres) }},
	{name: "default_int_size", initial: "8", apply: oneOf(func(s *Session, v string) { s.Schema.NarrowInt = v == "4" }, "8", "4")},
	unlisted("default_statistics_target", "100", checkInteger(1, 10000)),
	unlisted("default_table_access_method", "heap", oneOf(nil, "heap")),
	{name: "default_tablespace", apply: oneOf(nil, "", "pg_default")},
	only("default_text_search_config", "pg_catalog.english"),
	unlisted("default_toast_compression", "pglz", oneOf(nil, "pglz", "lz4")),
	unlisted("default_transaction_deferrable", "off", boolean(func(s *Session, on bool) { s.defaultModes.Deferrable = on })),
	{name: defaultIsolationVariable, initial: "serializable", apply: applyIsolation},
	{name: "default_transaction_priority", initial: "normal", apply: oneOf(func(s *Session, v string) { s.defaultModes.Priority = v }, "low", "normal", "high")},
	{name: "default_transaction_read_only", initial: "off", apply: boolean(func(s *Session, on bool) { s.defaultModes.ReadOnly = on })},
	{name: "default_with_oids", initial: "off", unlisted: true, apply: oneOf(nil, "off", "false")},
	{name: "dialect", initial: "cockroachdb", apply: oneOf(func(s *Session, v string) { s.Eval.Postgres, s.Schema.Postgres = v == "postgresql", v == "postgresql" }, "postgresql", "cockroachdb")},
	{name: "distsql", initial: "auto", apply: oneOf(func(s *Session, v string) { s.DistSQL = v }, "auto", "on", "off", "always")},
	unlisted("effective_cache_size", "4GB", size(8<<10, 8<<10, nil)),
	unlisted("effective_io_concurrency", "1", checkInteger(0, 1000)),
	unlisted("enable_bitmapscan", "on", boolean(nil)),
	unlisted("enable_experimental_alter_column_type_general", "on", boolean(nil)),
	unlisted("enable_hashagg", "on", boolean(nil)),
	unlisted("enable_hashjoin", "on", boolean(nil)),
	unlisted("enable_implicit_select_for_update", "on", boolean(nil)),
	{name: "enable_implicit_transaction_for_batch_statements", initial: "on", apply: boolean(func(s *Session, on bool) { s.BatchIsTransaction = on })},
	unlisted("enable_incremental_sort", "on", boolean(nil)),
	unlisted("enable_indexonlyscan", "on", boolean(nil)),
	unlisted("enable_indexscan", "on", boolean(nil)),
	ignored("enable_insert_fast_path", "on", boolean(nil)),
	unlisted("enable_material", "on", boolean(nil)),
	unlisted("enable_memoize", "on", boolean(nil)),
	unlisted("enable_mergejoin", "on", boolean(nil)),
	unlisted("enable_nestloop", "on", boolean(nil)),
	unlisted("enable_partition_pruning", "on", boolean(nil)),
	unlisted("enable_partitionwise_aggregate", "off", boolean(nil)),
	unlisted("enable_partitionwise_join", "off", boolean(nil)),
	unlisted("enable_seqscan", "on", boolean(nil)),
	unlisted("enable_sort", "on", boolean(nil)),
	ignored("enable_zigzag_join", "on", boolean(nil)),
	unlisted("escape_string_warning", "on", boolean(nil)),
	ignored("experimental_enable_hash_sharded_indexes", "off", boolean(nil)),
	ignored("experimental_enable_primary_key_changes", "on", boolean(nil)),
	ignored("experimental_enable_temp_tables", "on", boolean(nil)),
	unlisted("experimental_force_split_at", "off", boolean(nil)),
	ignored("experimental_optimizer_foreign_keys", "on", boolean(nil)),
	{name: "experimental_serial_normalization", initial: "sql_sequence", apply: oneOf(func(s *Session, v string) { s.Schema.Serial = v }, "sql_sequence", "rowid", "virtual_sequence")},
	{name: "extra_float_digits", initial: "0", apply: applyFloatDigits},
	unlisted("force_parallel_mode", "off", oneOf(nil, "off", "on", "regress")),
	{name: "force_savepoint_restart", initial: "off", apply: boolean(func(s *Session, on bool) { s.ForceRestart = on })},
	unlisted("from_collapse_limit", "8", checkInteger(1, 1<<31-1)),
	unlisted("geqo", "on", boolean(nil)),
	unlisted("geqo_threshold", "12", checkInteger(2, 1<<31-1)),
	timeout("idle_in_session_timeout", func(s *Session) *time.Duration { return &s.IdleTimeout }),
	timeout("idle_in_transaction_session_timeout", func(s *Session) *time.Duration { return &s.IdleInTxnTimeout }),
	{name: "in_hot_standby", initial: "off", readOnly: true, unlisted: true},
	constant("integer_datetimes", "on"),
	{name: "integer_division", initial: "off", apply: boolean(func(s *Session, on bool) { s.Eval.IntegerDivision = on })},
	{name: "intervalstyle", initial: "postgres", apply: oneOf(func(s *Session, v string) { s.Eval.IntervalStyle = v }, "postgres", "postgres_verbose", "sql_standard", "iso_8601")},
	{name: "is_superuser", readOnly: true, show: showSuperuser},
	unlisted("jit", "off", boolean(nil)),
	unlisted("jit_above_cost", "100000", checkNumber),
	unlisted("join_collapse_limit", "8", checkInteger(1, 1<<31-1)),
	only("lc_messages", "C"),
	only("lc_monetary", "C"),
	only("lc_numeric", "C"),
	only("lc_time", "C"),
	constant("locality", ""),
	timeout("lock_timeout", func(s *Session) *time.Duration { return &s.LockTimeout }),
	unlisted("log_min_duration_statement", "-1", nil),
	unlisted("log_min_messages", "warning", nil),
	unlisted("log_statement", "none", oneOf(nil, "none", "ddl", "mod", "all")),
	unlisted("maintenance_work_mem", "64MB", size(1<<10, 1<<20, nil)),
	byDialect("max_identifier_length", "128", "63"),
	constant("max_index_keys", "32"),
	unlisted("max_parallel_maintenance_workers", "2", checkInteger(0, 1024)),
	unlisted("max_parallel_workers", "8", checkInteger(0, 1024)),
	unlisted("max_parallel_workers_per_gather", "2", checkInteger(0, 1024)),
	unlisted("max_stack_depth", "2MB", size(1<<10, 100<<10, nil)),
	unlisted("min_parallel_index_scan_size", "512kB", size(8<<10, 0, nil)),
	unlisted("min_parallel_table_scan_size", "8MB", size(8<<10, 0, nil)),
	constant("node_id", "1"),
	{name: "null_ordered_last", initial: "off", apply: boolean(func(s *Session, on bool) { s.Planner.NullsLast = on })},
	{name: "optimizer", initial: "on", apply: oneOf(nil, "on")},
	{name: "optimizer_alternative", initial: "0", apply: applyAlternative},
	{name: "optimizer_cost_seed", initial: "0", apply: applyCostSeed},
	ignored("optimizer_foreign_keys", "on", boolean(nil)),
	{name: "optimizer_rules", readOnly: true, show: func(*Session) string { return strings.Join(search.AllRules(), ",") }},
	{name: "optimizer_rules_off", apply: applyRulesOff},
	unlisted("parallel_leader_participation", "on", boolean(nil)),
	unlisted("parallel_setup_cost", "1000", checkNumber),
	unlisted("parallel_tuple_cost", "0.1", checkNumber),
	constant("password_encryption", "scram-sha-256"),
	{name: "pg_trgm.similarity_threshold", initial: "0.3", apply: checkFraction, unlisted: true},
	{name: "pg_trgm.strict_word_similarity_threshold", initial: "0.5", apply: checkFraction, unlisted: true},
	{name: "pg_trgm.word_similarity_threshold", initial: "0.6", apply: checkFraction, unlisted: true},
	{name: "plan_cache_mode", initial: "auto", unlisted: true, apply: oneOf(func(s *Session, mode string) {
		s.Planner.ForceGeneric, s.Planner.ForceCustom = mode == "force_generic_plan", mode == "force_custom_plan"
	}, "auto", "force_generic_plan", "force_custom_plan")},
	unlisted("random_page_cost", "4", checkNumber),
	ignored("reorder_joins_limit", "8", checkInteger(0, 63)),
	{name: "require_explicit_primary_keys", initial: "off", apply: boolean(func(s *Session, on bool) { s.Schema.NeedsKeys = on })},
	{name: "results_buffer_size", initial: "16384", apply: size(1, 0, func(s *Session, n int64) { s.ResultBuffer = n })},
	{name: roleVariable, initial: "none", apply: applyRole, unlisted: true},
	{name: "row_security", initial: "on", apply: boolean(func(s *Session, on bool) { s.Schema.RowSecurityOff = !on })},
	{name: "search_path", initial: `"$user", public`, apply: applySearchPath},
	unlisted("seq_page_cost", "1", checkNumber),
	constant("server_encoding", "UTF8"),
	byDialect("server_version", "13.0.0", builtins.PostgresVersion),
	byDialect("server_version_num", "130000", builtins.PostgresVersionNumber),
	{name: authorizationVariable, initial: "root", apply: applySessionUser},
	constant("session_id", ""),
	{name: ReplicationRoleVariable, initial: "origin", unlisted: true, apply: oneOf(func(s *Session, v string) { s.Eval.Replica = v == "replica" }, "origin", "replica", "local")},
	{name: "session_user", readOnly: true, show: (*Session).SessionUser},
	{name: "spill_bytes", initial: "0", unlisted: true, apply: size(1, 0, func(s *Session, n int64) { s.SpillBytes = n })},
	{name: "sql_safe_updates", initial: "off", apply: boolean(func(s *Session, on bool) { s.SafeUpdates = on })},
	{name: "ssl_renegotiation_limit", initial: "0", apply: oneOf(nil, "0")},
	{name: "standard_conforming_strings", initial: "on", apply: applyOnlyOn},
	timeout("statement_timeout", func(s *Session) *time.Duration { return &s.StatementTimeout }),
	ignored("synchronize_seqscans", "on", boolean(nil)),
	unlisted("synchronous_commit", "on", oneOf(nil, "on", "off", "local", "remote_write", "remote_apply")),
	unlisted("temp_buffers", "8MB", size(8<<10, 800<<10, nil)),
	{name: "timezone", initial: "UTC", apply: applyTimeZone},
	ignored("tracing", "off", nil),
	{name: "transaction_deferrable", unlisted: true, setMode: boolMode("transaction_deferrable", (*Session).setDeferrable), show: func(s *Session) string { return onOff(s.Modes().Deferrable) }},
	{name: "transaction_isolation", initial: "serializable", setMode: setIsolationMode, show: func(s *Session) string { return s.shownIsolation(s.Modes().isolation) }},
	{name: "transaction_priority", readOnly: true, show: func(s *Session) string { return s.Modes().Priority }},
	{name: "transaction_read_only", setMode: boolMode("transaction_read_only", (*Session).setReadOnly), show: func(s *Session) string { return onOff(s.Modes().ReadOnly) }},
	only("transaction_timeout", "0"), // dumps set it since version 17
	ignored("vectorize", "auto", oneOf(nil, "auto", "on", "off", "201auto", "experimental_on", "experimental_always")),
	ignored("vectorize_row_count_threshold", "1000", checkInteger(0, 1<<62)),
	{name: "work_mem", initial: "64MB", apply: size(1<<10, 64<<10, func(s *Session, n int64) { s.WorkMem = n })},
	ignored("xmloption", "content", oneOf(nil, "content", "document")),
}

// aliases maps other names of variables to those in the table.
var aliases = map[string]string{
	"distsql_workmem":             "work_mem",
	"idle_session_timeout":        "idle_in_session_timeout",
	"names":                       "client_encoding",
	"serial_normalization":        "experimental_serial_normalization",
	"session characteristics":     "default_transaction_isolation",
	"time zone":                   "timezone",
	"transaction isolation level": "transaction_isolation",
}

// lookup returns the built-in variable with the given name, or nil.
func lookup(name string) *variable {
	name = strings.ToLower(name)
	if canonical, ok := aliases[name]; ok {
		name = canonical
	}
	i, found := slices.BinarySearchFunc(variables, name, func(v variable, name string) int { return strings.Compare(v.name, name) })
	if !found {
		return nil
	}
	v := variables[i]
	return &v
}
