package differential_test

import (
	"slices"
	"testing"

	"simulacrum/checker"
	"simulacrum/internal/host/soak"
	"simulacrum/internal/sqlgen/wire"
	"simulacrum/scenarios/internal/corpus"
	"simulacrum/scenarios/internal/differential"
)

// recordScript returns an episode that fills the table t in two steps, and then runs the statements.
func recordScript(t *testing.T, statements ...string) *differential.Episode {
	e := &differential.Episode{Generator: &corpus.Generator{Postgres: true}, Database: "e1"}
	record(t, e, func(s corpus.Session) {
		for _, sql := range append([]string{"CREATE TABLE t (k int PRIMARY KEY, v text)", "INSERT INTO t VALUES (1, 'a'), (2, NULL)"}, statements...) {
			s.Exec(corpus.Parse(sql))
		}
	})
	return e
}

func wantMismatches(t *testing.T, ref *differential.Reference, e *differential.Episode, want int) {
	t.Helper()
	r, err := ref.Replay(e, nil)
	if err != nil || len(r.Mismatches) != want {
		t.Errorf("%s: got %+v and error %v, want %d mismatches", ref.Name, r, err, want)
	}
}

func TestWrongResponses(t *testing.T) { testWrongResponses(t, builtIn()) }

func TestWrongResponsesOnPostgres(t *testing.T) {
	ref := startPostgres(t)
	testWrongResponses(t, ref)
	wantMismatches(t, ref, recordScript(t, "DROP FUNCTION IF EXISTS f(absent.k%TYPE)", "DROP FUNCTION IF EXISTS f(t.absent%TYPE)"), 0)
	wantMismatches(t, ref, recordScript(t, "CREATE TABLE c AS SELECT 1 AS k", "ALTER TABLE c ADD FOREIGN KEY (k) REFERENCES t",
		"ALTER TABLE c ADD FOREIGN KEY (k) REFERENCES t ON UPDATE SET NULL", "UPDATE t SET k = 3 WHERE k = 1"), 0)
	wantMismatches(t, ref, recordScript(t, "CREATE TABLE c (v text GENERATED ALWAYS AS ('c') STORED) INHERITS (t)", "INSERT INTO c (k) VALUES (3)",
		"UPDATE t SET v = 'b' RETURNING v"), 0)
	wantMismatches(t, ref, recordScript(t, "CREATE SEQUENCE s START 5 RESTART 7", "SELECT * FROM s"), 0)
	wantMismatches(t, ref, recordScript(t, "CREATE ROLE keeper CREATEROLE", "CREATE ROLE heir BYPASSRLS", "SET ROLE keeper", "ALTER ROLE heir LOGIN"), 0)
	wantMismatches(t, ref, recordScript(t, "SELECT pg_typeof(k) FROM t HAVING true"), 0)
	wantMismatches(t, ref, recordScript(t, "CREATE TYPE pair AS (x int4, y int4)", "ALTER TABLE t ADD b pair",
		"DELETE FROM t WHERE EXISTS (SELECT FROM t AS b WHERE b.ctid < t.ctid)"), 0)
	wantMismatches(t, ref, recordScript(t, "SELECT DISTINCT 7 AS c, k AS a, k AS b FROM t WHERE k = 1 GROUP BY a, GROUPING SETS (c, b) ORDER BY 1"), 0)
	wantMismatches(t, ref, recordScript(t, "CREATE TABLE c (k int4 REFERENCES t ON DELETE CASCADE)", "INSERT INTO c VALUES (1)",
		"CREATE FUNCTION skip() RETURNS trigger LANGUAGE plpgsql AS 'BEGIN RETURN NULL; END'",
		"CREATE TRIGGER keep BEFORE DELETE ON c FOR EACH ROW EXECUTE FUNCTION skip()", "DELETE FROM t", "UPDATE c SET k = 1"), 0)
	wantMismatches(t, ref, recordScript(t, `CREATE COLLATION plain FROM "C"`, "CREATE DOMAIN d AS text COLLATE plain", "DROP COLLATION plain"), 0)
	wantMismatches(t, ref, recordScript(t, "CREATE UNIQUE INDEX ON t (v) WHERE k > 0", "INSERT INTO t VALUES (3, 'a') ON CONFLICT (v) WHERE k > NULL AND k < 9 DO NOTHING"), 0)
	wantMismatches(t, ref, recordScript(t, "CREATE VIEW w AS SELECT ROW(k, v) AS r FROM t"), 0)
	wantMismatches(t, ref, recordScript(t, splitThatDeletes, "TABLE t"), 0)
	wantMismatches(t, ref, recordScript(t, "SELECT format_type(2283, 2)"), 0)
	wantMismatches(t, ref, recordScript(t, "SET timezone = 'local'"), 0)
	wantMismatches(t, ref, recordScript(t, `CREATE DATABASE "$_e1"`, `CREATE TABLE "$_e1".u ()`), 0)
	wantMismatches(t, ref, recordScript(t, "SELECT substring(v, p, e) FROM (VALUES (NULL, '%', 'ab'), ('a', '%', '#')) AS args (v, p, e)"), 0)
	wantMismatches(t, ref, recordScript(t, "CREATE TABLE u (k int4, g int4 GENERATED ALWAYS AS (k) STORED)", "INSERT INTO u VALUES (1)",
		"CREATE FUNCTION pass() RETURNS trigger LANGUAGE plpgsql AS 'BEGIN RETURN NEW; END'",
		"CREATE TRIGGER a BEFORE UPDATE ON u FOR EACH ROW EXECUTE FUNCTION pass()",
		"CREATE TRIGGER z BEFORE UPDATE ON u FOR EACH ROW EXECUTE FUNCTION suppress_redundant_updates_trigger()", "UPDATE u SET k = k"), 0)
	wantMismatches(t, ref, recordScript(t, "CREATE TYPE size AS ENUM ('s')", "CREATE FUNCTION width(size) RETURNS int8 RETURN 1",
		"CREATE CAST (size AS int4) WITH FUNCTION width(size)"), 0)
	wantMismatches(t, ref, recordScript(t, "CREATE TABLE u (q tsquery)", "INSERT INTO u VALUES ('cat:*A'::tsquery)", "SELECT * FROM u WHERE q = '''cat'''"), 0)
	wantMismatches(t, ref, recordScript(t, "CREATE INDEX ON t ((10 / k)) WHERE k > 0", "INSERT INTO t VALUES (0, 'a')"), 0)
	wantMismatches(t, ref, recordScript(t, "SELECT '-1'::xid8 > '1'"), 0)
	wantMismatches(t, ref, recordScript(t, "SELECT '2020-01-01Z'::timestamptz AT TIME ZONE '+0530'", "SELECT '2020-01-01Z'::timestamptz AT TIME ZONE '0100'"), 0)
	wantMismatches(t, ref, recordScript(t, "CREATE TABLE u (k int4, a int4 GENERATED ALWAYS AS (b) STORED, b int4 GENERATED ALWAYS AS (k) STORED)"), 0)
	wantMismatches(t, ref, recordScript(t, "CREATE TABLE u AS SELECT pg_typeof(k) FROM t", "TABLE u"), 0)
	wantMismatches(t, ref, recordScript(t, "SELECT k + 1 FROM t GROUP BY k + 1 HAVING EXISTS (SELECT k)"), 0)
	wantMismatches(t, ref, recordScript(t, "CREATE VIEW w AS TABLE t", "SELECT v FROM w GROUP BY k"), 0)
	wantMismatches(t, ref, recordScript(t, "CREATE FUNCTION pass() RETURNS trigger LANGUAGE plpgsql AS 'BEGIN RETURN NEW; END'",
		"CREATE TRIGGER a BEFORE UPDATE ON t FOR EACH ROW WHEN (old.k > 'missing'::regtype) EXECUTE FUNCTION pass()"), 0)
	wantMismatches(t, ref, recordScript(t, "CREATE TABLE u AS SELECT ' +nan'::float8 AS x", "CREATE VIEW w AS SELECT 1 AS one FROM u WHERE x > 1", "SELECT * FROM w"), 0)
	// PostgreSQL checks an unchanged key of a row that the transaction has written before.
	wantMismatches(t, ref, recordScript(t, "CREATE TABLE c (id int4 PRIMARY KEY, k int4)", "INSERT INTO c VALUES (1, 7)", "ALTER TABLE c ADD FOREIGN KEY (k) REFERENCES t NOT VALID",
		"BEGIN", "UPDATE c SET id = 1", "INSERT INTO c VALUES (1) ON CONFLICT (id) DO UPDATE SET id = 1", "ROLLBACK"), 0)
	// Each side deletes one row, but not the same one.
	wantMismatches(t, ref, recordScript(t, "CREATE TABLE u (q tsquery)", "INSERT INTO u VALUES ('x'), ('a & b') RETURNING q", "DELETE FROM u WHERE q <= 'b'", "TABLE u"), 0)
	// Only PostgreSQL accepts the second statement, and no rollback takes its effect back.
	wantMismatches(t, ref, recordScript(t, "SELECT pg_advisory_lock(1)", "SELECT pg_advisory_unlock(VARIADIC 1)", "SELECT pg_advisory_unlock(1)"), 0)
	// PostgreSQL runs the view's subquery for a condition, although the table is empty.
	wantMismatches(t, ref, recordScript(t, "CREATE TABLE u ()", "CREATE VIEW w AS SELECT (SELECT k FROM t) FROM u", "SELECT * FROM w WHERE k IN (2, NULL)"), 0)
	// Both fail, but only the database has taken the lock by then.
	wantMismatches(t, ref, recordScript(t, "SELECT pg_advisory_lock(1), nextval('missing')", "SELECT pg_advisory_unlock(1)"), 0)
	// Only the database has digest without its extension, and so only it creates the object.
	wantMismatches(t, ref, recordScript(t, "SELECT lo_create(7), digest('a', 'md5')", "SELECT lo_get(7)"), 0)
}

