package integration

import (
	"errors"
	"fmt"
	"strings"
	"testing"
	"time"

	"simulacrum/cluster/sqltest"
	"simulacrum/db/kv"
	"simulacrum/db/sql/sqlstate"
	"simulacrum/sim/env"
)

// keepRunning runs the statements that next returns, one after the other, until stop is called. That
// returns how many have succeeded.
func (s *testSession) keepRunning(next func(i int) string) (stop func() int) {
	succeeded, stopped := 0, false
	s.env.Go("client", func(task env.Task) {
		for i := 0; !stopped; i++ {
			if err := s.conn.Query(task, next(i), &printer{new(strings.Builder), nil}); err != nil {
				s.t.Errorf("%s: %v", next(i), err)
				return
			}
			succeeded++
			_ = task.Sleep(20 * time.Millisecond)
		}
	})
	return func() int {
		stopped = true
		s.w.Sleep(5 * time.Second)
		return succeeded
	}
}

// A change in one transaction reads the whole table, so any insert before its commit makes it retry.
func TestChangeInOneTransactionOutlastsWriters(t *testing.T) {
	w := sqltest.Regions(t, 1, map[string]int64{"sql.online": 1})
	s := openSession(t, w, 2)
	s.run("CREATE TABLE t (k INT PRIMARY KEY, n INT NOT NULL)")
	s.run("INSERT INTO t SELECT -i, -i FROM generate_series(1, 100) AS g (i)")
	var writers []func() int
	for j := range 3 {
		writers = append(writers, openSession(t, w, 0).keepRunning(func(i int) string {
			return fmt.Sprintf("INSERT INTO t VALUES (%d, %[1]d)", 3*i+j)
		}))
	}
	w.Sleep(time.Second)
	s.run("CREATE INDEX i ON t (n); ALTER TABLE t ADD CHECK (n = k)")
	rows := 100
	for _, stop := range writers {
		rows += stop()
	}
	s.expect("SELECT count(*) FROM t@i", fmt.Sprintf("count\n  %d\n", rows))
}

// Another session holds the table in a mode that lets the change commit, but not lock it. That
// session could be waiting for the turn.
func TestRetriedChangeDoesNotInsistOnTableLock(t *testing.T) {
	w := sqltest.Regions(t, 1, map[string]int64{"sql.online": 1})
	s := openSession(t, w, 2)
	s.run("CREATE TABLE t (k INT PRIMARY KEY, n INT NOT NULL); INSERT INTO t VALUES (-1, -1)")
	openSession(t, w, 1).run("BEGIN; LOCK TABLE t IN ROW EXCLUSIVE MODE")
	stop := openSession(t, w, 0).keepRunning(func(i int) string { return fmt.Sprintf("INSERT INTO t VALUES (%d, %[1]d)", i) })
	changed := s.start("CREATE INDEX i ON t (n); ALTER TABLE t ADD CHECK (n = k)")
	w.Sleep(5 * time.Second)
	stop()
	changed("")
}

func TestErrorOfInternalStatementHasNoPosition(t *testing.T) {
	s := openSession(t, sqltest.New(t, 1), 0)
	s.run("CREATE TABLE t (k INT PRIMARY KEY, d INT); BEGIN")
	s.w.Do(func(task env.Task, _ env.Env, _ *kv.DB) error {
		err := s.conn.Query(task, "ALTER TABLE t ALTER d TYPE INT USING missing", &printer{new(strings.Builder), nil})
		if e, ok := errors.AsType[*sqlstate.Error](err); !ok || e.Code != sqlstate.UndefinedColumn || e.Position != 0 {
			t.Errorf("got %#v", err)
		}
		return nil
	})
}

