package dbtest_test

import (
	"context"
	cryptorand "crypto/rand"
	"fmt"
	mathrand "math/rand"
	"strings"
	"testing"
	"time"

	"github.com/jackc/pgx/v5"
	"pgregory.net/rapid"

	"simulacrum/internal/host/soak"
	"simulacrum/simtest/dbtest"
	"simulacrum/simtest/fault"
)

// playStatements makes two increments and reads four rows. It describes each result, with its time
// if it was slow.
func playStatements(c *dbtest.Cluster) string {
	var results []string
	for _, statement := range []string{increment, increment + " WHERE id = 1", "SELECT generate_series(1, 4)"} {
		start, count := time.Now(), 0
		rows, _ := c.Pool(east).Query(context.Background(), statement, pgx.QueryExecModeExec)
		for rows.Next() {
			count++
		}
		result := fmt.Sprint(count)
		if err, ok := rows.Err().(interface{ SQLState() string }); ok {
			result = err.SQLState()
		} else if rows.Err() != nil {
			result += "/cut"
		}
		if took := time.Since(start).Truncate(5 * time.Second); took > 0 {
			result += "/" + took.String()
		}
		results = append(results, result)
	}
	return strings.Join(results, " ")
}

func TestFaultsLandAtTheirPlaces(t *testing.T) {
	dbtest.Run(t, counter, func(t *testing.T, c *dbtest.Cluster) {
		total := 0
		for _, test := range []struct {
			fault   fault.Fault
			want    string
			commits int
		}{
			{fault.Fault{Kind: fault.LostCommitResponse, Nth: 2}, "0 0/cut 4", 2},
			{fault.Fault{Kind: fault.LostCommitRequest, Matching: "WHERE"}, "0 0/cut 4", 1},
			{fault.Fault{Kind: fault.SerializationFailure, Of: "SELECT generate_series"}, "0 0 40001", 2},
			{fault.Fault{Kind: fault.SerializationFailure, At: fault.BeforeCommit}, "40001 0 4", 1},
			{fault.Fault{Kind: fault.AmbiguousCommit}, "40003 0 4", 2},
			{fault.Fault{Kind: fault.DropIdle, At: fault.AfterCommit}, "0 0/cut 4", 1},
			{fault.Fault{Kind: fault.LostResponse, Nth: 3}, "0 0 0/cut", 2},
			{fault.Fault{Kind: fault.LostResponse, At: fault.BetweenRows}, "0 0 2/cut", 2},
			{fault.Fault{Kind: fault.Delay, For: 5 * time.Second}, "0/5s 0 4", 2},
			{fault.Fault{Kind: fault.Delay, For: 5 * time.Second, At: fault.AtStatement, Nth: 2}, "0 0/5s 4", 2},
			{fault.Fault{Kind: fault.Crash, Target: fault.Node("n1"), At: fault.BetweenRows}, "0 0 2/cut", 2},
		} {
			c.Inject(test.fault)
			if got := playStatements(c); got != test.want {
				t.Errorf("%#v: got %q, want %q", test.fault, got, test.want)
			}
			total += test.commits
			time.Sleep(2 * time.Second) // pools test a connection that was idle for a second
			expect(t, c.DB("us-west"), "SELECT n FROM counter", total)
		}
	})
}

func TestHealEndsDelay(t *testing.T) {
	dbtest.Run(t, counter, func(t *testing.T, c *dbtest.Cluster) {
		c.Inject(fault.Fault{Kind: fault.Delay, For: time.Minute})
		time.AfterFunc(6*time.Second, c.Heal)
		if got := playStatements(c); got != "0/5s 0 4" {
			t.Errorf("got %q", got)
		}
	})
}

func TestQueuedFaultWaitsForPlacedOne(t *testing.T) {
	dbtest.Run(t, counter, func(t *testing.T, c *dbtest.Cluster) {
		c.Inject(fault.Fault{Kind: fault.Pause, Target: fault.Node("n3"), For: 3 * time.Second, At: fault.AtStatement, Nth: 6})
		c.Inject(fault.Fault{Kind: fault.Crash, Target: fault.Node("n1"), Queued: true})
		conn, err := c.DB(east).Conn(t.Context())
		if err != nil {
			t.Fatal(err)
		}
		defer conn.Close()
		seconds := 0
		for ; err == nil && seconds < 20; seconds++ {
			time.Sleep(time.Second)
			_, err = conn.ExecContext(t.Context(), "SELECT 1")
		}
		if seconds < 10 || seconds > 12 {
			t.Errorf("n1 crashed after %ds, want it soon after the pause ends at 9s", seconds)
		}
	})
}

func TestReadOnlyTestDrawsNoLostCommits(t *testing.T) {
	soak.Slow(t)
	setFlag(t, "rapid.checks", 4)
	cases := 0
	dbtest.Check(t, counter, func(t *rapid.T, c *dbtest.Cluster) {
		cases++
		if got := c.Layout().ReadOnly; got != (cases > 3) {
			t.Fatalf("ReadOnly is %t in case %d", got, cases)
		}
		expect(t, c.DB(east), "SELECT n FROM counter", 0)
	})
}

