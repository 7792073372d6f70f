package frontend

import (
	"fmt"
	"slices"
	"strconv"
	"strings"
	"unicode/utf8"

	"github.com/jackc/pgx/v5/pgproto3"

	"simulacrum/internal/sqlgen/sqlname"
	"simulacrum/internal/sqlgen/wire"
)

// syntax checks that valid statements parse, that printing them is stable, and that all spellings of
// a string mean the same.
func (t *trial) syntax() {
	t.repeat(12, func() {
		var batch []string
		for range 25 {
			batch = append(batch, t.grammar.Statement(t.Rand))
		}
		t.checkPrinting(batch)
	})
	g := t.generator(0)
	var batch []string
	for _, s := range g.CreateSchema() {
		batch = append(batch, s.SQL)
	}
	for range 10 {
		batch = append(batch, g.Query().SQL, g.DML().SQL, g.Expression().SQL)
	}
	t.checkPrinting(batch)
	t.repeat(15, func() {
		text := t.awkwardText()
		t.root.rows("SELECT "+t.oneOf("", "/* a /* nested */ comment */", "-- a comment\n")+t.spell(text), text)
	})
}

// printed returns statements as the server prints them. Those that it refuses by name are left out.
func (t *trial) printed(batch []string) (out []string) {
	var queries []string
	for i, sql := range batch {
		queries = append(queries, fmt.Sprintf("SELECT %d, * FROM [SHOW SYNTAX %s]", i, quote(sql)))
	}
	if queries == nil {
		return nil
	}
	var message string
	t.root.send("-- SHOW SYNTAX", wire.Encode(&pgproto3.Query{String: strings.Join(queries, " UNION ALL ")}))
	r := t.root.receive()
	t.check(r.Code == "", "SHOW SYNTAX of %q gave %s: %s", batch, r.Code, r.Message)
	for _, row := range r.Texts() {
		switch row[1] {
		case "sql":
			out = append(out, row[2])
		case "error":
			message = row[2]
		case "code":
			i, _ := strconv.Atoi(row[0])
			t.check(row[2] == "0A000", "%q gives %s: %s", batch[i], row[2], message)
		}
	}
	return out
}

// checkPrinting checks that the printed form of each statement parses and prints as itself.
func (t *trial) checkPrinting(batch []string) {
	first := t.printed(batch)
	second := t.printed(first)
	for i, sql := range first {
		t.check(i < len(second) && second[i] == sql, "%q does not print as itself", sql)
	}
}

