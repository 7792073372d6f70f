package race

import (
	"cmp"
	"iter"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"

	"simulacrum/db/sql/conn"
	"simulacrum/db/sql/sqlstate"
	"simulacrum/nemesis/faultspec"
)

// scriptedClient runs statements, which are separated by semicolons, from a given time on. Each takes
// 1 ms. " | " begins another transaction, " , " does so after 100 ms, and " ~ " after 300 ms. A
// statement that ends with "..." gets no response, and one that ends with "!" is a deadlock's victim.
type scriptedClient struct {
	start  time.Duration
	script string
}

// stage runs scripted clients in virtual time.
type stage struct {
	now       time.Duration
	tracker   *Tracker
	scheduler *Scheduler
	detail    string   // of error 40P01
	ran       []string // the client of each statement and commit
	places    []Place
}

// coroutine implements Task.
type coroutine struct {
	stage  *stage
	due    time.Duration
	yield  func(struct{}) bool
	resume func() (struct{}, bool)
}

func (c *coroutine) Park(_ string, d time.Duration) error {
	c.due = c.stage.now + d
	c.yield(struct{}{})
	return nil
}

func (c *coroutine) Wake() { c.due = c.stage.now }

func (s *stage) play(t *testing.T, fault string, clients ...scriptedClient) {
	f, err := faultspec.Parse("hold connections " + fault)
	if err != nil || f.String() != "hold connections "+fault {
		t.Fatalf("%s was parsed as %s: %v", fault, f, err)
	}
	s.tracker = NewTracker(func() time.Duration { return s.now })
	s.scheduler = s.tracker.Hold(f.Hold)
	var tasks []*coroutine
	for i, client := range clients {
		r := Remote{s.tracker.Connect(string(rune('a' + i)))}
		r.StartResponse(Response{PID: uint32(i + 1)})
		task := &coroutine{stage: s, due: client.start}
		task.resume, _ = iter.Pull(func(yield func(struct{}) bool) {
			task.yield = yield
			script := strings.NewReplacer(" ~ ", " |  |  |  | ", " , ", " |  | ").Replace(client.script)
			for transaction := range strings.SplitSeq(script, " | ") {
				if transaction == "" {
					_ = task.Park("sleeping", 100*time.Millisecond)
				} else {
					s.runTransaction(task, r, transaction)
				}
			}
		})
		tasks = append(tasks, task)
	}
	for len(tasks) > 0 {
		slices.SortStableFunc(tasks, func(a, b *coroutine) int { return cmp.Compare(a.due, b.due) })
		s.now = tasks[0].due
		_, running := tasks[0].resume()
		if !running {
			tasks = tasks[1:]
		}
	}
}

// runTransaction ignores errors, since a coroutine is never canceled.
func (s *stage) runTransaction(task Task, r Remote, script string) {
	arrive := func(a Arrival) {
		s.places = append(s.places, a.Place)
		if s.scheduler.Watches(a) {
			_, _ = s.scheduler.Arrive(task, a)
		}
	}
	for i, sql := range strings.Split(script, "; ") {
		statement, session := conn.Statement{Text: strings.TrimRight(sql, ".!")}, conn.SessionInfo{InBlock: i > 0}
		_ = s.scheduler.AwaitTurn(task, r.Connection, statement, session)
		arrive(r.StartStatement(statement, session))
		r.Run()
		s.ran = append(s.ran, r.client)
		_ = task.Park("running", time.Millisecond)
		switch sql[len(sql)-1] {
		case '!':
			r.StartResponse(Response{Code: sqlstate.DeadlockDetected, Detail: s.detail})
			return
		case '.':
			return
		}
		arrive(r.StartResponse(Response{}))
	}
	arrive(r.StartCommit())
	r.Commit([]Row{{Table: "t"}}, nil)
	s.ran = append(s.ran, strings.ToUpper(r.client))
}

func TestHoldsOrderStatements(t *testing.T) {
	const script = "SELECT n FROM t; DELETE FROM t; DELETE FROM t"
	// A small letter is a statement of that client, and a capital its commit.
	for _, c := range []struct{ fault, want string }{
		{`before "DELETE FROM t"`, "abbbBacccCaA"},
		{`before "DELETE FROM t" again`, "aabbbBaAcccC"},
		{`before response to "SELECT n FROM t"`, "abbbBaaAcccC"},
		{`for exactly 1s before "DELETE FROM t"`, "abbbBcccCaaA"},
		{`alone before "DELETE FROM t"`, "aaaAbbbBcccC"},
		{`before commit of "DELETE FROM t" then before "DELETE FROM t"`, "aaabAbbcBccC"},
	} {
		var s stage
		s.play(t, c.fault, scriptedClient{0, script}, scriptedClient{100 * time.Millisecond, script}, scriptedClient{200 * time.Millisecond, script})
		if got := strings.Join(s.ran, ""); got != c.want {
			t.Errorf("%s: got %s, want %s", c.fault, got, c.want)
		}
	}
}

