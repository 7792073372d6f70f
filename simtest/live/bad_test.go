package live

import (
	"context"
	"encoding/binary"
	"errors"
	"io"
	"net"
	"net/url"
	"strings"
	"testing"
	"time"

	"github.com/jackc/pgx/v5"
	"github.com/jackc/pgx/v5/pgconn"
	"github.com/jackc/pgx/v5/pgproto3"

	"simulacrum/checker"
	"simulacrum/internal/host/soak"
)

// raw is a connection on which anything can be sent.
type raw struct {
	net.Conn
	t *testing.T
	f *pgproto3.Frontend
}

func dial(t *testing.T, s *Session) *raw {
	t.Helper()
	u, err := url.Parse(s.URL(""))
	if err != nil {
		t.Fatal(err)
	}
	c, err := net.Dial("tcp", u.Host)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { c.Close() })
	c.SetDeadline(time.Now().Add(time.Minute))
	return &raw{c, t, pgproto3.NewFrontend(c, c)}
}

// login connects as root, up to ReadyForQuery.
func login(t *testing.T, s *Session) *raw {
	t.Helper()
	c := dial(t, s)
	c.login()
	return c
}

func (c *raw) login() {
	c.t.Helper()
	c.f.Send(&pgproto3.StartupMessage{ProtocolVersion: pgproto3.ProtocolVersion30, Parameters: map[string]string{"user": "root"}})
	if err := c.f.Flush(); err != nil {
		c.t.Fatal(err)
	}
	for {
		m, err := c.f.Receive()
		if err != nil {
			c.t.Fatal(err)
		}
		if _, ready := m.(*pgproto3.ReadyForQuery); ready {
			return
		}
	}
}

func (c *raw) send(b string) {
	c.t.Helper()
	if _, err := io.WriteString(c, b); err != nil {
		c.t.Fatal(err)
	}
}

// refused expects an error that ends the connection.
func (c *raw) refused(code, message string) {
	c.t.Helper()
	m, err := c.f.Receive()
	if err != nil {
		c.t.Fatalf("the connection ended without a word: %v", err)
	}
	e, ok := m.(*pgproto3.ErrorResponse)
	if !ok || e.Severity != "FATAL" || e.Code != code || !strings.Contains(e.Message, message) {
		c.t.Errorf("told %+v, not %s with %q", m, code, message)
	}
	if m, err := c.f.Receive(); err == nil {
		c.t.Errorf("the connection goes on with %+v", m)
	}
}

