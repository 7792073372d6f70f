package frontend

import (
	"fmt"
	"maps"
	"slices"
	"strings"
)

// variableValues lists, for some variables, inputs and what SHOW prints for them. An input without
// "=" is shown as it is, and "!" marks an invalid one.
var variableValues = [][]string{
	{"application_name", "a", "", "é b"},
	{"bytea_output", "ESCAPE=escape", "hex", "!octal"},
	{"client_encoding", "utf-8=UTF8", "Unicode=UTF8", "sql_ascii=SQL_ASCII", "!latin1"},
	{"client_min_messages", "ERROR=error", "debug=debug2", "warning", "!loud"},
	{"datestyle", "iso, dmy=ISO, DMY", "ISO, YMD", "!lunar"},
	{"default_int_size", "4", "8", "!2"},
	{"default_transaction_isolation", "read committed=serializable", "!chaos"},
	{"default_transaction_priority", "HIGH=high", "low", "!top"},
	{"distsql", "on", "off", "always", "!sometimes"},
	{"enable_zigzag_join", "false=off", "1=on", "!2"},
	{"extra_float_digits", "3", "-2", "!4", "!x"},
	{"idle_in_transaction_session_timeout", "1h=3600000", "0", "!-1"},
	{"integer_division", "yes=on", "off", "!maybe"},
	{"intervalstyle", "ISO_8601=iso_8601", "sql_standard", "!german"},
	{"lock_timeout", "2min=120000", "1m30s=90000", "1 hour=3600000", "90000", "!soon"},
	{"optimizer_cost_seed", "7", "!-7"},
	{"optimizer_rules_off", "", "!NoSuchRule"},
	{"reorder_joins_limit", " 4=4", "!64"},
	{"search_path", "public", "a, b"},
	{"standard_conforming_strings", "true=on", "!off"},
	{"statement_timeout", "1d=86400000", "0", "!1 month"},
	{"timezone", "Europe/Berlin", "utc=UTC", "!Mars/Base"},
	{"work_mem", "128MB", "1GB", "!1kB", "!much"},
}

// variableState is the model of the variables at some point of a transaction.
type variableState struct{ now, afterCommit map[string]string }

func (s variableState) clone() variableState {
	return variableState{maps.Clone(s.now), maps.Clone(s.afterCommit)}
}

// variableModel predicts the values of session variables.
type variableModel struct {
	variableState
	defaults map[string]string
	// saved holds the states at BEGIN and at each savepoint. It is empty outside a transaction.
	saved []variableState
}

// variables checks SET, RESET and their transactional behaviour against a model, and then that some
// variables have their effect.
func (t *trial) variables() {
	c, m := t.root, &variableModel{defaults: map[string]string{}}
	for _, row := range c.exec("SHOW ALL").Texts() {
		m.defaults[row[0]] = row[1]
	}
	m.variableState = variableState{m.defaults, m.defaults}.clone()
	var chosen [][]string
	for _, i := range t.Perm(len(variableValues))[:8] {
		chosen = append(chosen, variableValues[i])
	}
	t.repeat(60, func() {
		v := pick(t.Rand, chosen)
		if t.chance(55) {
			t.assign(m, v[0], pick(t.Rand, v[1:]))
		} else {
			t.endOrNest(m)
		}
		name := pick(t.Rand, chosen)[0]
		for _, name := range []string{v[0], name} {
			c.rows(fmt.Sprintf(t.oneOf("SHOW %s", "SELECT current_setting('%s')", "SELECT setting FROM pg_settings WHERE name = '%s'"), name), m.now[name])
			reported, ok := c.Parameters[name]
			t.check(!ok || reported == m.now[name], "%s was reported as %q, want %q", name, reported, m.now[name])
		}
	})
	c.exec("ROLLBACK")
	c.exec("DISCARD ALL")
	for _, row := range c.exec("SHOW ALL").Texts() {
		t.check(row[1] == m.defaults[row[0]] || strings.Contains(row[0], "requests"), "%s is %q after DISCARD ALL, want %q", row[0], row[1], m.defaults[row[0]])
	}
	t.variableEffects()
}

