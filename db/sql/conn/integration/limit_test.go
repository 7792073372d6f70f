package integration

import (
	"strings"
	"testing"
	"time"

	"simulacrum/cluster/sqltest"
	"simulacrum/db/kv"
	"simulacrum/db/sql/conn"
	"simulacrum/db/sql/sqlstate"
	"simulacrum/internal/app/postgres"
	"simulacrum/internal/host/soak"
	"simulacrum/sim/env"
)

// limited are a table, and queries that a second transaction runs while the first one has its locks.
var limited = struct {
	schema string
	cases  []struct{ first, second, want string }
}{
	"CREATE TABLE t (a INT, b INT, c INT, v INT, PRIMARY KEY (a, b)); CREATE INDEX by_c ON t (c); INSERT INTO t SELECT 1 + div(i, 5), i, i % 7, i FROM generate_series(0, 14) AS g(i)",
	[]struct{ first, second, want string }{
		{"a = 1 ORDER BY b LIMIT 1 FOR UPDATE", "a = 1 AND b > 0 ORDER BY b LIMIT 1 FOR UPDATE NOWAIT", "1"},
		{"a = 1 ORDER BY b LIMIT 1 FOR UPDATE", "a = 1 ORDER BY b LIMIT 1 FOR UPDATE NOWAIT", "55P03"},
		{"a = 1 ORDER BY b DESC LIMIT 1 FOR UPDATE", "a = 1 AND b < 4 ORDER BY b DESC LIMIT 2 FOR UPDATE NOWAIT", "3 2"},
		{"a = 1 ORDER BY b LIMIT 1 OFFSET 1 FOR UPDATE", "a = 1 AND b = 2 FOR UPDATE NOWAIT", "2"},
		{"a = 1 ORDER BY b LIMIT 1 OFFSET 1 FOR UPDATE", "a = 1 AND b = 0 FOR UPDATE NOWAIT", "55P03"},
		{"a = 1 ORDER BY b LIMIT 2 FOR UPDATE", "a = 1 ORDER BY b LIMIT 1 FOR UPDATE SKIP LOCKED", "2"},
		{"a = 1 ORDER BY b LIMIT 1 FOR UPDATE", "a IN (1, 3) ORDER BY a, b LIMIT 2 FOR UPDATE SKIP LOCKED", "1 2"},
		{"c = 3 OR a = 3 AND b = 11 FOR UPDATE", "a = 1 AND b = 4 FOR UPDATE NOWAIT", "4"},
		{"c = 3 OR a = 3 AND b = 11 FOR UPDATE", "a = 3 AND b = 11 FOR UPDATE NOWAIT", "55P03"},
	},
}

// TestLimitLocksWhatItReturns claims that a transaction locks the rows that its query returns or skips, and others can lock the next ones.
func TestLimitLocksWhatItReturns(t *testing.T) {
	w := sqltest.New(t, 1)
	w.Do(func(task env.Task, _ env.Env, _ *kv.DB) error {
		open := func(sql string) *conn.Conn {
			c, err := w.Cluster.Nodes()[0].Server().SQL().Open(task, conn.Options{})
			if err == nil {
				err = c.Query(task, sql, &printer{new(strings.Builder), nil})
			}
			if err != nil {
				t.Fatalf("%s: %v", sql, err)
			}
			return c
		}
		open(limited.schema)
		if err := task.Sleep(10 * time.Second); err != nil { // the locks of the INSERT are resolved
			return err
		}
		ask := func(first, second, want string) {
			a, b := open("BEGIN; "+first), open("BEGIN")
			var out strings.Builder
			err := b.Query(task, second, &printer{&out, nil})
			got := string(codeOf(err))
			if err == nil {
				_, rows, _ := strings.Cut(out.String(), "\n")
				rows, _, _ = strings.Cut(rows, "SELECT ")
				got = strings.Join(strings.Fields(rows), " ")
			}
			if got != want {
				t.Errorf("%s\nbeside %s gives %q, not %q", second, first, got, want)
			}
			a.Close(task)
			b.Close(task)
		}
		for _, x := range limited.cases {
			ask("SELECT b FROM t WHERE "+x.first, "SELECT b FROM t WHERE "+x.second, x.want)
		}
		// The index's entry is free while its row is locked.
		ask("SELECT b FROM t WHERE a = 1 AND b = 0 FOR UPDATE", "SELECT v FROM t@by_c WHERE c = 0 LIMIT 1 FOR UPDATE SKIP LOCKED", "7")
		if err := task.Sleep(10 * time.Second); err != nil { // all transactions have ended
			return err
		}
		// Each of many workers finds a row of its own, through an index that does not have all columns.
		for worker := range 5 {
			var out strings.Builder
			if err := open("BEGIN").Query(task, "SELECT * FROM t@by_c WHERE c < 3 LIMIT 1 FOR UPDATE SKIP LOCKED", &printer{&out, nil}); err != nil {
				return err
			}
			if !strings.Contains(out.String(), "SELECT 1") {
				t.Errorf("worker %d finds %s", worker+1, out.String())
			}
		}
		return nil
	})
}

// TestPostgreSQLLocksAsMuch asks a real PostgreSQL the same.
func TestPostgreSQLLocksAsMuch(t *testing.T) {
	soak.Slow(t)
	server := postgres.Start(t)
	open := func(sql string) *postgres.Conn {
		c, err := server.Connect("postgres", "root")
		if err == nil {
			_, err = c.Exec(sql)
		}
		if err != nil {
			t.Fatalf("%s: %v", sql, err)
		}
		return c
	}
	open(limited.schema + "; ANALYZE t").Close()
	for _, x := range limited.cases {
		a, b := open("BEGIN; SET enable_seqscan = off; SELECT b FROM t WHERE "+x.first), open("BEGIN; SET enable_seqscan = off")
		r, err := b.Exec("SELECT b FROM t WHERE " + x.second)
		got := []string{string(codeOf(err))}
		if err == nil {
			got = nil
			for _, row := range r.Rows {
				got = append(got, *row[0])
			}
		}
		if s := strings.Join(got, " "); s != x.want {
			t.Errorf("%s\nbeside %s gives %q, not %q", x.second, x.first, s, x.want)
		}
		a.Close()
		b.Close()
	}
}

func codeOf(err error) sqlstate.Code {
	if err == nil {
		return ""
	}
	return sqlstate.CodeOf(err)
}
