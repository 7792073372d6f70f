package conn

import (
	"errors"
	"slices"
	"strconv"
	"strings"
	"time"

	"simulacrum/db/sql/search"
	"simulacrum/db/sql/sqlstate"
	"simulacrum/db/sql/types"
)

// variable is a session variable.
type variable struct {
	name   string // lower case
	value  string // of a new session
	fixed  bool   // it cannot be set
	tell   bool   // clients are told when it changes
	isBool bool
	// apply checks a new value, has the session follow it, and returns it as SHOW prints it; nil: any text.
	apply func(c *Conn, v string) (string, error)
}

// variables are all session variables, by name. Those without an apply that are at most as long as a name are accepted so that
// clients which set them can work.
func variables() []variable {
	return []variable{
		{name: "allow_prepare_as_opt_plan", value: "off", isBool: true},
		{name: "application_name", tell: true},
		{name: "bytea_output", value: "hex", apply: oneOf(func(c *Conn, v string) { c.settings.ByteaEscape = v == "escape" }, "hex", "escape", "base64")},
		{name: "client_encoding", value: "UTF8", tell: true, apply: setEncoding},
		{name: "client_min_messages", value: "notice"},
		{name: "cost_scans_with_default_col_size", value: "off", isBool: true},
		{name: "crdb_version", value: "CockroachDB compatible simulacrum", fixed: true},
		{name: "database", apply: func(c *Conn, v string) (string, error) { c.session.Database, c.settings.Database = v, v; return v, nil }},
		{name: "datestyle", value: "ISO, MDY", tell: true, apply: setDateStyle},
		{name: "default_int_size", value: "8", apply: oneOf(func(c *Conn, v string) { c.session.NarrowInt = v == "4" }, "8", "4")},
		{name: "default_tablespace", apply: oneOf(func(*Conn, string) {}, "", "pg_default")},
		{name: "default_transaction_isolation", value: "serializable", apply: setIsolation},
		{name: "default_transaction_priority", value: "normal"},
		{name: "default_transaction_read_only", value: "off", isBool: true, apply: func(c *Conn, v string) (string, error) { c.readOnly = v == "on"; return v, nil }},
		{name: "dialect", value: "cockroachdb", apply: setDialect},
		{name: "distsql", value: "auto", apply: oneOf(func(*Conn, string) {}, "auto", "on", "off", "always")},
		{name: "enable_implicit_transaction_for_batch_statements", value: "on", isBool: true, apply: func(c *Conn, v string) (string, error) { c.apart = v == "off"; return v, nil }},
		{name: "enable_insert_fast_path", value: "on", isBool: true},
		{name: "enable_zigzag_join", value: "on", isBool: true},
		{name: "experimental_enable_hash_sharded_indexes", value: "off", isBool: true},
		{name: "experimental_enable_primary_key_changes", value: "on", isBool: true},
		{name: "experimental_enable_temp_tables", value: "on", isBool: true},
		{name: "experimental_optimizer_foreign_keys", value: "on", isBool: true},
		{name: "experimental_serial_normalization", value: "sql_sequence", apply: oneOf(func(c *Conn, v string) { c.session.Serial = v }, "sql_sequence", "rowid", "virtual_sequence")},
		{name: "extra_float_digits", value: "0", apply: setFloatDigits},
		{name: "force_savepoint_restart", value: "off", isBool: true},
		{name: "idle_in_session_timeout", value: "0"},
		{name: "idle_in_transaction_session_timeout", value: "0"},
		{name: "integer_datetimes", value: "on", fixed: true},
		{name: "integer_division", value: "off", isBool: true, apply: func(c *Conn, v string) (string, error) { c.settings.IntegerDivision = v == "on"; return v, nil }},
		{name: "intervalstyle", value: "postgres", tell: true, apply: oneOf(func(c *Conn, v string) { c.settings.IntervalStyle = v }, "postgres", "postgres_verbose", "sql_standard", "iso_8601")},
		{name: "is_superuser", value: "on", fixed: true},
		{name: "locality", fixed: true},
		{name: "lock_timeout", value: "0", apply: setDuration(func(c *Conn, d time.Duration) { c.lockTimeout = d })},
		{name: "max_identifier_length", value: "128", fixed: true},
		{name: "max_index_keys", value: "32", fixed: true},
		{name: "node_id", value: "1", fixed: true},
		{name: "null_ordered_last", value: "off", isBool: true, apply: func(c *Conn, v string) (string, error) { c.plans.NullsLast = v == "on"; return v, nil }},
		{name: "optimizer", value: "on", apply: oneOf(func(*Conn, string) {}, "on")},
		{name: "optimizer_cost_seed", value: "0", apply: setSeed},
		{name: "optimizer_foreign_keys", value: "on", isBool: true},
		{name: "optimizer_rules", value: strings.Join(search.AllRules(), ","), fixed: true}, // for optimizer_rules_off
		{name: "optimizer_rules_off", apply: setRulesOff},
		{name: "reorder_joins_limit", value: "8"},
		{name: "require_explicit_primary_keys", value: "off", isBool: true, apply: func(c *Conn, v string) (string, error) { c.session.NeedsKeys = v == "on"; return v, nil }},
		{name: "results_buffer_size", value: "16384", apply: setBuffer},
		{name: "row_security", value: "off", isBool: true},
		{name: "search_path", value: `"$user", public`, apply: setSearchPath},
		{name: "server_encoding", value: "UTF8", fixed: true},
		{name: "server_version", value: "13.0.0", fixed: true},
		{name: "server_version_num", value: "130000", fixed: true},
		{name: "session_authorization", value: "root", fixed: true},
		{name: "session_id", fixed: true},
		{name: "session_user", value: "root", fixed: true},
		{name: "sql_safe_updates", value: "off", isBool: true, apply: func(c *Conn, v string) (string, error) { c.safeUpdates = v == "on"; return v, nil }},
		{name: "ssl_renegotiation_limit", value: "0", apply: oneOf(func(*Conn, string) {}, "0")},
		{name: "standard_conforming_strings", value: "on", tell: true, apply: oneOf(func(*Conn, string) {}, "on")},
		{name: "statement_timeout", value: "0", apply: setDuration(func(c *Conn, d time.Duration) { c.timeout = d })},
		{name: "synchronize_seqscans", value: "on", isBool: true},
		{name: "timezone", value: "UTC", tell: true, apply: setTimeZone},
		{name: "tracing", value: "off"},
		{name: "transaction_isolation", value: "serializable", apply: setIsolation},
		{name: "transaction_priority", value: "normal", fixed: true},
		{name: "transaction_read_only", value: "off", isBool: true, apply: setTxnReadOnly},
		{name: "vectorize", value: "auto", apply: oneOf(func(*Conn, string) {}, "auto", "on", "off", "201auto", "experimental_on", "experimental_always")},
		{name: "vectorize_row_count_threshold", value: "1000"},
		{name: "work_mem", value: "64MB", apply: setMemory},
		{name: "xmloption", value: "content"},
	}
}

