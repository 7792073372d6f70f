package integration

import (
	"testing"
	"time"

	"simulacrum/cluster/sqltest"
	"simulacrum/db/kv"
	"simulacrum/db/rules"
	"simulacrum/db/sql/conn"
	"simulacrum/db/sql/sqlstate"
	"simulacrum/db/sql/types"
	"simulacrum/internal/host/soak"
	"simulacrum/sim"
	"simulacrum/sim/env"
)

// summer is a Sink that adds up the first column.
type summer struct{ rows, sum int64 }

func (s *summer) Columns([]conn.Column) error { return nil }
func (s *summer) Rows(b *types.Batch) error {
	for _, w := range b.Cols[0].Words[:b.N] {
		s.rows++
		s.sum += w
	}
	return nil
}
func (s *summer) Done(string) error        { return nil }
func (s *summer) Notice(*sqlstate.Error)   {}
func (s *summer) Parameter(string, string) {}

// A portal reads at most a few pages beyond the requested rows. It reads from a snapshot, so it
// does not see later writes of its own transaction.
func TestPortalReadsPages(t *testing.T) {
	soak.Slow(t)
	const rows = 30_000
	w := sqltest.New(t, 1)
	w.Do(func(task env.Task, e env.Env, _ *kv.DB) error {
		c, err := w.Cluster.Nodes()[0].Server().SQL().Open(task, conn.Options{})
		if err != nil {
			return err
		}
		run := func(sql string) {
			t.Helper()
			if err := c.Query(task, sql, &summer{}); err != nil {
				t.Fatalf("%s: %v", sql, err)
			}
		}
		run("CREATE TABLE t (a INT PRIMARY KEY, b INT); INSERT INTO t SELECT i, 1 FROM generate_series(1, 30000) AS g(i)")
		if err := task.Sleep(1e9); err != nil {
			return err
		}
		cost := func(fn func() error) (took float64) {
			began := e.Mono()
			if err := fn(); err != nil {
				t.Fatal(err)
			}
			return (e.Mono() - began).Seconds()
		}
		if err := c.Prepare(task, "s", "SELECT b FROM t", nil); err != nil {
			return err
		}
		run("BEGIN")
		var got summer
		page := func(limit int64) func() error {
			return func() error {
				_, err := c.Execute(task, "p", limit, &got)
				return err
			}
		}
		if err := c.Bind(task, "p", "s", nil); err != nil {
			return err
		}
		first := cost(page(10))
		if got.rows != 10 {
			t.Errorf("%d rows, 10 were asked for", got.rows)
		}
		run("UPDATE t SET b = 100 WHERE a > 20000")
		run("SELECT b FROM t WHERE a = 1") // it reads what the UPDATE has written
		rest := cost(page(0))
		if got.rows != rows || got.sum != rows {
			t.Errorf("%d rows with the sum %d, not %d with as much: the portal sees what was written after it", got.rows, got.sum, rows)
		}
		if first > rest/4 {
			t.Errorf("the first 10 rows take %f s, and all others %f s: they are read at once", first, rest)
		}
		run("COMMIT")
		return nil
	})
	w.ExpectProbes(rules.CursorSnapshot)
}

// Knobs may add round trips for the first rows of a statement, but not for each row.
func TestSmallSizesDoNotMultiplyRoundTrips(t *testing.T) {
	for knob, query := range map[string]string{
		"sql.page.rows":  "SELECT (SELECT k FROM t WHERE n >= i ORDER BY n LIMIT 1) FROM generate_series(1, 50) AS g (i)",
		"sql.batch.rows": "INSERT INTO t SELECT i, i FROM generate_series(1, 500) AS g (i) ON CONFLICT (k) DO NOTHING",
	} {
		elapsed := func(size int64) (slowest sim.Time) {
			w := sqltest.With(t, 3, map[string]int64{knob: size})
			for node := range 2 { // at least one of them is not the leaseholder
				s := openSession(t, w, node)
				s.run("SET distsql = off")
				s.run("CREATE TABLE IF NOT EXISTS t (k INT PRIMARY KEY, n INT); UPSERT INTO t SELECT i, i FROM generate_series(1, 50) AS g (i)")
				start := w.Sim.Now()
				s.run(query)
				slowest = max(slowest, w.Sim.Now()-start)
			}
			return slowest
		}
		if small, usual := elapsed(1), elapsed(1000); small > 2*usual+sim.Time(20*time.Millisecond) {
			t.Errorf("%s: the statement takes %v with 1, and %v with 1,000", knob, small, usual)
		}
	}
}