func (t *trial) assign(m *variableModel, name, value string) {
	input, shown, differs := strings.Cut(value, "=")
	input, invalid := strings.CutPrefix(input, "!")
	if !differs {
		shown = input
	}
	local := t.chance(30)
	sql := fmt.Sprintf("SET %s%s = %s", map[bool]string{true: "LOCAL "}[local], name, quote(input))
	switch n := t.IntN(10); {
	case n < 2:
		sql = fmt.Sprintf("SELECT set_config('%s', %s, %t)", name, quote(input), local)
	case n < 3:
		sql, shown, local, invalid = fmt.Sprintf(t.oneOf("RESET %s", "SET %s TO DEFAULT"), name), m.defaults[name], false, false
	}
	if invalid {
		r := t.root.query(sql)
		t.check(r.Code == "22023" || r.Code == "0A000", "an invalid value gave %q %s", r.Code, r.Message)
		if len(m.saved) > 0 {
			t.rollBack(m, len(m.saved)-1)
		}
		return
	}
	if t.root.exec(sql); !local || len(m.saved) > 0 {
		m.now[name] = shown
	}
	if !local {
		m.afterCommit[name] = shown
	}
}

// rollBack returns to savepoint i. Savepoint 0 is the start of the transaction.
func (t *trial) rollBack(m *variableModel, i int) {
	if m.variableState = m.saved[i].clone(); i == 0 {
		t.root.exec("ROLLBACK")
		m.saved = nil
		return
	}
	t.root.exec(fmt.Sprint("ROLLBACK TO s", i))
	m.saved = m.saved[:i+1]
}

// endOrNest runs a statement of transaction control.
func (t *trial) endOrNest(m *variableModel) {
	switch n := t.IntN(10); {
	case len(m.saved) == 0:
		t.root.exec("BEGIN")
		m.saved = append(m.saved, m.clone())
	case n < 4:
		t.root.exec(fmt.Sprint("SAVEPOINT s", len(m.saved)))
		m.saved = append(m.saved, m.clone())
	case n < 7:
		t.rollBack(m, t.IntN(len(m.saved)))
	case n < 8:
		t.root.exec("RESET ALL")
		m.variableState = variableState{m.defaults, m.defaults}.clone()
	case n < 9:
		t.root.exec("COMMIT AND CHAIN")
		m.now = maps.Clone(m.afterCommit)
		m.saved = []variableState{m.clone()}
	default:
		t.root.exec("COMMIT")
		m.now, m.saved = maps.Clone(m.afterCommit), nil
	}
}

// effects lists a setting, a statement, and its first value or error code with and without the setting.
var effects = [][4]string{
	{"SET sql_safe_updates = on", "DELETE FROM t", "55000", ""},
	{"SET sql_safe_updates = on", "UPDATE t SET a = 1", "55000", ""},
	{"SET sql_safe_updates = on", "ALTER TABLE t DROP COLUMN a", "55000", ""},
	{"SET sql_safe_updates = on", "DROP DATABASE this_db", "55000", ""},
	{"SET sql_safe_updates = on", "ALTER DATABASE this_db RENAME TO renamed", "55000", ""},
	{"SET sql_safe_updates = on", "SET database = ''", "55000", ""},
	{"SET SESSION CHARACTERISTICS AS TRANSACTION READ ONLY", "INSERT INTO t VALUES (1)", "25006", ""},
	{"SET SESSION CHARACTERISTICS AS TRANSACTION PRIORITY HIGH", "SHOW TRANSACTION PRIORITY", "high", "normal"},
	{"SET require_explicit_primary_keys = on", "CREATE TABLE n (a INT)", "42P16", ""},
	{"SET default_int_size = 4", "CREATE TABLE n (a INT); INSERT INTO n VALUES (1 << 40)", "22003", ""},
	{"SET serial_normalization = rowid", "CREATE TABLE n (a SERIAL); INSERT INTO n DEFAULT VALUES RETURNING a = 1", "f", "t"},
	{"SET dialect = postgresql", "SELECT 7 / 2", "3", "3.5"},
	{"SET null_ordered_last = on", "VALUES (1), (NULL) ORDER BY 1", "1", "NULL"},
	{"SET extra_float_digits = -13", "SELECT 1.125::FLOAT8", "1.1", "1.125"},
	{"SET search_path = pg_catalog", "SELECT count(*) FROM t", "42P01", "0"},
	{"SET x.y = 'z'", "SELECT coalesce(current_setting('x.y', true), '')", "z", ""},
}