func TestStartsOfHeldRequests(t *testing.T) {
	const read, pay, sweep = "SELECT n FROM t WHERE id = 1", "UPDATE t SET n = n - 5", "DELETE FROM t WHERE expires < '2020-01-01 00:00:0"
	for _, c := range []struct{ held, script, other, want string }{
		{pay, read + "; " + pay, read, read},
		{pay, read + " | " + pay, read, read},
		{pay, read + " ~ " + pay, read, pay},
		{pay, "UPDATE u SET n = n + 5 ~ " + pay, read, "UPDATE u SET n = n + 5"},
		// The hold of the second query interrupts the request.
		{read, read + " | SELECT n FROM t WHERE id = 2", pay + " ~ " + pay + " ~ " + pay, ""},
		{read, read + " ~ SELECT n FROM t WHERE id = 2", pay + " ~ " + pay + " ~ " + pay, ""},
		{pay, read + " , " + pay, read, read},
		{sweep + "1'", sweep + "1' | " + sweep + "2'", read + " ~ " + read + " ~ " + read, sweep + "1'"},
		// Only the second round of the loop meets the other connection.
		{sweep + "1'", sweep + "1' ~ " + sweep + "2'", "SELECT 1 ~ SELECT 1 ~ " + read, sweep + "1'"},
		{"UPDATE t SET n = 1", "UPDATE t SET n = 1", "UPDATE t SET n = 1", ""},
	} {
		var s stage
		s.play(t, "for exactly 500ms before "+strconv.Quote(c.held), scriptedClient{0, c.script}, scriptedClient{400 * time.Millisecond, c.other})
		var want []Place
		if c.want != "" {
			want = []Place{{Statement: StatementName(c.want)}}
		}
		if r := s.scheduler.Results()[0]; r.Contended == 0 || !slices.Equal(r.Starts(), want) {
			t.Errorf("%s: got %v after %d contended holds, want %v", c.script, r.Starts(), r.Contended, want)
		}
	}
}

func TestHoldsBeforeFirstLocks(t *testing.T) {
	const table, advisory, read = "LOCK TABLE t", "SELECT pg_advisory_xact_lock(1)", "SELECT n FROM t"
	for _, c := range []struct {
		place, held, script string
		want                bool
	}{
		{"", table, "SET LOCAL lock_timeout = 0; " + table + "; " + read, true},
		{"", advisory, read + " | " + advisory, true},
		{"", table, read + "; " + table, false},
		{"", table, advisory + "; " + table, false},
		{"", table, table + " | " + read + "; " + table, false},
		{"response to ", advisory, advisory, false},
		{"", "SELECT pg_advisory_unlock(1)", "SELECT pg_advisory_unlock(1)", false},
		{"", read, read, false},
	} {
		var s stage
		s.play(t, "before "+c.place+strconv.Quote(c.held), scriptedClient{0, c.script})
		if got := s.scheduler.Results()[0].PrecedesLock(); got != c.want {
			t.Errorf("%+v: got %v", c, got)
		}
	}
}

func TestStatementsWithoutVisibleRowsHavePlaces(t *testing.T) {
	for _, sql := range []string{"SELECT transfer(1)", "SELECT * FROM transfer(1)", "SELECT pg_advisory_lock(1)", "LOCK TABLE t", "LISTEN jobs", "COPY t FROM STDIN", "EXECUTE pay"} {
		var s stage
		s.play(t, `before "other"`, scriptedClient{0, sql})
		name := StatementName(sql)
		if want := []Place{{Statement: name}, {Statement: name, Response: true}, {Statement: name, Commit: true}}; !slices.Equal(s.places, want) {
			t.Errorf("got %v, want %v", s.places, want)
		}
	}
	var s stage
	s.play(t, `before "other"`, scriptedClient{0, "SELECT version()"})
	if s.places[0] != (Place{}) {
		t.Errorf("a driver's query has the place %v", s.places[0])
	}
}

func TestDeadlocksAreNamed(t *testing.T) {
	const name = "deadlock: CREATE INDEX ON u (n) | DELETE FROM t"
	const writer, migration = "DELETE FROM u; DELETE FROM t", "CREATE INDEX ON t (n); CREATE INDEX ON u (n)"
	for _, c := range []struct{ bystander, waiter, victim, detail string }{
		{"DELETE FROM v; UPDATE t SET n = 1...", writer, migration, ""},
		{"DELETE FROM v; UPDATE t SET n = 1...", migration, writer, ""},
		{"DELETE FROM u; DELETE FROM held", writer, migration, ""},
		{"DELETE FROM u; UPDATE t SET n = 1...", writer, migration, "Process 3 waits for ShareLock\nProcess 2 waits for RowExclusiveLock"},
	} {
		s := stage{detail: c.detail}
		s.play(t, `before "DELETE FROM held"`, scriptedClient{0, c.bystander}, scriptedClient{10 * time.Millisecond, c.waiter + "..."}, scriptedClient{20 * time.Millisecond, c.victim + "!"})
		got := s.tracker.Deadlocks()
		if len(got) != 1 || got[0].Name != name || !strings.Contains(got[0].Example, "c waits for b, b waits for c") || !strings.Contains(got[0].Example, "CREATE INDEX ON t (n)") {
			t.Errorf("%+v: got %+v", c, got)
		}
	}
}
