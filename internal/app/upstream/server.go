package upstream

import (
	"cmp"
	"context"
	"crypto/rand"
	"encoding/binary"
	"errors"
	"fmt"
	"net/url"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/jackc/pgx/v5/pgconn"

	"simulacrum/db/sql/sqlstate"
)

// Local is the target that selects a temporary server.
const Local = "local"

const (
	localDatabase = "test"
	// minVersion is the first with DROP DATABASE ... WITH (FORCE).
	minVersion     = 13
	connectTimeout = 10 * time.Second
	// adminTimeout limits one statement, such as the copying of a database.
	adminTimeout = 30 * time.Minute
)

// Server is a PostgreSQL on which one command makes its copies.
type Server struct {
	Version string
	// Removed counts the databases of killed commands that Open has dropped.
	Removed int

	config    *pgconn.Config // names the user's database
	target    string         // the connection string
	command   uint64
	password  string // with which suites log in to a proxy
	stopLocal func() // nil for the user's server

	mu     sync.Mutex
	admin  *pgconn.PgConn // has the advisory lock
	copies int
	roles  map[string]int // of a temporary server: the copy that created each
}

// Open connects to a server, or starts one if target is Local, and drops what killed commands have left.
func Open(ctx context.Context, target string) (*Server, error) {
	var random [8]byte
	rand.Read(random[2:])
	s := &Server{command: binary.BigEndian.Uint64(random[:]), password: rand.Text(), roles: map[string]int{}}
	if err := s.open(ctx, target); err != nil {
		s.disconnect()
		return nil, err
	}
	return s, nil
}

func (s *Server) open(ctx context.Context, target string) (err error) {
	if target == Local {
		target, s.stopLocal, err = launchLocal()
		if err != nil {
			return err
		}
	}
	s.target = target
	s.config, err = pgconn.ParseConfig(target)
	if err != nil { // its text may quote the password
		return errors.New("write local, or a URL such as postgres://user:password@host/database, with special characters escaped and any certificate files readable")
	}
	s.config.Database = cmp.Or(s.config.Database, s.config.User)
	s.config.ConnectTimeout = cmp.Or(s.config.ConnectTimeout, connectTimeout)
	s.config.MinProtocolVersion, s.config.MaxProtocolVersion = "3.0", "3.0"
	if _, ours := parseName(s.config.Database); ours {
		return errors.New("this database is a temporary copy, which would be dropped: rename it")
	}
	if err := s.connectAdmin(ctx); err != nil {
		return err
	}
	s.Version, _, _ = strings.Cut(s.admin.ParameterStatus("server_version"), " ")
	var major int
	if _, err := fmt.Sscanf(s.Version, "%d", &major); err != nil || major < minVersion {
		return fmt.Errorf("the server has version %s, and %d or later is needed", s.Version, minVersion)
	}
	if s.stopLocal != nil {
		s.config.Database = localDatabase
		_, err := s.query("CREATE ROLE postgres SUPERUSER") // dumps name it as an owner
		return err
	}
	s.Removed, err = s.dropLeftovers()
	return err
}

// connectAdmin connects and takes the command's lock. It avoids the user's database, since a session
// there prevents other commands from copying it.
func (s *Server) connectAdmin(ctx context.Context) error {
	config := s.config.Copy()
	config.Database = "postgres"
	config.RuntimeParams["application_name"] = "simulate exec"
	admin, err := pgconn.ConnectConfig(ctx, config)
	if _, refused := errors.AsType[*pgconn.PgError](err); refused {
		config.Database = s.config.Database
		admin, err = pgconn.ConnectConfig(ctx, config)
	}
	if err != nil {
		return errors.New(strings.Join(strings.Fields(err.Error()), " "))
	}
	s.admin = admin
	return admin.Exec(ctx, fmt.Sprintf(`SELECT pg_advisory_lock_shared(%d);
		SELECT set_config(name, '0', false) FROM pg_settings WHERE name IN ('statement_timeout', 'idle_session_timeout', 'transaction_timeout')`, s.command)).Close()
}

// query runs a statement on the administrative connection. A signal does not interrupt it, since a
// database could then appear after the command has cleaned up.
func (s *Server) query(sql string, args ...string) ([][][]byte, error) {
	ctx, cancel := context.WithTimeout(context.Background(), adminTimeout)
	defer cancel()
	if s.admin.Ping(ctx) != nil { // a suite may terminate other sessions
		s.admin.Close(ctx)
		if err := s.connectAdmin(ctx); err != nil {
			return nil, err
		}
	}
	var params [][]byte
	for _, arg := range args {
		params = append(params, []byte(arg))
	}
	result := s.admin.ExecParams(ctx, sql, params, nil, nil, nil).Read()
	return result.Rows, result.Err
}

// list returns the databases of all commands that satisfy a condition on pg_database d.
func (s *Server) list(condition string) (all []databaseName, err error) {
	rows, err := s.query("SELECT datname FROM pg_database d WHERE " + condition)
	for _, row := range rows {
		if name, ours := parseName(string(row[0])); ours {
			all = append(all, name)
		}
	}
	return all, err
}