func (t *trial) variableEffects() {
	c := t.root
	c.exec("CREATE TABLE t (k INT PRIMARY KEY, a INT)")
	t.repeat(6, func() {
		e := pick(t.Rand, effects)
		for i, setting := range []string{e[0], "RESET ALL"} {
			c.exec(setting)
			r := c.query("BEGIN; " + strings.ReplaceAll(e[1], "this_db", t.database))
			t.check(r.Code+r.Value() == e[2+i], "got %q %s, want %q", r.Code+r.Value(), r.Message, e[2+i])
			c.exec("ROLLBACK")
		}
	})
	c.exec("SET statement_timeout = '100ms'")
	c.cancelable = true
	c.expect("57014", "SELECT pg_sleep(1)")
	// The time-out also ends a long call, even within IFERROR.
	long := fmt.Sprintf(t.oneOf("%s", "IFERROR(%s, 0)"), "length(repeat('x', n))")
	c.expect("57014", "SET LOCAL statement_timeout = '5ms'; SELECT sum("+long+") FROM generate_series(60000000, 60000100) n")
	c.cancelable = false

	idle := t.connect("root", t.database)
	code, sql, _ := strings.Cut(t.oneOf("57P05 SET idle_session_timeout = 100", "25P03 BEGIN; SET idle_in_transaction_session_timeout = 100"), " ")
	idle.exec(sql)
	r := idle.receive()
	t.check(r.Fatal && r.Code == code, "the idle session got %q, want %s", r.Code, code)
}

// clusterValues lists an input and what SHOW prints for it, by the type or name of a setting. No value
// disturbs other trials.
var clusterValues = map[string][2]string{
	"b": {"off", "false"}, "i": {"4", "4"}, "d": {"90 minutes", "1h30m0s"}, "z": {"32MB", "32 MiB"}, "s": {"off", "off"},
	"sql.defaults.serial_normalization": {"rowid", "rowid"},
}

// clusterDefaults lists, for some cluster settings, the variable that new sessions then have.
var clusterDefaults = map[string][2]string{
	"sql.defaults.default_int_size": {"default_int_size", "4"}, "sql.defaults.distsql": {"distsql", "off"},
	"sql.defaults.idle_in_session_timeout": {"idle_in_session_timeout", "5400000"}, "sql.defaults.zigzag_join.enabled": {"enable_zigzag_join", "off"},
	"sql.distsql.temp_storage.workmem": {"work_mem", "32MiB"},
}

// clusterSettings checks that a cluster setting is validated, read back by another session, and reset.
func (t *trial) clusterSettings() {
	if t.settingsInDoubt {
		return
	}
	t.settingsInDoubt = true // the client may be killed at any point
	defer func() { t.settingsInDoubt = t.over() }()
	c, other := t.root, t.connect("root", t.database)
	all := c.exec("SHOW CLUSTER SETTINGS").Texts()
	t.repeat(5, func() {
		s := pick(t.Rand, all)
		for t.chance(80) && clusterDefaults[s[0]][0] == "" {
			s = pick(t.Rand, all)
		}
		t.clusterSetting(other, s)
	})
}

// clusterSetting checks the setting of one row of SHOW CLUSTER SETTINGS.
func (t *trial) clusterSetting(other *conn, s []string) {
	c, name, initial, kind := t.root, s[0], s[1], s[2]
	value, ok := clusterValues[name]
	if !ok {
		value = clusterValues[kind]
	}
	set := "SET CLUSTER SETTING " + name + " = "
	if kind != "s" || name == "version" {
		c.expect("22023", set+"'nonsense'")
	}
	if name == "version" { // a change would finalize an upgrade, and cannot be reset
		other.rows("SHOW CLUSTER SETTING "+name, initial)
		return
	}
	c.expect("25001", "BEGIN; "+set+quote(value[0]))
	c.exec("ROLLBACK")
	other.rows("SHOW CLUSTER SETTING "+name, initial)
	c.exec(set + quote(value[0]))
	other.rows("SHOW CLUSTER SETTING "+name, value[1])
	t.check(slices.Contains(c.exec("SELECT name FROM system.settings").Lines(), name), "system.settings lacks %s", name)
	if variable, ok := clusterDefaults[name]; ok {
		fresh := t.dial()
		fresh.login(version30, "user", "root")
		fresh.rows("SHOW "+variable[0], variable[1])
	}
	c.exec(t.oneOf("RESET CLUSTER SETTING "+name, set+"DEFAULT"))
	other.rows("SHOW CLUSTER SETTING "+name, initial)
}
