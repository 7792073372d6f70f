package frontend

import (
	"fmt"
	"maps"
	"slices"
	"strings"
)

// term is an expression whose value depends on the session in some way.
type term struct {
	sql string
	// immutable is set if an index must accept it.
	immutable bool
	// followsReader is set if a view or a check rightly evaluates it with the settings of its user.
	followsReader bool
}

// rowTerms read the columns of sharedColumns.
func rowTerms() (all []term) {
	for _, sql := range []string{"n / 2", "d / 3", "-n % 4 / 3", "d > 1", "f(n)", "lower(v)", "extract(day FROM plain) / 2", "substring(s FROM 's|sa')",
		"ts > '02/01/2024'", "plain::date > '01/02/2024'", "i > '-1 2:00:00'", "(ts AT TIME ZONE 'UTC')::date - '03/01/2024'::date"} {
		all = append(all, term{sql: sql, immutable: true})
	}
	for _, sql := range []string{"ts::date", "date_trunc('day', ts)", "ts > plain", "ts + INTERVAL '1 month'", "i", "plain", "m", "ARRAY[ts]"} {
		all = append(all, term{sql: sql, followsReader: true})
	}
	return append(all, term{"x", true, true}, term{"b", true, true}, term{sql: "s::mood < 'ok'"}, term{sql: "n + ('s'::regclass = 'a.s'::regclass)::int4"})
}

// constantTerms read no column.
func constantTerms() []string {
	return []string{"7 / 2", "1.0 / 3", "f(7)", "'02/01/2024'::date - '2024-01-01'::date", "'2024-01-01'::timestamptz < '2024-01-01 00:00+00'",
		"'sad'::mood < 'ok'", "nextval('s') > 0", "(SELECT max(y) FROM (SELECT y FROM (VALUES (1), (NULL)) AS v (y) ORDER BY y LIMIT 1) AS first)"}
}

const (
	sharedColumns = "id INT8 PRIMARY KEY, n INT4, x FLOAT8, d NUMERIC, b BYTEA, s TEXT, v VARCHAR, ts TIMESTAMPTZ, plain TIMESTAMP, i INTERVAL, m a.mood"
	sharedNames   = "id, n, x, d, b, s, v, ts, plain, i, m"
	sharedRows    = 6
	// Each name means another object in each of the two schemas.
	sharedObjects = `CREATE SCHEMA a; CREATE SCHEMA b;
		CREATE TYPE a.mood AS ENUM ('sad', 'ok', 'old'); CREATE TYPE b.mood AS ENUM ('ok', 'sad');
		CREATE SEQUENCE a.s; CREATE SEQUENCE b.s INCREMENT -1;
		CREATE FUNCTION a.f(INT8) RETURNS NUMERIC IMMUTABLE LANGUAGE sql AS 'SELECT ($1 / 2)::NUMERIC';
		CREATE FUNCTION b.f(INT8) RETURNS NUMERIC IMMUTABLE LANGUAGE sql AS 'SELECT ($1 + 1)::NUMERIC'`
)

// sharedTable is the table t, which sessions with different settings use. All its rows come from the
// table source, which has no stored expression.
type sharedTable struct {
	*trial
	// definer defines the table. Its result for the original text of an expression is the expected one.
	definer   *conn
	sessions  []*conn // with definer
	condition string  // the condition of the table's check, or ""
	indexes   []storedIndex
	columns   map[string]string // the expressions of generated columns and defaults
	views     []string          // the expressions of v0, v1, ...
}

type storedIndex struct{ name, key, where string }

