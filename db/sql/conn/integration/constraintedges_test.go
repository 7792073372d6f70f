package integration

import (
	"testing"
	"time"

	"simulacrum/cluster/sqltest"
	"simulacrum/db/keys"
	"simulacrum/db/kv"
	"simulacrum/sim/env"
)

// An intent blocks the backfill. It is written without SQL, because the job would wait for a
// descriptor lease instead.
func TestInsertDuringBackfillRespectsPredicate(t *testing.T) {
	w := sqltest.With(t, 1, map[string]int64{"sql.online": 1})
	s := openSession(t, w, 0)
	s.run("CREATE TABLE t (k INT PRIMARY KEY, v INT); INSERT INTO t VALUES (1, 1)")
	var blocker *kv.TxnHandle
	w.Do(func(task env.Task, _ env.Env, db *kv.DB) error {
		rows, err := db.Scan(task, keys.TablePrefix(52), keys.TablePrefix(60), 0)
		if err != nil {
			return err
		}
		if blocker, err = db.Begin(task, kv.TxnOptions{Priority: kv.MaxPriority}); err != nil {
			return err
		}
		return blocker.Put(task, rows[0].Key, rows[0].Value)
	})
	create := openSession(t, w, 0).start("CREATE UNIQUE INDEX i ON t (v) WHERE k < 10")
	w.Sim.RunUntil(w.Sim.Now().Add(2 * time.Second))
	s.run("INSERT INTO t VALUES (10, 1)")
	w.Do(func(task env.Task, _ env.Env, _ *kv.DB) error {
		blocker.Rollback(task)
		return nil
	})
	create("CREATE INDEX")
	s.expect("SELECT k FROM t@i WHERE k < 10", "k\n  1\nSELECT 1\n")
}

func TestOnConflictChecksUpdatedRow(t *testing.T) {
	s := openSession(t, sqltest.New(t, 1), 0)
	s.run("CREATE TABLE t (k INT PRIMARY KEY, v INT CHECK (v < 10)); INSERT INTO t VALUES (1, 1)")
	s.expect("INSERT INTO t VALUES (1, 2) ON CONFLICT (k) DO UPDATE SET v = 10", "error 23514")
}

func TestForeignKeyCannotReferenceIndexPrefix(t *testing.T) {
	s := openSession(t, sqltest.New(t, 1), 0)
	s.run("CREATE TABLE parent (a INT, b INT, UNIQUE (a, b)); INSERT INTO parent VALUES (1, 1), (1, 2)")
	s.expect("CREATE TABLE child (a INT REFERENCES parent (a))", "error 42830")
}
