package integration

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/cockroachdb/datadriven"

	"simulacrum/cluster/sqltest"
	"simulacrum/db/kv"
	"simulacrum/db/rules"
	"simulacrum/db/sql/conn"
	"simulacrum/db/sql/lease"
	"simulacrum/db/sql/sqlstate"
	"simulacrum/db/sql/types"
	"simulacrum/internal/host/soak"
	"simulacrum/sim/env"
)

// printer is a Sink that writes what it is told as text.
type printer struct {
	out    *strings.Builder
	format *types.Format
}

func (p *printer) Columns(cols []conn.Column) error {
	var names []string
	for _, c := range cols {
		names = append(names, c.Name)
	}
	fmt.Fprintf(p.out, "%s\n", strings.Join(names, " | "))
	return nil
}

func (p *printer) Rows(b *types.Batch) error {
	for i := range b.N {
		var vals []string
		for _, v := range b.Cols {
			if v.IsNull(i) {
				vals = append(vals, "NULL")
			} else {
				vals = append(vals, types.FormatText(v.Get(i), v.Type, p.format))
			}
		}
		fmt.Fprintf(p.out, "  %s\n", strings.Join(vals, " | "))
	}
	return nil
}

func (p *printer) Done(tag string) error {
	fmt.Fprintf(p.out, "%s\n", tag)
	return nil
}

func (p *printer) Notice(n *sqlstate.Error) { fmt.Fprintf(p.out, "notice %s: %s\n", n.Code, n.Message) }

func (p *printer) Parameter(name, value string) {
	fmt.Fprintf(p.out, "parameter %s = %s\n", name, value)
}

func fail(out *strings.Builder, err error) {
	e := sqlstate.As(err)
	message, _, _ := strings.Cut(e.Message, ": what was read at") // timestamps vary
	fmt.Fprintf(out, "error %s: %s\n", e.Code, message)
	if e.Detail != "" {
		fmt.Fprintf(out, "  %s\n", e.Detail)
	}
	if e.Code == sqlstate.Internal {
		fmt.Fprintf(out, "  %v\n", e.Cause)
	}
}

// TestDialogues runs the files of testdata: each states its claim, and then what clients do. sql runs a text on a connection
// (c=2 is another one), and prints what the client is told; close ends it; sleep lets time pass.
func TestDialogues(t *testing.T) { dialogues(t, noLeases) }

// leases has nodes have leases on descriptors, and schema changes go step by step.
var leases = map[string]int64{"sql.online": 1}

// noLeases has each transaction read the version of the schema.
var noLeases = map[string]int64{"sql.online": 0}

// TestDialoguesWithLeases: clients are told the same with leases on descriptors.
func TestDialoguesWithLeases(t *testing.T) {
	soak.Slow(t)
	dialogues(t, leases)
}

func dialogues(t *testing.T, knobs map[string]int64) {
	datadriven.Walk(t, "../testdata", func(t *testing.T, path string) {
		if strings.HasSuffix(path, ".go") {
			return
		}
		w := sqltest.With(t, 1, knobs)
		conns := map[string]*conn.Conn{}
		datadriven.RunTest(t, path, func(t *testing.T, d *datadriven.TestData) string {
			var out strings.Builder
			if d.Cmd == "sleep" {
				pause, err := time.ParseDuration(d.CmdArgs[0].Key)
				if err != nil {
					t.Fatal(err)
				}
				w.Do(func(task env.Task, _ env.Env, _ *kv.DB) error { return task.Sleep(pause) })
				return ""
			}
			name := "1"
			var o conn.Options
			for _, a := range d.CmdArgs {
				switch a.Key {
				case "c":
					name = a.Vals[0]
				case "user":
					o.User = a.Vals[0]
				}
			}
			w.Do(func(task env.Task, _ env.Env, _ *kv.DB) error {
				c := conns[name]
				if c == nil {
					var err error
					if c, err = w.Cluster.Nodes()[0].Server().SQL().Open(task, o); err != nil {
						fail(&out, err)
						return nil
					}
					conns[name] = c
				}
				if d.Cmd == "close" {
					c.Close(task)
					delete(conns, name)
					return nil
				}
				if err := c.Query(task, d.Input, &printer{&out, c.Format()}); err != nil {
					fail(&out, err)
				}
				return nil
			})
			return out.String()
		})
	})
}

// TestOldDescriptors: a node that has not heard of a change of the schema finds out with its first read, and runs the statement
// again, whether its plan still works, fails, or reads one row in one batch.
func TestOldDescriptors(t *testing.T) { oldDescriptors(t, noLeases) }

// TestOldDescriptorsWithLeases: the same holds for a node that has a lease on older descriptors.
func TestOldDescriptorsWithLeases(t *testing.T) { oldDescriptors(t, leases) }

// oldDescriptors changes the schema on one node, and checks that the next statement on another node
// sees each change.
func oldDescriptors(t *testing.T, knobs map[string]int64) {
	w := sqltest.With(t, 2, knobs)
	var conns [2]*conn.Conn
	say := func(node int, sql string) string {
		var out strings.Builder
		w.DoAt(node, func(task env.Task, _ env.Env, _ *kv.DB) error {
			if conns[node] == nil {
				var err error
				if conns[node], err = w.Cluster.Nodes()[node].Server().SQL().Open(task, conn.Options{}); err != nil {
					return err
				}
			}
			if err := conns[node].Query(task, sql, &printer{&out, nil}); err != nil {
				fail(&out, err)
			}
			return nil
		})
		return out.String()
	}
	say(0, "CREATE TABLE t (k INT PRIMARY KEY, v INT); INSERT INTO t VALUES (1, 2), (3, 4)")
	for _, c := range []struct{ change, ask, want string }{
		{"SELECT 1", "SELECT * FROM t WHERE k = 1", "k | v\n  1 | 2\nSELECT 1\n"},
		{"ALTER TABLE t ADD COLUMN w INT DEFAULT 5", "SELECT * FROM t WHERE k = 1", "k | v | w\n  1 | 2 | 5\nSELECT 1\n"},
		{"ALTER TABLE t RENAME COLUMN v TO u", "SELECT u FROM t WHERE k = 3", "u\n  4\nSELECT 1\n"},
		{"TRUNCATE t", "SELECT count(*) FROM t", "count\n  0\nSELECT 1\n"},
		{"CREATE UNIQUE INDEX i ON t (u)", "INSERT INTO t VALUES (1, 1), (2, 1)", "error 23505: duplicate key value violates unique constraint \"i\"\n  Key (u)=(1) already exists.\n"},
		{"DROP TABLE t", "SELECT * FROM t WHERE k = 1", "error 42P01: relation \"t\" does not exist\n"},
	} {
		if out := say(0, c.change); strings.HasPrefix(out, "error") {
			t.Fatal(out)
		}
		if got := say(1, c.ask); got != c.want {
			t.Errorf("after %s, %s gives\n%swant\n%s", c.change, c.ask, got, c.want)
		}
	}
	if knobs["sql.online"] == 0 {
		w.ExpectProbes(rules.PointQuerySawSchemaChange)
	} else {
		w.ExpectProbes(lease.ProbeClaimed) // the node had a lease to release
	}
}