func TestListedDomainDefaults(t *testing.T) {
	ref := startPostgres(t)
	wantMismatches(t, ref, recordScript(t, "CREATE DOMAIN d AS varchar(1) DEFAULT 'ab'", "CREATE TABLE u (v d)"), 0)

	e := recordScript(t, "CREATE DOMAIN d AS int4 DEFAULT 3", "CREATE TABLE u (v d)", "CREATE VIEW level_1 AS TABLE u",
		"CREATE TABLE twin_1 (LIKE level_1)", "INSERT INTO u VALUES (DEFAULT) RETURNING v", "INSERT INTO twin_1 VALUES (DEFAULT) RETURNING v")
	wantMismatches(t, ref, e, 0)
	// Only the copy may lack the default.
	e.Steps[len(e.Steps)-2].Got.Rows[0][0] = nil
	wantMismatches(t, ref, e, 1)

	wantMismatches(t, ref, recordScript(t, "CREATE DOMAIN d AS int4 DEFAULT 3", "CREATE TABLE u (v d)", "CREATE VIEW level_1 AS TABLE u",
		"DO $$ BEGIN ALTER TABLE level_1 RENAME TO old; CREATE TABLE level_1 (LIKE old); END $$", "INSERT INTO level_1 VALUES (DEFAULT) RETURNING v"), 0)
}

