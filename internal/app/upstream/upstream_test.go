//go:build unix

package upstream

import (
	"cmp"
	"fmt"
	"net/url"
	"strings"
	"testing"

	"github.com/jackc/pgx/v5/pgconn"

	"simulacrum/db/sql/sqlstate"
	"simulacrum/internal/app/pgproxy"
	"simulacrum/internal/app/postgres"
	"simulacrum/internal/app/sqlscan"
)

func TestOnlyLeftoversOfDeadCommandsAreDropped(t *testing.T) {
	server := postgres.StartAny(t)
	open := func() (*Server, *Copy) {
		s, err := Open(t.Context(), server.ConnString()+" dbname=template1")
		if err != nil {
			t.Fatal(err)
		}
		c, err := s.Copy()
		if err != nil {
			t.Fatal(err)
		}
		return s, c
	}
	living, kept := open()
	query := func(sql string) string {
		rows, err := living.query(sql)
		if err != nil {
			t.Fatal(err)
		}
		return fmt.Sprintf("%s", rows)
	}
	query("ALTER DATABASE template1 SET search_path = a, b")
	dead, lost := open()
	lostName := lost.resolve("template1").String()
	lookalike := strings.Replace(lostName, "_1_", "_2_", 1)
	query("CREATE DATABASE " + lookalike)
	// This command loses its lock, but its suite is still connected.
	client, err := lost.Connect(t.Context(), "template1", nil)
	if err != nil {
		t.Fatal(err)
	}
	if got := fmt.Sprintf("%s", client.ExecParams(t.Context(), "SHOW search_path", nil, nil, nil, nil).Read().Rows); got != "[[a, b]]" {
		t.Errorf("the copy has the search path %s", got)
	}
	query(fmt.Sprintf("SELECT pg_terminate_backend(%d, 60000)", dead.admin.PID()))
	next, _ := open()
	if next.Removed != 0 {
		t.Errorf("%d databases in use were dropped", next.Removed)
	}
	query(fmt.Sprintf("SELECT pg_terminate_backend(%d, 60000)", client.PID()))
	if err := next.Close(); err != nil {
		t.Fatal(err)
	}
	got := query("SELECT datname FROM pg_database WHERE datname LIKE 'simulate%' ORDER BY oid")
	if want := fmt.Sprintf("[[%s] [%s]]", kept.resolve("template1"), lookalike); got != want {
		t.Errorf("the server has %s, want %s", got, want)
	}
	if _, err := kept.logIn(t.Context(), pgproxy.Login{User: "root", Database: "template1"}); sqlstate.CodeOf(err) != sqlstate.InvalidPassword {
		t.Errorf("a login without the password: %v", err)
	}
	query("CREATE USER trusted")
	if _, err := kept.logIn(t.Context(), pgproxy.Login{User: "trusted", Database: "template1"}); err == nil {
		t.Error("a login as a trusted role needs no password")
	}
}

