package node

import (
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/jackc/pgx/v5"
	"github.com/jackc/pgx/v5/pgconn"

	"simulacrum/internal/host/soak"
	"simulacrum/simtest/run"
)

// TestMain lets the test binary stand in for simulate as a child process.
func TestMain(m *testing.M) {
	if len(os.Args) == 3 && os.Args[2] == ChildCommand {
		os.Exit(ChildMain())
	}
	os.Exit(m.Run())
}

// newConfig returns the configuration of a new node that starts and elects quickly.
func newConfig(t *testing.T) Config {
	if err := CheckSystem(); err != nil {
		t.Skip(err)
	}
	return Config{Store: filepath.Join(t.TempDir(), "store"), Listen: "127.0.0.1:0", MaxOffset: 100 * time.Millisecond, Knobs: map[string]int64{
		"raft.tick": int64(100 * time.Millisecond), "gossip.pace": int64(20 * time.Millisecond), "server.publish": int64(time.Second), "store.suspect.for": 0,
	}}
}

// limited returns a context that ends a hanging test.
func limited(t *testing.T) context.Context {
	ctx, cancel := context.WithTimeout(t.Context(), 2*time.Minute)
	t.Cleanup(cancel)
	return ctx
}

func tryStart(t *testing.T, cfg Config) (*Node, error) {
	n := New(cfg, nil, func(string) {})
	t.Cleanup(n.Close)
	return n, n.Start(limited(t))
}

func start(t *testing.T, cfg Config) *Node {
	t.Helper()
	n, err := tryStart(t, cfg)
	check(t, err)
	return n
}

func check(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

// wantMistake checks that err is a usage error with a remedy, and contains a text.
func wantMistake(t *testing.T, err error, text string) {
	t.Helper()
	var usage *run.UsageError
	if !errors.As(err, &usage) || usage.Remedy == "" || !strings.Contains(err.Error(), text) {
		t.Errorf("got %v, want a usage error with %q and a remedy", err, text)
	}
}

func wantRefusedStart(t *testing.T, cfg Config, text string) {
	t.Helper()
	_, err := tryStart(t, cfg)
	wantMistake(t, err, text)
}

func rootURL(t *testing.T, n *Node) string {
	password, err := os.ReadFile(n.store.path(PasswordFile))
	check(t, err)
	return n.cfg.URL(n.Address(), strings.TrimSpace(string(password)))
}

// query runs statements on a new connection, and returns the values of the last result.
func query(t *testing.T, url, sql string) (string, error) {
	ctx := limited(t)
	c, err := pgconn.Connect(ctx, url)
	if err != nil {
		return "", err
	}
	defer c.Close(ctx)
	results, err := c.Exec(ctx, sql).ReadAll()
	if err != nil {
		return "", err
	}
	return fmt.Sprintf("%s", results[len(results)-1].Rows), nil
}

func mustQuery(t *testing.T, url, sql string) string {
	t.Helper()
	rows, err := query(t, url, sql)
	check(t, err)
	return rows
}

func startLocal(t *testing.T, size int, cfg Config) *Local {
	t.Helper()
	c, err := StartLocal(limited(t), os.Args[0], size, cfg, func(n int, line string) { t.Logf("n%d: %s", n, line) })
	check(t, err)
	t.Cleanup(c.Kill)
	return c
}

func TestAcknowledgedRowsSurviveKillOfAllNodes(t *testing.T) {
	soak.Slow(t)
	t.Parallel()
	const writers, rows = 6, 300
	cfg, ctx := newConfig(t), limited(t)
	c := startLocal(t, 3, cfg)
	mustQuery(t, c.URL(0), "CREATE TABLE t (k INT PRIMARY KEY, v INT UNIQUE)")
	acknowledged := make(chan int)
	var wg sync.WaitGroup
	for w := range writers {
		conn, err := pgx.Connect(ctx, c.URL(w%3))
		check(t, err)
		wg.Go(func() {
			for k := w; !conn.IsClosed() && ctx.Err() == nil; k += writers {
				if _, err := conn.Exec(ctx, "INSERT INTO t VALUES ($1, $1)", k); err == nil {
					acknowledged <- k
				}
			}
		})
	}
	go func() {
		wg.Wait()
		close(acknowledged)
	}()
	var keys []string
	for k := range acknowledged {
		if keys = append(keys, fmt.Sprint(k)); len(keys) == rows {
			c.Kill()
		}
	}
	c = startLocal(t, 3, cfg) // on other ports
	got := mustQuery(t, c.URL(1), "SELECT count(*) FROM t WHERE k IN ("+strings.Join(keys, ",")+")")
	if len(keys) < rows || got != fmt.Sprintf("[[%d]]", len(keys)) {
		t.Errorf("%s of %d acknowledged rows exist", got, len(keys))
	}
}

func TestDecommission(t *testing.T) {
	soak.Slow(t)
	t.Parallel()
	cfg := newConfig(t)
	c := startLocal(t, 3, cfg)
	mustQuery(t, c.URL(0), "CREATE TABLE t AS SELECT generate_series(1, 100)")
	ask := func(q Request) (Response, error) { return Ask(limited(t), c.Addresses[1], "", q) }
	for q, text := range map[Request]string{
		{Op: OpDecommission, Node: 1}: "add a node first", {Op: OpDecommission, Node: 2}: "name another one", {Op: OpRecommission, Node: 9}: "no such node",
	} {
		_, err := ask(q)
		wantMistake(t, err, text)
	}
	fourth := newConfig(t)
	fourth.Join = c.Addresses[2:]
	start(t, fourth)
	for r, ctx := (Response{}), limited(t); len(r.Nodes) < 4 || !r.Nodes[3].Live; time.Sleep(50 * time.Millisecond) {
		r, _ = ask(Request{Op: OpStatus})
		check(t, ctx.Err())
	}
	r, err := ask(Request{Op: OpDecommission, Node: 1})
	check(t, err)
	if n1 := r.Nodes[0]; n1.Replicas != 0 || n1.Membership != "decommissioned" || r.MinVoters != 3 {
		t.Errorf("after decommissioning: %+v", r)
	}
	check(t, c.Nodes[0].Err())
	if got := mustQuery(t, c.URL(2), "SELECT count(*) FROM t"); got != "[[100]]" {
		t.Errorf("the table has %s rows", got)
	}
	cfg.Store = c.store(0)
	wantRefusedStart(t, cfg, "n1 was decommissioned")
}
