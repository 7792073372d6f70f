package integration

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"simulacrum/cluster/sqltest"
)

// startPausedJob runs a schema change of table t and pauses its job after the first step. The
// returned function resumes the job and checks its final status and error.
func startPausedJob(t *testing.T, w *sqltest.World, sql string) (resume func(want string)) {
	t.Helper()
	job := fmt.Sprintf("FROM [SHOW JOBS] WHERE job_type = 'SCHEMA CHANGE' AND description = '%s'", sql)
	reader, operator := openSession(t, w, 0), openSession(t, w, 0)
	reader.holdLease()
	change := openSession(t, w, 0).start(sql)
	w.Sleep(time.Second)
	operator.expect("PAUSE JOBS (SELECT job_id "+job+")", "PAUSE JOBS 1\n")
	reader.run("COMMIT")
	change("error 55000: job ")
	return func(want string) {
		t.Helper()
		operator.expect("RESUME JOBS (SELECT job_id "+job+")", "RESUME JOBS 1\n")
		w.Sleep(3 * time.Second)
		operator.expect("SELECT status, error "+job, "status | error\n  "+want)
	}
}

// ALTER PRIMARY KEY builds a copy of each secondary index. If another job has begun to drop one of
// them meanwhile, publishing the copy would bring the index back.
func TestNewPrimaryKeyDoesNotRestoreDroppedIndex(t *testing.T) {
	w := sqltest.With(t, 3, leases)
	s := openSession(t, w, 0)
	s.run("CREATE TABLE t (k INT PRIMARY KEY, o INT NOT NULL, v INT, INDEX i (v)); INSERT INTO t VALUES (1, 2, 3)")
	alter := startPausedJob(t, w, "ALTER TABLE t ALTER PRIMARY KEY USING COLUMNS (o)")

	// PAUSE JOBS refuses a job that drops an index, so pause its node instead.
	s.holdLease()
	drop := openSession(t, w, 2).start("DROP INDEX t@i")
	w.Sleep(time.Second)
	w.Cluster.Pause("n3")
	s.run("COMMIT")
	alter(`failed | another statement has changed relation "t"`)
	s.expect("SELECT status FROM [SHOW JOBS] WHERE description LIKE 'DROP INDEX%'", "status\n  running\n")
	w.Cluster.Resume("n3")
	drop("DROP INDEX\n")
	s.expect("SELECT DISTINCT index_name FROM [SHOW INDEXES FROM t]", "index_name\n  primary\nSELECT 1\n")
}

func TestCopyOfIndexKeepsWhatWasDeclaredMeanwhile(t *testing.T) {
	for _, change := range []string{"ALTER TABLE t ALTER PRIMARY KEY USING COLUMNS (o)", "ALTER TABLE t ALTER COLUMN w TYPE INT4"} {
		w := sqltest.With(t, 1, leases)
		s := openSession(t, w, 0)
		s.run("CREATE TABLE t (k INT PRIMARY KEY, o INT NOT NULL, v INT, w INT8); CREATE UNIQUE INDEX i ON t (v) STORING (w)")
		s.run("INSERT INTO t VALUES (1, 2, 3, 4)")
		resume := startPausedJob(t, w, change)
		s.run("ALTER TABLE t ADD CONSTRAINT u UNIQUE USING INDEX i")
		s.run("COMMENT ON INDEX u IS 'kept'")
		resume("succeeded")
		s.expect("SELECT obj_description('u'::regclass) AS comment", "comment\n  kept\n")
		s.start("ALTER TABLE t ADD CONSTRAINT u UNIQUE USING INDEX u")("error 55000")
	}
}

func TestNewPrimaryKeyFailsIfItsColumnBecomesNullable(t *testing.T) {
	w := sqltest.With(t, 1, leases)
	s := openSession(t, w, 0)
	s.run("CREATE TABLE t (k INT PRIMARY KEY, o INT NOT NULL); INSERT INTO t VALUES (1, 2)")
	alter := startPausedJob(t, w, "ALTER TABLE t ALTER PRIMARY KEY USING COLUMNS (o)")
	s.run("ALTER TABLE t ALTER COLUMN o DROP NOT NULL")
	s.run("INSERT INTO t VALUES (2, NULL)")
	alter(`failed | another statement has changed relation "t"`)
}

