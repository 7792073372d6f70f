package integration

import (
	"bytes"
	"testing"

	"simulacrum/cluster/sqltest"
	"simulacrum/db/kv"
	"simulacrum/db/sql/schema"
	"simulacrum/sim/env"
)

// editDescriptors replaces a text in all descriptors by one of the same length, and restarts the node.
// The entries of indexes stay, as if a session with other settings had written them.
func editDescriptors(t *testing.T, w *sqltest.World, from, to string) {
	w.Do(func(task env.Task, _ env.Env, db *kv.DB) error {
		span := schema.RecordSpans()[0]
		rows, err := db.Scan(task, span.Key, span.EndKey, 0)
		for _, r := range rows {
			if bytes.Contains(r.Value, []byte(from)) {
				_, err := db.Put(task, r.Key, bytes.ReplaceAll(r.Value, []byte(from), []byte(to)))
				return err
			}
		}
		t.Errorf("no descriptor has %s", from)
		return err
	})
	w.Cluster.Crash("n1")
	w.Cluster.Start("n1")
	for !w.Cluster.Ready() && w.Sim.Step() {
	}
}

// Older builds stored indexes whose entries depend on the session that wrote them.
func TestUnreliableIndex(t *testing.T) {
	for name, c := range map[string]struct{ index, from, to, condition string }{
		"time zone": {"((plain::DATE))", "plain::DATE", "zoned::DATE", "zoned::DATE = '2024-01-02'"},
		"dialect":   {"((n * 2.0))", "n * 2.0", "n / 2.0", "n / 2.0 = 4"},
		"virtual":   {"((v + 1))", "m * 2.0", "n / 2.0", "v + 1 = 5"},
		"literal":   {"(n) WHERE zoned > '2024-01-02 00:00:00+00'", "00:00:00+00", "00:00:00.00", "n = 8 AND zoned > '2024-01-02 00:00:00.00'"},
	} {
		t.Run(name, func(t *testing.T) {
			w := sqltest.With(t, 1, noLeases)
			s := openSession(t, w, 0)
			s.run("CREATE TABLE t (id INT PRIMARY KEY, plain TIMESTAMP, zoned TIMESTAMPTZ, n INT, m INT, v DECIMAL AS (m * 2.0) VIRTUAL)")
			s.run("CREATE UNIQUE INDEX i ON t " + c.index)
			s.run("INSERT INTO t VALUES (1, '2024-03-01', '2024-01-01 23:00+00', 8, 8)")
			editDescriptors(t, w, c.from, c.to)

			s = openSession(t, w, 0)
			s.run("SET TIME ZONE 'Asia/Tokyo'")
			s.expect("SELECT id FROM t WHERE "+c.condition, "id\n  1\nSELECT 1\n")
			s.expect("SELECT id FROM t@i WHERE "+c.condition, "id\n  1\nSELECT 1\n")
			s.expect("INSERT INTO t VALUES (2, NULL, '2024-01-02 01:00+00', 8, 0)", "error 23505")
			s.expect("INSERT INTO t VALUES (2, NULL, '2024-01-02 01:00+00', 8, 0) ON CONFLICT DO NOTHING", "INSERT 0 0\n")
			s.run("DELETE FROM t")
			s.expect("SELECT count(*) FROM t", "count\n  0\nSELECT 1\n")
			// This row has the key of the stale entry.
			s.run("INSERT INTO t VALUES (3, NULL, '2024-03-01 01:00+00', 32, 0)")
			s.run("ALTER TABLE t ADD COLUMN other INT")
			s.run("DROP INDEX i")
		})
	}
}

// A job's writers would each convert with their own settings, and before a label is renamed.
func TestSessionDependentConversionIsNoJob(t *testing.T) {
	s := openSession(t, sqltest.With(t, 1, leases), 0)
	s.run("CREATE TYPE mood AS ENUM ('sad')")
	s.run("CREATE TABLE t (id INT PRIMARY KEY, n INT, m mood, ts TIMESTAMPTZ)")
	s.run("INSERT INTO t VALUES (1, 1, 'sad', '2024-01-01 23:00+00')")
	s.run("SET TIME ZONE 'Asia/Tokyo'")
	for _, change := range []string{"n TYPE TEXT", "m TYPE TEXT USING m::TEXT", "ts TYPE DATE"} {
		s.run("ALTER TABLE t ALTER " + change)
	}
	s.expect("SELECT ts FROM t", "ts\n  2024-01-02\nSELECT 1\n")
	s.expect("SELECT description FROM [SHOW JOBS] WHERE description LIKE 'ALTER%'", "description\n  ALTER TABLE t ALTER n TYPE TEXT\nSELECT 1\n")
}
