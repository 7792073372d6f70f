//go:build unix

package pgproxy

import (
	"context"
	"errors"
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/jackc/pgx/v5/pgconn"

	"simulacrum/db/sql/sqlstate"
	"simulacrum/internal/app/postgres"
)

// scripted is an Observer that returns given errors at commits, and blocks at SELECT 'held'.
type scripted struct {
	Passive
	intercepts    bool
	before, after error
	held          chan struct{}
}

func (o *scripted) Intercepts(*Statement) bool { return o.intercepts }

func (o *scripted) Splits([]*Statement) bool { return o.intercepts }

func (o *scripted) BeforeCommit(context.Context) error { return o.before }

func (o *scripted) AfterCommit() error { return o.after }

func (o *scripted) BeforeStatement(ctx context.Context, s *Statement) error {
	if s.Text != "SELECT 'held'" {
		return nil
	}
	close(o.held)
	<-ctx.Done()
	return sqlstate.New(sqlstate.QueryCanceled, "canceled")
}

// connect connects through a new proxy, or directly if there is no observer.
func connect(t *testing.T, server *postgres.Server, o *scripted) *pgconn.PgConn {
	t.Helper()
	target := server.ConnString()
	if o != nil {
		p, err := Listen(Config{
			Connect: func(ctx context.Context, _ Login) (*pgconn.PgConn, error) {
				return pgconn.Connect(ctx, server.ConnString())
			},
			Observe: func(*Conn) Observer { return o },
		})
		if err != nil {
			t.Fatal(err)
		}
		t.Cleanup(p.Close)
		target = "postgres://any@" + p.Addr() + "/any?sslmode=prefer&max_protocol_version=3.2"
	}
	c, err := pgconn.Connect(t.Context(), target)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { c.Close(context.Background()) })
	return c
}

func codeOf(err error) string {
	if e, ok := errors.AsType[*pgconn.PgError](err); ok {
		return e.Code
	} else if err != nil {
		return "closed"
	}
	return ""
}

// send sends statements as one query or as a pipeline, and returns all that the client sees.
func send(ctx context.Context, c *pgconn.PgConn, pipeline bool, statements ...string) (seen string) {
	var reader *pgconn.MultiResultReader
	if pipeline {
		var batch pgconn.Batch
		for _, sql := range statements {
			batch.ExecParams(sql, nil, nil, nil, nil)
		}
		reader = c.ExecBatch(ctx, &batch)
	} else {
		reader = c.Exec(ctx, strings.Join(statements, ";"))
	}
	results, err := reader.ReadAll()
	for _, r := range results {
		seen += fmt.Sprintf("%s %s; ", r.CommandTag, r.Rows)
	}
	return fmt.Sprintf("%s%s %c", seen, codeOf(err), c.TxStatus())
}

func TestProxy(t *testing.T) {
	server := postgres.StartAny(t)
	t.Run("commits", func(t *testing.T) { testCommits(t, server) })
	t.Run("long pipeline", func(t *testing.T) { testLongPipeline(t, server) })
	for _, intercepts := range []bool{false, true} {
		t.Run(fmt.Sprint("copy, notify and cancel, intercepted ", intercepts), func(t *testing.T) { testSubprotocols(t, server, intercepts) })
	}
}

func testCommits(t *testing.T, server *postgres.Server) {
	direct, failure := connect(t, server, nil), sqlstate.New("40003", "injected")
	send(t.Context(), direct, false, "CREATE TABLE paid (n int)")
	const insert = "INSERT INTO paid VALUES (1)"
	for _, c := range []struct {
		observer   scripted
		seen, rows string
	}{
		{scripted{before: ErrCut}, "closed", "DELETE 0"}, {scripted{after: ErrCut}, "closed", "DELETE 1"},
		{scripted{before: failure}, "40003 I", "DELETE 0"}, {scripted{after: failure}, "40003 I", "DELETE 1"},
	} {
		c.observer.intercepts = true
		for _, statements := range [][]string{{insert}, {"BEGIN", insert, "COMMIT"}, {"DO $$BEGIN " + insert + "; END$$"}} {
			for _, pipeline := range []bool{false, true} {
				seen := send(t.Context(), connect(t, server, &c.observer), pipeline, statements...)
				rows := send(t.Context(), direct, false, "DELETE FROM paid")
				if !strings.Contains(seen, c.seen) || strings.Contains(seen, "COMMIT") || !strings.HasPrefix(rows, c.rows) {
					t.Errorf("%q, pipeline %t: got %q and %q, want %q and %q", statements, pipeline, seen, rows, c.seen, c.rows)
				}
			}
		}
	}
}