// CREATE INDEX refuses to store a column of the primary key. While its job is unfinished, ALTER
// PRIMARY KEY must therefore not move a stored column into the key.
func TestPrimaryKeyRefusesColumnOfUnfinishedIndex(t *testing.T) {
	const alter = "ALTER TABLE t ALTER PRIMARY KEY USING COLUMNS (o)"
	w := sqltest.With(t, 1, leases)
	s := openSession(t, w, 0)
	s.run("CREATE TABLE t (k INT PRIMARY KEY, o INT NOT NULL, v INT); INSERT INTO t VALUES (1, 2, 3)")
	create := startPausedJob(t, w, "CREATE INDEX i ON t (v) STORING (o)")
	s.expect(alter, `error 55000: a schema change is under way for an index that stores column "o"`)
	create("succeeded")
	s.run(alter)
}

// The job also builds an index for the key, which the drop leaves in place.
func TestJobFailsIfItsForeignKeyIsDropped(t *testing.T) {
	w := sqltest.With(t, 1, leases)
	s := openSession(t, w, 0)
	s.run("CREATE TABLE p (k INT PRIMARY KEY, u INT UNIQUE); CREATE TABLE t (k INT PRIMARY KEY, v INT); INSERT INTO t VALUES (1, 2)")
	add := startPausedJob(t, w, "ALTER TABLE t ADD CONSTRAINT f FOREIGN KEY (v) REFERENCES p (u)")
	s.run("ALTER TABLE p DROP COLUMN u CASCADE")
	add("failed")
	s.expect("SELECT count(*) FROM pg_indexes WHERE tablename = 't'", "count\n  1\n")
}

func TestRowKeepsKeyFromBeforeUnvalidatedConstraint(t *testing.T) {
	s := openSession(t, sqltest.New(t, 1), 0)
	s.run("CREATE TABLE p (k INT PRIMARY KEY); CREATE TABLE t (k INT PRIMARY KEY, p INT, v INT); INSERT INTO t VALUES (1, 2, 3)")
	s.run("ALTER TABLE t ADD FOREIGN KEY (p) REFERENCES p NOT VALID")
	s.run("UPSERT INTO t VALUES (1, 2, 4); UPDATE t SET p = 2")
	for _, sql := range []string{"UPSERT INTO t VALUES (1, 3, 4)", "UPSERT INTO t VALUES (2, 2, 4)", "UPDATE t SET p = 3"} {
		s.expect(sql, "error 23503")
	}
}

func TestRowMovedBehindBackfillGetsDefault(t *testing.T) {
	w := sqltest.With(t, 1, map[string]int64{"sql.online": 1, "sql.backfill.rows": 2})
	s, blocker := openSession(t, w, 0), openSession(t, w, 0)
	s.run("CREATE TABLE t (k INT PRIMARY KEY, v INT); INSERT INTO t SELECT i, i FROM generate_series(1, 30) AS g (i)")
	add := startPausedJob(t, w, "ALTER TABLE t ADD COLUMN u UUID DEFAULT gen_random_uuid()")
	blocker.run("BEGIN PRIORITY HIGH; UPDATE t SET v = 0 WHERE k = 10")
	add("running")
	s.run("UPDATE t SET k = 0 WHERE k = 30")
	s.run("INSERT INTO t VALUES (29) ON CONFLICT (k) DO UPDATE SET k = -1")
	blocker.run("COMMIT")
	w.Sleep(5 * time.Second)
	s.expect("SELECT count(DISTINCT u) FROM t", "count\n  30\n")
}

// The entries of the new indexes lack the old primary key, so a change of that key leaves them as they are.
func TestRowMovedBehindRewriteGetsItsEntries(t *testing.T) {
	for _, index := range []string{"INDEX i (v)", "UNIQUE INDEX i (v)", "INVERTED INDEX i (a)"} {
		t.Run(index, func(t *testing.T) {
			w := sqltest.With(t, 1, map[string]int64{"sql.online": 1, "sql.backfill.rows": 2})
			s, blocker, next := openSession(t, w, 0), openSession(t, w, 0), openSession(t, w, 0)
			s.run("CREATE TABLE t (k INT PRIMARY KEY, n INT NOT NULL, v INT, a INT[], o INT, " + index + ")")
			s.run("INSERT INTO t SELECT i, i, i, ARRAY[i] FROM generate_series(1, 30) AS g (i)")
			alter := startPausedJob(t, w, "ALTER TABLE t ALTER PRIMARY KEY USING COLUMNS (n)")
			blocker.holdLease()
			alter("running")
			// Some row is always locked, so the backfill advances only a little between two moves. It takes
			// several of them to reach the second pass, which copies the index.
			const moves = 12
			for i := range moves {
				next.run(fmt.Sprint("BEGIN PRIORITY HIGH; UPDATE t SET o = 0 WHERE k = ", 15-i))
				blocker.run("COMMIT")
				blocker, next = next, blocker
				w.Sleep(3 * time.Second)
				s.run(fmt.Sprintf("UPDATE t SET k = k - 31 WHERE k = %d", 30-i))
			}
			blocker.run("COMMIT")
			w.Sleep(10 * time.Second)
			s.expect("SELECT status FROM [SHOW JOBS]", "status\n  succeeded\n")
			for v := 30; v > 30-moves; v-- {
				condition := fmt.Sprint("v = ", v)
				if strings.HasPrefix(index, "INVERTED") {
					condition = fmt.Sprintf("a @> ARRAY[%d]", v)
				}
				s.expect("SELECT k FROM t@i WHERE "+condition, fmt.Sprintf("k\n  %d\n", v-31))
			}
		})
	}
}