// aliases are other names of variables.
var aliases = map[string]string{"time zone": "timezone", "transaction isolation level": "transaction_isolation", "names": "client_encoding", "distsql_workmem": "work_mem", "serial_normalization": "experimental_serial_normalization", "session characteristics": "default_transaction_isolation"}

// foreign are settings of PostgreSQL's planner and the like that clients set for their own good, with their defaults. They have no effect here, and
// are not listed.
var foreign = map[string]string{
	"check_function_bodies": "on", "cpu_tuple_cost": "0.01", "default_table_access_method": "heap", "enable_bitmapscan": "on", "enable_hashjoin": "on",
	"enable_indexonlyscan": "on", "enable_indexscan": "on", "enable_mergejoin": "on", "enable_nestloop": "on", "enable_seqscan": "on", "enable_sort": "on",
	"force_parallel_mode": "off", "jit": "off", "max_parallel_workers_per_gather": "2", "min_parallel_index_scan_size": "512kB", "min_parallel_table_scan_size": "8MB",
	"enable_implicit_select_for_update": "on", "experimental_force_split_at": "off",
	"parallel_leader_participation": "on", "parallel_setup_cost": "1000", "parallel_tuple_cost": "0.1", "random_page_cost": "4", "seq_page_cost": "1",
}

func (c *Conn) variable(name string) *variable {
	name = strings.ToLower(name)
	if a := aliases[name]; a != "" {
		name = a
	}
	i, found := slices.BinarySearchFunc(c.s.variables, name, func(v variable, n string) int { return strings.Compare(v.name, n) })
	if !found {
		return nil
	}
	return &c.s.variables[i]
}

func unknownVariable(name string) error {
	return sqlstate.New(sqlstate.UndefinedObject, "unrecognized configuration parameter %q", name)
}

