package integration

import (
	"testing"
	"time"

	"simulacrum/cluster/sqltest"
)

func TestCopyOfDroppedIndexRejectsNoRows(t *testing.T) {
	const (
		newKey = "ALTER PRIMARY KEY USING COLUMNS (o)"
		unique = "UNIQUE INDEX i ON t (v)"
	)
	for _, c := range []struct{ name, index, change, drop string }{
		{"primary key", unique, newKey, "DROP INDEX t@i"},
		{"locality", unique, "SET LOCALITY REGIONAL BY ROW", "DROP INDEX t@i"},
		{"type", unique, "ALTER COLUMN v TYPE STRING", "DROP INDEX t@i"},
		{"new index IDs", unique, newKey, "TRUNCATE t; DROP INDEX t@i"},
		{"expression", "INDEX i ON t ((1 / v))", newKey, "DROP INDEX t@i"},
		{"predicate", "INDEX i ON t (v) WHERE 1 / v > 0", newKey, "DROP INDEX t@i"},
	} {
		t.Run(c.name, func(t *testing.T) {
			w := sqltest.With(t, 1, leases)
			s := openSession(t, w, 0)
			if c.name == "locality" {
				s.run(`ALTER DATABASE defaultdb SET PRIMARY REGION "us-east"`)
			}
			s.run("CREATE TABLE t (k INT PRIMARY KEY, o INT NOT NULL, v INT); CREATE " + c.index)
			resume := startPausedJob(t, w, "ALTER TABLE t "+c.change)
			advancePausedJob(t, w) // the copies become write-only
			s.run(c.drop)
			s.run("INSERT INTO t VALUES (1, 1, 0), (2, 2, 0)")
			resume(`failed | another statement has changed relation "t"`)
		})
	}
}

// advancePausedJob lets the paused job of table t publish one more descriptor.
func advancePausedJob(t *testing.T, w *sqltest.World) {
	t.Helper()
	const job = " JOBS (SELECT job_id FROM [SHOW JOBS] WHERE job_type = 'SCHEMA CHANGE')"
	reader, operator := openSession(t, w, 0), openSession(t, w, 0)
	reader.holdLease()
	operator.expect("RESUME"+job, "RESUME JOBS 1\n")
	w.Sleep(2 * time.Second)
	operator.expect("PAUSE"+job, "PAUSE JOBS 1\n")
	reader.run("COMMIT")
}

func TestDropOfEqualIndexKeepsCopy(t *testing.T) {
	w := sqltest.With(t, 1, leases)
	s := openSession(t, w, 0)
	s.run("CREATE TABLE t (k INT PRIMARY KEY, o INT NOT NULL, v INT UNIQUE)")
	resume := startPausedJob(t, w, "ALTER TABLE t ALTER PRIMARY KEY USING COLUMNS (o)")
	s.run("CREATE UNIQUE INDEX later ON t (v)")
	s.run("DROP INDEX t@later")
	resume("succeeded")
}

// The statement evaluates the default, which uses a descriptor but reads no row of the table.
func TestDefaultOfNewColumnDoesNotBlockWriters(t *testing.T) {
	for _, column := range []string{"mood DEFAULT 'good'", "INT DEFAULT one()"} {
		t.Run(column, func(t *testing.T) {
			w := sqltest.ReadCommittedWith(t, 1, leases)
			s := openSession(t, w, 0)
			s.run(`CREATE TABLE t (k INT PRIMARY KEY); CREATE TYPE mood AS ENUM ('good');
				CREATE FUNCTION one() RETURNS INT IMMUTABLE LANGUAGE SQL AS 'SELECT 1'`)
			s.holdLease()
			s.run("INSERT INTO t VALUES (1)")
			add := openSession(t, w, 0).start("ALTER TABLE t ADD COLUMN c " + column)
			w.Sleep(time.Second)
			writer := openSession(t, w, 0)
			writer.run("SET lock_timeout = '100ms'")
			writer.run("INSERT INTO t VALUES (2)")
			writer.expect("SELECT status FROM [SHOW JOBS]", "status\n  running\n")
			s.run("COMMIT")
			add("ALTER TABLE\n")
			s.expect("SELECT count(c) FROM t", "count\n  2\n")
		})
	}
}

// The second change comes after the other node has acted on the announcement of the first, but within the
// rate limit. If its announcement were dropped, that node would keep its lease until the next, three seconds later.
func TestRateLimitDropsNoAnnouncement(t *testing.T) {
	w := sqltest.With(t, 2, map[string]int64{"sql.online": 1, "gossip.pace": int64(20 * time.Millisecond), "gossip.interval": int64(200 * time.Millisecond)})
	s, other := openSession(t, w, 0), openSession(t, w, 1)
	s.run("CREATE TABLE t (k INT PRIMARY KEY, v INT)")
	other.holdLease()
	other.run("COMMIT")
	s.run("CREATE TABLE u (k INT PRIMARY KEY)")
	w.Sleep(220 * time.Millisecond) // announcements travel with the idle exchanges of gossip
	start := w.Sim.Now()
	s.run("ALTER TABLE t RENAME COLUMN v TO w")
	if took := w.Sim.Now().Sub(start); took > time.Second {
		t.Errorf("the second change took %v, want at most 1s", took)
	}
}

// The copy of index i stays after DROP INDEX, since j enforces the same rule. It must go when j is
// dropped with a column that only j stores.
func TestCopyIsDroppedWithColumnOfEqualIndex(t *testing.T) {
	const second = "CREATE UNIQUE INDEX j ON t (v) STORING (s)"
	for _, c := range []struct{ name, before, change, during string }{
		{"at once", second, "ALTER PRIMARY KEY USING COLUMNS (o)", "SELECT 1"},
		{"instead of a job", "SELECT 1", "ALTER COLUMN v TYPE STRING", second},
	} {
		t.Run(c.name, func(t *testing.T) {
			w := sqltest.With(t, 1, leases)
			s := openSession(t, w, 0)
			s.run("CREATE TABLE t (k INT PRIMARY KEY, o INT NOT NULL, v INT, s INT); CREATE UNIQUE INDEX i ON t (v); " + c.before)
			resume := startPausedJob(t, w, "ALTER TABLE t "+c.change)
			advancePausedJob(t, w) // the copies become write-only
			s.run(c.during)
			s.run("DROP INDEX t@i")
			s.run("ALTER TABLE t DROP COLUMN s")
			s.run("INSERT INTO t VALUES (1, 1, 0), (2, 2, 0)")
			resume("failed")
		})
	}
}