// loseUpdate makes two increments, each with a read and a write in separate transactions.
func loseUpdate(t *testing.T, c *dbtest.Cluster) {
	call := func() {
		expect(t, c.DB(east), "SELECT n FROM counter WHERE id = 1", 0)
		mustExec(t, c.DB(east), "UPDATE counter SET n = $1 WHERE id = 1", 1)
	}
	c.Concurrently(t, call, call)
}

func TestLostUpdateCanBeAccepted(t *testing.T) {
	dbtest.Run(t, dbtest.Config{Setup: counter.Setup, AcceptRaces: []string{"lost update.*counter"}}, loseUpdate)
}

// The query of the test and one of the writes share a connection of the pool.
func TestBlindWritesAfterQueryLoseNoUpdate(t *testing.T) {
	dbtest.Run(t, counter, func(t *testing.T, c *dbtest.Cluster) {
		const set = "UPDATE counter SET n = $1 WHERE id = 1"
		mustExec(t, c.DB("us-west"), set, 1)
		expect(t, c.DB(east), "SELECT n FROM counter WHERE id = 1", 1)
		c.Concurrently(t, func() { mustExec(t, c.DB("us-west"), set, 2) })
		mustExec(t, c.DB(east), set, 3)
	})
}

func TestSetupHasPoolsAndNoDistances(t *testing.T) {
	cfg := dbtest.Config{Topology: dbtest.Topology{Zones: 2}, SetupCluster: func(c *dbtest.Cluster) error {
		ctx, cancel := context.WithTimeout(context.Background(), time.Second)
		defer cancel()
		_, err := c.DB(east).ExecContext(ctx, "CREATE TABLE t (id int PRIMARY KEY, n int)")
		if err == nil {
			_, err = c.DB(east).ExecContext(ctx, "SELECT * FROM t")
		}
		if err == nil {
			_, err = c.Pool(east).Exec(ctx, "CREATE INDEX ON t (n)")
		}
		return err
	}}
	dbtest.Run(t, cfg, func(t *testing.T, c *dbtest.Cluster) { expect(t, c.DB(east), "SELECT count(*) FROM t", 0) })
}

func TestRandomValuesRepeatAndTimersAreNamed(t *testing.T) {
	record := func(jitter time.Duration) (requests *dbtest.Requests) {
		dbtest.Run(t, dbtest.Config{}, func(t *testing.T, c *dbtest.Cluster) {
			requests = c.Requests()
			mustExec(t, c.DB(east), "SELECT $1::text, $2::bigint", cryptorand.Text(), mathrand.Int63())
			time.Sleep(jitter)
			mustExec(t, c.DB(east), "SELECT 'late'")
		})
		return requests
	}
	if got := record(0).Difference(record(time.Millisecond)); !strings.Contains(got, "cause is a timer") || !strings.Contains(got, "traffic_test.go") {
		t.Errorf("want only the last statement to differ, got: %s", got)
	}
	t.Parallel() // it panics if the seeding has outlasted Run
}

// The two executions of each case stand for two outcomes of a select, of a map's order or of jitter.
func TestCausesOfDifferences(t *testing.T) {
	soak.Slow(t)
	for want, differ := range map[string]func(execution int, exec func(string)){
		"cause is goroutines": func(execution int, exec func(string)) {
			if execution == 0 {
				exec("SELECT 'extra'")
			}
			time.Sleep(time.Second)
			exec("SELECT 'last'")
		},
		"cause is one call": func(execution int, exec func(string)) { exec(fmt.Sprintf("LISTEN %c", 'a'+execution)) },
		"cause is a timer": func(execution int, exec func(string)) {
			time.Sleep(time.Millisecond << execution)
			exec("SELECT 'late'")
		},
	} {
		var requests [2]*dbtest.Requests
		for i := range requests {
			dbtest.Run(t, dbtest.Config{}, func(t *testing.T, c *dbtest.Cluster) {
				requests[i] = c.Requests()
				exec := func(statement string) { mustExec(t, c.DB(east), statement) }
				exec("SELECT 1")
				differ(i, exec)
			})
		}
		for i := range requests {
			if got := requests[i].Difference(requests[1-i]); !strings.Contains(got, want) {
				t.Errorf("want %q, got: %s", want, got)
			}
		}
	}
}

func TestReconnectingInALoopSlowsDown(t *testing.T) {
	soak.Slow(t)
	dbtest.Run(t, dbtest.Config{Topology: dbtest.Topology{Regions: []string{east}}}, func(t *testing.T, c *dbtest.Cluster) {
		c.Inject(fault.Fault{Kind: fault.Crash, Target: fault.Node("n1"), For: time.Minute})
		for attempts := 0; c.DB(east).Ping() != nil; attempts++ {
			if attempts == 2000 {
				t.Fatal("the attempts take too little time")
			}
		}
		mustExec(t, c.DB(east), "SELECT 1")
	})
}
