package frontend

import (
	"fmt"
	"time"

	"simulacrum/internal/sqlgen/wire"

	"github.com/jackc/pgx/v5/pgproto3"
)

// sessionObjects checks the state that a session keeps: sequence values, temporary tables, deferred
// constraints, prepared statements and running queries. It ends with historical reads.
func (t *trial) sessionObjects() {
	t.root.exec("CREATE TABLE t (k INT PRIMARY KEY, a INT); CREATE TABLE child (k INT CONSTRAINT fk REFERENCES t DEFERRABLE)")
	other := t.connect("root", t.database)
	t.checkSequence(other)
	t.checkTemporary(other)
	t.checkDeferred()
	t.checkReplanning()
	t.checkCancel(other)
	t.checkHistory(other)
}

// checkSequence compares a cycling sequence with a counter. Rollbacks do not undo it.
func (t *trial) checkSequence(other *conn) {
	c, step, high := t.root, 1+t.IntN(3), 10+t.IntN(100)
	c.exec(fmt.Sprintf("CREATE SEQUENCE s INCREMENT %d MAXVALUE %d CYCLE", step, high))
	next := 1
	draw := func() string {
		if next > high {
			next = 1
		}
		next += step
		return fmt.Sprint(next - step)
	}
	t.repeat(8, func() {
		var want []string
		for range 1 + t.IntN(12) {
			want = append(want, draw())
		}
		last := want[len(want)-1]
		c.rows(fmt.Sprintf("BEGIN; SELECT nextval('s') FROM generate_series(1, %d); %s", len(want), t.oneOf("COMMIT", "ROLLBACK")), want...)
		c.rows("SELECT currval('s'), lastval()", last+" "+last)
		other.expect("55000", t.oneOf("SELECT currval('s')", "SELECT lastval()"))
		if t.chance(40) {
			called := t.chance(50)
			next = 1 + t.IntN(high)
			if other.exec(fmt.Sprintf("SELECT setval('s', %d, %t)", next, called)); called {
				other.rows("SELECT last_value FROM s", draw())
			}
		}
	})
	c.expect("22003", fmt.Sprintf("SELECT setval('s', %d)", high+1))
	c.expect("55000", "DISCARD SEQUENCES; SELECT currval('s')")
}

func (t *trial) checkTemporary(other *conn) {
	c := t.connect("root", t.database)
	c.exec("CREATE TEMP TABLE t (k INT); INSERT INTO t VALUES (7)")
	c.rows("TABLE t", "7")
	other.rows("TABLE t")
	c.rows("BEGIN; CREATE TEMP TABLE brief ON COMMIT DROP AS SELECT k FROM t; TABLE brief; COMMIT", "7")
	c.expect("42P01", "TABLE brief")
	if t.chance(50) {
		c.exec(t.oneOf("DISCARD TEMP", "DISCARD ALL"))
		c.rows("TABLE t")
	}
	c.close()
}

// checkDeferred inserts a child before its parent, or without one.
func (t *trial) checkDeferred() {
	c := t.root
	for k := 100; k < 104; k++ {
		deferred, parent, end := t.chance(80), t.chance(50), t.oneOf("COMMIT", "SET CONSTRAINTS ALL IMMEDIATE", "RELEASE cockroach_restart")
		c.exec("BEGIN; SAVEPOINT cockroach_restart; SET CONSTRAINTS " + t.oneOf("ALL ", "fk ") + map[bool]string{true: "DEFERRED", false: "IMMEDIATE"}[deferred])
		if c.expect(map[bool]string{false: "23503"}[deferred], fmt.Sprintf("INSERT INTO child VALUES (%d)", k)); deferred {
			if parent {
				c.exec(fmt.Sprintf("INSERT INTO t VALUES (%d)", k))
			}
			c.expect(map[bool]string{false: "23503"}[parent], end)
		}
		c.exec("COMMIT")
		c.rows(fmt.Sprintf("SELECT (count(*) = 1)::TEXT FROM child WHERE k = %d", k), fmt.Sprint(deferred && parent))
	}
}

