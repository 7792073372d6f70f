package integration

import (
	"testing"
	"time"

	"simulacrum/cluster/sqltest"
	"simulacrum/internal/host/soak"
)

// connectReadCommitted is like connect, at READ COMMITTED in the PostgreSQL dialect, with a second table u.
func connectReadCommitted(t *testing.T) (a, b, c *session) {
	a, b, c = connectTo(t, sqltest.ReadCommitted(t, 3))
	for _, s := range []*session{a, b, c} {
		s.run("SET dialect = postgresql; SET client_min_messages = warning", "")
	}
	a.run("CREATE TABLE u (k int PRIMARY KEY, v int); INSERT INTO u VALUES (1, 0)", "")
	return a, b, c
}

// awaitLease waits for the session's node to lease the descriptors.
func (s *session) awaitLease() {
	s.run("SELECT 1", "1")
	s.sleep(2 * time.Second)
}

func TestUnrelatedSchemaChanges(t *testing.T) {
	soak.Slow(t)
	for _, level := range []string{"READ COMMITTED", "REPEATABLE READ", "SERIALIZABLE"} {
		t.Run(level, func(t *testing.T) {
			a, b, c := connectReadCommitted(t)
			c.run("CREATE TABLE w (k int)", "")
			// New tables soon get new leases, which would delay a change or restart a young transaction.
			c.sleep(20 * time.Second)
			c.run("SELECT (SELECT count(*) FROM t), (SELECT count(*) FROM u), (SELECT count(*) FROM w)", "1 1 0")
			c.awaitLease()
			c.run("BEGIN ISOLATION LEVEL "+level+"; INSERT INTO w VALUES (1)", "")
			a.run("BEGIN ISOLATION LEVEL "+level+"; CREATE INDEX tv ON t (v); SAVEPOINT s; CREATE TABLE undone ()", "")
			b.run("SET statement_timeout = '3s'", "")
			for _, change := range []string{"CREATE INDEX ON u (v)", "ALTER TABLE u ADD x int, ADD y int", "TRUNCATE u", "CREATE TABLE theirs ()", "COMMENT ON TABLE w IS 'x'"} {
				b.run(change, "")
			}
			a.run("ROLLBACK TO s; CREATE TABLE mine (k serial); INSERT INTO mine DEFAULT VALUES", "")
			b.run("DROP TABLE u", "")
			a.run("COMMIT", "")
			c.run("COMMIT", "")
			a.run("SELECT tablename FROM pg_tables WHERE schemaname = 'public' ORDER BY 1", "mine t theirs w")
			b.run("SELECT * FROM t@tv, mine, w", "1 0 1 1")
		})
	}
}

func TestRelatedSchemaChanges(t *testing.T) {
	soak.Slow(t)
	a, b, _ := connectReadCommitted(t)
	for _, c := range []struct{ setup, use, drop, cleanup string }{
		{"CREATE SCHEMA s", "CREATE TABLE s.x ()", "DROP SCHEMA s", "DROP SCHEMA s CASCADE"},
		{"CREATE TYPE e AS ENUM ('a')", "CREATE TABLE x (k e[])", "DROP TYPE e", "DROP TABLE x; DROP TYPE e"},
		{"CREATE TYPE e AS ENUM ('a')", "CREATE TABLE x (k text DEFAULT 'a'::e::text)", "DROP TYPE e", "DROP TABLE x"},
		{"CREATE FUNCTION f() RETURNS int RETURN 1", "CREATE TABLE x (k int DEFAULT f())", "DROP FUNCTION f", "DROP TABLE x"},
		{"CREATE TABLE y (k int)", "CREATE VIEW x AS SELECT k FROM y", "DROP TABLE y", "DROP VIEW x"},
		{"CREATE ROLE r", "GRANT SELECT ON t TO r", "DROP ROLE r", ""},
	} {
		for _, order := range [][2]string{{c.use, c.drop}, {c.drop, c.use}} {
			a.run(c.setup, "")
			a.run("BEGIN; "+order[0], "")
			b.run(order[1], "")
			a.run("COMMIT", "40001")
		}
		a.run(c.cleanup, "")
	}
	a.run("BEGIN; CREATE INDEX same ON t (v)", "")
	b.run("CREATE INDEX same ON u (v)", "")
	a.run("COMMIT", "23505")
}

