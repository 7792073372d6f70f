package integration

import (
	"strings"
	"testing"
	"time"

	"simulacrum/cluster/sqltest"
	"simulacrum/db/kv"
	"simulacrum/db/rules"
	"simulacrum/db/sql/conn"
	"simulacrum/internal/host/soak"
	"simulacrum/sim/env"
)

// An open transaction that has changed the schema blocks no other session. It sees its own changes,
// savepoints roll them back, and its commit publishes them.
func TestOthersGoOnBesideOpenChange(t *testing.T) {
	soak.Slow(t)
	w := sqltest.With(t, 3, leases)
	w.Do(func(task env.Task, e env.Env, _ *kv.DB) error {
		var conns [3]*conn.Conn
		ask := func(n int, sql string) string {
			var out strings.Builder
			if conns[n] == nil {
				var err error
				if conns[n], err = w.Cluster.Nodes()[n].Server().SQL().Open(task, conn.Options{}); err != nil {
					t.Fatal(err)
				}
				if n > 0 {
					conns[n].Query(task, "SET statement_timeout = '5s'", &printer{&out, nil})
					out.Reset()
				}
			}
			if err := conns[n].Query(task, sql, &printer{&out, nil}); err != nil {
				fail(&out, err)
			}
			return strings.TrimSpace(out.String())
		}
		expect := func(n int, sql, want string) {
			began := e.Mono()
			if got := ask(n, sql); got != want {
				t.Errorf("n%d: %s gives\n%s\nwant\n%s", n+1, sql, got, want)
			}
			if took := e.Mono() - began; n > 0 && took > 2*time.Second {
				t.Errorf("n%d: %s takes %v", n+1, sql, took)
			}
		}
		expect(0, "CREATE TABLE t (k INT PRIMARY KEY, v INT, w INT)", "CREATE TABLE")
		expect(1, "INSERT INTO t VALUES (1, 1, 1)", "INSERT 0 1")
		task.Sleep(2 * time.Second) // all nodes have leases
		expect(0, "BEGIN; CREATE TABLE n (k INT PRIMARY KEY, v INT); INSERT INTO n VALUES (1, 1); CREATE INDEX i ON n (v)", "BEGIN\nCREATE TABLE\nINSERT 0 1\nCREATE INDEX")
		expect(0, "ALTER TABLE t DROP COLUMN w; ALTER TABLE t ADD COLUMN x INT DEFAULT 7", "ALTER TABLE\nALTER TABLE")
		expect(0, "SAVEPOINT s; ALTER TABLE t RENAME TO other; CREATE SEQUENCE q; SELECT nextval('q') + k AS n FROM other", "SAVEPOINT\nALTER TABLE\nCREATE SEQUENCE\nn\n  2\nSELECT 1")
		expect(0, "ROLLBACK TO SAVEPOINT s; SELECT * FROM t", "ROLLBACK\nk | v | x\n  1 | 1 | 7\nSELECT 1")
		for range 4 { // longer than a lease is left alone
			expect(1, "SELECT * FROM t", "k | v | w\n  1 | 1 | 1\nSELECT 1")
			expect(2, "UPDATE t SET w = w + 0", "UPDATE 1")
			expect(2, "SELECT * FROM n", `error 42P01: relation "n" does not exist`)
			task.Sleep(100 * time.Second)
		}
		expect(0, "COMMIT", "COMMIT")
		expect(1, "SELECT * FROM t", "k | v | x\n  1 | 1 | 7\nSELECT 1")
		expect(2, "SELECT * FROM n@i", "k | v\n  1 | 1\nSELECT 1")
		expect(2, "SELECT * FROM q", `error 42P01: relation "q" does not exist`)
		return nil
	})
	w.ExpectProbes(rules.SchemaChangeDeferred)
}