// spell returns a string literal for text, in one of the lexer's forms.
func (t *trial) spell(text string) string {
	var b strings.Builder
	switch t.IntN(5) {
	case 0:
		return "$tag$" + text + "$tag$"
	case 1:
		at := len([]rune(text)) / 2
		return quote(string([]rune(text)[:at])) + "\n" + quote(string([]rune(text)[at:]))
	case 2:
		for _, r := range text {
			forms := []string{`\U%08X`}
			if r < utf8.RuneSelf {
				forms = append(forms, `\%03o`, `\x%02x`, `\u%04x`)
			}
			fmt.Fprintf(&b, pick(t.Rand, forms), r)
		}
		return "E'" + b.String() + "'"
	case 3:
		for _, r := range text {
			fmt.Fprintf(&b, "!+%06X", r)
		}
		return "U&'" + b.String() + "' UESCAPE '!'"
	}
	return "e" + quote(strings.NewReplacer(`\`, `\\`, "\n", `\n`, "\t", `\t`, "\b", `\b`).Replace(text))
}

// fixture is the schema that the grammar's names refer to.
const fixture = `CREATE ROLE IF NOT EXISTS r; CREATE SCHEMA sc; CREATE TYPE e AS ENUM ('a', 'b'); CREATE SEQUENCE s;
CREATE TABLE t (k INT PRIMARY KEY DEFAULT 99, a INT, b TEXT DEFAULT 'b', c DECIMAL(6,2), d INT[], j JSONB,
  CONSTRAINT ck CHECK (k > 0), CONSTRAINT uq UNIQUE (a), INDEX i (b DESC) STORING (c), UNIQUE INDEX lone (k, c));
CREATE TABLE u (k SERIAL PRIMARY KEY, f INT, CONSTRAINT fk FOREIGN KEY (f) REFERENCES t ON DELETE CASCADE);
CREATE TABLE sc.w (k INT, a e, b TEXT AS (k::TEXT) STORED); CREATE VIEW v AS SELECT k, a FROM t;
INSERT INTO t VALUES (1, 1, 'a', 1.5, '{1,2}', '{"a": 1}'), (2, NULL, NULL, NULL, NULL, NULL), (3, 2, 'ab', 2, '{}', '{}');
CREATE FUNCTION fn(INT) RETURNS INT IMMUTABLE RETURN $1; CREATE DOMAIN dm AS INT DEFAULT 1 CHECK (fn(VALUE) > 0);
CREATE TYPE cp AS (p dm, q e); CREATE TYPE spare AS (p INT); CREATE TABLE sc.m (k INT PRIMARY KEY, a dm, b cp);
INSERT INTO u VALUES (1, 1), (2, NULL); INSERT INTO sc.w VALUES (1, 'a'); INSERT INTO sc.m VALUES (1, 1, '(1,a)')`

// preamble starts the transaction of a generated statement.
const preamble = "DEALLOCATE ALL; BEGIN; PREPARE p (INT) AS SELECT b FROM t WHERE k = $1; DECLARE cur SCROLL CURSOR FOR SELECT generate_series(1, 4); MOVE 2 IN cur"

// statements runs generated and damaged statements in transactions that it rolls back.
func (t *trial) statements() {
	c := t.root
	if t.chance(30) {
		c.exec(fmt.Sprintf("ALTER DATABASE %s SET PRIMARY REGION %q", t.database, t.regions[0]))
	}
	c.exec(fixture)
	postgres := t.chance(35)
	if postgres {
		c.exec("SET dialect = postgresql")
	}
	before := t.snapshot()
	t.repeat(150, func() {
		sql := strings.NewReplacer("'this_db'", sqlname.Literal(t.database), "this_db", t.database, "some_region", pick(t.Rand, t.regions)).Replace(t.grammar.generate(t.Rand, "executable"))
		if t.chance(10) {
			t.runDamaged(sql)
			return
		}
		c.exec(preamble)
		simple := c.query(sql)
		t.check((c.Status == 'E') == (simple.Code != "") && c.Status != 'I', "the status is %c after %s %s", c.Status, simple.Code, simple.Message)
		if simple.Code == "" && (strings.HasPrefix(simple.Tag, "CREATE") || strings.HasPrefix(simple.Tag, "ALTER")) {
			t.checkRecreation(t.oneOf("n", "t"))
		}
		if c.exec("ROLLBACK"); t.chance(25) && !postgres && !strings.HasPrefix(sql, "COPY") { // INT prints as INT8, which differs in that dialect
			t.comparePrinted(sql, simple)
		}
	})
	t.repeat(12, t.checkExpressionText)
	t.equal("the database after all rollbacks", t.snapshot(), before)
}

// checkExpressionText stores a condition as a constraint. The text that the catalog has for it must
// have the same value for each row.
func (t *trial) checkExpressionText() {
	c, condition := t.root, t.grammar.generate(t.Rand, "bool")
	values := func(x string) *wire.Response { return c.query("SELECT " + x + " FROM t ORDER BY k") }
	c.exec("BEGIN")
	if want := values(condition); want.Code == "" && c.query("ALTER TABLE t ADD CONSTRAINT y CHECK ("+condition+") NOT VALID").Code == "" {
		got := values(c.exec("SELECT pg_get_expr(conbin, conrelid) FROM pg_constraint WHERE conname = 'y'").Value())
		t.check(got.Code == "" && slices.Equal(got.Lines(), want.Lines()), "got %q %s, want %q", got.Lines(), got.Message, want.Lines())
	}
	c.exec("ROLLBACK")
}

// snapshot returns the fixture's definitions, privileges and rows.
func (t *trial) snapshot() (lines []string) {
	for _, sql := range []string{"SHOW CREATE ALL TABLES", "SHOW GRANTS", "SHOW ENUMS", "SHOW SCHEMAS", "SHOW GRANTS ON ROLE FOR r", "TABLE t", "TABLE u", "TABLE sc.w"} {
		lines = append(lines, sorted(t.root.exec(sql).Lines())...)
	}
	return lines
}

// comparePrinted checks that a statement has the same outcome if it is printed and sent in the
// extended protocol with a row limit. Its description must fit its rows.
func (t *trial) comparePrinted(sql string, simple *wire.Response) {
	printed := t.printed([]string{sql})
	if len(printed) != 1 {
		return
	}
	t.root.exec(preamble)
	messages := []pgproto3.FrontendMessage{&pgproto3.Parse{Query: printed[0]}, &pgproto3.Describe{ObjectType: 'S'}, &pgproto3.Bind{}}
	if len(simple.Rows) > 1 && !strings.HasPrefix(sql, "SHOW") && !strings.HasPrefix(sql, "EXPLAIN") {
		messages = append(messages, &pgproto3.Execute{MaxRows: 1})
	}
	extended := t.root.sync(printed[0]+"; -- extended", append(messages, &pgproto3.Execute{})...)
	t.check(extended.Code == simple.Code, "got %s %s, but the simple query gave %s %s", extended.Code, extended.Message, simple.Code, simple.Message)
	if simple.Code == "" {
		t.equal("columns", extended.Columns, simple.Columns)
		t.check(slices.Equal(extended.OIDs, simple.OIDs), "the types are %d, but the simple query gave %d", extended.OIDs, simple.OIDs)
		// These results change by themselves: times, plans, sessions, leases and sequences.
		if !slices.ContainsFunc([]string{"SHOW", "EXPLAIN", "TABLE s"}, func(s string) bool { return strings.HasPrefix(sql, s) }) {
			t.equal("rows", sorted(extended.Lines()), sorted(simple.Lines()))
		}
	}
	t.root.exec("ROLLBACK")
}

// checkRecreation checks that the output of SHOW CREATE creates a table that is shown in the same
// way. It may leave the transaction aborted.
func (t *trial) checkRecreation(table string) {
	c := t.root
	shown := c.query("SET LOCAL dialect = cockroachdb; SHOW CREATE " + table) // in which each table has its own index names
	if shown.Code != "" || !strings.HasPrefix(shown.Value(), "CREATE TABLE") {
		return
	}
	describe := func() []string {
		return slices.Concat(tableElements(c.exec("SHOW CREATE "+table).Value()),
			c.exec("SELECT column_name, data_type, is_nullable, split_part(column_default, 'nextval', 1), generation_expression FROM [SHOW COLUMNS FROM "+table+"] WHERE NOT is_hidden").Lines(),
			c.exec("SELECT constraint_name, constraint_type, details FROM [SHOW CONSTRAINTS FROM "+table+"]").Lines())
	}
	want := describe()
	// The generated statement may have created an object that depends on the view.
	dropped := c.query("DROP VIEW IF EXISTS v")
	if dropped.Code == "2BP01" {
		return
	}
	t.check(dropped.Code == "", "got %s %s, want success", dropped.Code, dropped.Message)
	// Views that depend on the table prevent this.
	if c.query("ALTER TABLE "+table+" RENAME TO original").Code == "" {
		c.exec(shown.Value())
		got := describe()
		t.equal("the lines in which the recreated table differs", without(got, want), without(want, got))
	}
}

func without(list, others []string) []string {
	return slices.DeleteFunc(slices.Clone(list), func(s string) bool { return slices.Contains(others, s) })
}

// tableElements returns the lines of a CREATE TABLE without their commas.
func tableElements(create string) []string {
	return strings.Split(strings.ReplaceAll(create, ",\n", "\n"), "\n")
}

// runDamaged runs a statement with a random defect. An error must point into the text and abort the
// transaction, and the session must remain usable.
func (t *trial) runDamaged(sql string) {
	words := strings.Fields(strings.NewReplacer("(", " ( ", ")", " ) ", ",", " , ").Replace(sql))
	i, j := t.IntN(len(words)), t.IntN(len(words))
	switch t.IntN(5) {
	case 0:
		words = slices.Delete(words, i, i+1)
	case 1:
		words[i], words[j] = words[j], words[i]
	case 2:
		words = slices.Insert(words, i, words[j])
	case 3:
		words[i] = t.oneOf("'", `"`, `""`, "/*", "$$", "$", "$0", "$1", "1x", "x'f'", "x'zz'", "B'2'", `E'\u12'`, `U&'\12'`, "U&'a' UESCAPE 'b'", "\\", "\xff", "99999999999999999999",
			"NULL", "*", "DEFAULT", "()", strings.Repeat("(", 1100))
	default:
		words = append(words[:i:i], words[i][:t.IntN(len(words[i]))])
	}
	sql = strings.Join(words, " ")
	c := t.root
	c.exec(preamble)
	r := c.query(sql)
	t.check(r.Position <= utf8.RuneCountInString(t.names.Rename(sql))+1, "the position %d of %q is outside the text", r.Position, r.Message)
	t.check(r.Code == "" || c.Status == 'E', "the status is %c after %s", c.Status, r.Code)
	c.rows("ROLLBACK; SELECT count(*) FROM t", "3")
}
