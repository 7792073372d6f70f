package virtual_test

import (
	"os/exec"
	"regexp"
	"strings"
	"testing"

	"simulacrum/cluster/sqltest"
	"simulacrum/db/kv"
	"simulacrum/db/sql/conn"
	"simulacrum/db/sql/sqlstate"
	"simulacrum/db/sql/types"
	"simulacrum/internal/app/postgres"
	"simulacrum/internal/host/soak"
	"simulacrum/sim/env"
)

// rows is a Sink that keeps results as text.
type rows struct {
	format *types.Format
	all    [][]string
}

func (r *rows) Columns([]conn.Column) error { return nil }

func (r *rows) Rows(b *types.Batch) error {
	for i := range b.N {
		var row []string
		for _, v := range b.Cols {
			if v.IsNull(i) {
				row = append(row, "NULL")
			} else {
				row = append(row, types.FormatText(v.Get(i), v.Type, r.format))
			}
		}
		r.all = append(r.all, row)
	}
	return nil
}

func (r *rows) Done(string) error        { return nil }
func (r *rows) Notice(*sqlstate.Error)   {}
func (r *rows) Parameter(string, string) {}

// client runs statements on a cluster of one node.
type client struct {
	w *sqltest.World
	c *conn.Conn
}

func newClient(t *testing.T) *client { return &client{w: sqltest.New(t, 1)} }

func (c *client) query(sql string) (all [][]string, err error) {
	c.w.Do(func(t env.Task, _ env.Env, _ *kv.DB) error {
		if c.c == nil {
			if c.c, err = c.w.Cluster.Nodes()[0].Server().SQL().Open(t, conn.Options{}); err != nil {
				return err
			}
		}
		r := &rows{format: c.c.Format()}
		err = c.c.Query(t, sql, r)
		all = r.all
		return nil
	})
	return all, err
}

const schema = `CREATE TABLE parent (id INT PRIMARY KEY, name VARCHAR(20) NOT NULL DEFAULT 'x' UNIQUE);
	CREATE TABLE child (id INT, p INT REFERENCES parent (id) ON DELETE CASCADE, price DECIMAL(10, 2) CHECK (price > 0), PRIMARY KEY (id));
	CREATE INDEX price_idx ON child (price DESC);
	CREATE VIEW w AS SELECT id FROM parent; CREATE SEQUENCE s;`

// TestEveryTable reads all virtual tables, and compares the columns that they claim to have with those that they give.
func TestEveryTable(t *testing.T) {
	c := newClient(t)
	if _, err := c.query(schema + "CREATE TYPE mood AS ENUM ('sad', 'happy'); COMMENT ON TABLE parent IS 'p'"); err != nil {
		t.Fatal(err)
	}
	tables, err := c.query("SELECT table_schema, table_name FROM information_schema.tables WHERE table_type = 'SYSTEM VIEW'")
	if err != nil || len(tables) < 80 {
		t.Fatalf("%d tables, %v", len(tables), err)
	}
	for _, n := range tables {
		if _, err := c.query("SELECT * FROM " + n[0] + "." + n[1]); err != nil {
			t.Errorf("%s.%s: %v", n[0], n[1], err)
		}
	}
}

// The clients of PostgreSQL 18 send these statements to a server of any version.
func TestStatementsOfNewerClients(t *testing.T) {
	c := newClient(t)
	if _, err := c.query("SET transaction_timeout = 0"); err != nil {
		t.Errorf("the start of a dump: %v", err)
	}
	if _, err := c.query("SET transaction_timeout = 100"); sqlstate.CodeOf(err) != sqlstate.FeatureNotSupported {
		t.Errorf("a timeout that would have no effect: got %v, want 0A000", err)
	}
	got, err := c.query("SELECT * FROM pg_catalog.pg_available_extensions() ae(name, default_version, comment) WHERE name = 'plpgsql'")
	if err != nil || len(got) != 1 || strings.Join(got[0], "|") != "plpgsql|1.0|PL/pgSQL procedural language" {
		t.Errorf(`the function behind \dx: got %q, %v`, got, err)
	}
}

// queries are the texts between the lines of asterisks that psql -E prints. Since version 17
// those lines are comments.
var queries = regexp.MustCompile(`(?s)\*+ QUERY \*+/?\n(.*?)\n/?\*+`)

// TestPsql takes the queries behind psql's commands from psql itself, and runs them here. Those about one relation name it by its OID.
func TestPsql(t *testing.T) {
	soak.Slow(t)
	psql := postgres.Program(t, "psql")
	server := postgres.Start(t)
	real, err := server.Connect("postgres", "root")
	if err != nil {
		t.Fatal(err)
	}
	defer real.Close()
	c := newClient(t)
	if _, err := real.Exec(schema); err != nil {
		t.Fatal(err)
	}
	if _, err := c.query(schema); err != nil {
		t.Fatal(err)
	}
	for _, name := range []string{"parent", "child", "w", "s", "price_idx"} {
		for _, command := range []string{`\d `, `\d+ `} {
			testPsql(t, c, real, psql, server.Dir(), command+name, name)
		}
	}
	for _, command := range []string{`\d`, `\dt`, `\dt+`, `\di`, `\ds`, `\dv`, `\l`, `\du`, `\dn`, `\dT`, `\dp`, `\dx`, `\db`} {
		testPsql(t, c, real, psql, server.Dir(), command, "")
	}
}

func testPsql(t *testing.T, c *client, real *postgres.Conn, psql, dir, command, name string) {
	cmd := exec.Command(psql, "-X", "-E", "-h", dir, "-U", "root", "postgres")
	cmd.Stdin = strings.NewReader(command + "\n")
	out, err := cmd.CombinedOutput()
	if err != nil {
		t.Fatalf("psql: %v\n%s", err, out)
	}
	there, here := "", ""
	if name != "" {
		r, err := real.Exec("SELECT '" + name + "'::regclass::oid")
		if err != nil {
			t.Fatal(err)
		}
		there = *r.Rows[0][0]
		ours, err := c.query("SELECT oid FROM pg_class WHERE relname = '" + name + "'")
		if err != nil || len(ours) != 1 {
			t.Fatalf("%s: %v, %v", name, ours, err)
		}
		here = ours[0][0]
	}
	found := queries.FindAllStringSubmatch(string(out), -1)
	if len(found) == 0 {
		t.Errorf("%s: psql asks nothing:\n%s", command, out)
	}
	for _, q := range found {
		sql := q[1]
		if name != "" {
			sql = strings.ReplaceAll(sql, "'"+there+"'", "'"+here+"'")
		}
		if _, err := c.query(sql); err != nil {
			t.Errorf("%s: %v\n%s", command, err, sql)
		}
	}
}