// The job may yet fail, and the child would then have lost its rows to a key that never existed.
func TestTruncateDoesNotCascadeAlongUnfinishedForeignKey(t *testing.T) {
	w := sqltest.With(t, 1, leases)
	s := openSession(t, w, 0)
	s.run("CREATE TABLE p (k INT PRIMARY KEY); CREATE TABLE t (k INT PRIMARY KEY); INSERT INTO t VALUES (1)")
	add := startPausedJob(t, w, "ALTER TABLE t ADD CONSTRAINT f FOREIGN KEY (k) REFERENCES p (k)")
	s.expect("TRUNCATE p CASCADE", `error 55000: a schema change is under way for a foreign key of table "t"`)
	add("failed")
	s.run("TRUNCATE p CASCADE")
	s.expect("SELECT k FROM t", "k\n  1\n")
}

// A definition that outlived the column would make every write to the table fail.
func TestNewExpressionsCannotNameColumnBeingDropped(t *testing.T) {
	w := sqltest.With(t, 3, leases)
	s := openSession(t, w, 0)
	s.run("CREATE TABLE t (k INT PRIMARY KEY, o INT, v INT); INSERT INTO t VALUES (1, 2, 3)")
	s.holdLease()
	drop := openSession(t, w, 2).start("ALTER TABLE t DROP COLUMN v")
	w.Sleep(time.Second)
	w.Cluster.Pause("n3")
	s.run("COMMIT")
	for _, sql := range []string{
		"ALTER TABLE t ADD CHECK (v > 0) NOT VALID",
		"ALTER TABLE t ADD UNIQUE WITHOUT INDEX (o) WHERE v > 0 NOT VALID",
		"ALTER TABLE t ADD COLUMN c INT AS (v + 1) STORED",
		"CREATE INDEX ON t (o) WHERE v > 0",
		"CREATE INDEX ON t ((v + 1))",
		"CREATE POLICY p ON t USING (v > 0)",
	} {
		s.expect(sql, `error 42703: column "v" does not exist`)
	}
	w.Cluster.Resume("n3")
	drop("ALTER TABLE\n")
	s.run("INSERT INTO t VALUES (2, 3)")
}

func TestUnfinishedForeignKeyKeepsItsTypes(t *testing.T) {
	const alter = "ALTER TABLE p ALTER COLUMN u TYPE DECIMAL"
	w := sqltest.With(t, 1, leases)
	s := openSession(t, w, 0)
	s.run("CREATE TABLE p (k INT PRIMARY KEY, u INT UNIQUE); CREATE TABLE t (k INT PRIMARY KEY); INSERT INTO p VALUES (1, 1); INSERT INTO t VALUES (1)")
	add := startPausedJob(t, w, "ALTER TABLE t ADD CONSTRAINT f FOREIGN KEY (k) REFERENCES p (u)")
	s.expect(alter, `error 55000: a schema change is under way for a foreign key of table "t"`)
	add("succeeded")
	s.run(alter)
}

func TestTypeChangeFailsIfItsColumnGainsDependent(t *testing.T) {
	const failed = `failed | another statement has changed relation "t"`
	for _, c := range []struct{ sql, want string }{
		{"CREATE POLICY p ON t USING (v > 0)", failed},
		{"CREATE POLICY p ON t USING (k > 0)", "succeeded"},
		{"CREATE TRIGGER g AFTER UPDATE OF v ON t FOR EACH ROW EXECUTE FUNCTION f()", failed},
	} {
		w := sqltest.With(t, 1, leases)
		s := openSession(t, w, 0)
		s.run("CREATE TABLE t (k INT PRIMARY KEY, v INT); INSERT INTO t VALUES (1, 2)")
		s.run("CREATE FUNCTION f() RETURNS trigger LANGUAGE plpgsql AS 'BEGIN RETURN NEW; END'")
		alter := startPausedJob(t, w, "ALTER TABLE t ALTER COLUMN v SET DATA TYPE DECIMAL")
		s.run(c.sql)
		alter(c.want)
		s.expect("SELECT v FROM t", "v\n  2\n")
	}
}
