package live

import (
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/jackc/pgx/v5"

	"simulacrum/checker"
	"simulacrum/internal/host/soak"
)

const hostClockScenario = `name = "host-clock"
dialect = "postgresql"
always = ["SELECT now() - at BETWEEN '0s' AND '1h' FROM t"]
[faults]
from = "0s"
to = "0s"
[workload]
name = "idle"
[topology]
replicas = 1
[[topology.region]]
name = "here"
zones = ["a"]
nodes = 1
clients = 1
`

func TestHostClock(t *testing.T) {
	soak.Slow(t)
	// The cluster's clocks are years behind, so that any use of them shows.
	cfg := Config{Scenario: filepath.Join(t.TempDir(), "s.toml"), Dir: t.TempDir(), Pace: Fast, HostClock: true, Epoch: time.Unix(15e8, 0)}
	if err := os.WriteFile(cfg.Scenario, []byte(hostClockScenario), 0o644); err != nil {
		t.Fatal(err)
	}
	s, err := Start(cfg)
	if err != nil {
		t.Fatal(err)
	}
	defer s.Stop()
	var conns [2]*pgx.Conn
	for i := range conns {
		if conns[i], err = pgx.Connect(t.Context(), s.URL("")); err != nil {
			t.Fatal(err)
		}
	}
	checkTimes(t, conns[0])
	checkTimeouts(t, conns[0], conns[1])
	res, err := s.Stop()
	if err != nil {
		t.Fatal(err)
	}
	for _, v := range res.Verdicts {
		if v.Check == "always" && v.Valid != checker.OK {
			t.Errorf("always: %s", v.Summary)
		}
	}
	checkReplays(t, cfg.Dir, res)
}

func checkTimes(t *testing.T, c *pgx.Conn) {
	if _, err := c.Exec(t.Context(), "CREATE TABLE t (at timestamptz DEFAULT now())"); err != nil {
		t.Fatal(err)
	}
	const insert = "INSERT INTO t DEFAULT VALUES RETURNING at"
	var times []time.Time
	for _, sql := range []string{insert, "SELECT now()", insert, "SELECT statement_timestamp()", "SELECT clock_timestamp() FROM pg_sleep(0.02)"} {
		var got time.Time
		before := time.Now()
		if err := c.QueryRow(t.Context(), sql).Scan(&got); err != nil || got.Before(before) || time.Until(got) > time.Millisecond {
			t.Errorf("%s, sent at %v: %v, %v", sql, before, got, err)
		}
		times = append(times, got)
	}
	var rows int
	sql := fmt.Sprintf("SELECT count(*) FROM t AS OF SYSTEM TIME '%s'", times[1].Format(time.RFC3339Nano))
	if err := c.QueryRow(t.Context(), sql).Scan(&rows); err != nil || rows != 1 {
		t.Errorf("%s: %d, %v", sql, rows, err)
	}
}

func checkTimeouts(t *testing.T, holder, waiter *pgx.Conn) {
	for _, c := range []struct{ holder, waiter, want string }{
		{"SELECT pg_advisory_lock(1)", "SELECT pg_sleep(0.2)", "<nil>"},
		{"", "SET LOCAL statement_timeout = 200; SELECT pg_advisory_lock(1)", "57014"},
		{"", "SET LOCAL lock_timeout = 200; SELECT pg_advisory_lock(1)", "55P03"},
		{"SET idle_session_timeout = 200", "SELECT pg_advisory_lock(1)", "<nil>"},
	} {
		began := time.Now()
		if _, err := holder.Exec(t.Context(), c.holder); err != nil {
			t.Fatal(err)
		}
		_, err := waiter.Exec(t.Context(), c.waiter)
		if took := time.Since(began); took < 200*time.Millisecond || !strings.Contains(fmt.Sprint(err), c.want) {
			t.Errorf("%+v: %v after %v", c, err, took)
		}
	}
}