// A transaction that held row locks, and then waited for the table, would be in a deadlock with the change.
func TestRetriedChangeExcludesRowLocks(t *testing.T) {
	w := sqltest.Regions(t, 1, map[string]int64{"sql.online": 1})
	s, observer := openSession(t, w, 2), openSession(t, w, 0)
	s.run("CREATE TABLE t (k INT PRIMARY KEY, n INT NOT NULL); INSERT INTO t VALUES (-1, -1)")
	openSession(t, w, 1).run("BEGIN; LOCK TABLE t IN ROW SHARE MODE")
	stop := openSession(t, w, 0).keepRunning(func(i int) string { return fmt.Sprintf("INSERT INTO t VALUES (%d, %[1]d)", i) })
	changed := s.start("CREATE INDEX i ON t (n); ALTER TABLE t ADD CHECK (n = k)")
	var out strings.Builder
	w.Do(func(task env.Task, _ env.Env, _ *kv.DB) (err error) {
		for i := 0; i < 100 && err == nil; i++ {
			const waiting = "SELECT mode FROM pg_locks WHERE locktype = 'relation' AND NOT granted"
			err = errors.Join(observer.conn.Query(task, waiting, &printer{&out, nil}), task.Sleep(100*time.Millisecond))
		}
		return err
	})
	if !strings.Contains(out.String(), " ExclusiveLock") {
		t.Error("the change has not waited for the session that may lock rows")
	}
	stop()
	changed("")
}

// Between two attempts, another change of the same table gets the turn.
func TestRetriedChangeReleasesTableBeforeItQueues(t *testing.T) {
	w := sqltest.Regions(t, 1, map[string]int64{"sql.online": 1})
	s, other := openSession(t, w, 2), openSession(t, w, 0)
	s.run("CREATE TABLE t (k INT PRIMARY KEY, n INT NOT NULL); INSERT INTO t VALUES (1, 1)")
	changed := s.start("CREATE INDEX i ON t (n); ALTER TABLE t ADD CHECK (n = k); SELECT crdb_internal.force_retry('10s')")
	w.Sleep(4 * time.Second)
	other.run("ALTER TABLE t ALTER n SET DEFAULT 1")
	changed("")
}

// While a change of a type runs as one transaction and fails, the column becomes nullable, so the retry
// is a job. Writers must not wait for that job.
func TestRetryAsJobLocksNoTable(t *testing.T) {
	for delay := time.Duration(0); delay < 2*time.Second; delay += 400 * time.Millisecond {
		w := sqltest.Regions(t, 1, map[string]int64{"sql.online": 1})
		s, other := openSession(t, w, 2), openSession(t, w, 0)
		s.run("CREATE TABLE t (k INT PRIMARY KEY, n INT NOT NULL); INSERT INTO t VALUES (-1, -1)")
		stop := openSession(t, w, 0).keepRunning(func(i int) string { return fmt.Sprintf("INSERT INTO t VALUES (%d, '1')", i) })
		changed := s.start("ALTER TABLE t ALTER n TYPE TEXT USING n::TEXT")
		w.Sleep(delay)
		other.run("ALTER TABLE t ALTER n DROP NOT NULL")
		for range 40 {
			w.Sleep(100 * time.Millisecond)
			other.expect(`SELECT count(*) FROM pg_locks WHERE mode = 'ExclusiveLock' AND locktype = 'relation'
				AND EXISTS (SELECT FROM [SHOW JOBS] WHERE status = 'running' AND description LIKE '%TYPE TEXT%')`, "count\n  0\n")
		}
		changed("")
		stop()
	}
}

// Each change of any table ends the descriptors that an upgraded transaction uses.
func TestSlowWriterOutlastsChangesOfOtherTables(t *testing.T) {
	for online := range int64(2) {
		w := sqltest.Regions(t, 1, map[string]int64{"sql.online": online})
		s := openSession(t, w, 2)
		s.run("CREATE TABLE t (k INT PRIMARY KEY); CREATE TABLE other (n INT)")
		stop := openSession(t, w, 0).keepRunning(func(i int) string { return fmt.Sprintf("ALTER TABLE other ALTER n SET DEFAULT %d", i) })
		w.Sleep(time.Second)
		s.start("INSERT INTO t SELECT 1 FROM pg_sleep(5)")("")
		s.expect("SELECT count(*) FROM t", "count\n  1\n")
		if stop() == 0 {
			t.Error("no change has finished")
		}
	}
}
