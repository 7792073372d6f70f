package integration

import (
	"strings"
	"testing"
	"time"

	"simulacrum/cluster/sqltest"
	"simulacrum/db/keys"
	"simulacrum/db/kv"
	"simulacrum/db/sql/conn"
	"simulacrum/internal/host/soak"
	"simulacrum/sim/env"
)

// Statistics are made when enough rows have changed, and not while the cluster setting is off.
func TestStatisticsRefreshThemselves(t *testing.T) {
	soak.Slow(t)
	w := sqltest.New(t, 3)
	w.Do(func(task env.Task, _ env.Env, _ *kv.DB) error {
		c, err := w.Cluster.Nodes()[0].Server().SQL().Open(task, conn.Options{})
		if err != nil {
			return err
		}
		defer c.Close(task)
		ask := func(sql string) string {
			var out strings.Builder
			if err := c.Query(task, sql, &printer{&out, nil}); err != nil {
				t.Fatalf("%s: %v", sql, err)
			}
			return out.String()
		}
		rows := func(want string) {
			t.Helper()
			if err := task.Sleep(3 * time.Second); err != nil {
				t.Fatal(err)
			}
			if got := ask("SELECT coalesce(max(row_count), -1) AS n, coalesce(max(statistics_name), 'none') AS name FROM (SELECT * FROM [SHOW STATISTICS FOR TABLE t] ORDER BY created DESC LIMIT 1)"); !strings.Contains(got, want) {
				t.Errorf("the statistics have %q, not %q", got, want)
			}
		}
		ask("CREATE TABLE t (a INT PRIMARY KEY, b INT)")
		ask("INSERT INTO t SELECT i, i % 3 FROM generate_series(1, 400) AS g(i)")
		rows("none") // too few
		ask("BEGIN; INSERT INTO t SELECT i, i % 3 FROM generate_series(401, 3000) AS g(i); ROLLBACK")
		rows("none") // never there
		ask("INSERT INTO t SELECT i, i % 3 FROM generate_series(401, 3000) AS g(i)")
		rows("3000")
		ask("DELETE FROM t WHERE a <= 550")
		rows("3000") // less than a fifth
		ask("DELETE FROM t WHERE a <= 700")
		rows("2300")
		ask("SET CLUSTER SETTING sql.stats.automatic_collection.enabled = false")
		ask("DELETE FROM t")
		rows("2300")
		got := ask("SELECT histogram_id FROM [SHOW STATISTICS FOR TABLE t] WHERE column_names = ARRAY['b'] ORDER BY created DESC LIMIT 1")
		id := strings.Fields(got)[1]
		if got := ask("SHOW HISTOGRAM " + id); strings.Count(got, "\n") < 4 || !strings.Contains(got, "upper_bound") {
			t.Errorf("SHOW HISTOGRAM gives %q", got)
		}
		return nil
	})
}

// The historical scan waits for a writer, which waits for the scan's caller. An automatic refresh
// forms the same cycle when it retries, since it then takes the turn of schema changes first.
func TestHistoricalStatisticsBreakDeadlock(t *testing.T) {
	w := sqltest.With(t, 1, leases)
	writer, analyzer := openSession(t, w, 0), openSession(t, w, 0)
	writer.run("CREATE TABLE t (k INT PRIMARY KEY); CREATE TABLE u (k INT PRIMARY KEY)")
	w.Sleep(time.Second)
	writer.run("BEGIN; INSERT INTO t VALUES (1)")
	analyzer.run("BEGIN; INSERT INTO u VALUES (1)")
	blocked := writer.start("UPSERT INTO u VALUES (1)")
	w.Sleep(time.Second)
	analyzer.expect("CREATE STATISTICS s FROM t AS OF SYSTEM TIME '-10ms'", "error 55P03")
	analyzer.run("ROLLBACK")
	blocked("INSERT 0 1")

	// Without locks of its own, the statement waits as long as necessary.
	waiting := analyzer.start("CREATE STATISTICS s FROM t AS OF SYSTEM TIME '-10ms'")
	w.Sleep(3 * time.Second)
	writer.run("ROLLBACK")
	waiting("CREATE STATISTICS")
}

