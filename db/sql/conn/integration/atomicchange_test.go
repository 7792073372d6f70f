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
