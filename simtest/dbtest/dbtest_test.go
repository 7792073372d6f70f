package dbtest_test

import (
	"context"
	"database/sql"
	"errors"
	"flag"
	"fmt"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/jackc/pgx/v5"
	"pgregory.net/rapid"

	"simulacrum/internal/host/soak"
	"simulacrum/simtest/dbtest"
	"simulacrum/simtest/fault"
)

const (
	east      = "us-east"
	increment = "UPDATE counter SET n = n + 1"
)

var counter = dbtest.Config{
	Setup:     script("CREATE TABLE counter (id int PRIMARY KEY, n int)", "INSERT INTO counter VALUES (1, 0)"),
	Isolation: "read-committed",
}

// script returns a Config.Setup that executes statements.
func script(statements ...string) func(*sql.DB) error {
	return func(db *sql.DB) error {
		for _, s := range statements {
			if _, err := db.Exec(s); err != nil {
				return err
			}
		}
		return nil
	}
}

func mustExec(t rapid.TB, db *sql.DB, statement string, args ...any) {
	t.Helper()
	if _, err := db.Exec(statement, args...); err != nil {
		t.Fatal(err)
	}
}

func expect[T comparable](t rapid.TB, db *sql.DB, query string, want T) {
	t.Helper()
	var got T
	if err := db.QueryRow(query).Scan(&got); err != nil || got != want {
		t.Fatalf("%s = %.100v, %v; want %.100v", query, got, err, want)
	}
}

func setFlag(t *testing.T, name string, value int) {
	f := flag.Lookup(name).Value
	old := f.String()
	f.Set(fmt.Sprint(value))
	t.Cleanup(func() { f.Set(old) })
}

func TestCasesStartFromOneSetup(t *testing.T) {
	soak.QuickChecks(t, 5)
	setups := 0
	cfg := dbtest.Config{Seed: 1, Setup: func(db *sql.DB) error {
		setups++
		return script(`CREATE TABLE t (id serial PRIMARY KEY, u uuid UNIQUE DEFAULT gen_random_uuid(), at timestamptz DEFAULT now())`,
			"INSERT INTO t DEFAULT VALUES", "CREATE INDEX ON t (at)", "ALTER TABLE t SPLIT AT VALUES (2)", "SELECT pg_advisory_lock(1)")(db)
	}}
	dbtest.Check(t, cfg, func(t *rapid.T, c *dbtest.Cluster) {
		db := c.DB(east)
		mustExec(t, db, "INSERT INTO t DEFAULT VALUES")
		expect(t, db, "SELECT string_agg(id::text, ',' ORDER BY at) FROM t", "1,2")
		expect(t, db, "SELECT count(*) FROM [SHOW RANGES FROM TABLE t]", 2)
		expect(t, db, "SELECT pg_try_advisory_lock(1)", true)
		mustExec(t, db, "ALTER TABLE t ADD COLUMN added int NOT NULL DEFAULT 1")
	})
	if setups != 1 {
		t.Errorf("Setup ran %d times", setups)
	}
}

func TestCasesKeepAllKindsOfObjects(t *testing.T) {
	cfg := dbtest.Config{Setup: script(
		"CREATE SCHEMA audit",
		"CREATE TYPE mood AS ENUM ('good', 'bad')",
		"CREATE TABLE audit.log (id serial PRIMARY KEY, m mood NOT NULL)",
		"CREATE TABLE events (id int PRIMARY KEY, m mood) PARTITION BY RANGE (id)",
		"CREATE TABLE early PARTITION OF events FOR VALUES FROM (0) TO (10)",
		"CREATE VIEW logged AS SELECT string_agg(id || ':' || m::text, ',' ORDER BY id) FROM audit.log",
		"CREATE FUNCTION note() RETURNS trigger LANGUAGE plpgsql AS 'BEGIN INSERT INTO audit.log (m) VALUES (NEW.m); RETURN NEW; END'",
		"CREATE TRIGGER note AFTER INSERT ON early FOR EACH ROW EXECUTE FUNCTION note()",
		"INSERT INTO events VALUES (1, 'good')")}
	dbtest.Run(t, cfg, func(t *testing.T, c *dbtest.Cluster) {
		mustExec(t, c.DB(east), "INSERT INTO events VALUES (2, 'bad')")
		expect(t, c.DB(east), "SELECT * FROM logged", "1:good,2:bad")
	})
}