func TestListedNamesAndStoredRows(t *testing.T) {
	ref := startPostgres(t)
	for _, script := range [][]string{
		{`CREATE TABLE a (k int4, CONSTRAINT "primary" PRIMARY KEY (k))`, `CREATE TABLE b (k int4, CONSTRAINT "primary" PRIMARY KEY (k))`},
		{`CREATE DATABASE "?"`, `CREATE TABLE "?".u (k int4)`},
	} {
		wantMismatches(t, ref, recordScript(t, script...), 0)
	}

	e := recordScript(t, "CREATE TABLE u (a int4, b int4)", "INSERT INTO u VALUES (1, 2), (1, 3)", "ALTER TABLE u DROP COLUMN a",
		"CREATE TRIGGER same BEFORE UPDATE ON u FOR EACH ROW EXECUTE FUNCTION suppress_redundant_updates_trigger()", "UPDATE u SET b = 2 RETURNING b")
	wantMismatches(t, ref, e, 0)
	// The suppressed row is no reason for a wrong value in the other.
	update := slices.IndexFunc(e.Steps, func(s differential.Step) bool { return s.Got.Tag == "UPDATE 1" })
	e.Steps[update].Got.Rows[0][0] = []byte("3")
	wantMismatches(t, ref, e, 1)
}

