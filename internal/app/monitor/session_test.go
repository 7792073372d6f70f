//go:build unix

package monitor

import (
	"context"
	"testing"
	"time"

	"github.com/jackc/pgx/v5/pgconn"

	"simulacrum/internal/app/inject"
	"simulacrum/internal/app/pgproxy"
	"simulacrum/internal/app/postgres"
	"simulacrum/internal/app/race"
	"simulacrum/internal/app/upstream"
	"simulacrum/internal/host/soak"
	"simulacrum/nemesis/faultspec"
	"simulacrum/simtest/run"
)

func check(t testing.TB, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

// startCounting starts a session without faults. target leads directly to its server.
func startCounting(t testing.TB) (session *Session, counts *inject.Counts, target string) {
	target = postgres.StartAny(t).ConnString()
	server, err := upstream.Open(t.Context(), target+" dbname=template1")
	check(t, err)
	t.Cleanup(func() { server.Close() })
	database, err := server.Copy()
	check(t, err)
	session, err = Start(Config{Copy: database})
	check(t, err)
	t.Cleanup(func() { session.Stop() })
	counts, err = session.Count(faultspec.Filter{})
	check(t, err)
	return session, counts, target
}

// The inspector has no server, so it must not even send the query.
func TestProbesTakeNoAdvisoryLocks(t *testing.T) {
	in := newInspector(nil)
	p := &race.Probe{Query: "SELECT id FROM jobs WHERE pg_try_advisory_lock(id)", Read: new(race.Statement)}
	in.sources.Store(p.Read, source{Statement: new(pgproxy.Statement)})
	if got := in.evaluate(p).digest; got != "" {
		t.Errorf("got %q", got)
	}
}

// The test keeps the session's lock, so a connection that waited for its follower would time out.
func TestRunWithoutFaultsCountsInTheBackground(t *testing.T) {
	soak.Slow(t)
	session, counts, _ := startCounting(t)
	ctx, cancel := context.WithTimeout(t.Context(), 20*time.Second)
	defer cancel()
	const create = "CREATE TABLE t (n int); CREATE FUNCTION pay() RETURNS void LANGUAGE sql AS 'INSERT INTO t VALUES (1)'"
	session.mu.Lock()
	c, err := pgconn.Connect(ctx, session.URL())
	// The first query fills the cache of functions. Only while pay exists does its call count as a commit.
	for _, sql := range []string{"SELECT abs(1)", create, "SELECT pay()", "DROP FUNCTION pay"} {
		if err == nil {
			err = c.Exec(ctx, sql).Close()
		}
	}
	session.mu.Unlock()
	check(t, err)
	check(t, session.StopCounting())
	if counts.Statements != 2 || counts.Commits != 3 {
		t.Errorf("got %d statements and %d commits, want 2 and 3", counts.Statements, counts.Commits)
	}
}

// The server rejects the batch at its first statement, so the insert never starts.
func TestRejectedBatchTestsAnEmptyTable(t *testing.T) {
	soak.Slow(t)
	invariants := []string{"SELECT count(*) = 0 FROM audit", "SELECT count(*) = 0 FROM audit WHERE n < 0", "SELECT count(*) = 0 FROM idle"}
	session, err := Start(Config{Copy: newTemplate(t, "CREATE TABLE audit (n int); CREATE TABLE idle (n int)"), Always: invariants})
	check(t, err)
	c, err := pgconn.Connect(t.Context(), session.URL())
	check(t, err)
	err = c.Exec(t.Context(), "BEGIN; INSERT INTO audit VALUES (1); COMMIT; SELCT 1").Close()
	if err == nil {
		t.Error("the batch has succeeded")
	}
	got := session.Stop().Obligations
	for i, want := range []run.Status{run.StatusPartlyMet, run.StatusUnmet, run.StatusUnmet} {
		if got[i].Status != want {
			t.Errorf("got %q, want %q: %s", got[i].Status, want, got[i])
		}
	}
}

func TestBacklogKeepsOrderAndTimes(t *testing.T) {
	var b backlog
	var before, seen []time.Time
	for i := range maxBacklog + batchSize/2 {
		before = append(before, time.Now())
		b.add(func() {
			if len(seen) != i {
				t.Errorf("call %d follows %d others", i, len(seen))
			}
			seen = append(seen, b.now())
		})
	}
	before = append(before, time.Now())
	b.drain()
	for i, at := range seen {
		if at.Before(before[i]) || at.After(before[i+1]) {
			t.Fatalf("call %d was added at %v, and sees the time %v", i, before[i], at)
		}
	}
	if len(seen) != len(before)-1 {
		t.Errorf("%d of %d calls have run", len(seen), len(before)-1)
	}
}

// BenchmarkQuery compares the cheapest queries with and without a session in between. They are the
// worst case for the overhead of -upstream.
func BenchmarkQuery(b *testing.B) {
	session, _, target := startCounting(b)
	for _, route := range []struct{ name, address string }{{"direct", target}, {"proxy", session.URL()}} {
		b.Run(route.name, func(b *testing.B) {
			c, err := pgconn.Connect(b.Context(), route.address)
			for err == nil && b.Loop() {
				err = c.Exec(context.Background(), "SELECT relname FROM pg_class WHERE oid = 1259").Close()
			}
			if err != nil {
				b.Fatal(err)
			}
		})
	}
}
