package integration

import (
	"strconv"
	"strings"
	"testing"
	"time"

	"simulacrum/cluster/sqltest"
	"simulacrum/db/keys"
	"simulacrum/db/kv"
	"simulacrum/db/sql/conn"
	"simulacrum/db/sql/flow"
	"simulacrum/internal/host/soak"
	"simulacrum/sim/env"
)

// spreadOut is a table of 3,000 rows in three ranges, and one of 7 rows in one.
const spreadOut = `CREATE TABLE t (k INT PRIMARY KEY, g INT, x DECIMAL, s STRING, INDEX (g));
INSERT INTO t SELECT i, i % 7, CASE WHEN i % 5 > 0 THEN i::DECIMAL / 4 END, 'row ' || (i % 100)::STRING FROM generate_series(1, 3000) AS r(i);
CREATE TABLE u (g INT PRIMARY KEY, name STRING);
INSERT INTO u SELECT i, 'group ' || i::STRING FROM generate_series(0, 4) AS r(i);
ALTER TABLE t SPLIT AT VALUES (1001), (2001)`

// distributed runs fn with a connection to the first of three nodes, each of which holds the lease of one range of t.
func distributed(t *testing.T, fn func(task env.Task, w *sqltest.World, c *conn.Conn, ask func(sql string) string) error) {
	t.Helper()
	w := sqltest.New(t, 3)
	w.Do(func(task env.Task, _ env.Env, db *kv.DB) error {
		c, err := w.Cluster.Nodes()[0].Server().SQL().Open(task, conn.Options{})
		if err != nil {
			return err
		}
		ask := func(sql string) string {
			var out strings.Builder
			if err := c.Query(task, sql, &printer{&out, nil}); err != nil {
				out.WriteString(err.Error())
			}
			return out.String()
		}
		ask(spreadOut)
		at, err := ranges(task, db, ask)
		for i, k := range at {
			if err == nil {
				_, err = db.Batch(task, kv.Header{}, &kv.TransferLeaseRequest{Key: k, Target: kv.StoreID(i + 1)})
			}
		}
		if err != nil {
			return err
		}
		return fn(task, w, c, ask)
	})
}

// ranges are where the three ranges of t begin.
func ranges(task env.Task, db *kv.DB, ask func(sql string) string) (out []keys.Key, err error) {
	id, err := strconv.Atoi(strings.Fields(ask("SELECT 't'::REGCLASS::OID::INT AS id"))[1])
	for at := keys.IndexPrefix(uint64(id), 1); len(out) < 3 && err == nil; {
		var br *kv.BatchResponse
		if br, err = db.Batch(task, kv.Header{}, &kv.RangeStatsRequest{Key: at}); err == nil {
			out, at = append(out, at), br.Responses[0].(*kv.RangeStatsResponse).Desc.EndKey
		}
	}
	return out, err
}