func TestUnusedIndexExpressionNeedsNoPrivilege(t *testing.T) {
	e := recordScript(t, "CREATE ROLE reader", "GRANT SELECT ON t TO reader", "CREATE FUNCTION twice(int8) RETURNS int8 IMMUTABLE RETURN $1 * 2",
		"REVOKE ALL ON FUNCTION twice FROM public", "CREATE INDEX ON t (twice(k))",
		"ALTER TABLE t ENABLE ROW LEVEL SECURITY", "CREATE POLICY reads ON t USING (k <> 2)", "SET ROLE reader", "SELECT * FROM t", "SELECT twice(k) FROM t")
	wantMismatches(t, builtIn(), e, 0)
	// A call in the query does need it.
	*e.Steps[len(e.Steps)-1].Got = wire.Response{Tag: "SELECT 0"}
	wantMismatches(t, builtIn(), e, 1)
}

func TestFailedConcurrentIndexLeavesNothingInPostgres(t *testing.T) {
	const build = "CREATE UNIQUE INDEX CONCURRENTLY IF NOT EXISTS i ON t (v)"
	e := recordScript(t, "UPDATE t SET v = 'a'", build, build, "REINDEX TABLE t", "ALTER TABLE t ALTER v TYPE char(2)", "CREATE INDEX i ON t (k)")
	r, err := startPostgres(t).Replay(e, nil)
	if err != nil || r.Agreed != len(e.Steps) {
		t.Errorf("got %+v and error %v, want all %d steps to agree", r, err, len(e.Steps))
	}
}

