package live_test

import (
	"bytes"
	"errors"
	"io"
	"net"
	osexec "os/exec"
	"strings"
	"testing"

	"github.com/jackc/pgx/v5"
	"github.com/jackc/pgx/v5/pgconn"
	"github.com/jackc/pgx/v5/pgproto3"

	"simulacrum/internal/app/postgres"
	"simulacrum/internal/host/process"
	"simulacrum/internal/host/soak"
	"simulacrum/simtest/live"
)

// TestPasswords logs in with pgx and psql.
func TestPasswords(t *testing.T) {
	soak.Slow(t)
	pace, _ := live.ParsePace("fast")
	s, err := live.Start(live.Config{RootPassword: "it's @secret", Pace: pace})
	if err != nil {
		t.Fatal(err)
	}
	defer s.Stop()
	root, err := pgx.Connect(t.Context(), s.NodeURL("n1"))
	if err != nil {
		t.Fatal(err)
	}
	defer root.Close(t.Context())
	run := func(sql string, args ...any) {
		t.Helper()
		if _, err := root.Exec(t.Context(), sql, args...); err != nil {
			t.Fatalf("%s: %v", sql, err)
		}
	}
	login := func(user, password, want string) {
		t.Helper()
		cfg, _ := pgconn.ParseConfig(s.NodeURL("n2"))
		cfg.User, cfg.Password = user, password
		c, err := pgconn.ConnectConfig(t.Context(), cfg)
		if err == nil {
			c.Close(t.Context())
		}
		if e, ok := errors.AsType[*pgconn.PgError](err); (err == nil) != (want == "") || err != nil && (!ok || e.Code != want) {
			t.Errorf("%s with %q: got %v, want code %q", user, password, err, want)
		}
	}
	login("root", "wrong", "28P01")
	login("ann", "First", "28P01")
	run("CREATE USER ann PASSWORD $1", "First")
	login("ann", "First", "")
	run("ALTER USER ann PASSWORD '$1'")
	login("ann", "First", "28P01")
	login("ann", "$1", "")
	run("ALTER USER ann VALID UNTIL '2001-01-01'")
	login("ann", "$1", "28P01")
	run("ALTER USER ann VALID UNTIL 'infinity' NOLOGIN")
	login("ann", "$1", "28000")
	run("DROP USER ann")
	login("ann", "$1", "28P01")

	// Another node forwards a cancel request, and only the connection's own key works.
	for _, flip := range []byte{1, 0} {
		key := bytes.Clone(root.PgConn().SecretKey())
		key[0] ^= flip
		if err := cancelLockWait(t, s, root, key); (err == nil) != (flip != 0) {
			t.Errorf("a cancel request with key bits %d flipped: the statement returned %v", flip, err)
		}
	}

	// A user whose name exceeds 63 bytes must not become the user with the truncated name.
	long, short := strings.Repeat("é", 40), strings.Repeat("é", 31)
	run("SET dialect = cockroachdb")
	run("CREATE USER " + long + " PASSWORD 'long'; CREATE USER " + short + " IN ROLE admin; REVOKE ALL ON DATABASE defaultdb FROM public")
	login(long, "long", "42501")

	// psql hashes the new password itself. In a new session it has no terminal, so it reads standard input.
	if err := process.RequireUnix("psql without a terminal"); err != nil {
		t.Skip(err)
	}
	psql := osexec.Command(postgres.Program(t, "psql"), "-X", s.NodeURL("n3"), "-c", `\password`)
	process.DropTerminal(psql)
	psql.Stdin = strings.NewReader("\ufb01ve\n\ufb01ve\n")
	if out, err := psql.CombinedOutput(); err != nil {
		t.Fatalf("%v: %s", err, out)
	}
	login("root", "five", "")
}

func TestRefusedRootPassword(t *testing.T) {
	soak.Slow(t)
	if _, err := live.Start(live.Config{RootPassword: "md5" + strings.Repeat("0", 32)}); err == nil || !strings.Contains(err.Error(), "MD5") {
		t.Errorf("got %v, want an error about MD5", err)
	}
}

// cancelLockWait sends a cancel request to n2 while c waits for a lock, and returns the error of that wait.
func cancelLockWait(t *testing.T, s *live.Session, c *pgx.Conn, key []byte) error {
	must := func(_ any, err error) {
		t.Helper()
		if err != nil {
			t.Fatal(err)
		}
	}
	holder, err := pgx.Connect(t.Context(), s.NodeURL("n2"))
	must(nil, err)
	defer holder.Close(t.Context())
	must(holder.Exec(t.Context(), "SELECT pg_advisory_lock(1)"))
	wait := c.PgConn().Exec(t.Context(), "SELECT pg_advisory_xact_lock(1)")
	for waiting := false; !waiting; {
		must(nil, holder.QueryRow(t.Context(), "SELECT count(*) > 0 FROM pg_locks WHERE NOT granted").Scan(&waiting))
	}
	socket, err := net.Dial("tcp", holder.PgConn().Conn().RemoteAddr().String())
	must(nil, err)
	defer socket.Close()
	request, _ := (&pgproto3.CancelRequest{ProcessID: c.PgConn().PID(), SecretKey: key}).Encode(nil)
	must(socket.Write(request))
	must(io.ReadAll(socket))
	must(holder.Exec(t.Context(), "SELECT pg_sleep(1); SELECT pg_advisory_unlock(1)"))
	return wait.Close()
}