// Each query runs partly on other nodes, and returns the same result as on the gateway alone.
func TestDistributedAnswers(t *testing.T) {
	soak.Slow(t)
	distributed(t, func(task env.Task, w *sqltest.World, c *conn.Conn, ask func(string) string) error {
		for _, q := range []string{
			"SELECT count(*) FROM t",
			"SELECT count(*), sum(k), min(s), max(x) FROM t WHERE k > 5000",
			"SELECT g, count(*), count(x), sum(k), avg(x), avg(k), stddev(k), var_pop(x), sqrdiff(x) FROM t GROUP BY g ORDER BY g",
			"SELECT g, bool_and(k > 3), bool_or(k > 2995), min(s), max(x) FROM t GROUP BY g HAVING count(*) > 428 ORDER BY g",
			"SELECT count(DISTINCT s), count(*), sum(DISTINCT g) FROM t",
			"SELECT count(DISTINCT s), count(*) FROM t WHERE k < 0",
			"SELECT g, count(DISTINCT s), max(k), sum(x) FILTER (WHERE k % 2 = 0) FROM t GROUP BY g ORDER BY g",
			"SELECT DISTINCT g FROM t ORDER BY g",
			"SELECT k, s FROM t WHERE x > 740.5 ORDER BY x DESC, k LIMIT 5",
			"SELECT k FROM t WHERE s LIKE '%99' ORDER BY k",
			"SELECT k FROM t WHERE s = 'row 7' ORDER BY k DESC LIMIT 4 OFFSET 2",
			"SELECT s, k FROM t WHERE k BETWEEN 990 AND 1010 ORDER BY s, k",
			"SELECT u.name, count(*), sum(x) FROM t JOIN u ON t.g = u.g GROUP BY u.name ORDER BY u.name",
			"SELECT count(*) FROM t WHERE EXISTS (SELECT 1 FROM u WHERE u.g = t.g AND u.name > 'group 2')",
			"SELECT count(*), sum(k) FROM t WHERE g NOT IN (SELECT g FROM u)",
			"SELECT t.g, count(u.name) FROM t LEFT JOIN u ON t.g = u.g AND t.k > 100 GROUP BY t.g ORDER BY t.g",
			"SELECT a.g, count(*) FROM t AS a JOIN t AS b ON a.k = b.k + 1000 GROUP BY a.g ORDER BY a.g",
			"SELECT array_agg(k ORDER BY k) FROM t WHERE k % 500 = 0",
			"SELECT count(*) FROM t WHERE (k, g) IN ((1, 1), (2999, 3), (1500, 2))",
			"SELECT upper(s), CASE WHEN x IS NULL THEN 'none' ELSE round(x, 1)::STRING END FROM t WHERE k % 700 = 1 ORDER BY k",
			"SELECT x.g, (SELECT count(*) FROM t WHERE t.g = x.g) FROM (SELECT DISTINCT g FROM t) AS x ORDER BY g",
			"SET TIME ZONE 5; SELECT count(*) FROM t WHERE (timestamptz '2024-01-01 00:00:00+00' + k * interval '1 hour')::STRING LIKE '%05:00:00+05%'",
			"SELECT g FROM t WHERE k < 10 UNION ALL SELECT g FROM u ORDER BY g",
			"WITH big AS (SELECT g, sum(k) AS n FROM t GROUP BY g) SELECT max(n) FROM big",
		} {
			ask("SET distsql = off; SET TIME ZONE 5") // a query that sets it again reports no change
			alone := ask(q)
			ask("SET distsql = always")
			if plan := ask("EXPLAIN (DISTSQL) " + q[strings.Index(q, ";")+1:]); !strings.Contains(plan, "gather from ") {
				t.Errorf("%s stays at the gateway:\n%s", q, plan)
			}
			parts := w.Sim.ProbeCount(flow.ProbePart)
			if got := ask(q); got != alone || strings.Contains(got, "error") {
				t.Errorf("%s\ndistributed:\n%s\nalone:\n%s\n%s", q, got, alone, ask("EXPLAIN ANALYZE "+q))
			}
			if w.Sim.ProbeCount(flow.ProbePart) == parts || w.Sim.ProbeCount(conn.ProbeAlone) > 0 {
				t.Errorf("%s ran on the gateway alone", q)
			}
		}
		return nil
	})
}

// If a node crashes while it runs a part of a query, the gateway runs the query again and returns
// the right result.
func TestDistributedNodeDies(t *testing.T) {
	soak.Slow(t)
	distributed(t, func(task env.Task, w *sqltest.World, c *conn.Conn, ask func(string) string) error {
		const q = "SELECT g, count(*), sum(k), min(s) FROM t GROUP BY g ORDER BY g"
		alone := ask(q)
		ask("SET distsql = always")
		e, flows := w.Cluster.Nodes()[0].Server().Env(), w.Cluster.Nodes()[0].Server().Flows()
		for after := time.Duration(0); after < 4*time.Millisecond; after += 400 * time.Microsecond {
			e.After(after, "kill", func() { w.Cluster.Crash("n3") })
			if got := ask(q); got != alone {
				t.Errorf("n3 died %s after the query began:\n%s\nthere was:\n%s", after, got, alone)
			}
			w.Cluster.Start("n3")
			task.Sleep(12 * time.Second)
		}
		if got := flows.Total(); got.Interrupted == 0 || got.Parts == 0 {
			t.Errorf("no part was interrupted: %+v", got)
		}
		w.ExpectProbes(conn.ProbeAlone)
		return nil
	})
}

