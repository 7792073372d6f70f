package live

import (
	"context"
	"errors"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/jackc/pgx/v5"
	"github.com/jackc/pgx/v5/pgconn"

	"simulacrum/internal/app/outside"
	"simulacrum/internal/host/soak"
	"simulacrum/scenarios"
)

const threeNodes = `name = "three"
dialect = "postgresql"
[checks]
always = ["SELECT count(*) = 0 FROM t WHERE id / 2 = 50"]
[workload]
name = "idle"
[[topology.region]]
name = "here"
zones = ["a", "b", "c"]
nodes = 1
clients = 1
`

func TestFaultsAtStatementsAndCommits(t *testing.T) {
	soak.Slow(t)
	ctx, file := context.Background(), filepath.Join(t.TempDir(), "three.toml")
	if err := os.WriteFile(file, []byte(threeNodes), 0o666); err != nil {
		t.Fatal(err)
	}
	s, err := Start(Config{Scenario: file, Pace: Fast})
	if err != nil {
		t.Fatal(err)
	}
	defer s.Stop()
	connect := func() *pgx.Conn {
		c, err := pgx.Connect(ctx, s.URL(""))
		if err != nil {
			t.Fatal(err)
		}
		t.Cleanup(func() { c.Close(ctx) })
		return c
	}
	// exec returns the SQLSTATE of the first statement that fails, or "lost" for a broken connection.
	exec := func(c *pgx.Conn, statements ...string) string {
		for _, sql := range statements {
			var e *pgconn.PgError
			if _, err := c.Exec(ctx, sql); errors.As(err, &e) {
				return e.Code
			} else if err != nil {
				return "lost"
			}
		}
		return ""
	}
	fault := func(text string) {
		if err := s.Fault(text); err != nil {
			t.Fatal(err)
		}
	}
	c := connect()
	exec(c, "CREATE TABLE t (id int PRIMARY KEY)")
	implicit := []string{"INSERT INTO t VALUES (1)"}
	explicit := []string{"BEGIN", "INSERT INTO t VALUES (1)", "INSERT INTO t VALUES (2)", "COMMIT"}
	cases := []struct {
		fault      string
		statements []string
		code       string
		rows       int
	}{
		{"error 40001 at statement 2", explicit, "40001", 0},
		{"error 40001 before commit 1", explicit, "40001", 0},
		{"error 40001 before commit 1", implicit, "40001", 0},
		{"error 40003 before commit 1", explicit, "40003", 0},
		{"error 40003 after commit 1", explicit, "40003", 2},
		{"error 40003 after commit 1", implicit, "40003", 1},
		{"error 40003 after commit 1 without ddl", []string{"CREATE TABLE u (id int)", implicit[0]}, "40003", 1},
		{`error 40001 at statement 1 matching "INSERT" except "1"`, []string{"SELECT 2", implicit[0], "INSERT INTO t VALUES (2)"}, "40001", 1},
	}
	for _, tc := range cases {
		fault(tc.fault)
		code, rows := exec(c, tc.statements...), 0
		exec(c, "ROLLBACK")
		if err := c.QueryRow(ctx, "SELECT count(*) FROM t").Scan(&rows); err != nil || code != tc.code || rows != tc.rows {
			t.Errorf("%s: %q fails with %q and leaves %d rows, %v; want %s and %d", tc.fault, tc.statements, code, rows, err, tc.code, tc.rows)
		}
		exec(c, "DELETE FROM t")
	}

	idle := connect()
	exec(c, "BEGIN")
	fault("drop idle connections")
	if got := exec(c, "INSERT INTO t VALUES (101)", "COMMIT") + "," + exec(idle, "SELECT 1"); got != ",lost" {
		t.Errorf("the busy and the idle connection end with %q", got)
	}
	res, err := s.Stop()
	if err != nil {
		t.Fatal(err)
	}
	checkInjections(t, res, len(cases)+1)
}

// checkInjections checks the faults of the session, and that the invariant names its violator.
func checkInjections(t *testing.T, res *scenarios.Result, want int) {
	if len(res.Injections) != want {
		t.Errorf("%d faults are reported, want %d", len(res.Injections), want)
	}
	violations := ""
	for _, v := range res.Verdicts {
		if v.Valid.String() != "ok" {
			violations += v.Check + ": " + strings.Join(v.Details, "\n")
		}
	}
	if !strings.HasPrefix(violations, "always: ") || !strings.HasSuffix(violations, "Its statement: COMMIT") ||
		!strings.Contains(violations, "Its client: c1 at n") || !strings.Contains(violations, "Its statement: INSERT INTO t VALUES (101)") {
		t.Errorf("the violations are:\n%s", violations)
	}
}

// A connection that the past leaves open is closed, so its locks do not block the new session.
func TestPastConnectionsAreClosed(t *testing.T) {
	soak.Slow(t)
	ctx, cancel := context.WithTimeout(context.Background(), time.Minute)
	defer cancel()
	session := func(past []outside.Input, sql string) []outside.Input {
		dir := t.TempDir()
		s, err := Start(Config{Pace: Fast, Dir: dir, Past: past})
		if err != nil {
			t.Fatal(err)
		}
		c, err := pgx.Connect(ctx, s.URL(""))
		if err == nil {
			defer c.Close(ctx)
			_, err = c.Exec(ctx, sql)
		}
		_, stopErr := s.Stop()
		inputs, readErr := outside.Read(filepath.Join(dir, LogFile))
		if err := errors.Join(err, stopErr, readErr); err != nil {
			t.Fatal(err)
		}
		return inputs
	}
	past := session(nil, "CREATE TABLE t (id int PRIMARY KEY); COMMIT; BEGIN; INSERT INTO t VALUES (1)")
	added := session(past, "SET lock_timeout = '5s'; INSERT INTO t VALUES (1)")[len(past)-1:]
	if added[0].Kind != outside.Close || added[0].Conn != 1 || slices.ContainsFunc(added[1:], func(in outside.Input) bool { return in.Conn == 1 }) {
		t.Errorf("the new session added %v", added)
	}
}