// The statements that the proxy sends at once, and their descriptions, both exceed a socket's buffer.
func testLongPipeline(t *testing.T, server *postgres.Server) {
	ctx, cancel := context.WithTimeout(t.Context(), time.Minute)
	defer cancel()
	pipeline := connect(t, server, &scripted{}).StartPipeline(ctx)
	sql := "SELECT 1" + strings.Repeat(", 1 AS "+strings.Repeat("n", 60), 200)
	for i := range 60 {
		pipeline.SendPrepare(fmt.Sprint("s", i), sql, nil)
	}
	if err := errors.Join(pipeline.Sync(), pipeline.Close()); err != nil {
		t.Error(err)
	}
}

func testSubprotocols(t *testing.T, server *postgres.Server, intercepts bool) {
	o := &scripted{intercepts: intercepts, held: make(chan struct{})}
	ctx, c, direct := t.Context(), connect(t, server, o), connect(t, server, nil)
	send(ctx, c, false, "CREATE TEMP TABLE t (n int); LISTEN news")
	data := strings.Repeat("1234567\n", 20_000)
	if _, err := c.CopyFrom(ctx, strings.NewReader("x\n"+data), "COPY t FROM STDIN"); codeOf(err) != "22P02" {
		t.Errorf("COPY of invalid data: %v", err)
	}
	var out strings.Builder
	_, inErr := c.CopyFrom(ctx, strings.NewReader(data), "COPY t FROM STDIN")
	_, outErr := c.CopyTo(ctx, &out, "COPY t TO STDOUT")
	if inErr != nil || outErr != nil || out.String() != data {
		t.Errorf("COPY returned %d of %d bytes: %v, %v", out.Len(), len(data), inErr, outErr)
	}

	send(ctx, direct, false, "NOTIFY news")
	if err := c.WaitForNotification(ctx); err != nil {
		t.Error(err)
	}

	sleeping := func() {
		for !strings.HasPrefix(send(ctx, direct, false, "SELECT FROM pg_stat_activity WHERE wait_event = 'PgSleep'"), "SELECT 1") {
			time.Sleep(time.Millisecond)
		}
	}
	for sql, await := range map[string]func(){"SELECT pg_sleep(60)": sleeping, "SELECT 'held'": func() { <-o.held }} {
		seen := make(chan string)
		go func() { seen <- send(ctx, c, true, sql) }()
		await()
		err := c.CancelRequest(ctx)
		if got := <-seen; err != nil || !strings.HasSuffix(got, "57014 I") {
			t.Errorf("canceling %s: %q, %v", sql, got, err)
		}
	}
}

// Both the rows and the notices exceed the buffers of the sockets.
func TestCopyWithANoticeForEachRow(t *testing.T) {
	c := connect(t, postgres.StartAny(t), &scripted{})
	ctx, cancel := context.WithTimeout(t.Context(), time.Minute)
	defer cancel()
	send(ctx, c, false, "CREATE FUNCTION loud() RETURNS bool LANGUAGE plpgsql AS $$BEGIN RAISE NOTICE '%', repeat('x', 8000); RETURN true; END$$",
		"CREATE TABLE t (s text CHECK (loud()))")
	const rows = 1000
	tag, err := c.CopyFrom(ctx, strings.NewReader(strings.Repeat(strings.Repeat("x", 1000)+"\n", rows)), "COPY t FROM STDIN")
	if err != nil || tag.RowsAffected() != rows {
		t.Errorf("got %s, %v", tag, err)
	}
}
