package access_test

import (
	"io"
	"strings"
	"testing"

	"simulacrum/cluster/sqltest"
	"simulacrum/db/kv"
	"simulacrum/db/sql/conn"
	"simulacrum/db/sql/sqlstate"
	"simulacrum/db/sql/types"
	"simulacrum/internal/app/postgres"
	"simulacrum/sim/env"
)

// outcome is the result of the last statement of a text. It implements conn.Copier.
type outcome struct {
	rows, pending []string
	tag           string
	notices       []string
	err           *sqlstate.Error
}

func (o *outcome) Rows(b *types.Batch) error {
	for i := range b.N {
		row := make([]string, len(b.Cols))
		for j, v := range b.Cols {
			row[j] = "NULL"
			if !v.IsNull(i) {
				row[j] = types.FormatText(v.Get(i), v.Type, nil)
			}
		}
		o.pending = append(o.pending, strings.Join(row, "|"))
	}
	return nil
}

func (o *outcome) Done(tag string) error {
	o.rows, o.pending, o.tag = o.pending, nil, tag
	return nil
}

const copiedRow = "5\n"

func (*outcome) Columns([]conn.Column) error         { return nil }
func (*outcome) Notice(*sqlstate.Error)              {}
func (*outcome) Parameter(string, string)            {}
func (*outcome) CopyIn(int, bool) (io.Reader, error) { return strings.NewReader(copiedRow), nil }
func (*outcome) CopyOut(int, bool) error             { return nil }
func (*outcome) CopyData([]byte) error               { return nil }
func (*outcome) CopyEnd() error                      { return nil }

// executor runs a text in a session of root in the database app.
type executor func(sql string) outcome

func (run executor) must(t *testing.T, statements ...string) {
	t.Helper()
	for _, sql := range statements {
		if err := run(sql).err; err != nil {
			t.Fatalf("%.200s: %v", sql, err)
		}
	}
}

func openSimulated(t *testing.T, w *sqltest.World) executor {
	var c *conn.Conn
	w.Do(func(task env.Task, _ env.Env, _ *kv.DB) (err error) {
		c, err = w.Cluster.Nodes()[0].Server().SQL().Open(task, conn.Options{})
		return err
	})
	run := executor(func(sql string) (o outcome) {
		w.Do(func(task env.Task, _ env.Env, _ *kv.DB) error {
			o.err = sqlstate.As(c.Query(task, sql, &o))
			return nil
		})
		return o
	})
	run.must(t, "SET dialect = postgresql", "CREATE DATABASE app", "SET database = app")
	return run
}

// openPostgres removes what an earlier seed has left on the server.
func openPostgres(t *testing.T, server *postgres.Server) executor {
	connectPostgres(t, server, "postgres").must(t, "DROP DATABASE IF EXISTS app (FORCE)", "DROP ROLE IF EXISTS a, b, c, d, spare", "CREATE DATABASE app")
	return connectPostgres(t, server, "app")
}

func connectPostgres(t *testing.T, server *postgres.Server, database string) executor {
	c, err := server.Connect(database, "root")
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(c.Close)
	return func(sql string) outcome {
		var r postgres.Result
		var err error
		if strings.HasSuffix(sql, "FROM STDIN") {
			r, err = c.CopyFrom(sql, strings.NewReader(copiedRow))
		} else {
			r, err = c.Exec(sql)
		}
		o := outcome{tag: r.Tag, notices: r.Notices, err: sqlstate.As(err)}
		for _, row := range r.Text() {
			o.rows = append(o.rows, strings.Join(row, "|"))
		}
		return o
	}
}
