package postgres

import (
	"context"
	"errors"
	"fmt"
	"io"
	"net"
	"os"
	"os/exec"
	"os/user"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/jackc/pgx/v5/pgconn"

	"simulacrum/internal/host/process"
)

// Server is a PostgreSQL in a temporary folder.
type Server struct {
	dir, port  string
	databases  int
	admin      *Conn
	supervisor *exec.Cmd
	input      io.Closer // of the supervisor
}

// supervisor is a shell script that runs the server with 2 GiB of address space per process. When
// its input closes, which also happens if the test is killed, it stops the server and removes the
// directory $1. On SIGQUIT the server also kills backends that do not check for interrupts.
const supervisor = `dir=$1; shift; ulimit -v 2097152; "$@" & read -r line; kill -QUIT $!; wait; rm -rf "$dir"`

// settings apply to every server. The lock table has room for max_locks_per_transaction locks of
// each possible connection, about 28,000 in all. A larger one slows down the start.
var settings = []string{
	"listen_addresses=", "fsync=off", "full_page_writes=off", "synchronous_commit=off", "timezone=UTC", "log_min_messages=panic",
	"max_locks_per_transaction=256", "statement_timeout=2min", "temp_file_limit=256MB", "jit=off",
}

// Start starts a server of version 15 for the rest of a test that compares results with it. It skips
// the test if that version is not installed.
func Start(t testing.TB) *Server {
	t.Helper()
	return start(t, Launch)
}

// StartAny starts a server of any version for the rest of a test, or skips the test if none is installed.
func StartAny(t testing.TB) *Server {
	t.Helper()
	return start(t, func() (*Server, error) { return launchAny() })
}

func start(t testing.TB, launch func() (*Server, error)) *Server {
	t.Helper()
	s, err := launch()
	if errors.Is(err, ErrUnavailable) {
		t.Skip(err)
	} else if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(s.Stop)
	return s
}

// Launch starts a server of version 15 that runs until Stop, or until the process exits. It returns
// ErrUnavailable if that version is not installed.
func Launch() (*Server, error) { return launchReference("5432") }

// LaunchDurable is Launch for benchmarks: the server syncs each commit, and also listens on TCP.
func LaunchDurable(host, port string) (*Server, error) {
	return launchReference(port, "listen_addresses="+host, "fsync=on", "full_page_writes=on", "synchronous_commit=on", "statement_timeout=0", "shared_buffers=256MB")
}

// LaunchForSuites is Launch for the test suites of users: statements have no time limit, and the first
// server in PATH takes precedence whatever its version, since it may have other extensions.
func LaunchForSuites() (*Server, error) {
	return launchAny("statement_timeout=0", "temp_file_limit=-1", "max_connections=500", "max_locks_per_transaction=64")
}

func launchAny(overrides ...string) (*Server, error) {
	program, err := first("postgres", servers())
	if err != nil {
		return nil, err
	}
	return launchFrom(filepath.Dir(program), "5432", overrides)
}

func launchReference(port string, overrides ...string) (*Server, error) {
	program, err := reference("postgres", servers())
	if err != nil {
		return nil, err
	}
	return launchFrom(filepath.Dir(program), port, overrides)
}

func launchFrom(bin, port string, overrides []string) (*Server, error) {
	dir, err := os.MkdirTemp("", "postgres")
	if err != nil {
		return nil, err
	}
	s := &Server{dir: dir, port: port}
	if err := s.launch(bin, overrides); err != nil {
		s.Stop()
		return nil, err
	}
	return s, nil
}

func (s *Server) launch(bin string, overrides []string) (err error) {
	if err := process.RequireUnix("a temporary server"); err != nil {
		return fmt.Errorf("%w: %w", ErrUnavailable, err)
	}
	var owner *process.Account
	if os.Geteuid() == 0 { // the server refuses to run as root
		if owner, err = account(s.dir); err != nil {
			return err
		}
	}
	data := filepath.Join(s.dir, "data")
	if err := createData(bin, data, owner); err != nil {
		return err
	}
	args := []string{"-c", supervisor, "supervisor", s.dir, filepath.Join(bin, "postgres"), "-D", data, "-k", s.dir, "-p", s.port}
	for _, setting := range slices.Concat(settings, overrides) {
		args = append(args, "-c", setting)
	}
	server := exec.Command("/bin/sh", args...)
	// The supervisor must outlive a signal to the process group of the test.
	process.Detach(server)
	process.RunAs(server, owner)
	server.Dir = s.dir
	if s.input, err = server.StdinPipe(); err != nil {
		return err
	}
	if err := server.Start(); err != nil {
		return err
	}
	s.supervisor = server
	for range 1000 {
		if s.admin, err = s.connect("postgres", "root"); err == nil {
			return nil
		}
		time.Sleep(30 * time.Millisecond)
	}
	return fmt.Errorf("PostgreSQL does not answer: %w", err)
}