func TestUnspecifiedResultsAreListed(t *testing.T) {
	e := recordScript(t, "SELECT '[1.50, 2.0]'::jsonb FROM t GROUP BY 1")
	e.Steps[len(e.Steps)-1].Got.Rows[0][0] = []byte("[1.5, 2]")
	wantMismatches(t, builtIn(), e, 0)

	e = recordScript(t, "SELECT k FROM t WHERE k::oid < 't'::regclass")
	e.Steps[len(e.Steps)-1].Got.Rows = nil
	wantMismatches(t, builtIn(), e, 0)

	wantMismatches(t, builtIn(), recordScript(t, "CREATE SEQUENCE q", "BEGIN READ ONLY", "SELECT nextval('q') > NULL", "ROLLBACK"), 0)

	// A random key decides whether the trigger runs, and fails.
	e = recordScript(t, "INSERT INTO t VALUES (3 + (random() * 9)::int4, 'c')", "UPDATE t SET v = 'd' WHERE k = 0")
	got := e.Steps[len(e.Steps)-1].Got
	got.Code, got.Message = "42804", `column "v" is not of tsvector type`
	wantMismatches(t, builtIn(), e, 0)
	got.Code, got.Message = "42883", "operator does not exist: text % integer"
	wantMismatches(t, builtIn(), e, 1)
	got.Where = `compilation of PL/pgSQL function "adjust" near line 1`
	wantMismatches(t, builtIn(), e, 1)
	got.Where = "PL/pgSQL function adjust() line 1 at assignment"
	wantMismatches(t, builtIn(), e, 0)
	got.Code, got.Message = "42501", "permission denied for table t"
	wantMismatches(t, builtIn(), e, 1)

	wantMismatches(t, builtIn(), recordScript(t, "CREATE TABLE c (d int8 CHECK (d::int4 > NULL))", "INSERT INTO c VALUES (2147483648)"), 0)
	e = recordScript(t, "CREATE TABLE c (d int8 CHECK (d::int4 > 0), e int8 CHECK (e > NULL))", "INSERT INTO c VALUES (2147483648)")
	*e.Steps[len(e.Steps)-1].Got = wire.Response{Tag: "INSERT 0 1"}
	wantMismatches(t, builtIn(), e, 1)

	e = recordScript(t, "CREATE FUNCTION shift() RETURNS trigger LANGUAGE plpgsql AS $$ BEGIN IF pg_trigger_depth() = 1 THEN UPDATE t SET k = k + 9 WHERE k = OLD.k; END IF; RETURN NEW; END $$",
		"CREATE TRIGGER a AFTER UPDATE ON t FOR EACH ROW EXECUTE FUNCTION shift()", "UPDATE t SET v = 'x'")
	e.Steps[len(e.Steps)-1].Got.Code = "23505"
	wantMismatches(t, builtIn(), e, 0)

	// Which of the two errors comes first depends on the size of batches.
	e = recordScript(t, "CREATE VIEW w AS SELECT k FROM t WHERE k > 0 WITH CHECK OPTION", "INSERT INTO w VALUES (1), (-1)")
	for _, code := range []string{"23505", "44000"} {
		e.Steps[len(e.Steps)-1].Got.Code = code
		wantMismatches(t, builtIn(), e, 0)
	}

	e = recordScript(t, "SET dialect = cockroachdb", "CREATE TABLE u AS SELECT 1 AS a, 917273328291086337 AS id", "SELECT @1, @2 FROM u")
	row := e.Steps[len(e.Steps)-1].Got.Rows[0]
	row[1] = []byte("1137558211579904002")
	wantMismatches(t, builtIn(), e, 0)
	row[0] = []byte("2")
	wantMismatches(t, builtIn(), e, 1)
}

func TestOnlyUnorderedWritesOfOneTableMayDiffer(t *testing.T) {
	const deletion = "WITH a AS (DELETE FROM t WHERE k = 1 RETURNING k)"
	for rest, mismatches := range map[string]int{
		", b AS (UPDATE t SET v = 'x' RETURNING k) SELECT count(*) FROM b":                                  0,
		", b AS (SELECT k FROM a) UPDATE t SET v = 'x' RETURNING k":                                         0,
		", b AS (UPDATE t SET v = 'x' WHERE k IN (SELECT k + 1 FROM a) RETURNING k) SELECT count(*) FROM b": 1,
		" UPDATE u SET k = 2 RETURNING k":                                                                   1,
		" SELECT k FROM a":                                                                                  1,
	} {
		t.Run(rest, func(t *testing.T) {
			e := recordScript(t, "CREATE TABLE u AS SELECT 1 AS k", deletion+rest)
			e.Steps[len(e.Steps)-1].Got.Rows[0][0] = []byte("7")
			wantMismatches(t, builtIn(), e, mismatches)
		})
	}
}

// In a hierarchy, a column's number can be that of tableoid, which differs between instances.
func TestNumberedTableOID(t *testing.T) {
	e := recordScript(t, "CREATE TABLE heir () INHERITS (t)", "SET dialect = cockroachdb", "SELECT @1, @3 FROM t")
	row := e.Steps[len(e.Steps)-1].Got.Rows[0]
	row[1] = []byte("964")
	wantMismatches(t, builtIn(), e, 0)
	row[0] = []byte("7")
	wantMismatches(t, builtIn(), e, 1)
}