// TestBadClients claims that clients that break the protocol, or send or read nothing, harm only themselves: another one goes on with its work
// meanwhile, and new ones are let in afterwards.
func TestBadClients(t *testing.T) {
	soak.Slow(t)
	s, err := Start(Config{Pace: Fast, Seed: 2, Dir: t.TempDir()})
	if err != nil {
		t.Fatal(err)
	}
	ctx, cancel := context.WithTimeout(context.Background(), 3*time.Minute)
	defer cancel()
	good, err := pgx.Connect(ctx, s.URL(""))
	if err != nil {
		t.Fatal(err)
	}
	exec := func(c *pgx.Conn, sql string) {
		t.Helper()
		if _, err := c.Exec(ctx, sql); err != nil {
			t.Fatalf("%s: %v", sql, err)
		}
	}
	exec(good, "CREATE TABLE t (a INT PRIMARY KEY, b INT)")
	exec(good, "INSERT INTO t VALUES (1, 0)")
	done := 0
	for _, bad := range []struct {
		name string
		do   func(t *testing.T)
	}{
		{"half a message", func(t *testing.T) {
			waits := login(t, s)
			waits.send("Q\x00\x00\x00\x64SEL")
			leaves := login(t, s)
			leaves.send("Q\x00\x00\x00\x64SEL")
			leaves.Close()
			dial(t, s).send("\x00\x00")
		}},
		{"4 GB", func(t *testing.T) {
			c := login(t, s)
			c.send("Q\xff\xff\xff\xffSELECT")
			c.refused("08P01", "invalid message length")
			c = login(t, s)
			c.send("Q\x7f\xff\xff\xffSELECT")
			c.refused("54000", "longer than the 16 MiB")
			c = dial(t, s)
			c.send("\xff\xff\xff\xff\x00\x03\x00\x00")
			c.refused("08P01", "invalid length")
		}},
		{"garbage", func(t *testing.T) {
			c := dial(t, s)
			c.send("GET / HTTP/1.1\r\nHost: x\r\n\r\n")
			c.refused("08P01", "invalid length")
			c = dial(t, s)
			c.send("\x16\x03\x01\x02\x00\x01\x00\x01\xfc\x03\x03") // TLS without asking
			c.refused("08P01", "invalid length")
			c = login(t, s)
			c.send("\x01\x00\x00\x00\x04")
			c.refused("08P01", "")
		}},
		{"encryption", func(t *testing.T) {
			c := dial(t, s)
			for _, code := range []uint32{80877103, 80877104} { // TLS, GSS
				c.send(string(binary.BigEndian.AppendUint32([]byte{0, 0, 0, 8}, code)))
				var b [1]byte
				if _, err := io.ReadFull(c, b[:]); err != nil || b[0] != 'N' {
					t.Fatalf("the answer is %q, %v", b, err)
				}
			}
			c.login() // goes on in clear
		}},
		{"never reads", func(t *testing.T) {
			c := login(t, s)
			c.f.Send(&pgproto3.Query{String: "SELECT repeat('x', 1000000) FROM generate_series(1, 300)"})
			for range 200 {
				c.f.Send(&pgproto3.Query{String: "SELECT repeat('y', 100000)"})
			}
			if err := c.f.Flush(); err != nil {
				t.Fatal(err)
			}
			time.Sleep(300 * time.Millisecond)
		}},
		{"a cancel request with a wrong key", func(t *testing.T) {
			exec(good, "BEGIN")
			exec(good, "UPDATE t SET b = b WHERE a = 1")
			other, err := pgx.Connect(ctx, s.URL(""))
			if err != nil {
				t.Fatal(err)
			}
			defer other.Close(ctx)
			ended := make(chan error, 1)
			go func() {
				_, err := other.Exec(ctx, "UPDATE t SET b = b WHERE a = 1")
				ended <- err
			}()
			ask := func(key []byte) {
				c := dial(t, s)
				b, err := (&pgproto3.CancelRequest{ProcessID: other.PgConn().PID(), SecretKey: key}).Encode(nil)
				if err != nil {
					t.Fatal(err)
				}
				c.send(string(b))
				if n, err := c.Read(make([]byte, 1)); n != 0 || err == nil {
					t.Errorf("a cancel request is answered")
				}
			}
			// A cancel request has no effect on a statement that has not begun.
			for waiting := false; !waiting; {
				if err := good.QueryRow(ctx, "SELECT count(*) > 0 FROM pg_locks WHERE NOT granted").Scan(&waiting); err != nil {
					t.Fatal(err)
				}
			}
			ask([]byte("????"))
			select {
			case err := <-ended:
				t.Errorf("a wrong key ended the statement: %v", err)
			case <-time.After(300 * time.Millisecond):
			}
			ask(other.PgConn().SecretKey())
			var e *pgconn.PgError
			if err := <-ended; !errors.As(err, &e) || e.Code != "57014" {
				t.Errorf("the right key led to %v", err)
			}
			exec(good, "COMMIT")
		}},
		{"1,001 connections", func(t *testing.T) {
			var all []*raw
			for {
				st, err := s.State()
				if err != nil {
					t.Fatal(err)
				}
				if st.Clients >= MaxClients || len(all) > 2*MaxClients {
					break
				}
				for range MaxClients - st.Clients {
					all = append(all, dial(t, s))
				}
				time.Sleep(10 * time.Millisecond)
			}
			dial(t, s).refused("53300", "too many clients")
			exec(good, "UPDATE t SET b = b + 1 WHERE a = 1")
			done++
			for _, c := range all {
				c.Close()
			}
		}},
	} {
		t.Run(bad.name, bad.do)
		exec(good, "UPDATE t SET b = b + 1 WHERE a = 1")
		done++
		for try := 0; ; try++ { // places of clients that left are free at once, or nearly
			c, err := pgx.Connect(ctx, s.URL("us-west"))
			if err == nil {
				exec(c, "UPDATE t SET b = b + 1 WHERE a = 1")
				c.Close(ctx)
				break
			}
			if try == 100 {
				t.Fatalf("after %s nobody is let in: %v", bad.name, err)
			}
			time.Sleep(20 * time.Millisecond)
		}
		done++
	}
	var n int
	if err := good.QueryRow(ctx, "SELECT b FROM t").Scan(&n); err != nil || n != done {
		t.Errorf("%d changes of %d are there; %v", n, done, err)
	}
	r, err := s.Stop()
	if err != nil {
		t.Fatal(err)
	}
	for _, v := range r.Verdicts {
		if v.Valid == checker.Violation {
			t.Errorf("%s: %s", v.Check, v.Summary)
		}
	}
}
