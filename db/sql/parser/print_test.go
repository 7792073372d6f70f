package parser_test

import (
	"reflect"
	"strings"
	"testing"

	"simulacrum/db/sql/parser"
	"simulacrum/db/sql/sqlstate"
	"simulacrum/db/sql/tree"
	"simulacrum/internal/host/soak"
)

// forget removes from a tree what printing may change: positions, and the text of a view as written.
func forget(v reflect.Value) {
	switch v.Kind() {
	case reflect.Pointer, reflect.Interface:
		if !v.IsNil() {
			forget(v.Elem())
		}
	case reflect.Slice:
		for i := range v.Len() {
			forget(v.Index(i))
		}
	case reflect.Struct:
		for i := range v.NumField() {
			f := v.Field(i)
			if f.Type() == reflect.TypeFor[tree.Pos]() {
				f.SetInt(0)
				continue
			}
			forget(f)
		}
		switch w := v.Addr().Interface().(type) {
		case *tree.TypeName:
			w.Sized = false // INT prints as INT8
		case *tree.CreateView:
			w.Text = ""
		case *tree.TableRef:
			if w.Alias.Name == w.Name.Table && w.Alias.Columns == nil {
				w.Alias.Name = ""
			}
		}
	}
}

// checkPrinted fails if statements do not print to SQL that parses back to the same trees.
func checkPrinted(t testing.TB, sql string) {
	first, err := parser.Parse(sql)
	if err != nil {
		return
	}
	for _, s := range first {
		if _, ok := s.Tree.(*tree.Unsupported); ok {
			continue
		}
		text := tree.String(s.Tree)
		again, err := parser.Parse(text)
		if err != nil {
			t.Errorf("%s\nprints as\n%s\nwhich does not parse: %v (at %d)", s.Text, text, err, sqlstate.As(err).Position)
			return
		}
		forget(reflect.ValueOf(s.Tree))
		forget(reflect.ValueOf(again[0].Tree))
		if len(again) != 1 || !reflect.DeepEqual(s.Tree, again[0].Tree) {
			t.Errorf("%s\nprints as\n%s\nwhich is another tree, and prints as\n%s", s.Text, text, tree.String(again[0].Tree))
			return
		}
	}
}

func TestPrintedCorpus(t *testing.T) {
	soak.Slow(t)
	for _, dir := range []string{"logictest", "sqllogictest"} {
		for i, r := range records(t, dir) {
			if dir == "sqllogictest" && i%50 != 0 { // all of them look alike
				continue
			}
			checkPrinted(t, variable.ReplaceAllString(r.sql, "1"))
		}
	}
}

// TestPrint shows how statements print: operands that are operators themselves have parentheses.
func TestPrint(t *testing.T) {
	for _, c := range strings.Split(strings.TrimSpace(printed), "\n") {
		in, want, found := strings.Cut(c, " => ")
		if !found {
			want = in
		}
		s, err := parser.Parse(in)
		if err != nil {
			t.Errorf("%s: %v", in, err)
			continue
		}
		if got := tree.String(s[0].Tree); got != want {
			t.Errorf("%s\n got %s\nwant %s", in, got, want)
		}
		checkPrinted(t, in)
	}
}

const printed = `
CREATE OR REPLACE FUNCTION s.f(a INT8, OUT b STRING, VARIADIC INT8[] DEFAULT NULL, c t.c%TYPE) RETURNS SETOF record LANGUAGE sql STABLE STRICT COST 5 SET a.b = '1' SET timezone FROM CURRENT AS 'SELECT 1'
create function f(double precision, x in out time with time zone = null) returns table (a int) return $1 => CREATE FUNCTION f(FLOAT8, INOUT x TIMETZ DEFAULT NULL) RETURNS TABLE (a INT8) RETURN $1
CREATE PROCEDURE p() BEGIN ATOMIC SELECT CASE WHEN a THEN 1 END; RETURN 2; END
ALTER ROUTINE f(INT8) SECURITY DEFINER RESET a
ALTER FUNCTION f SET SCHEMA s
DROP FUNCTION IF EXISTS f(), g CASCADE
DO 'BEGIN END' LANGUAGE plpgsql
CALL s.p(1, VARIADIC a)
GRANT EXECUTE ON FUNCTION f(INT8), g TO u
COMMENT ON PROCEDURE p() IS 'c'
select a+b*c, (a+b)*c, -a^2, -(1)::int, - -1 => SELECT a + (b * c), (a + b) * c, (-a) ^ 2, -1::INT8, - -1
SELECT NOT a = b AND c OR d, (NOT a) = b, a = (b = c), (a IS NULL) = b => SELECT ((NOT (a = b)) AND c) OR d, (NOT a) = b, a = (b = c), (a IS NULL) = b
SELECT a AT TIME ZONE 'utc' AT TIME ZONE b COLLATE de
select a between 1 and 2 and b, a not between (b and c) and d or e => SELECT (a BETWEEN 1 AND 2) AND b, (a NOT BETWEEN (b AND c) AND d) OR e
SELECT x IN (1, 2), x NOT IN (SELECT 1), x = ANY (ARRAY[1]), x < ALL (VALUES (1))
select "Select", "select", "a""b", a."group" => SELECT "Select", "select", "a""b", a."group"
SELECT 1 UNION SELECT 2 INTERSECT SELECT 3 EXCEPT ALL (SELECT 4 UNION SELECT 5)
(select 1 limit 1) order by 1 => (SELECT 1 LIMIT 1) ORDER BY 1
SELECT * FROM a INNER JOIN b ON a.x = b.x LEFT JOIN (c CROSS JOIN d) USING (x), e@i AS f(g, h)
select count(*) filter (where a) over (partition by b order by c rows 1 preceding) from t => SELECT count(*) FILTER (WHERE a) OVER (PARTITION BY b ORDER BY c ROWS BETWEEN 1 PRECEDING AND CURRENT ROW) FROM t
select extract(year from a), substring(a from 2 for 3), trim(leading 'x' from a), position('a' in b) => SELECT extract(year FROM a), substring(a, 2, 3), ltrim(a, 'x'), strpos(b, 'a')
select 'it''s', e'a\x62', b'\x01', x'ff', B'01', $1, $$a$$ => SELECT 'it''s', 'ab', b'\x01', x'ff', B'01', $1, 'a'
`