// The rows of binary COPY can have any order, but their values count.
func TestBinaryCopyIsComparedByRows(t *testing.T) {
	e := recordScript(t, "COPY (TABLE t ORDER BY k DESC) TO STDOUT (FORMAT binary)")
	last := &e.Steps[len(e.Steps)-1]
	last.Statement = corpus.Parse("COPY t TO STDOUT (FORMAT binary)")
	wantMismatches(t, builtIn(), e, 0)

	last.Got.Copied[len(last.Got.Copied)-3] = 'b'
	wantMismatches(t, builtIn(), e, 1)
}

// TestMisorderedColumns checks that a NaN excuses only the conditions on its own column.
func TestMisorderedColumns(t *testing.T) {
	ref := startPostgres(t)
	setup := []string{"ALTER TABLE t ADD x float8", "UPDATE t SET x = 'NaN' WHERE k = 1", "TABLE t"}
	wantMismatches(t, ref, recordScript(t, append(setup, "UPDATE t SET k = 2 WHERE x < 0")...), 0)

	wantMismatches(t, ref, recordScript(t, append(setup, "ALTER TABLE t ADD CHECK (x < 9) NOT VALID", "UPDATE t SET v = 'b'")...), 0)

	// A quoted element before the NULL does not end the array.
	wantMismatches(t, ref, recordScript(t, "SELECT ARRAY[']', NULL] < ARRAY[']', 'a']"), 0)
	wantMismatches(t, ref, recordScript(t, `SELECT '{"}",NULL}' < ARRAY['}', 'a']`), 0)

	const view = "CREATE VIEW w AS SELECT * FROM t WHERE x > 1"
	wantMismatches(t, ref, recordScript(t, append(setup, view, "UPDATE w SET v = 'b'")...), 0)
	besideView := recordScript(t, append(setup, view, "UPDATE t SET v = 'b'")...)
	besideView.Steps[len(besideView.Steps)-1].Got.Tag = "UPDATE 1"
	wantMismatches(t, ref, besideView, 1)

	e := recordScript(t, append(setup, "DELETE FROM t WHERE x > 1 AND k = 9", "UPDATE t SET v = 'b' WHERE k < 2")...)
	e.Steps[len(e.Steps)-1].Got.Code = "23505"
	wantMismatches(t, ref, e, 1)
}

// The order of a tsvector differs even if no response has had one of its values.
func TestMisorderedColumnOfEmptyResult(t *testing.T) {
	ref := startPostgres(t)
	setup := []string{"CREATE TABLE d (k int PRIMARY KEY, w tsvector)", "TABLE d", "INSERT INTO d VALUES (1, 'cat'), (2, 'a b c')"}
	wantMismatches(t, ref, recordScript(t, append(setup, "UPDATE d SET k = 5 WHERE w > 'b'")...), 0)

	e := recordScript(t, append(setup, "UPDATE d SET k = 5 WHERE k = 2")...)
	e.Steps[len(e.Steps)-1].Got.Tag = "UPDATE 2"
	wantMismatches(t, ref, e, 1)
}

// Only PostgreSQL accepts the first call of lo_close, and no rollback opens the descriptor again.
func TestReplayEndsIfOnlyReferenceClosesLargeObject(t *testing.T) {
	e := recordScript(t, "SELECT lo_create(4711)", "BEGIN", "SELECT lo_open(4711, 262144)", "SELECT lo_close(VARIADIC 0)", "SELECT lo_close(0)", "COMMIT")
	wantMismatches(t, startPostgres(t), e, 0)
}

