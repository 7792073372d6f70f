package live

import (
	"context"
	"path/filepath"
	"testing"
	"time"

	"github.com/jackc/pgx/v5"

	"simulacrum/db/server"
	"simulacrum/internal/app/outside"
	"simulacrum/internal/verdict/figures/figurestest"
	"simulacrum/scenarios"
	"simulacrum/scenarios/runner"
	"simulacrum/simtest/run"
)

// TestSessionReplays claims that a driver works on a simulated cluster through the loss of a region, and that the session replays without it,
// event for event.
func TestSessionReplays(t *testing.T) {
	dir := t.TempDir()
	s, err := Start(Config{Dir: dir, Pace: Fast, Seed: 3})
	if err != nil {
		t.Fatal(err)
	}
	ctx, cancel := context.WithTimeout(context.Background(), time.Minute)
	defer cancel()
	c, err := pgx.Connect(ctx, s.URL("us-west"))
	if err != nil {
		t.Fatal(err)
	}
	exec := func(sql string, args ...any) {
		t.Helper()
		if _, err := c.Exec(ctx, sql, args...); err != nil {
			t.Fatalf("%s: %v", sql, err)
		}
	}
	exec("CREATE TABLE t (a INT PRIMARY KEY, b TEXT)")
	exec("INSERT INTO t VALUES ($1, $2), ($3, $4)", 1, "x", 2, "y")
	if err := s.Fault("crash region:us-east for 20s"); err != nil {
		t.Fatal(err)
	}
	for _, wrong := range []string{"crash region:nowhere for 20s", "cut after commit 0", "cut commit 3", "cut after commit 3 for 2s"} {
		if err := s.Fault(wrong); err == nil {
			t.Errorf("the fault %q is accepted", wrong)
		}
	}
	exec("INSERT INTO t VALUES (3, 'z')")
	var n int
	if err := c.QueryRow(ctx, "SELECT count(*) FROM t").Scan(&n); err != nil || n != 3 {
		t.Fatalf("%d rows, %v", n, err)
	}
	c.Close(ctx)
	live, err := s.Stop()
	if err != nil {
		t.Fatal(err)
	}
	for _, v := range live.Verdicts {
		t.Logf("%s %s: %s", v.Check, v.Valid, v.Summary)
	}
	checkReplays(t, dir, live)
	q := run.Request{Scenario: filepath.Join(dir, ScenarioFile), Seed: 3, Out: t.TempDir()}
	if _, err := (runner.Scenarios{}).Run(q); err != nil {
		t.Fatal(err)
	}
	if got := figurestest.CheckFolder(t, q.Out, nil); got.LongestOutage == "" {
		t.Errorf("the insert that waited for the region's failover is no outage: %+v", got)
	}
}

// checkReplays replays the recording of a session exactly, and then by its responses.
func checkReplays(t *testing.T, dir string, live *scenarios.Result) {
	t.Helper()
	inputs, err := outside.Read(filepath.Join(dir, LogFile))
	if err != nil {
		t.Fatal(err)
	}
	sc, err := scenarios.Load(filepath.Join(dir, ScenarioFile))
	if err != nil {
		t.Fatal(err)
	}
	for _, loose := range []bool{false, true} {
		r, err := sc.Resolve(sc.Seed, server.Knobs(), server.Probes())
		if err != nil {
			t.Fatal(err)
		}
		again := scenarios.NewReplay(inputs, loose)
		res, err := scenarios.Run(r, scenarios.Options{Outside: again})
		if err != nil {
			t.Fatal(err)
		}
		if !loose && (again.Diverged != "" || res.Hash != live.Hash || res.Events != live.Events) {
			t.Errorf("the replay has %d events and trace %x, the session had %d and %x; %s", res.Events, res.Hash, live.Events, live.Hash, again.Diverged)
		}
	}
}