// checkReplanning checks that a prepared statement keeps the type of its placeholder when something
// makes the server plan it again.
func (t *trial) checkReplanning() {
	c := t.root
	c.exec("CREATE TYPE e AS ENUM ('b', 'a')")
	c.exec("PREPARE p (e, e[]) AS SELECT $1 < $2[1], pg_typeof($1)::TEXT")
	c.exec(t.oneOf("SET application_name = 'x'", "ALTER TYPE e ADD VALUE 'c'", "CREATE SCHEMA sc"))
	c.rows("EXECUTE p ('b', '{a}')", "t e")
}

// checkCancel cancels a query by the ID that SHOW QUERIES lists. Sessions see only their own gateway.
func (t *trial) checkCancel(other *conn) {
	c := t.root
	if c.exec("SHOW node_id").Value() != other.exec("SHOW node_id").Value() {
		return
	}
	sql := "SELECT pg_sleep(3), '" + t.stem + "'"
	other.send(sql+"; -- in another session", wire.Encode(&pgproto3.Query{String: sql}))
	t.server.Sleep(200 * time.Millisecond)
	canceled := c.exec("CANCEL QUERIES IF EXISTS SELECT query_id FROM [SHOW QUERIES] WHERE query = "+quote(sql)).Tag == "CANCEL QUERIES 1"
	other.cancelable = true
	r := other.receive()
	other.cancelable = false
	t.check((r.Code == "57014") == canceled, "the query ended with %q, but canceled is %t", r.Code, canceled)
}

// checkHistory updates one row, reads it by a prepared statement, and later reads its old versions.
func (t *trial) checkHistory(other *conn) {
	c := t.root
	other.sync("-- prepare p", &pgproto3.Parse{Name: "p", Query: "SELECT * FROM t WHERE k = $1"}, &pgproto3.Describe{ObjectType: 'S', Name: "p"})
	other.rows("SELECT name FROM pg_prepared_statements", "p")
	read := func() *wire.Response {
		return other.sync("-- execute p", &pgproto3.Bind{PreparedStatement: "p", Parameters: [][]byte{[]byte("1")}}, &pgproto3.Execute{})
	}
	var times, values []string
	for v := range 4 {
		values = append(values, fmt.Sprint(v))
		times = append(times, c.exec(fmt.Sprintf("BEGIN; UPSERT INTO t VALUES (1, %d); SELECT cluster_logical_timestamp(); COMMIT", v)).Value())
		t.equal("the prepared read", read().Lines(), []string{fmt.Sprint("1 ", v)})
		other.rows("SELECT a FROM t WHERE k = 1", values[v])
	}
	for _, v := range t.Perm(len(times)) {
		other.rows(fmt.Sprintf(t.oneOf("SELECT a FROM t AS OF SYSTEM TIME %s WHERE k = 1", "SELECT a FROM t AS OF SYSTEM TIME ('%s' || '') WHERE k = 1",
			"BEGIN; SET TRANSACTION AS OF SYSTEM TIME '%s'; SELECT a FROM t WHERE k = 1; COMMIT"), times[v]), values[v])
	}
	other.expect("22023", "SELECT a FROM t AS OF SYSTEM TIME "+t.oneOf("'1h'", "0", "'0s'", "'soon'", "'2999-01-01'", "'584 years'", "'1900-01-01'", "'infinity'", "with_max_staleness('-1s')"))
	t.server.Sleep(time.Second) // longer than the bounds and the clocks' offsets
	stale := other.exec("SELECT a FROM t AS OF SYSTEM TIME " + t.oneOf("with_max_staleness('100ms')", "with_min_timestamp(now() - INTERVAL '100ms')", "'-100ms'") + " WHERE k = 1").Value()
	t.check(stale == values[len(values)-1], "a stale read gave %q", stale)
	c.exec("ALTER TABLE t ADD COLUMN b INT")
	r := read()
	t.check(r.Code == "0A000", "a described statement whose columns have changed gave %q %q", r.Code, r.Lines())
}
