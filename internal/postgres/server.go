package postgres

import (
	"context"
	"fmt"
	"os"
	"os/exec"
	"os/user"
	"path/filepath"
	"slices"
	"strconv"
	"syscall"
	"testing"
	"time"

	"github.com/jackc/pgx/v5/pgconn"
)

// Server is a PostgreSQL that runs until the end of a test.
type Server struct {
	dir       string
	databases int
	admin     *Conn
}

// supervisor is a shell script that runs the server with 2 GiB of address space per process. When
// its input closes, which also happens if the test is killed, it stops the server and removes the
// directory $1. On SIGQUIT the server also kills backends that do not check for interrupts.
const supervisor = `dir=$1; shift; ulimit -v 2097152; "$@" & read -r line; kill -QUIT $!; wait; rm -rf "$dir"`

var settings = []string{
	"listen_addresses=", "fsync=off", "full_page_writes=off", "synchronous_commit=off", "timezone=UTC", "log_min_messages=panic",
	"max_locks_per_transaction=1024", "statement_timeout=2min", "temp_file_limit=256MB", "jit=off",
}

// Start starts a server, or skips the test if PostgreSQL is not installed.
func Start(t testing.TB) *Server {
	t.Helper()
	found, _ := filepath.Glob("/usr/lib/postgresql/*/bin/initdb")
	if len(found) == 0 {
		t.Skip("PostgreSQL is not installed: apt-get install postgresql")
	}
	bin := filepath.Dir(slices.Max(found))
	dir, err := os.MkdirTemp("", "postgres")
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() {
		if err := os.RemoveAll(dir); err != nil {
			t.Log(err)
		}
	})
	who := &syscall.SysProcAttr{}
	if os.Geteuid() == 0 { // the server refuses to run as root
		who.Credential = account(t, dir)
	}
	data := filepath.Join(dir, "data")
	initdb := exec.Command(filepath.Join(bin, "initdb"), "-D", data, "-U", "root", "-A", "trust", "-E", "UTF8", "--locale=C.UTF-8", "--no-sync")
	initdb.SysProcAttr, initdb.Dir = who, dir
	if out, err := initdb.CombinedOutput(); err != nil {
		t.Fatalf("initdb: %v\n%s", err, out)
	}
	args := []string{"-c", supervisor, "supervisor", dir, filepath.Join(bin, "postgres"), "-D", data, "-k", dir}
	for _, setting := range settings {
		args = append(args, "-c", setting)
	}
	server := exec.Command("/bin/sh", args...)
	// The supervisor must outlive a signal to the process group of the test.
	server.SysProcAttr, server.Dir = &syscall.SysProcAttr{Credential: who.Credential, Setpgid: true}, dir
	input, err := server.StdinPipe()
	if err == nil {
		err = server.Start()
	}
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() {
		_ = input.Close()
		_ = server.Wait()
	})
	s := &Server{dir: dir}
	for range 1000 {
		if s.admin, err = s.connect("postgres", "root"); err == nil {
			return s
		}
		time.Sleep(30 * time.Millisecond)
	}
	t.Fatalf("PostgreSQL does not answer: %v", err)
	return nil
}

// account is the account that the package made for the server; the folder becomes its own.
func account(t testing.TB, dir string) *syscall.Credential {
	u, err := user.Lookup("postgres")
	if err != nil {
		t.Skipf("PostgreSQL cannot run as root, and has no account: %v", err)
	}
	uid, _ := strconv.Atoi(u.Uid)
	gid, _ := strconv.Atoi(u.Gid)
	if err := os.Chown(dir, uid, gid); err != nil {
		t.Fatal(err)
	}
	return &syscall.Credential{Uid: uint32(uid), Gid: uint32(gid)}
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
	config, err := pgconn.ParseConfig(fmt.Sprintf("host=%s dbname=%s user=%s sslmode=disable", s.dir, database, name))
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

// Dir is the folder with the server's socket: the host for psql and other clients.
func (s *Server) Dir() string { return s.dir }

// ConnString is what drivers take to connect to the server's first database.
func (s *Server) ConnString() string { return "host=" + s.dir + " user=root dbname=postgres" }
