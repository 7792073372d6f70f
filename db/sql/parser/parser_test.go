package parser_test

import (
	"fmt"
	"strings"
	"testing"

	"simulacrum/db/sql/parser"
	"simulacrum/db/sql/sqlstate"
	"simulacrum/db/sql/tree"
	"simulacrum/internal/host/soak"
)

// TestErrors checks wording, code and position against what PostgreSQL 15 answers.
func TestErrors(t *testing.T) {
	for _, c := range []struct {
		sql, want string
	}{
		{"SELEC 1", `42601 at 1: syntax error at or near "SELEC"`},
		{"SELECT 1 FROM", `42601 at 14: syntax error at end of input`},
		{"SELECT 'ä', FROM t", `42601 at 13: syntax error at or near "FROM"`},
		{"SELECT 1; SELECT (2", `42601 at 20: syntax error at end of input`},
		{"SELECT (1;", `42601 at 10: syntax error at or near ";"`},
		{"SELECT 'abc", `42601 at 8: unterminated quoted string at or near "'abc"`},
		{`SELECT "abc`, `42601 at 8: unterminated quoted identifier at or near ""abc"`},
		{`SELECT ""`, `42601 at 8: zero-length delimited identifier at or near """"`},
		{"SELECT /* 1", `42601 at 8: unterminated /* comment at or near "/* 1"`},
		{"SELECT 1a", `42601 at 8: trailing junk after numeric literal at or near "1a"`},
		{"SELECT a < b < c", `42601 at 14: syntax error at or near "<"`},
		{"SELECT a FROM t LIMIT 1, 2", `42601 at 17: LIMIT #,# syntax is not supported`},
		{"VALUES (1), (1, 2)", `42601 at 14: VALUES lists must all be the same length`},
		{"CREATE TABLE select (a INT)", `42601 at 14: syntax error at or near "select"`},
		{"CREATE FUNCTION f() RETURNS INT", `ok`},
		{"MERGE INTO t", `ok`},
		{"SELECT \xff", "22021 at 8: invalid byte sequence for encoding \"UTF8\": 0xff"},
	} {
		got := "ok"
		if _, err := parser.Parse(c.sql); err != nil {
			e := sqlstate.As(err)
			got = fmt.Sprintf("%s at %d: %s", e.Code, e.Position, e.Message)
		}
		if got != c.want {
			t.Errorf("%s\n got %s\nwant %s", c.sql, got, c.want)
		}
	}
}

// TestLimits checks that input beyond the limits is refused, and that input just below them is not.
func TestLimits(t *testing.T) {
	soak.Slow(t)
	repeat := func(before, middle, after string, n int) string {
		return "SELECT " + strings.Repeat(before, n) + middle + strings.Repeat(after, n)
	}
	for _, c := range []struct {
		what, sql string
		ok        bool
	}{
		{"parentheses", repeat("(", "1", ")", 400), true},
		{"parentheses", repeat("(", "1", ")", 200_000), false},
		{"subqueries", repeat("(SELECT ", "1", ")", 100_000), false},
		{"signs", repeat("- ", "1", "", 200_000), false},
		{"casts", repeat("", "1", "::INT", 200_000), false},
		{"NOT", repeat("NOT ", "a", "", 200_000), false},
		{"sum", repeat("1+", "1", "", 15_000), true},
		{"sum", repeat("1+", "1", "", 200_000), false},
		{"OR", repeat("a=1 OR ", "b", "", 15_000), true},
		{"list", "SELECT 1 IN (" + strings.Repeat("1,", 200_000) + "1)", true},
		{"UNION", strings.Repeat("SELECT 1 UNION ", 100_000) + "SELECT 1", false},
		{"joins", "SELECT * FROM a" + strings.Repeat(" NATURAL JOIN a", 100_000), false},
		{"nested joins", "SELECT * FROM " + strings.Repeat("a JOIN ", 100_000) + "a" + strings.Repeat(" ON b", 100_000), false},
		{"arrays", "SELECT ARRAY" + strings.Repeat("[", 100_000), false},
		{"EXPLAIN", strings.Repeat("EXPLAIN ", 100_000) + "SELECT 1", false},
		{"CTE", strings.Repeat("WITH a AS (", 100_000) + "SELECT 1", false},
		{"length", "SELECT '" + strings.Repeat("a", parser.MaxLength) + "'", false},
	} {
		_, err := parser.Parse(c.sql)
		refused := err != nil && (sqlstate.CodeOf(err) == sqlstate.StatementTooComplex || sqlstate.CodeOf(err) == sqlstate.ProgramLimitExceeded)
		if c.ok && err != nil || !c.ok && !refused {
			t.Errorf("%s: %v", c.what, err)
		}
	}
}