// set gives a variable a value; nil is the one it began with.
func (c *Conn) set(name string, value *string) error {
	v := c.variable(name)
	if v == nil {
		if text, ok := foreign[strings.ToLower(name)]; ok {
			if value != nil {
				text = *value
			}
			c.change(strings.ToLower(name), text)
			return nil
		}
		if strings.Contains(name, ".") && value != nil { // of an application: any name with a dot is free
			c.change(name, *value)
			return nil
		}
		return unknownVariable(name)
	}
	text, ok := "", false
	if value != nil {
		text = *value
	} else if text, ok = c.defaults[v.name]; !ok {
		text = v.value
	}
	if v.fixed {
		if value == nil || text == c.values[v.name] && strings.HasPrefix(v.name, "session") { // drivers say who they are
			return nil
		}
		return sqlstate.New("55P02", "parameter %q cannot be changed", v.name)
	}
	if v.isBool {
		d, err := types.ParseText(text, types.BoolType, nil)
		if err != nil {
			return sqlstate.New(sqlstate.InvalidParameterValue, "parameter %q requires a Boolean value", v.name)
		}
		if text = "off"; d == types.Bool(true) {
			text = "on"
		}
	}
	if v.apply != nil {
		given := text
		var err error
		if text, err = v.apply(c, text); err != nil {
			var not errNotAllowed
			if errors.As(err, &not) {
				return invalid(v.name, given).WithHint("One of %s is allowed.", strings.Join(not.allowed, ", "))
			}
			return err
		}
	}
	c.change(v.name, text)
	if v.tell && c.out != nil {
		return c.out.add(event{param: tellName(v.name), value: text})
	}
	return nil
}

// tellName is a variable's name as PostgreSQL's clients know it.
func tellName(name string) string {
	switch name {
	case "timezone":
		return "TimeZone"
	case "datestyle":
		return "DateStyle"
	case "intervalstyle":
		return "IntervalStyle"
	}
	return name
}

// change notes a value, and the one before for a transaction that is rolled back.
func (c *Conn) change(name, value string) {
	c.generation++
	if c.txn != nil && c.txn.explicit {
		c.txn.undo = append(c.txn.undo, [2]string{name, c.values[name]})
	}
	c.values[name] = value
}

// errNotAllowed lists the values that a variable may have.
type errNotAllowed struct{ allowed []string }

func (errNotAllowed) Error() string { return "the value is not allowed" }

func invalid(name, value string) *sqlstate.Error {
	return sqlstate.New(sqlstate.InvalidParameterValue, "invalid value for parameter %q: %q", name, value)
}

func oneOf(do func(c *Conn, v string), allowed ...string) func(*Conn, string) (string, error) {
	return func(c *Conn, v string) (string, error) {
		if v = strings.ToLower(v); !slices.Contains(allowed, v) {
			return "", errNotAllowed{allowed}
		}
		do(c, v)
		return v, nil
	}
}

// setIsolation takes every level, and gives the highest.
func setIsolation(c *Conn, v string) (string, error) {
	_, err := oneOf(func(*Conn, string) {}, "serializable", "snapshot", "repeatable read", "read committed", "read uncommitted")(c, v)
	return "serializable", err
}

func setEncoding(_ *Conn, v string) (string, error) {
	if strings.EqualFold(v, "sql_ascii") {
		return "SQL_ASCII", nil // the client takes bytes as they come
	}
	if !slices.Contains([]string{"utf8", "utf-8", "unicode"}, strings.ToLower(v)) {
		return "", sqlstate.New(sqlstate.FeatureNotSupported, "unimplemented client encoding: %q", v)
	}
	return "UTF8", nil
}

func setDateStyle(c *Conn, v string) (string, error) {
	order := "MDY"
	for _, part := range strings.Split(strings.ToUpper(v), ",") {
		switch part = strings.TrimSpace(part); part {
		case "ISO", "":
		case "MDY", "DMY", "YMD":
			order = part
		default:
			return "", invalid("DateStyle", v)
		}
	}
	c.settings.DateStyle = "ISO, " + order
	return c.settings.DateStyle, nil
}

// setDialect follows PostgreSQL or CockroachDB where they differ.
func setDialect(c *Conn, v string) (string, error) {
	v = strings.ToLower(v)
	if v != "postgresql" && v != "cockroachdb" {
		return "", sqlstate.New(sqlstate.InvalidParameterValue, "invalid value %q: one of postgresql, cockroachdb is allowed", v)
	}
	on := v == "postgresql"
	c.settings.Postgres, c.settings.IntegerDivision, c.plans.NullsLast = on, on, on
	c.settings.ExtraFloat = 0
	if on {
		c.settings.ExtraFloat = 1
	}
	return v, nil
}

func setFloatDigits(c *Conn, v string) (string, error) {
	n, err := strconv.Atoi(v)
	if err != nil || n < -15 || n > 3 {
		return "", sqlstate.New(sqlstate.InvalidParameterValue, "%s is outside the valid range for parameter \"extra_float_digits\" (-15 .. 3)", v)
	}
	c.settings.ExtraFloat = n
	return strconv.Itoa(n), nil
}