func TestStatementsStayWithinTheCopy(t *testing.T) {
	c := &Copy{server: &Server{command: 1, config: &pgconn.Config{Database: "shop"}}, number: 1}
	short := strings.NewReplacer(c.resolve("shop").String(), "<shop>", c.resolve("New").String(), "<New>")
	const refused, same = "refused", ""
	for sql, want := range map[string]string{
		`DROP DATABASE IF EXISTS Shop WITH (FORCE)`:      `DROP DATABASE IF EXISTS <shop> WITH (FORCE)`,
		`; /* reset */ drop database"shop"`:              `/* reset */ drop database <shop>`,
		`CREATE DATABASE "New" TEMPLATE = 'shop'`:        `CREATE DATABASE <New> TEMPLATE = <shop>`,
		`CREATE DATABASE shop TEMPLATE template0`:        `CREATE DATABASE <shop> TEMPLATE template0`,
		`ALTER DATABASE shop RENAME TO "New"`:            `ALTER DATABASE <shop> RENAME TO <New>`,
		`REVOKE ALL ON DATABASE shop, "New" FROM a, b`:   `REVOKE ALL ON DATABASE <shop> , <New> FROM a, b`,
		`COMMENT ON DATABASE shop IS 'shop'`:             `COMMENT ON DATABASE <shop> IS 'shop'`,
		`SELECT FROM pg_database WHERE datname = 'shop'`: `SELECT FROM pg_database WHERE datname = '<shop>'`,

		`SELECT FROM t JOIN pg_catalog.pg_stat_activity AS a ON (a.datname = 'shop')`: `SELECT FROM t JOIN pg_catalog.pg_stat_activity AS a ON (a.datname = '<shop>')`,
		`BEGIN ISOLATION LEVEL READ COMMITTED`:                                        `BEGIN ISOLATION LEVEL SERIALIZABLE`,

		`INSERT INTO log VALUES ('DROP ROLE a; DROP DATABASE shop')`:                             same,
		`ALTER TABLE users DROP role`:                                                            same,
		`GRANT SELECT ON t TO a`:                                                                 same,
		`SELECT FROM pg_database d, t WHERE t.datname = 'shop'`:                                  same,
		`SELECT FROM pg_database WHERE EXISTS (SELECT FROM t WHERE datname = 'shop')`:            same,
		`INSERT INTO t SELECT 1 FROM pg_database ON CONFLICT (n) DO UPDATE SET datname = 'shop'`: same,
		`WITH pg_database AS (TABLE t) SELECT FROM pg_database WHERE datname = 'shop'`:           same,
		`UPDATE mine.pg_database SET datname = 'shop'`:                                           same,
		`SELECT isolation level, pg_file_count(), mine.lo_export(1) FROM t`:                      same,
		`COMMENT ON TRIGGER a ON database IS 'shop'`:                                             same,
		`GRANT SELECT ON parameter TO a`:                                                         same,
		`DO $$DECLARE n int; revoke bool; BEGIN revoke := true; END$$`:                           same,
		`CREATE INDEX ON dblink (n)`:                                                             same,
		`DO $$BEGIN EXECUTE format('INSERT INTO t VALUES (%L)', '; DROP ROLE a'); END$$`:         same,
		`DO $$BEGIN EXECUTE 'ALTER DATABASE "' || current_database() || '" SET a.b = 1'; END$$`:  same,
		`COPY t TO STDOUT`: same,
		`DO $$BEGIN EXECUTE format('ALTER DATABASE %I SET a.b = 1', current_database()); END$$`: same,

		`ALTER /**/ SYSTEM SET fsync = off`:                                         refused,
		`ALTER ROLE a PASSWORD 'b'`:                                                 refused,
		`SELECT $$unread`:                                                           refused,
		`GRANT a TO b`:                                                              refused,
		`REASSIGN OWNED BY a TO b`:                                                  refused,
		`PREPARE TRANSACTION 'a'`:                                                   refused,
		`COPY t TO '/tmp/t'`:                                                        refused,
		`UPDATE pg_catalog.pg_database SET datallowconn = false`:                    refused,
		`SELECT dblink_exec('dbname=shop', 'DELETE FROM t')`:                        refused,
		`SELECT pg_create_logical_replication_slot('a', 'b')`:                       refused,
		`DO $$BEGIN IF true THEN CREATE ROLE a; END IF; END$$`:                      refused,
		`DO $$BEGIN ALTER DATABASE shop SET a.b = 1; END$$`:                         refused,
		`DO $$BEGIN EXECUTE 'DROP ' || 'ROLE ' || a; END$$`:                         refused,
		`DO $$DECLARE q text := format('GRANT %I TO b', a); BEGIN EXECUTE q; END$$`: refused,
		`CREATE OR REPLACE FUNCTION f() RETURNS bool LANGUAGE sql AS 'SELECT pg_cancel_backend(1)'`: refused,
		`SELECT 1_000, E'\xff', x.dblink_exec('a')`:                                                 refused,
	} {
		s := sqlscan.Split(sql)[0]
		edits, err := c.confine(s, true)
		got := short.Replace(strings.Join(strings.Fields(edits.Apply(s.Text)), " "))
		if err != nil {
			got = refused
		}
		if got != cmp.Or(want, sql) {
			t.Errorf("%s: got %s, want %s", sql, got, cmp.Or(want, sql))
		}
	}
}

