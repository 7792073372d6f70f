package integration

import (
	"testing"

	"simulacrum/cluster/sqltest"
)

// A row with a NULL field is a value, although IS NOT NULL is false for it. The tests for NULL that the
// builder and the optimizer add must not take it for NULL.
func TestRowWithNullFieldsIsNotNull(t *testing.T) {
	s := openSession(t, sqltest.New(t, 1), 0)
	s.run("SET dialect = postgresql; CREATE TYPE pair AS (a INT, b TEXT)")
	s.run("CREATE TABLE p (v pair NOT NULL, k INT PRIMARY KEY); INSERT INTO p VALUES ('(,)', 1), ('(,b)', 2)")

	s.expect("SELECT min(v) FROM p", "min\n  (,b)\n")
	s.expect("SELECT max(v) FROM p", "max\n  (,)\n")
	s.expect("SELECT p::text FROM (VALUES (1)) one (k) LEFT JOIN p USING (k)", "p\n  (\"(,)\",1)\n")
	s.expect("SELECT rank(NULL::pair) WITHIN GROUP (ORDER BY v) FROM p", "rank\n  3\n")
	s.expect("SELECT (k, v) = (SELECT k, v FROM p WHERE k = 2) AS same FROM p WHERE k = 2", "same\n  t\n")

	s.run("CREATE TABLE u (v pair NOT NULL, k INT PRIMARY KEY, n INT, twice INT AS (2 * n) VIRTUAL); INSERT INTO u VALUES ('(,b)', 1, 4)")
	s.expect("INSERT INTO u VALUES ('(1,c)', 1, 0) ON CONFLICT (k) DO UPDATE SET n = u.twice RETURNING n", "n\n  8\n")
}

func TestUniqueWithoutIndexComparesRowsWithNullFields(t *testing.T) {
	s := openSession(t, sqltest.New(t, 1), 0)
	s.run("SET dialect = postgresql; CREATE TYPE pair AS (a INT, b INT)")
	s.run("CREATE TABLE checked (k pair, UNIQUE WITHOUT INDEX (k)); INSERT INTO checked VALUES ('(1,)'), (NULL), (NULL)")
	s.expect("INSERT INTO checked VALUES ('(1,)')", "error 23505")
	s.expect("INSERT INTO checked VALUES ('(,)'), ('(,)'), (NULL) ON CONFLICT (k) DO NOTHING", "INSERT 0 2")

	s.run("CREATE TABLE validated (k pair); INSERT INTO validated VALUES ('(1,)'), ('(1,)')")
	s.expect("ALTER TABLE validated ADD UNIQUE WITHOUT INDEX (k)", "error 23505")
}

// NULL fields sort first, as they do for the window function.
func TestHypotheticalRankOfRowsWithNullFields(t *testing.T) {
	s := openSession(t, sqltest.New(t, 1), 0)
	s.expect("SELECT rank(ROW(1, 2)) WITHIN GROUP (ORDER BY ROW(a, b)) FROM (VALUES (1, NULL::INT), (NULL, NULL)) v (a, b)", "rank\n  3\n")
}