// storedMeanings checks that each stored expression means in all sessions what it meant in the one that defined it.
func (t *trial) storedMeanings() {
	t.root.exec(sharedObjects)
	t.root.exec("CREATE TABLE source (" + sharedColumns + ")")
	var rows []string
	for id := range sharedRows {
		rows = append(rows, fmt.Sprintf("(%d, %d, 0.1::FLOAT8 * %[1]d + 0.2, '%[3]s', 'b%[1]d', '%[4]s', 'V%[1]d', '2024-%[5]s 23:00+00', '2024-%[6]s 12:00', '%[7]s', '%[8]s')",
			id, t.IntN(10), t.oneOf("1", "2.5", "NaN"), t.oneOf("sad", "ok"), t.oneOf("01-01", "01-31", "02-01"), t.oneOf("01-01", "01-15", "02-01"),
			t.oneOf("-23 hours", "-25 hours", "1 month"), t.oneOf("sad", "old")))
	}
	t.root.exec("INSERT INTO source VALUES " + strings.Join(rows, ", "))
	s := &sharedTable{trial: t, definer: t.drawSession(false), columns: map[string]string{}}
	s.sessions = []*conn{s.definer, t.drawSession(true), t.drawSession(true)}
	s.definer.exec("CREATE TABLE public.t (" + sharedColumns + ")")
	t.repeat(5, s.define)
	t.repeat(8, s.write)
	s.disturb()
	t.repeat(4, s.write)
	s.audit()
	for _, c := range s.sessions {
		c.close()
	}
}

// drawSession returns a session with its own value of each variable that can change a result. Stored
// expressions print floats and bytes in one way, so the session that defines them keeps those formats.
func (t *trial) drawSession(withFormats bool) *conn {
	c := t.connect("root", t.database)
	sql := fmt.Sprintf("SET dialect = %s; SET TIME ZONE '%s'; SET datestyle = 'ISO, %s'; SET intervalstyle = %s; SET search_path = %s, public",
		t.oneOf("postgresql", "cockroachdb"), t.oneOf("UTC", "Asia/Tokyo", "America/New_York"), t.oneOf("MDY", "DMY"),
		t.oneOf("postgres", "sql_standard", "iso_8601"), t.oneOf("a", "b"))
	if t.chance(25) {
		sql += fmt.Sprintf("; SET integer_division = %s; SET null_ordered_last = %s", t.oneOf("on", "off"), t.oneOf("on", "off"))
	}
	if withFormats {
		sql += fmt.Sprintf("; SET extra_float_digits = %s; SET bytea_output = %s", t.oneOf("-3", "0", "1"), t.oneOf("hex", "escape"))
	}
	c.exec(sql)
	return c
}

// define adds one stored expression.
func (s *sharedTable) define() {
	x := pick(s.Rand, rowTerms())
	value := "(" + x.sql + ")::text"
	condition := "md5(" + value + ") < '8'"
	name := fmt.Sprint("e", len(s.indexes)+len(s.columns))
	// A mutable expression may be refused. If it is not, it is held to the same checks.
	accepts := func(sql string) bool {
		r := s.definer.query(sql)
		s.check(r.Code == "" || r.Code == "42P17" && !x.immutable, "the definition failed with %s: %s", r.Code, r.Message)
		return r.Code == ""
	}
	switch constant := pick(s.Rand, constantTerms()); s.IntN(8) {
	case 0, 1:
		if accepts("CREATE INDEX " + name + " ON t ((" + value + "))") {
			s.indexes = append(s.indexes, storedIndex{name, value, "true"})
		}
	case 2:
		if accepts("CREATE INDEX " + name + " ON t (n) WHERE " + condition) {
			s.indexes = append(s.indexes, storedIndex{name, "n", condition})
		}
	case 3:
		if accepts("ALTER TABLE t ADD " + name + " TEXT GENERATED ALWAYS AS (" + value + ") " + s.oneOf("STORED", "VIRTUAL")) {
			s.columns[name] = value
		}
	case 4:
		if s.condition == "" && !x.followsReader {
			s.definer.exec("ALTER TABLE t ADD CHECK (" + condition + ")")
			s.condition = condition
		}
	case 5:
		if value = "(" + constant + ")::text"; !strings.Contains(constant, "SELECT") {
			s.definer.exec("ALTER TABLE t ADD " + name + " TEXT DEFAULT " + value + s.oneOf("", " ON UPDATE "+value))
			s.columns[name] = value
		}
	default:
		if x.followsReader || s.chance(40) {
			value = "(" + constant + ")::text"
		}
		if strings.Contains(value, "f(") && s.definer.exec("SELECT (7 / 2 = 3) = (current_setting('dialect') = 'postgresql')").Value() == "f" {
			return // a routine in a view divides as the view's dialect does by default
		}
		s.definer.exec(fmt.Sprintf("CREATE VIEW public.v%d AS SELECT id, %s AS e FROM source", len(s.views), value))
		s.views = append(s.views, value)
	}
}

