package sqltest_test

import (
	"cmp"
	"flag"
	"fmt"
	"os"
	"slices"
	"strings"
	"testing"
	"time"

	"simulacrum/cluster/sqltest"
	"simulacrum/db/rules"
	"simulacrum/db/sql/conn"
	"simulacrum/db/sql/sqlstate"
	"simulacrum/db/sql/types"
	"simulacrum/internal/app/postgres"
	"simulacrum/internal/host/soak"
	"simulacrum/sim/env"
)

// The files in testdata/levels have cases of this form, each of which starts with levelsSchema:
//
//	== name
//	a: SQL => result    session a runs SQL; without a result it only must succeed
//	b: SQL => waits     the statement blocks
//	b: ... => result    the blocked statement ends
//	probe: name         the rule with this probe has applied
const levelsSchema = `CREATE TABLE t (k int PRIMARY KEY, v int); INSERT INTO t VALUES (1, 10), (2, 20), (3, 30);
	CREATE TABLE parent (k int PRIMARY KEY, u int UNIQUE, v int); INSERT INTO parent VALUES (1, 1, 0), (2, 2, 0);
	CREATE TABLE child (k int PRIMARY KEY, p int REFERENCES parent)`

var readCommitted = flag.Bool("read-committed", false, "run all scripts and generated statements at READ COMMITTED")

// Triggers, cascades and deferred checks have other plans if the cluster honours isolation levels.
func TestTriggerScriptsWithRowLocks(t *testing.T) {
	soak.Slow(t)
	defer func(was bool) { *readCommitted = was }(*readCommitted)
	*readCommitted = true
	runScripts(t, "triggers", nil)
}

// concurrentSessions runs the statements of a case on one database.
type concurrentSessions interface {
	start(session, sql string)
	// result returns the result of the session's statement, or "waits".
	result(session string, expectWait bool) string
	expectProbe(p env.Probe)
}

func runLevelCases(t *testing.T, file string, open func(*testing.T) concurrentSessions) {
	text, err := os.ReadFile("testdata/levels/" + file)
	if err != nil {
		t.Fatal(err)
	}
	for _, c := range strings.Split(string(text), "\n== ")[1:] {
		lines := strings.Split(strings.TrimSpace(c), "\n")
		t.Run(lines[0], func(t *testing.T) {
			db := open(t)
			for _, line := range append([]string{"a: " + levelsSchema}, lines[1:]...) {
				session, rest, _ := strings.Cut(line, ": ")
				sql, want, _ := strings.Cut(rest, " => ")
				if session == "probe" {
					db.expectProbe(env.Probe(rules.Prefix + rest))
					continue
				}
				if sql != "..." {
					db.start(session, sql)
				}
				full := db.result(session, want == "waits")
				if got, _, _ := strings.Cut(full, ": "); got != want && (want != "" || got == "waits" || strings.HasPrefix(got, "error")) {
					t.Fatalf("%s\ngot %s", line, full)
				}
			}
		})
	}
}

func levelResult(rows [][]string, err error) string {
	if err != nil {
		return fmt.Sprintf("error %s: %v", sqlstate.CodeOf(err), err)
	}
	var lines []string
	for _, r := range rows {
		lines = append(lines, strings.Join(r, " "))
	}
	return cmp.Or(strings.Join(lines, "; "), "none")
}

func TestIsolationLevels(t *testing.T) {
	soak.Slow(t)
	for _, file := range []string{"postgres.txt", "cluster.txt"} {
		runLevelCases(t, file, func(t *testing.T) concurrentSessions {
			return &simulatedSessions{t: t, w: sqltest.ReadCommitted(t, 3), open: map[string]*gateway{}, results: map[string]string{}}
		})
	}
}

// TestIsolationLevelsOnPostgres checks that the expected results are PostgreSQL's.
func TestIsolationLevelsOnPostgres(t *testing.T) {
	soak.Slow(t)
	server := postgres.Start(t)
	runLevelCases(t, "postgres.txt", func(t *testing.T) concurrentSessions {
		s := &postgresSessions{t: t, server: server, open: map[string]*postgres.Conn{}, results: map[string]chan string{}}
		if _, err := s.connect("control").Exec("DROP SCHEMA public CASCADE; CREATE SCHEMA public"); err != nil {
			t.Fatal(err)
		}
		return s
	})
}

// simulatedSessions spreads its sessions over the gateways.
type simulatedSessions struct {
	t       *testing.T
	w       *sqltest.World
	open    map[string]*gateway
	results map[string]string
}

func (s *simulatedSessions) start(session, sql string) {
	if s.open[session] == nil {
		s.open[session] = openGateway(s.t, s.w, len(s.open)%3, "")
	}
	g := s.open[session]
	s.results[session] = "waits"
	s.w.Cluster.Nodes()[g.node].Server().Env().Go("session", func(t env.Task) {
		var rows textRows
		err := g.conn.Query(t, sql, &rows)
		s.results[session] = levelResult(rows, err)
	})
}

func (s *simulatedSessions) result(session string, expectWait bool) string {
	limit := time.Minute
	if expectWait {
		limit = time.Second
	}
	const step = 5 * time.Millisecond
	for ; limit > 0 && s.results[session] == "waits"; limit -= step {
		s.w.Sleep(step)
	}
	return s.results[session]
}

func (s *simulatedSessions) expectProbe(p env.Probe) { s.w.ExpectProbes(p) }

// textRows is a conn.Sink that keeps the last result set.
type textRows [][]string

func (r *textRows) Columns([]conn.Column) error { *r = nil; return nil }
func (r *textRows) Done(string) error           { return nil }
func (r *textRows) Notice(*sqlstate.Error)      {}
func (r *textRows) Parameter(_, _ string)       {}

func (r *textRows) Rows(b *types.Batch) error {
	for i := range b.N {
		values := slices.Repeat([]string{"NULL"}, len(b.Cols))
		for j, v := range b.Cols {
			if !v.IsNull(i) {
				values[j] = types.FormatText(v.Get(i), v.Type, nil)
			}
		}
		*r = append(*r, values)
	}
	return nil
}

type postgresSessions struct {
	t       *testing.T
	server  *postgres.Server
	open    map[string]*postgres.Conn
	results map[string]chan string
}

func (s *postgresSessions) connect(session string) *postgres.Conn {
	if s.open[session] == nil {
		c, err := s.server.Connect("postgres", "root")
		if err == nil {
			s.t.Cleanup(c.Close)
			_, err = c.Exec("SET application_name = " + session)
		}
		if err != nil {
			s.t.Fatal(err)
		}
		s.open[session] = c
	}
	return s.open[session]
}

func (s *postgresSessions) start(session, sql string) {
	c, done := s.connect(session), make(chan string, 1)
	s.results[session] = done
	go func() {
		r, err := c.Exec(sql)
		done <- levelResult(r.Text(), err)
	}()
}

func (s *postgresSessions) result(session string, expectWait bool) string {
	for ; expectWait && len(s.results[session]) == 0; time.Sleep(time.Millisecond) {
		r, err := s.connect("control").Exec("SELECT 1 FROM pg_stat_activity WHERE wait_event_type = 'Lock' AND application_name = '" + session + "'")
		if err != nil {
			s.t.Fatal(err)
		}
		if len(r.Rows) > 0 {
			return "waits"
		}
	}
	return <-s.results[session]
}

func (s *postgresSessions) expectProbe(env.Probe) {}