func TestCasesKeepThePlacementOfSetup(t *testing.T) {
	soak.Slow(t)
	cfg := dbtest.Config{Topology: dbtest.Topology{Zones: 3}, Setup: script(`ALTER DATABASE defaultdb SET PRIMARY REGION "us-west"`, "CREATE TABLE t (id int PRIMARY KEY)")}
	dbtest.Run(t, cfg, func(t *testing.T, c *dbtest.Cluster) {
		expect(t, c.DB("us-west"), "SELECT replicas @> ARRAY[4, 5, 6] FROM [SHOW RANGES FROM TABLE t]", true)
		for i := range 200 {
			if f := c.Faults(fault.Crash).Example(i); f.Target == fault.Region("us-west") {
				t.Fatalf("the table does not survive %#v", f)
			}
		}
	})
}

func TestClocksAdvanceTogether(t *testing.T) {
	soak.Slow(t)
	t.Parallel()
	dbtest.Run(t, counter, func(t *testing.T, c *dbtest.Cluster) {
		db := c.DB(east)
		time.Sleep(time.Minute)
		var now time.Time
		if err := db.QueryRow("SELECT now()").Scan(&now); err != nil || time.Since(now).Abs() > time.Second {
			t.Errorf("now() = %v, %v at %v", now, err, time.Now())
		}
		start := time.Now()
		ctx, cancel := context.WithTimeout(t.Context(), 7*time.Second)
		defer cancel()
		_, err := db.ExecContext(ctx, "SELECT pg_sleep(100)")
		if !errors.Is(err, context.DeadlineExceeded) || time.Since(start) != 7*time.Second {
			t.Errorf("got %v after %v, want a timeout after 7s", err, time.Since(start))
		}
	})
}

func TestLostCommits(t *testing.T) {
	soak.Slow(t)
	t.Parallel()
	dbtest.Run(t, counter, func(t *testing.T, c *dbtest.Cluster) {
		for _, kind := range []fault.Kind{fault.LostCommitRequest, fault.LostCommitResponse, fault.LostCommitResponse} {
			c.Inject(fault.Fault{Kind: kind})
		}
		for want := range 3 {
			if _, err := c.DB(east).Exec(increment); err == nil {
				t.Fatal("the commit was acknowledged")
			}
			expect(t, c.DB(east), "SELECT n FROM counter", want)
		}
	})
}

func TestFaultsStartLateAndHeal(t *testing.T) {
	soak.Slow(t)
	for _, kind := range []fault.Kind{fault.Crash, fault.PowerLoss, fault.Partition, fault.Pause} {
		dbtest.Run(t, counter, func(t *testing.T, c *dbtest.Cluster) {
			available := func() bool {
				ctx, cancel := context.WithTimeout(t.Context(), 15*time.Second)
				defer cancel()
				_, err := c.DB(east).ExecContext(ctx, increment)
				return err == nil
			}
			c.Inject(fault.Fault{Kind: kind, Target: fault.Node("n2"), After: 5 * time.Second})
			c.Inject(fault.Fault{Kind: kind, Target: fault.Zone("europe-west", "a"), After: 5 * time.Second})
			before := available()
			time.Sleep(5 * time.Second)
			during := available()
			c.Heal()
			if after := available(); !before || during || !after {
				t.Errorf("%s: available before %t, during %t, after %t", kind, before, during, after)
			}
		})
	}
}

func TestDialCarriesLargeMessages(t *testing.T) {
	soak.Slow(t)
	t.Parallel()
	dbtest.Run(t, counter, func(t *testing.T, c *dbtest.Cluster) {
		config, err := pgx.ParseConfig(c.URL("us-west"))
		if err != nil {
			t.Fatal(err)
		}
		config.DialFunc = c.Dial
		conn, err := pgx.ConnectConfig(t.Context(), config)
		if err != nil {
			t.Fatal(err)
		}
		defer conn.Close(t.Context())
		text := strings.Repeat("x", 200<<10)
		rows, _ := conn.Query(t.Context(), "SELECT $1::text FROM generate_series(1, 30)", text)
		if got, err := pgx.CollectRows(rows, pgx.RowTo[string]); err != nil || len(got) != 30 || got[29] != text {
			t.Errorf("got %d rows, %v", len(got), err)
		}
	})
}

func TestMutexHeldAcrossQueries(t *testing.T) {
	soak.Slow(t)
	t.Parallel()
	dbtest.Run(t, counter, func(t *testing.T, c *dbtest.Cluster) {
		var mu sync.Mutex
		call := func() {
			mu.Lock()
			defer mu.Unlock()
			mustExec(t, c.DB(east), increment)
			mustExec(t, c.DB(east), increment)
		}
		c.Concurrently(t, call, call, call)
		expect(t, c.DB(east), "SELECT n FROM counter", 6)
	})
}

