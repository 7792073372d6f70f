package integration

import (
	"testing"
	"time"

	"simulacrum/cluster/sqltest"
)

func TestStoredQueryIgnoresColumnBeingAdded(t *testing.T) {
	const (
		add   = "ALTER TABLE t ADD COLUMN w INT AS (k + 1) STORED"
		query = "SELECT w FROM (SELECT * FROM t) s JOIN u USING (k)"
	)
	begin := func(t *testing.T) (*testSession, func(string)) {
		w := sqltest.With(t, 1, leases)
		s := openSession(t, w, 0)
		s.run("CREATE TABLE t (k INT PRIMARY KEY); CREATE TABLE u (k INT PRIMARY KEY, w INT)")
		s.run("INSERT INTO t VALUES (1); INSERT INTO u VALUES (1, 5)")
		return s, startPausedJob(t, w, add)
	}
	t.Run("view and policy", func(t *testing.T) {
		s, resume := begin(t)
		s.run("CREATE VIEW x AS " + query)
		s.run("CREATE POLICY p ON u USING (EXISTS (SELECT 1 FROM t WHERE w = 5))")
		resume("succeeded")
		s.expect("SELECT * FROM x", "w\n  5\n")
		s.run("ALTER TABLE t DROP COLUMN w")
	})
	t.Run("a newer column is public", func(t *testing.T) {
		s, resume := begin(t)
		s.run("BEGIN; ALTER TABLE t ADD COLUMN c INT; COMMIT")
		s.expect("CREATE VIEW x AS "+query, "error 55000")
		resume("succeeded")
	})
	t.Run("a column is being dropped", func(t *testing.T) {
		w := sqltest.With(t, 1, leases)
		s, reader := openSession(t, w, 0), openSession(t, w, 0)
		s.run("CREATE TABLE t (k INT PRIMARY KEY, a INT, b INT); INSERT INTO t VALUES (1)")
		reader.holdLease() // stops the job after its first step
		dropped := openSession(t, w, 0).start("ALTER TABLE t DROP COLUMN a")
		w.Sleep(time.Second)
		created := s.start("CREATE VIEW x AS SELECT * FROM t")
		w.Sleep(time.Second)
		reader.run("COMMIT")
		created("CREATE VIEW")
		dropped("ALTER TABLE")
		s.expect("SELECT * FROM x", "k | b\n")
	})
}