// write makes some session insert, update or delete a row.
func (s *sharedTable) write() {
	c, id := pick(s.Rand, s.sessions), s.IntN(sharedRows)
	switch s.IntN(5) {
	case 0:
		c.exec(fmt.Sprint("DELETE FROM t WHERE id = ", id))
	case 1:
		c.exec(fmt.Sprint("UPDATE t SET n = n WHERE id = ", id))
	default:
		code := ""
		if s.condition != "" && s.definer.exec(fmt.Sprintf("SELECT %s FROM source WHERE id = %d", s.condition, id)).Value() == "f" {
			code = "23514"
		}
		c.expect(code, fmt.Sprintf("INSERT INTO t (%s) SELECT * FROM source WHERE id = %d ON CONFLICT DO NOTHING", sharedNames, id))
	}
}

// disturb changes the schema in a way that must be refused, or must leave all stored results right.
func (s *sharedTable) disturb() {
	if s.chance(40) {
		s.root.query("ALTER TYPE a.mood RENAME VALUE 'old' TO 'new'") // a view can prevent it
	}
	if s.chance(30) { // the definer's own calls must still find the first functions
		s.root.exec(`CREATE SCHEMA c; CREATE FUNCTION c.lower(VARCHAR) RETURNS TEXT IMMUTABLE LANGUAGE sql AS $$SELECT 'x'$$`)
		s.sessions[1].exec("SET search_path = c, a, public")
	}
	if s.chance(40) {
		const change = " ALTER plain TYPE TIMESTAMPTZ"
		if s.views == nil && s.condition == "" && s.definer.query("ALTER TABLE t"+change).Code == "" {
			s.definer.exec("ALTER TABLE source" + change)
		}
	}
	if s.chance(60) {
		s.definer.exec("ALTER TABLE t ADD w TEXT ON UPDATE " + s.oneOf("'1'", "'one'"))
		s.definer.query("ALTER TABLE t ALTER w TYPE INT8 USING w::INT8")
	}
}

func (s *sharedTable) audit() {
	for _, x := range s.indexes {
		through := func(index string) string {
			return "SELECT id, " + x.key + " FROM t@" + index + " WHERE " + x.where + " ORDER BY id"
		}
		s.definer.rows(through(x.name), s.definer.exec(through("primary")).Lines()...)
		// Another session must use the index only where it means the same.
		c := pick(s.Rand, s.sessions[1:])
		for _, value := range slices.Compact(sorted(c.exec("SELECT " + x.key + " FROM t@primary").Column(0))) {
			where := " WHERE " + x.where + " AND (" + x.key + ")::text = " + quote(value) + " ORDER BY id"
			c.rows("SELECT id FROM t"+where, c.exec("SELECT id FROM t@primary"+where).Lines()...)
		}
	}
	for _, name := range slices.Sorted(maps.Keys(s.columns)) {
		pick(s.Rand, s.sessions).rows("SELECT id, "+name+" FROM t ORDER BY id", s.definer.exec("SELECT id, "+s.columns[name]+" FROM t@primary ORDER BY id").Lines()...)
	}
	for i, value := range s.views {
		pick(s.Rand, s.sessions).rows(fmt.Sprintf("SELECT * FROM v%d ORDER BY id", i), s.definer.exec("SELECT id, "+value+" FROM source ORDER BY id").Lines()...)
	}
}