// testWrongResponses checks that no entry of differences.toml hides an ordinary bug.
func testWrongResponses(t *testing.T, ref *differential.Reference) {
	loseRow := func(r *wire.Response) { r.Rows = r.Rows[1:] }
	succeed := func(r *wire.Response) { r.Code = "" }
	for _, tc := range []struct {
		name    string
		script  []string
		corrupt func(last *wire.Response)
	}{
		{"lost row beside a volatile table", []string{"CREATE TABLE u (id serial)", "TABLE t"}, loseRow},
		{"lost row with a limit", []string{"TABLE t LIMIT 2"}, loseRow},
		{"lost row of a table named split", []string{"CREATE TABLE split AS TABLE t", "ALTER TABLE split ADD n int", "TABLE split"}, loseRow},
		{"lost row of a default partition", []string{"CREATE TABLE p (a int, b int) PARTITION BY RANGE (a, b)",
			"CREATE TABLE low PARTITION OF p FOR VALUES FROM (2, 2) TO (10, MAXVALUE)", "CREATE TABLE rest PARTITION OF p DEFAULT",
			"INSERT INTO p VALUES (20, 1)", "SELECT * FROM p WHERE a = 20 AND b > 0"}, loseRow},
		{"other text beside citext", []string{"CREATE EXTENSION citext", "SELECT min(v::citext) FROM t"}, func(r *wire.Response) { r.Rows[0][0] = []byte("b") }},
		{"other notice beside a generated column", []string{"ALTER TABLE t ADD g int GENERATED ALWAYS AS (k) STORED",
			"CREATE FUNCTION f() RETURNS trigger LANGUAGE plpgsql AS $$ BEGIN RAISE NOTICE '@%', NEW; RETURN NEW; END $$",
			"CREATE TRIGGER a BEFORE INSERT ON t FOR EACH ROW EXECUTE FUNCTION f()", "INSERT INTO t (k) VALUES (3)"}, func(r *wire.Response) { r.Notices[0] = "@(3,,3)" }},
		{"lost update to an equal value", []string{"CREATE TABLE u AS SELECT 1::numeric AS n", "UPDATE u SET n = '1.0'", "TABLE u ORDER BY n"}, func(r *wire.Response) { r.Rows[0][0] = []byte("1") }},
		{"text for NULL", []string{"TABLE t"}, func(r *wire.Response) { r.Rows[1][1] = []byte("NULL") }},
		{"order", []string{"TABLE t ORDER BY k"}, func(r *wire.Response) { slices.Reverse(r.Rows) }},
		{"count", []string{"DELETE FROM t"}, func(r *wire.Response) { r.Tag = "DELETE 1" }},
		{"missed constraint", []string{"BEGIN", "UPDATE t SET k = 1 WHERE k = 2"}, succeed},
		{"one row affected twice", []string{"INSERT INTO t VALUES (1, 'b') ON CONFLICT (k) DO UPDATE SET v = 'b'"}, func(r *wire.Response) {
			r.Code, r.Message = "21000", "ON CONFLICT DO UPDATE command cannot affect row a second time"
		}},
		{"missed overflow", []string{"UPDATE t SET k = k + 2147483647"}, succeed},
		{"missed error of a view", []string{"CREATE VIEW w AS SELECT (SELECT k FROM t)", "TABLE w"}, succeed},
		{"missed privilege", []string{"CREATE ROLE ann", "SET ROLE ann", "TABLE t"}, succeed},
		{"second index with one name", []string{"CREATE INDEX i ON t (v)", "CREATE INDEX CONCURRENTLY i ON t (k)"}, succeed},
		{"other number in a group", []string{"SELECT '1.50'::jsonb FROM t GROUP BY 1"}, func(r *wire.Response) { r.Rows[0][0] = []byte("1.51") }},
		{"other scale beside JSONB", []string{"SELECT '1'::jsonb, 1.50 FROM t GROUP BY 1"}, func(r *wire.Response) { r.Rows[0][1] = []byte("1.5") }},
		{"lost row with another OID", []string{"SELECT k FROM t WHERE k::oid <> 't'::regclass"}, loseRow},
		{"other sum beside a regclass", []string{"CREATE TABLE u AS SELECT k, pg_typeof(k) FROM t", "SELECT sum(k) FROM u"}, func(r *wire.Response) { r.Rows[0][0] = []byte("0") }},
		{"ungrouped column of a view", []string{"CREATE VIEW w AS TABLE t", "SELECT k FROM w GROUP BY v"}, succeed},
		{"ungrouped column in a subquery's condition", []string{"SELECT v FROM t GROUP BY v HAVING EXISTS (SELECT 1 WHERE k > 0)"}, succeed},
		{"lost row with an offset", []string{"SELECT '2020-01-01Z'::timestamptz AT TIME ZONE '0000' FROM t"}, loseRow},
		{"invented conflict", []string{"INSERT INTO t VALUES (3)"}, func(r *wire.Response) { r.Code = "23505" }},
		{"internal error", []string{"EXPLAIN TABLE t"}, func(r *wire.Response) { r.Code = "XX000" }},
	} {
		t.Run(tc.name, func(t *testing.T) {
			e := recordScript(t, tc.script...)
			wantMismatches(t, ref, e, 0)
			tc.corrupt(e.Steps[len(e.Steps)-1].Got)
			wantMismatches(t, ref, e, 1)
		})
	}
}