func TestRedact(t *testing.T) {
	for _, text := range []string{
		"postgres://a:secret@host/d", "postgres://a:se@/secret@host/d", "postgres://host/d?password=secret&sslpassword=secret",
		`host=h password = 'a \' secret'`, "password=secret&secret host=h", `invalid value "password=secret host=h"`,
	} {
		if got := Redact(text); strings.Contains(got, "secret") || !strings.Contains(got, "host") {
			t.Errorf("%s became %s", text, got)
		}
	}
}

func TestBoundDatabaseNamesStayWithinTheCopy(t *testing.T) {
	s, err := Open(t.Context(), postgres.StartAny(t).ConnString()+" dbname=template1")
	if err != nil {
		t.Fatal(err)
	}
	defer s.Close()
	c, err := s.Copy()
	if err != nil {
		t.Fatal(err)
	}
	proxy, err := pgproxy.Listen(c.ProxyConfig(Isolation{}))
	if err != nil {
		t.Fatal(err)
	}
	defer proxy.Close()
	client, err := pgconn.Connect(t.Context(), c.URL(proxy.Addr()))
	if err != nil {
		t.Fatal(err)
	}
	if _, err := s.query("CREATE DATABASE other"); err != nil {
		t.Fatal(err)
	}
	const query = "SELECT $1::text, datname = current_database() FROM pg_database d WHERE d.datname = $2"
	for name, want := range map[string]string{"template1": "[[template1 t]]", "template0": "[[template0 f]]", "other": "[]"} {
		r := client.ExecParams(t.Context(), query, [][]byte{[]byte(name), []byte(name)}, nil, nil, nil).Read()
		if got := fmt.Sprintf("%s", r.Rows); got != want || r.Err != nil {
			t.Errorf("%s: got %s, %v; want %s", name, got, r.Err, want)
		}
	}
}

func TestRedirect(t *testing.T) {
	s := &Server{target: "service=shop", config: &pgconn.Config{Host: "/run/postgresql", Port: 5432}}
	proxy := url.URL{Scheme: "postgresql", User: url.UserPassword("app", "random"), Host: "127.0.0.1:9"}
	const login, same = "host=127.0.0.1 port=9 user='app' password=random sslmode=disable", ""
	for text, want := range map[string]string{
		"postgis://app:secret@localhost/shop":                   "postgis://app:random@127.0.0.1:9/shop",
		"postgres://[::1]/shop?schema=a%20b&sslmode=require":    "postgres://app:random@127.0.0.1:9/shop?schema=a%20b&sslmode=disable",
		"postgresql+asyncpg:///shop?host=/run/postgresql":       "postgresql+asyncpg://app:random@127.0.0.1:9/shop",
		"jdbc:postgresql://localhost:5432/shop?password=secret": "jdbc:postgresql://127.0.0.1:9/shop?password=random&user=app",
		"host=localhost dbname='my shop' password='a secret'":   login + " dbname='my shop'",
		"service=shop": login,

		"postgres://localhost:5433/shop": same,
		"host=other dbname=shop":         same,
		"http://localhost/":              same,
		"postgres:15":                    same,
		"gctrace=1":                      same,
		"":                               same,
	} {
		if got := s.Redirect(text, proxy); got != cmp.Or(want, text) {
			t.Errorf("%s: got %s, want %s", text, got, cmp.Or(want, text))
		}
	}
}