// A refresh meets a conflict after it has taken the turn. Its second scan would meet a writer that
// waits for the turn, so it must release the turn first, or all schema changes stop.
func TestRetriedRefreshReleasesTurn(t *testing.T) {
	w := sqltest.With(t, 1, leases)
	writer, holder := openSession(t, w, 0), openSession(t, w, 0)
	writer.run("CREATE TABLE t (k INT PRIMARY KEY)")
	writer.run("INSERT INTO t SELECT generate_series(1, 500)")
	var version keys.Key
	w.Do(func(task env.Task, _ env.Env, db *kv.DB) error {
		rows, err := db.Scan(task, keys.TablePrefix(1), keys.TablePrefix(2), 0)
		for _, row := range rows {
			if strings.Contains(string(row.Key), "version") {
				version = row.Key
			}
		}
		return err
	})
	holder.run("BEGIN; CREATE TABLE u (k INT PRIMARY KEY)")
	w.Sleep(2 * time.Second) // the refresh scans t and queues for the turn
	writer.run("BEGIN; INSERT INTO t VALUES (0)")
	queued := writer.start("ANALYZE t")
	w.Sleep(time.Second)
	w.Do(func(task env.Task, _ env.Env, db *kv.DB) error { // the conflict: rewrite the catalog's version
		_, err := db.Inc(task, version, 0)
		return err
	})
	holder.run("ROLLBACK")
	released := w.Sim.Now()
	queued("error 40001") // it meets the same conflict
	if took := w.Sim.Now().Sub(released); took >= time.Second {
		t.Errorf("the writer got its turn after %v, so the refresh kept it for its retry", took)
	}
}

// A busy table's refresh is postponed but not lost, and other tables do not wait for it.
func TestStatisticsRefreshIsRateLimited(t *testing.T) {
	w := sqltest.New(t, 1)
	s := openSession(t, w, 0)
	s.run("CREATE TABLE busy (k INT PRIMARY KEY); CREATE TABLE other (k INT PRIMARY KEY)")
	change := func(table string) {
		s.run("UPSERT INTO " + table + " SELECT generate_series(1, 500)")
		w.Sleep(2 * time.Second)
	}
	expectRefreshes := func(want int) {
		t.Helper()
		if got := int(w.Sim.ProbeCount(conn.ProbeRefreshed)); got != want {
			t.Errorf("%d refreshes, want %d", got, want)
		}
	}
	for range 5 {
		change("busy")
	}
	expectRefreshes(3)
	change("other")
	expectRefreshes(4)
	w.Sleep(time.Minute)
	expectRefreshes(5)
}

// Each scan waits for a writer while another session tries to change the schema. Only the first may lose.
func TestRetriedAnalyzeIsNotOvertaken(t *testing.T) {
	w := sqltest.With(t, 1, leases)
	analyzer, changer, first, second := openSession(t, w, 0), openSession(t, w, 0), openSession(t, w, 0), openSession(t, w, 0)
	changer.run("CREATE TABLE t (k INT PRIMARY KEY)")
	first.run("BEGIN; INSERT INTO t VALUES (1)")
	analyzed := analyzer.start("ANALYZE t")
	w.Sleep(time.Second)
	second.run("BEGIN; INSERT INTO t VALUES (2)") // above the first scan's timestamp
	changer.run("CREATE TABLE u (k INT PRIMARY KEY)")
	first.run("ROLLBACK")
	w.Sleep(time.Second)
	changed := changer.start("CREATE TABLE v (k INT PRIMARY KEY)")
	w.Sleep(time.Second)
	first.run("BEGIN; INSERT INTO t VALUES (3)") // a third scan would wait for this row
	w.Sleep(time.Second)
	second.run("ROLLBACK")
	w.Sleep(2 * time.Second)
	second.expect("SELECT count(*) > 0 AS analyzed FROM [SHOW STATISTICS FOR TABLE t]", "analyzed\n  t\n")
	first.run("ROLLBACK")
	analyzed("ANALYZE")
	changed("CREATE TABLE")
}

// The writer can also wait for a table or advisory lock of the scan's caller, which has locked no row.
func TestHistoricalStatisticsBreakDeadlockOfSessionLocks(t *testing.T) {
	w := sqltest.With(t, 1, leases)
	writer, analyzer := openSession(t, w, 0), openSession(t, w, 0)
	writer.run("CREATE TABLE t (k INT PRIMARY KEY); CREATE TABLE u (k INT PRIMARY KEY)")
	w.Sleep(time.Second)
	for _, c := range []struct{ held, wanted, result string }{
		{"SELECT * FROM u", "LOCK u", "LOCK TABLE"},
		{"SELECT pg_advisory_xact_lock(1)", "SELECT pg_advisory_xact_lock(1)", "pg_advisory_xact_lock"},
	} {
		writer.run("BEGIN; INSERT INTO t VALUES (1)")
		analyzer.run("BEGIN; " + c.held)
		blocked := writer.start(c.wanted)
		w.Sleep(time.Second)
		analyzer.expect("CREATE STATISTICS s FROM t AS OF SYSTEM TIME '-10ms'", "error 55P03")
		analyzer.run("ROLLBACK")
		blocked(c.result)
		writer.run("ROLLBACK")
	}
}