func TestParts(t *testing.T) {
	s, err := parser.Parse(" select $2 ;; select 'a;b' -- c\n ; ")
	if err != nil || len(s) != 2 || s[0].Text != "select $2" || s[0].Params != 2 || s[1].Params != 0 || !strings.HasPrefix(s[1].Text, "select 'a;b'") {
		t.Errorf("got %+v, %v", s, err)
	}
	if s, err := parser.Parse(" -- nothing\n"); err != nil || len(s) != 0 {
		t.Errorf("an empty text gives %v, %v", s, err)
	}
	x, err := parser.ParseExpr("a + 1")
	if err != nil || tree.String(x) != "a + 1" {
		t.Errorf("got %v, %v", x, err)
	}
	if _, err := parser.ParseExpr("a; b"); err == nil {
		t.Error("an expression ends at a semicolon")
	}
	for in, want := range map[string]string{
		"character varying(20)[]": "VARCHAR(20)[]", "timestamp(3) with time zone": "TIMESTAMPTZ(3)", "double precision": "FLOAT8", "float(10)": "FLOAT4",
		"int": "INT8", "pg_catalog.int4": "INT4", `"char"`: `"char"`, "decimal(10,2)": "DECIMAL(10, 2)", "interval day to second(3)": "INTERVAL DAY TO SECOND(3)",
		"char": "CHAR", "bit varying": "VARBIT", "public.mood": "public.mood", "text collate de": "STRING COLLATE de", "regclass": "regclass",
	} {
		typ, err := parser.ParseType(in)
		if err != nil || tree.String(typ) != want {
			t.Errorf("%s: got %v, %v, want %s", in, typ, err, want)
		}
	}
}

// FuzzParse looks for text that the parser does not survive, or that prints as something else.
func FuzzParse(f *testing.F) {
	for _, s := range strings.Split(printed, "\n") {
		f.Add(strings.Split(s, " => ")[0])
	}
	for _, s := range []string{
		"CREATE TABLE t (a INT PRIMARY KEY DEFAULT 1 + 2, b STRING NOT NULL REFERENCES u (c) ON DELETE CASCADE, INDEX i (b DESC) STORING (a), FAMILY f (a), CHECK (a > 0))",
		"INSERT INTO t (a) VALUES (1), (DEFAULT) ON CONFLICT (a) DO UPDATE SET a = excluded.a WHERE t.a > 1 RETURNING *",
		"SHOW HISTOGRAM 12",
		"ALTER TABLE t ADD COLUMN c INT[], DROP COLUMN d CASCADE, ALTER COLUMN e SET NOT NULL, SPLIT AT VALUES (1)",
		"WITH RECURSIVE a (b) AS (SELECT 1 UNION ALL SELECT b + 1 FROM a) SELECT * FROM a, [SHOW TABLES], t@{FORCE_INDEX=i} FOR UPDATE NOWAIT",
		"GRANT SELECT, INSERT ON TABLE a.* TO b WITH GRANT OPTION; SHOW CREATE TABLE a; SET TIME ZONE 'UTC'; EXPLAIN (OPT, VERBOSE) DELETE FROM t",
		"BEGIN ISOLATION LEVEL SERIALIZABLE, READ ONLY; PREPARE a (INT) AS SELECT $1; COPY t FROM STDIN; COMMENT ON TABLE t IS NULL",
	} {
		f.Add(s)
	}
	f.Fuzz(func(t *testing.T, sql string) { checkPrinted(t, sql) })
}

// BenchmarkParse measures a point query and a large INSERT.
func BenchmarkParse(b *testing.B) {
	rows := "INSERT INTO t VALUES (1, 'some text', 2.5, NULL)" + strings.Repeat(", (1, 'some text', 2.5, NULL)", 10_000)
	for _, c := range [][2]string{{"point", "SELECT c FROM sbtest1 WHERE id = $1"}, {"insert", rows}} {
		b.Run(c[0], func(b *testing.B) {
			b.ReportAllocs()
			b.SetBytes(int64(len(c[1])))
			for b.Loop() {
				if _, err := parser.Parse(c[1]); err != nil {
					b.Fatal(err)
				}
			}
		})
	}
}
