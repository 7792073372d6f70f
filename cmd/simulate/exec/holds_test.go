//go:build unix

package exec

import (
	"context"
	"errors"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/jackc/pgx/v5/pgconn"

	"simulacrum/internal/soak"
	"simulacrum/simtest/run"
)

// stalled is how long a request runs before runRequests takes it for held.
const stalled = 600 * time.Millisecond

// runRequests runs each request on its own connection, and starts the next when it has ended or stalled.
// In a statement, $ is the request's last result. The statement "on time" fails a stalled request, and
// "in order" one that a later request has passed.
func runRequests(requests []string) error {
	ctx := context.Background()
	errs := make([]error, len(requests))
	var running sync.WaitGroup
	var lastEnded atomic.Int64
	for i, request := range requests {
		c, err := pgconn.Connect(ctx, "")
		if err != nil {
			return err
		}
		ended, began := make(chan struct{}), time.Now()
		running.Go(func() {
			defer close(ended)
			defer c.Close(ctx)
			defer lastEnded.Store(int64(i))
			last := ""
			for sql := range strings.SplitSeq(request, "; ") {
				switch {
				case sql == "on time" && time.Since(began) > stalled, sql == "in order" && lastEnded.Load() > int64(i):
					errs[i] = errors.Join(errs[i], errors.New("not ok 1 "+sql))
				case sql != "on time" && sql != "in order":
					r := c.ExecParams(ctx, strings.ReplaceAll(sql, "$", last), nil, nil, nil, nil).Read()
					errs[i] = errors.Join(errs[i], r.Err)
					if len(r.Rows) > 0 {
						last = string(r.Rows[0][0])
					}
				}
			}
		})
		select {
		case <-ended:
		case <-time.After(stalled):
		}
	}
	running.Wait()
	return errors.Join(errs...)
}

// requests returns a shell command that creates the tables t and u, and calls runRequests.
func requests(all ...string) string {
	return script(createTable+"; CREATE TABLE u (n int)") + " && " + strings.Replace(script(all...), " script ", " requests ", 1)
}

const (
	overwrite   = "BEGIN; SELECT n FROM t; UPDATE t SET n = $ + 1; COMMIT"
	addOne      = "UPDATE t SET n = n + 1"
	holdAnswer  = `-fault=hold connections for exactly 2s before response to "SELECT n FROM t"`
	checkThenGo = "BEGIN; SELECT n FROM t; UPDATE t SET n = n + 1 WHERE $ = 0; COMMIT"
)

var holdCases = []struct {
	name, command string
	flags         []string
	code          int
	want          []string
}{
	{"sequential suite", requests(overwrite), []string{"-each-race", "-seeds=3-3"}, run.ExitUnknown, []string{"possible race: SELECT n FROM t; UPDATE t", "+ t (1, 1)"}},
	{"deadlock with DDL", requests("BEGIN; "+addOne+"; INSERT INTO u VALUES (1); COMMIT", "BEGIN; CREATE INDEX ON u (n); CREATE INDEX ON t (n); COMMIT"),
		[]string{"-each-race", "-seeds=1-1"}, run.ExitSafety, []string{"deadlock: CREATE INDEX ON t (n) | INSERT INTO u VALUES (?)", "c2 waits for c3", "CREATE INDEX ON u (n)"}},
	{"delay", requests("SELECT n FROM t; on time", addOne), []string{holdAnswer, "-findings"}, run.ExitVacuous, []string{"no findings", "lets no request overtake"}},
	{"late response beside a delay", requests("SELECT n FROM t; on time; in order", addOne), []string{holdAnswer, "-findings"}, run.ExitSafety, []string{"1 finding", "(response delivered)"}},
	{"lost update", requests(overwrite, overwrite), []string{"-each-race", "-seeds=1-1"}, run.ExitSafety, []string{"lost update: SELECT n FROM t", "1 transaction ended with 40001"}},
	{"one bug at two places", requests(checkThenGo, checkThenGo) + " && " + script("assert SELECT n = 1 FROM t"),
		[]string{"-each-race", "-seeds=1-3"}, run.ExitSafety, []string{"1 finding in 2 runs\n"}},
	{"hold that only time ends", requests("BEGIN; SELECT n FROM t; INSERT INTO u SELECT n FROM t; COMMIT", addOne, "SELECT pg_sleep(0.3); "+addOne) + " && " + script("assert SELECT n < 2 FROM u"),
		[]string{"-each-race", "-seeds=1-1", "-pairs=0"}, run.ExitSafety, []string{"for exactly 2s"}},
	{"pair", requests("BEGIN; INSERT INTO u VALUES (1); COMMIT", "BEGIN; SELECT count(*) FROM u; UPDATE t SET n = (SELECT count(*) FROM u) - $; COMMIT") + " && " + script("assert SELECT n = 0 FROM t"),
		[]string{"-each-race", "-seeds=2-2"}, run.ExitSafety, []string{`then before "UPDATE t`}},
	{"accepted", requests(overwrite), []string{"-each-race", "-seeds=3-3", "-accept=UPDATE t"}, run.ExitOK, nil},
	{"invariant", requests(checkThenGo), []string{"-each-race", "-seeds=3-3", "-always=SELECT n < 2 FROM t"}, run.ExitSafety, []string{"a race breaks an invariant"}},
}

// Both back ends give the same verdicts and explanations. The holds last for seconds, so several cases
// run at the same time, whatever the number of processors.
func TestRacesOnBothBackEnds(t *testing.T) {
	soak.Slow(t)
	t.Parallel()
	var running sync.WaitGroup
	for i, c := range holdCases[:soak.Size(8, len(holdCases))] {
		simulated := func(t *testing.T) {
			code, printed := execOnOneNode(t, t.TempDir(), c.command, c.flags...)
			expect(t, code, c.code, printed, slices.Clone(c.want)...)
		}
		onServer := func(t *testing.T) {
			code, printed := startServer(t).exec(t, c.command, c.flags...)
			expect(t, code, c.code, printed, slices.Clone(c.want)...)
		}
		running.Go(func() {
			t.Run(c.name+" upstream", onServer)
			if i < soak.Size(1, len(holdCases)) {
				t.Run(c.name+" simulated", simulated)
			}
		})
		if i%3 == 2 { // more would slow down the requests that are not held
			running.Wait()
		}
	}
	running.Wait()
}