// TestDistributedLeaseMoves: after a lease has moved one query reads through the old leaseholder's node, and the next one asks the new one.
func TestDistributedLeaseMoves(t *testing.T) {
	soak.Slow(t)
	distributed(t, func(task env.Task, w *sqltest.World, c *conn.Conn, ask func(string) string) error {
		const q = "SELECT count(*), sum(x) FROM t"
		ask("SET distsql = always")
		ask(q)
		elsewhere := w.Cluster.Nodes()[1].Server().DB()
		at, err := ranges(task, elsewhere, ask)
		if err == nil {
			_, err = elsewhere.Batch(task, kv.Header{}, &kv.TransferLeaseRequest{Key: at[1], Target: 3})
		}
		if err != nil {
			return err
		}
		for _, nodes := range []string{"gather from 3 nodes", "gather from 2 nodes"} {
			if plan := ask("EXPLAIN (DISTSQL) " + q); !strings.Contains(plan, nodes) {
				t.Errorf("no %s:\n%s", nodes, plan)
			}
			if got := ask(q); !strings.Contains(got, "3000 | ") {
				t.Errorf("there are %s", got)
			}
		}
		return nil
	})
}

// Nodes join large tables by exchanging rows, for each kind of join. NULL keys match nothing.
func TestDistributedExchange(t *testing.T) {
	soak.Slow(t)
	distributed(t, func(task env.Task, w *sqltest.World, c *conn.Conn, ask func(string) string) error {
		ask("CREATE TABLE v (id INT PRIMARY KEY, x DECIMAL, s STRING); INSERT INTO v SELECT i, CASE WHEN i % 3 > 0 THEN i::DECIMAL / 4 END, 'v' FROM generate_series(500, 4500) AS r(i)")
		for _, q := range []string{
			"SELECT count(*), sum(t.k), sum(v.id) FROM t INNER HASH JOIN v ON t.x = v.x",
			"SELECT t.g, count(*), count(v.id) FROM t LEFT HASH JOIN v ON t.x = v.x AND v.id % 2 = 0 GROUP BY t.g ORDER BY t.g",
			"SELECT count(*), count(t.k), count(v.id) FROM t FULL HASH JOIN v ON t.x = v.x",
			"SELECT t.k, v.id FROM t INNER HASH JOIN v ON t.x = v.x ORDER BY t.k LIMIT 7",
			"SELECT count(*), min(v.id) FROM t RIGHT HASH JOIN v ON t.x = v.x AND t.s > v.s",
		} {
			ask("SET distsql = off")
			alone := ask(q)
			ask("SET distsql = always")
			if plan := ask("EXPLAIN (DISTSQL) " + q); !strings.Contains(plan, "exchange by hash") {
				t.Errorf("%s exchanges no rows:\n%s", q, plan)
			}
			parts := w.Sim.ProbeCount(flow.ProbePart)
			if got := ask(q); got != alone || strings.Contains(got, "error") {
				t.Errorf("%s\ndistributed:\n%s\nalone:\n%s\n%s", q, got, alone, ask("EXPLAIN ANALYZE "+q))
			}
			if w.Sim.ProbeCount(flow.ProbePart) == parts || w.Sim.ProbeCount(conn.ProbeAlone) > 0 {
				t.Errorf("%s ran on the gateway alone", q)
			}
		}
		if got := w.Cluster.Nodes()[0].Server().Flows().Total(); got.Interrupted > 0 {
			t.Errorf("parts were interrupted: %+v", got)
		}
		return nil
	})
}