// When its context expires, a sql.Tx waits on a mutex for the statement in progress.
func TestMutexInsideDatabaseSQL(t *testing.T) {
	soak.Slow(t)
	t.Parallel()
	dbtest.Run(t, counter, func(t *testing.T, c *dbtest.Cluster) {
		ctx, cancel := context.WithTimeout(t.Context(), 5*time.Second)
		defer cancel()
		tx, err := c.DB(east).BeginTx(ctx, nil)
		if err != nil {
			t.Fatal(err)
		}
		if _, err := tx.Exec("SELECT pg_sleep(10)"); err != nil || tx.Commit() == nil {
			t.Errorf("the statement returned %v; want it to succeed, and the commit to fail", err)
		}
	})
}

func TestConcurrentlyReachesEveryOrder(t *testing.T) {
	soak.Slow(t)
	setFlag(t, "rapid.seed", 1)
	setFlag(t, "rapid.checks", 4)
	seen := map[string]bool{}
	dbtest.Check(t, counter, func(t *rapid.T, c *dbtest.Cluster) {
		for range 40 {
			names := make(chan string, 4)
			call := func(name string) func() {
				return func() {
					for range 2 {
						mustExec(t, c.DB(east), "SELECT 1")
						names <- name
					}
				}
			}
			c.Concurrently(t, call("a"), call("b"))
			seen[<-names+<-names+<-names+<-names] = true
		}
	})
	if len(seen) != 6 {
		t.Errorf("got the orders %v, want all 6", seen)
	}
}

func TestDrawnTopologiesAndKnobs(t *testing.T) {
	soak.Slow(t)
	soak.QuickChecks(t, 4)
	cfg := counter
	cfg.DrawTopology, cfg.DrawKnobs = dbtest.Topologies(), dbtest.Knobs()
	dbtest.Check(t, cfg, func(t *rapid.T, c *dbtest.Cluster) {
		mustExec(t, c.DB(east), increment)
		c.Inject(c.Faults(fault.Crash).Draw(t, "fault"))
		c.DB(east).Exec("UPDATE counter SET n = 1") // it may meet the fault
		time.Sleep(15 * time.Second)
		c.Heal() // the fault may still wait for its statement
		// The region's only node may have begun to restart just now.
		time.Sleep(15 * time.Second)
		expect(t, c.DB(east), "SELECT n FROM counter", 1)
	})
}

// transactions increment the counter with each kind of client.
var transactions = map[string]func(context.Context, *dbtest.Cluster) error{
	"sql": func(ctx context.Context, c *dbtest.Cluster) error {
		tx, err := c.DB(east).BeginTx(ctx, nil)
		if err != nil {
			return err
		}
		defer tx.Rollback()
		if _, err := tx.ExecContext(ctx, increment+" WHERE id = $1", 1); err != nil {
			return err
		}
		return tx.Commit()
	},
	"pgxpool": func(ctx context.Context, c *dbtest.Cluster) error {
		return pgx.BeginFunc(ctx, c.Pool(east), func(tx pgx.Tx) error {
			_, err := tx.Exec(ctx, increment+" WHERE id = $1", 1)
			return err
		})
	},
}

// TestCasesRepeat runs the same cases twice. They have faults, races, timeouts and immediate retries.
func TestCasesRepeat(t *testing.T) {
	soak.Slow(t)
	soak.QuickChecks(t, 6)
	setFlag(t, "rapid.seed", 1)
	for name, transaction := range transactions {
		t.Run(name, func(t *testing.T) {
			var traces [2][]uint64
			for i := range traces {
				cfg := counter
				cfg.Observe = func(s dbtest.Summary) { traces[i] = append(traces[i], s.Trace) }
				dbtest.Check(t, cfg, func(t *rapid.T, c *dbtest.Cluster) {
					call := func() {
						for range 2 {
							ctx, cancel := context.WithTimeout(t.Context(), 2*time.Second)
							transaction(ctx, c) // errors are expected
							cancel()
						}
					}
					c.Inject(c.Faults().Draw(t, "fault"))
					c.Concurrently(t, call, call)
				})
			}
			var sum uint64
			for i, first := range traces[0] {
				sum += first
				if second := traces[1][i]; first != second {
					t.Errorf("case %d has the traces %016x and %016x", i, first, second)
				}
			}
			t.Logf("the sum of the traces is %016x", sum)
			if len(slices.Compact(traces[0])) < 2 {
				t.Error("all cases have the same trace")
			}
		})
	}
}