// TestLostResponse checks that a statement without a response has all of its effect or none.
func TestLostResponse(t *testing.T) {
	for deleted, mismatches := range map[string]int{"true": 0, "false": 0, "k = 1": 1} {
		e := recordScript(t, "DELETE FROM t WHERE "+deleted, "TABLE t")
		e.Steps[2].Statement = corpus.Parse("DELETE FROM t")
		e.LoseResponse(2)
		wantMismatches(t, builtIn(), e, mismatches)
	}
}

func TestCommitOrder(t *testing.T) {
	for readAt, mismatches := range map[int64]int{1: 1, 2: 0, 3: 0} {
		e := recordScript(t, "DELETE FROM t", "TABLE t")
		e.CommitAt(2, readAt)
		wantMismatches(t, builtIn(), e, mismatches)
	}
}

// TestVacuity checks that a pass needs enough statements, and a result that could have been wrong.
func TestVacuity(t *testing.T) {
	for _, tc := range []struct {
		sql   string
		times int
		want  checker.Valid
	}{{"TABLE t", 100, checker.OK}, {"TABLE t", 10, checker.Vacuous}, {"SELECT random() < 1", 100, checker.Vacuous}} {
		e := recordScript(t, slices.Repeat([]string{tc.sql}, tc.times)...)
		if v := differential.Judge([]*differential.Episode{e}, nil, builtIn()); v.Valid != tc.want {
			t.Errorf("%d times %s: got %v (%s), want %v", tc.times, tc.sql, v.Valid, v.Summary, tc.want)
		}
	}
}

// TestEpisodesRepeat checks that mutations leave the shared corpus unchanged.
func TestEpisodesRepeat(t *testing.T) {
	soak.Slow(t)
	var runs [2][]string
	for i := range runs {
		for seed := range soak.Size[uint64](2, 3) {
			e := differential.NewEpisode(loadCorpus(t), seed, "e1")
			record(t, e, e.Run)
			for _, step := range e.Steps {
				runs[i] = append(runs[i], step.SQL)
			}
		}
	}
	if len(runs[0]) == 0 || !slices.Equal(runs[0], runs[1]) {
		t.Errorf("the same seeds gave %q and %q", runs[0], runs[1])
	}
}

const splitThatDeletes = "ALTER TABLE t SPLIT AT WITH w AS (DELETE FROM t RETURNING k) VALUES (2)"

// The reference skips what only places data, but not the other commands of such a statement.
func TestPlacementBesideOtherCommands(t *testing.T) {
	wantMismatches(t, builtIn(), recordScript(t, "ALTER TABLE t UNSPLIT ALL, RENAME TO u", "TABLE u", "TABLE t"), 0)
	wantMismatches(t, builtIn(), recordScript(t, splitThatDeletes, "TABLE t"), 0)
}

// A statement can raise the SQLSTATE of an interruption itself. That is a result like any other.
func TestRaisedConditionIsCompared(t *testing.T) {
	e := recordScript(t, "DO 'BEGIN RAISE serialization_failure; END'")
	last := e.Steps[len(e.Steps)-1].Got
	if last.Code != "40001" {
		t.Fatalf("the last recorded response is %+v, want 40001", last)
	}
	wantMismatches(t, builtIn(), e, 0)
}