func setTimeZone(c *Conn, v string) (string, error) {
	if strings.EqualFold(v, "local") || strings.EqualFold(v, "default") {
		v = "UTC"
	}
	z := types.LoadZone(v)
	if hours, err := strconv.ParseFloat(v, 64); err == nil && hours >= -24 && hours <= 24 {
		z = types.FixedZone(int(hours * 3600))
	}
	if z == nil {
		return "", sqlstate.New(sqlstate.InvalidParameterValue, "invalid value for parameter \"TimeZone\": %q", v)
	}
	c.settings.Location = z
	return z.Name, nil
}

func setSearchPath(c *Conn, v string) (string, error) {
	var path []string
	for _, part := range strings.Split(v, ",") {
		if part = strings.Trim(strings.TrimSpace(part), `"'`); part != "" {
			path = append(path, part)
		}
	}
	c.session.SearchPath = path
	c.settings.SearchPath = slices.DeleteFunc(slices.Clone(path), func(s string) bool { return s == "$user" })
	return v, nil
}

func setSeed(c *Conn, v string) (string, error) {
	n, err := strconv.ParseUint(v, 10, 64)
	c.plans.Seed = n
	if err != nil {
		return "", invalid("optimizer_cost_seed", v)
	}
	return v, nil
}

func setRulesOff(c *Conn, v string) (string, error) {
	c.plans.Off = nil
	for _, r := range strings.Split(v, ",") {
		if r = strings.TrimSpace(r); r == "" {
			continue
		}
		if c.plans.Off == nil {
			c.plans.Off = map[string]bool{}
		}
		c.plans.Off[r] = true
	}
	return v, nil
}

func setBuffer(c *Conn, v string) (string, error) {
	n, err := strconv.ParseInt(v, 10, 64)
	if err != nil || n < 0 {
		return "", invalid("results_buffer_size", v)
	}
	c.buffer = n
	return v, nil
}

func setTxnReadOnly(c *Conn, v string) (string, error) {
	if c.txn != nil {
		c.txn.readOnly = v == "on"
	}
	return v, nil
}

// units of sizes and times, as PostgreSQL writes them.
var units = []struct {
	name string
	size int64
}{{"ms", int64(time.Millisecond)}, {"us", int64(time.Microsecond)}, {"min", int64(time.Minute)}, {"s", int64(time.Second)}, {"h", int64(time.Hour)}, {"d", 24 * int64(time.Hour)},
	{"KiB", 1 << 10}, {"MiB", 1 << 20}, {"GiB", 1 << 30}, {"kB", 1 << 10}, {"KB", 1 << 10}, {"MB", 1 << 20}, {"GB", 1 << 30}, {"B", 1}}

func quantity(v string, unit int64) (int64, bool) {
	v = strings.TrimSpace(v)
	for _, u := range units {
		if n, ok := strings.CutSuffix(v, u.name); ok {
			v, unit = strings.TrimSpace(n), u.size
			break
		}
	}
	n, err := strconv.ParseInt(v, 10, 64)
	return n * unit, err == nil && n >= 0 && n <= 1<<62/unit
}

func setDuration(do func(c *Conn, d time.Duration)) func(*Conn, string) (string, error) {
	return func(c *Conn, v string) (string, error) {
		d, ok := quantity(v, int64(time.Millisecond))
		if x, err := types.ParseText(v, types.IntervalType, nil); !ok && err == nil && strings.ContainsAny(v, ": ") { // 1 minute, 00:01:00
			iv := x.(types.Interval)
			d, ok = (iv.Micros+int64(iv.Days)*types.DayMicros)*1000, iv.Months == 0 && iv.Days >= 0 && iv.Days < 1<<15 && iv.Micros >= 0 && iv.Micros < 1<<50
		}
		if !ok {
			return "", sqlstate.New(sqlstate.InvalidParameterValue, "invalid value %q for a time", v).WithHint("Valid units are us, ms, s, min, h and d; without one it is milliseconds.")
		}
		do(c, time.Duration(d))
		return strconv.FormatInt(d/int64(time.Millisecond), 10), nil
	}
}

func setMemory(c *Conn, v string) (string, error) {
	n, ok := quantity(v, 1<<10)
	if !ok || n < 64<<10 {
		return "", sqlstate.New(sqlstate.InvalidParameterValue, "invalid value %q for parameter \"work_mem\"", v).WithHint("At least 64kB; valid units are B, kB, MB and GB, without one it is kB.")
	}
	c.memory = n
	return v, nil
}