// Stop ends the server and removes its files.
func (s *Server) Stop() {
	if s.supervisor != nil {
		_ = s.input.Close()
		_ = s.supervisor.Wait()
	}
	_ = os.RemoveAll(s.dir)
}

// PID returns the process of which all the server's processes are descendants.
func (s *Server) PID() int { return s.supervisor.Process.Pid }

// account returns the account that Debian's package made for the server, and gives it the folder.
func account(dir string) (*process.Account, error) {
	u, err := user.Lookup("postgres")
	if err != nil {
		return nil, fmt.Errorf("%w: it cannot run as root, and has no account: %w", ErrUnavailable, err)
	}
	uid, _ := strconv.Atoi(u.Uid)
	gid, _ := strconv.Atoi(u.Gid)
	return &process.Account{UID: uid, GID: gid}, os.Chown(dir, uid, gid)
}

// Database makes an empty database and returns its name.
func (s *Server) Database() (string, error) {
	s.databases++
	name := fmt.Sprintf("test%d", s.databases)
	_, err := s.admin.Exec("CREATE DATABASE " + name)
	return name, err
}

// Connect opens a connection to a database. A user that does not exist is made.
func (s *Server) Connect(database, name string) (*Conn, error) {
	c, err := s.connect(database, name)
	if err == nil || name == "root" {
		return c, err
	}
	if _, err := s.admin.Exec(`CREATE USER "` + name + `"`); err != nil {
		return nil, err
	}
	return s.connect(database, name)
}

func (s *Server) connect(database, name string) (*Conn, error) {
	config, err := pgconn.ParseConfig(fmt.Sprintf("host=%s port=%s dbname=%s user=%s sslmode=disable", s.dir, s.port, database, name))
	if err != nil {
		return nil, err
	}
	c := &Conn{}
	config.OnNotice = func(_ *pgconn.PgConn, n *pgconn.Notice) { c.notices = append(c.notices, n.Message) }
	if c.c, err = pgconn.ConnectConfig(context.Background(), config); err != nil {
		return nil, err
	}
	return c, nil
}

// Dial opens a connection on which nothing has been sent. It fails after the given time, since some
// statements ignore statement_timeout.
func (s *Server) Dial(lifetime time.Duration) (io.ReadWriteCloser, error) {
	c, err := net.Dial("unix", filepath.Join(s.dir, ".s.PGSQL."+s.port))
	if err != nil {
		return nil, err
	}
	return c, c.SetDeadline(time.Now().Add(lifetime))
}

// Version returns the server's version, such as "15.4".
func (s *Server) Version() string {
	version, _, _ := strings.Cut(s.admin.c.ParameterStatus("server_version"), " ")
	return version
}

// Reset drops all databases and roles that have been created since the start.
func (s *Server) Reset() error {
	for _, query := range []string{
		"SELECT format('DROP DATABASE %I WITH (FORCE)', datname) FROM pg_database WHERE oid >= 16384",
		"SELECT format('DROP ROLE %I', rolname) FROM pg_roles WHERE oid >= 16384",
	} {
		drops, err := s.admin.Exec(query)
		if err != nil {
			return err
		}
		for _, row := range drops.Text() {
			if _, err := s.admin.Exec(row[0]); err != nil {
				return err
			}
		}
	}
	return nil
}

// Dir is the folder with the server's socket: the host for psql and other clients.
func (s *Server) Dir() string { return s.dir }

// ConnString is what drivers take to connect to the server's first database.
func (s *Server) ConnString() string {
	return "host=" + s.dir + " port=" + s.port + " user=root dbname=postgres"
}