func TestSchemaChangeWaitsForWriters(t *testing.T) {
	soak.Slow(t)
	for _, level := range []string{"READ COMMITTED", "REPEATABLE READ"} {
		a, b, c := connectReadCommitted(t)
		b.run("BEGIN ISOLATION LEVEL "+level+"; SELECT k FROM u", "1")
		a.run("BEGIN; INSERT INTO t VALUES (2, 0)", "")
		b.block("CREATE INDEX tv ON t (v)")
		c.run("BEGIN; SELECT k FROM t", "1")
		c.block("INSERT INTO t VALUES (3, 0)")
		a.run("COMMIT", "")
		b.await("")
		b.run("COMMIT", "")
		c.await("")
		c.run("COMMIT; SELECT k FROM t@tv", "1 2 3")

		// The statement does not name t as its target, so it finds the lock only after a first validation.
		a.run("BEGIN; DELETE FROM t WHERE k = 1", "")
		b.block("BEGIN ISOLATION LEVEL " + level + "; ALTER TABLE u ADD FOREIGN KEY (k) REFERENCES t")
		a.run("COMMIT", "")
		b.await("23503")
	}
}

// In the default dialect a job does not wait for writers, so their commits must notice it.
func TestWeakCommitValidatesDescriptors(t *testing.T) {
	for _, leased := range []bool{false, true} {
		a, b, c := connectReadCommitted(t)
		a.run("BEGIN; DELETE FROM t WHERE k = 0; INSERT INTO u VALUES (2, 0)", "")
		b.run("SET dialect = cockroachdb", "")
		b.run("CREATE INDEX ON t (v)", "")
		b.run("COMMENT ON TABLE u IS 'ends all leases'", "")
		if c.env, c.conn = a.env, openBeside(a); leased {
			c.awaitLease()
		}
		a.run("COMMIT", "40001")
	}
}

func TestSnapshotOlderThanDescriptor(t *testing.T) {
	a, b, _ := connectReadCommitted(t)
	a.run("BEGIN ISOLATION LEVEL REPEATABLE READ; SELECT 1", "1")
	b.run("ALTER TABLE u ADD x int; CREATE INDEX tv ON t (v); UPDATE u SET v = 1", "")
	a.run("SELECT v, x IS NULL FROM u", "0 t")
	a.run("SELECT k FROM t WHERE v = 0", "40001")
}

func TestIndexConcurrentlyWaits(t *testing.T) {
	a, b, c := connectReadCommitted(t)
	a.run("BEGIN; INSERT INTO t VALUES (2, 0)", "")
	b.block("CREATE INDEX CONCURRENTLY tv ON t (v)")
	c.run("INSERT INTO t VALUES (3, 0)", "")
	a.sleep(10 * time.Second)
	a.run("COMMIT", "")
	b.await("")
	c.run("SELECT k FROM t@tv", "1 2 3")
}

// The writer's timestamp is older than the index, but it writes after the backfill.
func TestSerializableWriterAfterWeakBackfill(t *testing.T) {
	a, b, _ := connectReadCommitted(t)
	b.run("SET dialect = cockroachdb; SET default_transaction_isolation = serializable", "")
	a.run("BEGIN; CREATE INDEX tv ON t (v)", "")
	b.start("INSERT INTO t VALUES (2, 0)")
	a.sleep(100 * time.Millisecond)
	a.run("COMMIT", "")
	b.await("")
	a.run("SELECT k FROM t@tv", "1 2")
}
