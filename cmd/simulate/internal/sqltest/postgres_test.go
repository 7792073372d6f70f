package sqltest

import (
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"simulacrum/internal/app/postgres"
	"simulacrum/internal/host/soak"
	"simulacrum/internal/host/suites"
)

// oracle is a real PostgreSQL as the server of a run.
type oracle struct {
	server   *postgres.Server
	database string
}

func (o oracle) Connect(user string, _ int) (Client, error) {
	c, err := o.server.Connect(o.database, user)
	if err != nil {
		return nil, err
	}
	return client{c}, nil
}

type client struct{ *postgres.Conn }

func (c client) Exec(sql string) (Result, error) {
	r, err := c.Conn.Exec(sql)
	return Result{Columns: r.Columns, Types: r.Types, Rows: r.Rows, Changed: r.Changed}, err
}

// InTransaction implements Client. Only CockroachDB's files ask.
func (c client) InTransaction() bool { return false }

// TestPostgreSQL proves the runner: against a real PostgreSQL exactly the records fail that are known to.
// A soak run takes every file, and a quick one a few small files.
func TestPostgreSQL(t *testing.T) {
	corpus := suites.Path(t, "sql/sqllogictest")
	list, err := os.ReadFile(filepath.Join(corpus, "postgresql-15-fails.tsv"))
	if err != nil {
		t.Fatal(err)
	}
	known := map[string]bool{}
	for _, l := range strings.Split(strings.TrimSpace(string(list)), "\n") {
		known[strings.Split(l, "\t")[0]] = true
	}
	server := postgres.Start(t)
	var totals Totals
	err = filepath.WalkDir(corpus, func(path string, d fs.DirEntry, err error) error {
		if err != nil || filepath.Ext(path) != ".test" {
			return err
		}
		name, _ := filepath.Rel(corpus, path)
		if !soak.Enabled() && !strings.HasPrefix(name, "evidence/") && name != "select1.test" {
			return nil
		}
		text, err := os.ReadFile(path)
		if err != nil {
			return err
		}
		database, err := server.Database()
		if err != nil {
			return err
		}
		return Run(name, string(text), oracle{server, database}, func(v Verdict) {
			totals.Add(v)
			key := fmt.Sprintf("%s:%d", v.File, v.Line)
			if known[key] != (v.Outcome != Passed) {
				t.Errorf("%s: outcome %d: %s\n%s", key, v.Outcome, v.Why, v.SQL)
			}
		})
	})
	if err != nil {
		t.Fatal(err)
	}
	t.Log(&totals)
}
