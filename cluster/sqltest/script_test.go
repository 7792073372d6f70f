package sqltest_test

import (
	"errors"
	"flag"
	"io"
	"os"
	"path/filepath"
	"slices"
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

var updateScripts = flag.Bool("update-scripts", false, "write PostgreSQL's answers into the SQL scripts in testdata")

// A script has one statement on each line. The next line may give its answer after one of these
// prefixes. Without such a line the statement must succeed and return no rows.
//
// An answer starts with the statement's notices that begin with "@". It ends with the command tag if
// the statement ends with "-- tag". The data of COPY is written as "FROM STDIN /* 1 a|2 b */".
const (
	sharedAnswer = "  => " // of both databases
	ownAnswer    = "  != " // of this database only; PostgreSQL skips the statement
)

type scriptStep struct {
	line      int
	sql, want string
	own       bool
}

func readScript(t *testing.T, path string) (steps []scriptStep) {
	text, err := os.ReadFile(path)
	if err != nil {
		t.Fatal(err)
	}
	for i, line := range strings.Split(strings.TrimRight(string(text), "\n"), "\n") {
		if strings.HasPrefix(line, sharedAnswer) || strings.HasPrefix(line, ownAnswer) {
			steps[len(steps)-1].want, steps[len(steps)-1].own = line[len(sharedAnswer):], strings.HasPrefix(line, ownAnswer)
		} else {
			steps = append(steps, scriptStep{line: i + 1, sql: line})
		}
	}
	return steps
}

func (s scriptStep) isStatement() bool { return s.sql != "" && !strings.HasPrefix(s.sql, "--") }

// copyInput returns the data of a COPY FROM STDIN, and whether sql is such a statement.
func copyInput(sql string) (io.Reader, bool) {
	_, data, ok := strings.Cut(sql, "FROM STDIN /*")
	data, _, _ = strings.Cut(data, "*/")
	return strings.NewReader(strings.NewReplacer(" ", "\t", "|", "\n").Replace(strings.TrimSpace(data))), ok
}

// answer returns the result of a statement in the format of a script.
func (r *lastResult) answer(sql string, err error) string {
	parts := slices.DeleteFunc(slices.Clone(r.notices), func(n string) bool { return !strings.HasPrefix(n, "@") })
	parts = append(parts, formatAnswer(r.columns, r.rows, err))
	if err == nil && strings.HasSuffix(sql, "-- tag") {
		parts = append(parts, r.tag)
	}
	return strings.Join(slices.DeleteFunc(parts, func(s string) bool { return s == "" }), " ")
}

// formatAnswer returns the SQLSTATE of an error, or the column names and the rows, on one line.
func formatAnswer(columns []string, rows [][]string, err error) string {
	if err != nil {
		return "error " + string(sqlstate.CodeOf(err))
	}
	if len(columns) == 0 {
		return ""
	}
	lines := make([]string, len(rows))
	for i, row := range rows {
		lines[i] = strings.ReplaceAll(strings.Join(row, "|"), "\n", `\n`)
	}
	return strings.TrimSpace(strings.Join(columns, "|") + ": " + strings.Join(lines, "; "))
}

// lastResult is a conn.Copier that keeps the result of the last statement as text.
type lastResult struct {
	format  *types.Format
	columns []string
	rows    [][]string
	tag     string
	done    bool
	input   io.Reader
	notices []string
}

func (r *lastResult) Columns(cols []conn.Column) error {
	r.columns, r.rows, r.done = nil, nil, false
	for _, c := range cols {
		r.columns = append(r.columns, c.Name)
	}
	return nil
}

func (r *lastResult) Rows(b *types.Batch) error {
	for i := range b.N {
		row := make([]string, len(b.Cols))
		for j, v := range b.Cols {
			if row[j] = "NULL"; !v.IsNull(i) {
				row[j] = types.FormatText(v.Get(i), v.Type, r.format)
			}
		}
		r.rows = append(r.rows, row)
	}
	return nil
}

func (r *lastResult) Done(tag string) error {
	if r.done {
		r.columns, r.rows = nil, nil
	}
	r.done, r.tag = true, tag
	return nil
}

func (r *lastResult) Notice(n *sqlstate.Error) { r.notices = append(r.notices, n.Message) }
func (r *lastResult) Parameter(string, string) {}

func (r *lastResult) CopyIn(int, bool) (io.Reader, error) { return r.input, nil }
func (r *lastResult) CopyOut(int, bool) error             { return errors.New("scripts do not support COPY TO") }
func (r *lastResult) CopyData([]byte) error               { return nil }
func (r *lastResult) CopyEnd() error                      { return nil }

// gateway is a session in the PostgreSQL dialect on one node.
type gateway struct {
	w    *sqltest.World
	node int
	conn *conn.Conn
}

func openGateway(t *testing.T, w *sqltest.World, node int, user string) *gateway {
	g := &gateway{w: w, node: node}
	w.DoAt(node, func(task env.Task, _ env.Env, _ *kv.DB) (err error) {
		g.conn, err = w.Cluster.Nodes()[node].Server().SQL().Open(task, conn.Options{User: user})
		return err
	})
	g.expect(t, "SET dialect = postgresql", "")
	return g
}

func (g *gateway) run(sql string) (r *lastResult, err error) {
	r = &lastResult{format: g.conn.Format()}
	r.input, _ = copyInput(sql)
	g.w.DoAt(g.node, func(task env.Task, _ env.Env, _ *kv.DB) error {
		err = g.conn.Query(task, sql, r)
		return nil
	})
	return r, err
}

func (g *gateway) expect(t *testing.T, sql, want string) {
	t.Helper()
	r, err := g.run(sql)
	if got := r.answer(sql, err); got != want {
		t.Errorf("%s\n got %s (%v)\nwant %s", sql, got, err, want)
	}
}

func eachScript(t *testing.T, folder string, fn func(t *testing.T, path string, steps []scriptStep)) {
	paths, err := filepath.Glob(filepath.Join("testdata", folder, "*.sql"))
	if err != nil || len(paths) == 0 {
		t.Fatalf("no scripts: %v", err)
	}
	for _, path := range paths {
		t.Run(filepath.Base(path), func(t *testing.T) { fn(t, path, readScript(t, path)) })
	}
}

// runScripts checks that the scripts in a folder of testdata give their answers.
func runScripts(t *testing.T, folder string, knobs map[string]int64) {
	eachScript(t, folder, func(t *testing.T, _ string, steps []scriptStep) {
		var w *sqltest.World
		if *readCommitted {
			w = sqltest.ReadCommitted(t, 1)
		} else {
			w = sqltest.With(t, 1, knobs)
		}
		g := openGateway(t, w, 0, "")
		for _, s := range steps {
			if s.isStatement() {
				g.expect(t, s.sql, s.want)
			}
		}
	})
}

func askPostgres(c *postgres.Conn, sql string) string {
	var r postgres.Result
	var err error
	if input, ok := copyInput(sql); ok {
		r, err = c.CopyFrom(sql, input)
	} else {
		r, err = c.Exec(sql)
	}
	return (&lastResult{columns: r.Columns, rows: r.Text(), tag: r.Tag, notices: r.Notices}).answer(sql, err)
}

// runScriptsOnPostgres checks that the answers in the scripts of a folder are PostgreSQL's.
func runScriptsOnPostgres(t *testing.T, folder string) {
	server := postgres.Start(t)
	eachScript(t, folder, func(t *testing.T, path string, steps []scriptStep) {
		database, err := server.Database()
		if err != nil {
			t.Fatal(err)
		}
		c, err := server.Connect(database, "root")
		if err != nil {
			t.Fatal(err)
		}
		defer c.Close()
		var updated strings.Builder
		for _, s := range steps {
			prefix, got := ownAnswer, s.want
			if s.isStatement() && !s.own {
				prefix, got = sharedAnswer, askPostgres(c, s.sql)
			}
			if got != s.want && !*updateScripts {
				t.Errorf("line %d: %s\nPostgreSQL %s\n    script %s", s.line, s.sql, got, s.want)
			}
			if updated.WriteString(s.sql + "\n"); got != "" {
				updated.WriteString(prefix + got + "\n")
			}
		}
		if *updateScripts {
			if err := os.WriteFile(path, []byte(updated.String()), 0o644); err != nil {
				t.Fatal(err)
			}
		}
	})
}
