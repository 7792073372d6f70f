package sqltest_test

import (
	"context"
	"errors"
	"flag"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/jackc/pgx/v5/pgconn"

	"simulacrum/cluster/sqltest"
	"simulacrum/db/kv"
	"simulacrum/db/sql/conn"
	"simulacrum/db/sql/sqlstate"
	"simulacrum/db/sql/types"
	"simulacrum/internal/postgres"
	"simulacrum/sim/env"
)

var recordTriggers = flag.Bool("record-triggers", false, "write PostgreSQL's answers into testdata/triggers")

// answerPrefix starts the lines of a script that hold the answer to the statement above them: its
// notices, its rows, and the command tag of a write or the SQLSTATE of an error.
const answerPrefix = "--> "

type triggerStep struct{ sql, answer string }

// readTriggerScript splits a script into statements, which end with a semicolon at the end of a line.
func readTriggerScript(t *testing.T, path string) (steps []triggerStep) {
	text, err := os.ReadFile(path)
	if err != nil {
		t.Fatal(err)
	}
	sql := ""
	for line := range strings.Lines(string(text)) {
		if strings.HasPrefix(line, answerPrefix) {
			steps[len(steps)-1].answer += line
			continue
		}
		if sql += line; strings.HasSuffix(line, ";\n") && strings.Count(sql, "$$")%2 == 0 {
			steps, sql = append(steps, triggerStep{sql: sql}), ""
		}
	}
	return steps
}

// copyInput returns the data of "COPY ... FROM STDIN /* a b|c d */", and whether sql is such a statement.
func copyInput(sql string) (io.Reader, bool) {
	_, data, ok := strings.Cut(sql, "FROM STDIN /*")
	data, _, _ = strings.Cut(data, "*/")
	return strings.NewReader(strings.NewReplacer(" ", "\t", "|", "\n").Replace(strings.TrimSpace(data))), ok
}

// scriptAnswer collects an answer. It implements conn.Copier.
type scriptAnswer struct {
	nobody
	notices, rows []string
	format        *types.Format
	input         io.Reader
}

func (a *scriptAnswer) CopyIn(int, bool) (io.Reader, error) { return a.input, nil }
func (a *scriptAnswer) CopyOut(int, bool) error             { return nil }
func (a *scriptAnswer) CopyData([]byte) error               { return nil }
func (a *scriptAnswer) CopyEnd() error                      { return nil }

// Notice keeps the notices of trigger functions, which start with "@".
func (a *scriptAnswer) Notice(n *sqlstate.Error) {
	if strings.HasPrefix(n.Message, "@") {
		a.notices = append(a.notices, n.Message)
	}
}

func (a *scriptAnswer) Rows(b *types.Batch) error {
	for i := range b.N {
		row := make([]string, len(b.Cols))
		for j, v := range b.Cols {
			if !v.IsNull(i) {
				row[j] = types.FormatText(v.Get(i), v.Type, a.format)
			}
		}
		a.rows = append(a.rows, strings.Join(row, "|"))
	}
	return nil
}

func (a *scriptAnswer) Done(tag string) error {
	switch verb, _, _ := strings.Cut(tag, " "); verb {
	case "INSERT", "UPDATE", "DELETE", "COPY":
		a.rows = append(a.rows, tag)
	}
	return nil
}

func (a *scriptAnswer) fail(code string) { a.rows = []string{"error " + code} }

func (a *scriptAnswer) String() (text string) {
	for _, line := range append(a.notices, a.rows...) {
		text += answerPrefix + line + "\n"
	}
	return text
}

func triggerScripts(t *testing.T, run func(t *testing.T, path string, steps []triggerStep)) {
	paths, _ := filepath.Glob("testdata/triggers/*.sql")
	if len(paths) == 0 {
		t.Fatal("no scripts")
	}
	for _, path := range paths {
		t.Run(filepath.Base(path), func(t *testing.T) { run(t, path, readTriggerScript(t, path)) })
	}
}

// TestTriggerScripts runs the scripts about triggers and deferrable constraints. COPY uses batches of
// two rows, so that a statement has several.
func TestTriggerScripts(t *testing.T) {
	triggerScripts(t, func(t *testing.T, _ string, steps []triggerStep) {
		w := sqltest.With(t, 1, map[string]int64{"sql.copy.rows": 2})
		var c *conn.Conn
		w.Do(func(task env.Task, _ env.Env, _ *kv.DB) (err error) {
			if c, err = w.Cluster.Nodes()[0].Server().SQL().Open(task, conn.Options{}); err != nil {
				return err
			}
			return c.Query(task, "SET dialect = postgresql; SET default_int_size = 4", nobody{})
		})
		for _, step := range steps {
			w.Do(func(task env.Task, _ env.Env, _ *kv.DB) error {
				a := &scriptAnswer{format: c.Format()}
				a.input, _ = copyInput(step.sql)
				err := c.Query(task, step.sql, a)
				if err != nil {
					a.fail(string(sqlstate.CodeOf(err)))
				}
				if a.String() != step.answer {
					t.Errorf("%s\ngot (error: %v):\n%swant:\n%s", strings.TrimSpace(step.sql), err, a, step.answer)
				}
				return nil
			})
		}
	})
}

// TestTriggerScriptsOnPostgreSQL confirms the answers in the scripts.
func TestTriggerScriptsOnPostgreSQL(t *testing.T) {
	server := postgres.Start(t)
	triggerScripts(t, func(t *testing.T, path string, steps []triggerStep) {
		var a *scriptAnswer
		c := connectForNotices(t, server, func(message string) { a.Notice(&sqlstate.Error{Message: message}) })
		var recorded strings.Builder
		for _, step := range steps {
			a = &scriptAnswer{}
			var refused *pgconn.PgError
			if err := askPostgres(c, step.sql, a); errors.As(err, &refused) {
				a.fail(refused.Code)
			} else if err != nil {
				t.Fatal(err)
			}
			if fmt.Fprint(&recorded, step.sql, a); a.String() != step.answer && !*recordTriggers {
				t.Errorf("%s\ngot:\n%swant:\n%s", strings.TrimSpace(step.sql), a, step.answer)
			}
		}
		if *recordTriggers {
			if err := os.WriteFile(path, []byte(recorded.String()), 0o644); err != nil {
				t.Fatal(err)
			}
		}
	})
}

func connectForNotices(t *testing.T, server *postgres.Server, notice func(message string)) *pgconn.PgConn {
	config, err := pgconn.ParseConfig(server.ConnString())
	if err == nil {
		config.Database, err = server.Database()
	}
	if err != nil {
		t.Fatal(err)
	}
	config.OnNotice = func(_ *pgconn.PgConn, n *pgconn.Notice) { notice(n.Message) }
	c, err := pgconn.ConnectConfig(t.Context(), config)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = c.Close(context.Background()) })
	return c
}

func askPostgres(c *pgconn.PgConn, sql string, a *scriptAnswer) error {
	if input, ok := copyInput(sql); ok {
		tag, err := c.CopyFrom(context.Background(), input, sql)
		return errors.Join(err, a.Done(tag.String()))
	}
	results, err := c.Exec(context.Background(), sql).ReadAll()
	for _, r := range results {
		for _, values := range r.Rows {
			row := make([]string, len(values))
			for i, v := range values {
				row[i] = string(v)
			}
			a.rows = append(a.rows, strings.Join(row, "|"))
		}
		err = errors.Join(err, a.Done(r.CommandTag.String()))
	}
	return err
}