// dropLeftovers drops the databases of commands that have died. It lists the databases before the
// locks, because a command takes its lock before it creates one.
func (s *Server) dropLeftovers() (dropped int, err error) {
	// The sessions of a dead command last only while a statement runs. An idle one has a living client.
	all, err := s.list(`pg_get_userbyid(datdba) = current_user AND NOT EXISTS (
		SELECT FROM pg_stat_activity a WHERE a.datid = d.oid AND a.usesysid IS NOT NULL AND a.state IS DISTINCT FROM 'active')`)
	if err != nil {
		return 0, err
	}
	for _, name := range all {
		holders, err := s.query("SELECT pid FROM pg_locks WHERE locktype = 'advisory' AND objsubid = 1 AND (classid::int8 << 32 | objid::int8) = $1", fmt.Sprint(name.command))
		if err == nil && len(holders) == 0 {
			err = s.drop(name)
			dropped++
		}
		if err != nil {
			return dropped, err
		}
	}
	return dropped, nil
}

func (s *Server) drop(name databaseName) error {
	statement := "DROP DATABASE IF EXISTS " + quoteName(name.String())
	_, err := s.query(statement + " WITH (FORCE)")
	if hasCode(err, sqlstate.WrongObjectType) { // the suite has made it a template
		_, _ = s.query("ALTER DATABASE " + quoteName(name.String()) + " IS_TEMPLATE false") // the next error says more
		_, err = s.query(statement + " WITH (FORCE)")
	}
	if hasCode(err, sqlstate.InsufficientPrivilege) { // only a plain DROP lets an ordinary role stop autovacuum
		_, err = s.query(statement)
	}
	if err != nil {
		return fmt.Errorf("cannot drop the copy %s: %w", name, err)
	}
	return nil
}

// dropOwn drops the command's databases for which selects returns true.
func (s *Server) dropOwn(selects func(databaseName) bool) error {
	all, err := s.list("true")
	for _, name := range all {
		if name.command == s.command && selects(name) {
			err = errors.Join(err, s.drop(name))
		}
	}
	return err
}

// create copies a database with its settings, which CREATE DATABASE leaves out.
func (s *Server) create(name databaseName, template string) error {
	_, err := s.query("CREATE DATABASE " + name.String() + " TEMPLATE " + quoteName(template))
	switch {
	case hasCode(err, "55006"):
		return fmt.Errorf("%w; PostgreSQL copies only a database without sessions, so close them", err)
	case hasCode(err, sqlstate.InsufficientPrivilege):
		return fmt.Errorf("%w; the role must own the database and have CREATEDB", err)
	case err != nil:
		return err
	}
	// FROM CURRENT keeps lists such as search_path intact. The role's own settings come last, and win.
	blocks, err := s.query(`SELECT format('DO %L', format('BEGIN PERFORM set_config(%L, %L, true); ALTER DATABASE %I SET %1$I FROM CURRENT; END',
			split_part(setting, '=', 1), substr(setting, strpos(setting, '=') + 1), $2::text))
		FROM pg_db_role_setting JOIN pg_database d ON d.oid = setdatabase, unnest(setconfig) setting
		WHERE datname = $1 AND (setrole = 0 OR pg_get_userbyid(setrole) = current_user) ORDER BY setrole`, template, name.String())
	for _, block := range blocks {
		if _, err := s.query(string(block[0])); err != nil {
			return fmt.Errorf("copying its settings: %w", err)
		}
	}
	return err
}

func hasCode(err error, code sqlstate.Code) bool {
	e, ok := errors.AsType[*pgconn.PgError](err)
	return ok && e.Code == string(code)
}

// IsPassword reports whether a text is the password for the server.
func (s *Server) IsPassword(text string) bool { return text != "" && text == s.config.Password }

// Scrub returns a text without the password for the server. A password that is also an ordinary word
// of a report, such as the role's name, is removed only where it is written as a password.
func (s *Server) Scrub(text string) string {
	const minDistinct = 6
	password := s.config.Password
	if password == "" {
		return text
	}
	escaped := strings.TrimPrefix(url.UserPassword("", password).String(), ":")
	if len(password) < minDistinct || slices.Contains([]string{s.config.User, s.config.Database, "postgres", "password"}, password) {
		return strings.NewReplacer(":"+escaped+"@", ":xxxxx@", "PASSWORD="+password, "PASSWORD=xxxxx", "password="+password, "password=xxxxx").Replace(text)
	}
	return strings.NewReplacer(password, "xxxxx", escaped, "xxxxx").Replace(text)
}

// Close drops the remaining copies, and those of commands that were still dying when Open looked.
func (s *Server) Close() error {
	s.mu.Lock()
	defer s.mu.Unlock()
	defer s.disconnect()
	if s.stopLocal != nil {
		return nil
	}
	err := s.dropOwn(func(databaseName) bool { return true })
	_, leftoverErr := s.dropLeftovers()
	return cmp.Or(err, leftoverErr)
}

func (s *Server) disconnect() {
	if s.admin != nil {
		s.admin.Close(context.Background())
	}
	if s.stopLocal != nil {
		s.stopLocal()
	}
}
