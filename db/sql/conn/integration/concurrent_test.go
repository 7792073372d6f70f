package integration

import (
	"fmt"
	"math/rand/v2"
	"strings"
	"testing"

	"simulacrum/cluster/sqltest"
	"simulacrum/db/kv"
	"simulacrum/db/sql/conn"
	"simulacrum/db/sql/sqlstate"
	"simulacrum/internal/host/soak"
	"simulacrum/sim/env"
)

// TestConstraintsAmongClients: clients of three gateways insert e-mail addresses that must be unique, orders that must have their
// customer, and delete customers, all at once. What is there at the end breaks no constraint, each index has what its table has, and
// clients were told of nothing but broken constraints and transactions to be run again.
func TestConstraintsAmongClients(t *testing.T) {
	soak.Slow(t)
	w := sqltest.New(t, 3)
	ask := func(sql string) string {
		var out strings.Builder
		w.Do(func(task env.Task, _ env.Env, _ *kv.DB) error {
			c, err := w.Cluster.Nodes()[0].Server().SQL().Open(task, conn.Options{})
			if err != nil {
				return err
			}
			defer c.Close(task)
			return c.Query(task, sql, &printer{&out, nil})
		})
		return out.String()
	}
	ask(`CREATE TABLE customers (id INT PRIMARY KEY, email STRING UNIQUE, age INT, INDEX (age) STORING (email));
		CREATE TABLE orders (id INT PRIMARY KEY, customer INT NOT NULL REFERENCES customers, note STRING, INDEX (note));
		ALTER TABLE customers SPLIT AT VALUES (10), (20); ALTER TABLE orders SPLIT AT VALUES (300)`)
	told := map[sqlstate.Code]int{}
	running := 0
	for n := range 3 {
		server := w.Cluster.Nodes()[n].Server()
		for client := range 3 {
			running++
			rng := rand.New(rand.NewPCG(uint64(n), uint64(client)))
			server.Env().Go("client", func(task env.Task) {
				defer func() { running-- }()
				c, err := server.SQL().Open(task, conn.Options{})
				if err != nil {
					t.Error(err)
					return
				}
				for range soak.Size(50, 150) {
					id, other := rng.IntN(30), rng.IntN(30)
					sql := []string{
						fmt.Sprintf("INSERT INTO customers VALUES (%d, 'c%d@x', %d)", id, other, rng.IntN(5)),
						fmt.Sprintf("UPDATE customers SET email = 'c%d@x', age = age + 1 WHERE id = %d", other, id),
						fmt.Sprintf("INSERT INTO orders VALUES (%d, %d, 'n%d')", rng.IntN(600), id, other),
						fmt.Sprintf("DELETE FROM orders WHERE customer = %d", id),
						fmt.Sprintf("BEGIN; DELETE FROM orders WHERE customer = %d; DELETE FROM customers WHERE id = %d; COMMIT", id, id),
						fmt.Sprintf("DELETE FROM customers WHERE id = %d", id),
						fmt.Sprintf("UPSERT INTO customers VALUES (%d, 'c%d@x', 7)", id, other),
					}[rng.IntN(7)]
					err := c.Query(task, sql, &printer{new(strings.Builder), nil})
					if err == nil {
						told[sqlstate.Successful]++
						continue
					}
					told[sqlstate.CodeOf(err)]++
					switch sqlstate.CodeOf(err) {
					case sqlstate.UniqueViolation, sqlstate.ForeignKeyViolation, sqlstate.SerializationFailure:
					default:
						t.Errorf("%s: %v", sql, err)
					}
					if c.Status() != conn.Idle {
						c.Query(task, "ROLLBACK", &printer{new(strings.Builder), nil})
					}
				}
			})
		}
	}
	w.Do(func(task env.Task, _ env.Env, _ *kv.DB) error {
		for running > 0 {
			if err := task.Sleep(1e8); err != nil {
				return err
			}
		}
		return nil
	})
	for _, sql := range []string{
		"SELECT email FROM customers@primary GROUP BY email HAVING count(*) > 1 AND email IS NOT NULL",
		"SELECT * FROM orders WHERE customer NOT IN (SELECT id FROM customers)",
		"SELECT id, email FROM customers@primary EXCEPT SELECT id, email FROM customers@customers_email_key",
		"SELECT id, email FROM customers@customers_email_key EXCEPT SELECT id, email FROM customers@primary",
		"SELECT id, email, age FROM customers@primary EXCEPT SELECT id, email, age FROM customers@customers_age_idx",
		"SELECT id, email, age FROM customers@customers_age_idx EXCEPT SELECT id, email, age FROM customers@primary",
		"SELECT id, note FROM orders@primary EXCEPT SELECT id, note FROM orders@orders_note_idx",
		"SELECT id, note FROM orders@orders_note_idx EXCEPT SELECT id, note FROM orders@primary",
	} {
		if got := ask(sql); !strings.HasSuffix(got, "\nSELECT 0\n") {
			t.Errorf("%s finds\n%s", sql, got)
		}
	}
	if told[sqlstate.Successful] < 100 || told[sqlstate.UniqueViolation] == 0 || told[sqlstate.ForeignKeyViolation] == 0 {
		t.Errorf("too little happened: %v", told)
	}
	t.Log(told)
}

// Under contention, an automatic retry keeps the savepoints that the client made before its first
// statement.
func TestSavepointsOutliveAttempts(t *testing.T) {
	w := sqltest.New(t, 3)
	open := func(n int, fn func(c *conn.Conn, task env.Task) error) (done func() bool) {
		s := w.Cluster.Nodes()[n].Server()
		task := s.Env().Go("client", func(task env.Task) {
			c, err := s.SQL().Open(task, conn.Options{})
			if err == nil {
				err = fn(c, task)
				c.Close(task) // after an error, the other clients would wait for its locks
			}
			if err != nil {
				t.Error(err)
			}
		})
		return task.Done
	}
	ask := func(c *conn.Conn, task env.Task, sql string) error {
		return c.Query(task, sql, &printer{new(strings.Builder), nil})
	}
	wait := func(done ...func() bool) {
		for _, d := range done {
			w.Do(func(task env.Task, _ env.Env, _ *kv.DB) error {
				for !d() {
					if err := task.Sleep(1e8); err != nil {
						return err
					}
				}
				return nil
			})
		}
	}
	wait(open(0, func(c *conn.Conn, task env.Task) error {
		return ask(c, task, "CREATE TABLE t (a INT PRIMARY KEY, b INT); INSERT INTO t VALUES (1, 0)")
	}))
	attempts := func(n int) int64 {
		m := w.Cluster.Nodes()[n].Server().Counters().Txns
		return m.Restarts + m.Aborts
	}
	retried := false
	var clients []func() bool
	for n := range 3 {
		clients = append(clients, open(n, func(c *conn.Conn, task env.Task) error {
			for range 30 {
				for _, sql := range []string{"BEGIN", "SAVEPOINT s", "UPDATE t SET b = b + 1 WHERE a = 1", "ROLLBACK TO SAVEPOINT s", "UPDATE t SET b = b + 1 WHERE a = 1", "COMMIT"} {
					before := attempts(n)
					err := ask(c, task, sql)
					if err != nil && sqlstate.CodeOf(err) != sqlstate.SerializationFailure {
						return fmt.Errorf("%s: %w", sql, err)
					}
					retried = retried || err == nil && strings.HasPrefix(sql, "UPDATE") && attempts(n) > before
				}
			}
			return nil
		}))
	}
	wait(clients...)
	if !retried {
		t.Error("no statement was retried automatically")
	}
}
