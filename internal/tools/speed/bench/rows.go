package main

import (
	"bufio"
	"context"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"

	"github.com/jackc/pgx/v5/pgconn"

	"simulacrum/simtest/run"
)

func scalingRows() []row {
	return slices.Concat(runRows(), historyRows(), sqlRows(), protocolRows(), libraryRows())
}

// numbered joins a format for the numbers 1 to n, which it must mention as %[1]d.
func numbered(n int, format, separator string) string {
	parts := make([]string, n)
	for i := range parts {
		parts[i] = fmt.Sprintf(format, i+1)
	}
	return strings.Join(parts, separator)
}

// load is a scenario with few faults.
type load struct {
	workload                        string
	seconds, clients, nodes, ranges int // nodes in each of three zones
}

func (l load) String() string {
	return fmt.Sprintf(`duration = "%ds"
workload = { name = %q, think = "100ms", keys = 100 }
faults = { from = "5s", to = "15s", plan = ["at T+6s crash n2 for 2s"] }
topology = { ranges = %d, region = [{ name = "r", zones = ["a", "b", "c"], nodes = %d, clients = %d }] }
`, l.seconds, l.workload, l.ranges, l.nodes, l.clients)
}

func runRows() []row {
	single := func(of func(n int) load) func(user, int) (*os.ProcessState, error) {
		return func(u user, n int) (*os.ProcessState, error) {
			return u.scenario(run.ExitOK, of(n).String(), "-seed", "1")
		}
	}
	stored := func(use func(u user, folder string) (*os.ProcessState, error)) func(user, int) (*os.ProcessState, error) {
		return func(u user, n int) (*os.ProcessState, error) {
			folder, err := u.failedRun(n)
			if err != nil {
				return nil, err
			}
			return use(u, folder)
		}
	}
	command := func(name string) func(user, string) (*os.ProcessState, error) {
		return func(u user, folder string) (*os.ProcessState, error) { return u.simulate(run.ExitSafety, name, folder) }
	}
	return []row{
		{"run: seconds of registers", 30, single(func(n int) load { return load{"register", n, 9, 1, 4} })},
		{"run: seconds of transactions", 30, single(func(n int) load { return load{"append", n, 6, 1, 4} })},
		{"run: clients", 6, single(func(n int) load { return load{"register", 30, n, 1, 4} })},
		{"run: nodes in a zone", 1, single(func(n int) load { return load{"register", 30, 9, n, 4} })},
		{"run: ranges", 9, single(func(n int) load { return load{"register", 30, 9, 1, n} })},
		{"sweep: seeds", 3, func(u user, n int) (*os.ProcessState, error) {
			return u.scenario(run.ExitOK, load{"register", 20, 6, 1, 4}.String(), "-seeds", fmt.Sprint("1-", n))
		}},
		{"view: seconds", 30, stored(user.view)},
		{"shrink: seconds after the failure", 30, stored(command("shrink"))},
		{"explain: seconds after the failure", 30, stored(command("explain"))},
	}
}

// historySize describes a history of clients that take turns, and overlap. Each third operation writes, and the
// others read what the last one on their key has written.
type historySize struct{ ops, keys, clients int }

// writeFile keeps little in memory, since the peak of this process counts for those that it starts.
func (h historySize) writeFile(path string) error {
	f, err := os.Create(path)
	if err != nil {
		return err
	}
	b, ops, keys, clients := bufio.NewWriter(f), h.ops, h.keys, h.clients
	last := make([]string, keys)
	for i := range ops {
		key := i * 7 % keys
		action := fmt.Sprintf(`"f":"w","key":"k%d","arg":%d`, key, i+1)
		if i%3 == 0 || last[key] == "" {
			last[key] = fmt.Sprint(i + 1)
		} else {
			action = fmt.Sprintf(`"f":"r","key":"k%d","result":%s`, key, last[key])
		}
		fmt.Fprintf(b, `{"id":%d,"client":"c%d","call":%d,"return":%d,"outcome":"ok","actions":[{%s}]}`+"\n", i, i%clients, 10*i, 10*(i+clients)-1, action)
	}
	return errors.Join(b.Flush(), f.Close())
}

func historyRows() (rows []row) {
	for _, model := range []string{"register", "rw-register"} {
		check := func(of func(n int) historySize) func(user, int) (*os.ProcessState, error) {
			return func(u user, n int) (*os.ProcessState, error) {
				if err := of(n).writeFile(filepath.Join(u.dir, "history.jsonl")); err != nil {
					return nil, err
				}
				return u.simulate(run.ExitOK, "check", "-model", model, "history.jsonl")
			}
		}
		rows = append(rows,
			row{"check " + model + ": operations", 20_000, check(func(n int) historySize { return historySize{n, 100, 5} })},
			row{"check " + model + ": keys", 100, check(func(n int) historySize { return historySize{20_000, n, 5} })},
			row{"check " + model + ": clients", 5, check(func(n int) historySize { return historySize{20_000, 100, n} })})
	}
	return rows
}

func sqlRows() []row {
	const table = "CREATE TABLE t (k INT PRIMARY KEY, v INT); INSERT INTO t VALUES (0, 0);\n"
	script := func(name string, usual int, of func(n int) string) row {
		return row{"sql: " + name, usual, func(u user, n int) (*os.ProcessState, error) {
			return u.run(run.ExitOK, table+of(n), u.binary, "sql", "-dialect", "postgresql", "-nodes", "3")
		}}
	}
	each := func(before, statement, after string) func(int) string {
		return func(n int) string { return before + numbered(n, statement, "\n") + after }
	}
	filled := func(query string) func(int) string {
		return func(n int) string {
			return fmt.Sprintf("INSERT INTO t SELECT i, i * 7 %% %d FROM generate_series(1, %[1]d) AS i; %s;", n, query)
		}
	}
	const update = "UPDATE t SET v = %[1]d WHERE k = 0;"
	return []row{
		script("inserts and reads", 500, each("", "INSERT INTO t VALUES (%[1]d, 1); SELECT v FROM t WHERE k = %[1]d;", "")),
		script("updates of one row", 500, each("", update, "")),
		script("updates of one row in a transaction", 1000, each("BEGIN;", update, "COMMIT;")),
		script("updates of one row in savepoints", 500, each("BEGIN; SAVEPOINT outermost;", "SAVEPOINT s;"+update+"RELEASE s;", "COMMIT;")),
		script("updates of one row by a trigger", 500, func(n int) string {
			return `CREATE TABLE u (k INT PRIMARY KEY);
CREATE FUNCTION count_row() RETURNS trigger LANGUAGE plpgsql AS 'BEGIN UPDATE t SET v = v + 1 WHERE k = 0; RETURN NEW; END';
CREATE TRIGGER count_rows AFTER INSERT ON u FOR EACH ROW EXECUTE FUNCTION count_row();
` + fmt.Sprintf("INSERT INTO u SELECT generate_series(1, %d);", n)
		}),
		script("upserts of one row in a transaction", 500,
			each("BEGIN ISOLATION LEVEL READ COMMITTED;", "INSERT INTO t VALUES (0, %[1]d) ON CONFLICT (k) DO UPDATE SET v = excluded.v;", "COMMIT;")),
		script("inserts in a transaction", 1000, each("BEGIN;", "INSERT INTO t VALUES (%[1]d, 1);", "COMMIT;")),
		script("savepoints in a transaction", 500, each("BEGIN;", "SAVEPOINT s; INSERT INTO t VALUES (%[1]d, 1); RELEASE s;", "COMMIT;")),
		script("tables", 20, each("", "CREATE TABLE t%[1]d (k INT PRIMARY KEY, v TEXT); INSERT INTO t%[1]d VALUES (1, 'a');", "")),
		script("values in a list", 2000, func(n int) string { return "SELECT v FROM t WHERE k IN (" + numbered(n, "%[1]d", ",") + ");" }),
		script("rows of a join", 10_000, filled("SELECT count(*) FROM t AS a JOIN t AS b ON a.v = b.v")),
		script("rows of an index", 10_000, filled("CREATE INDEX ON t (v)")),
		script("rows of a deletion", 10_000, filled("DELETE FROM t WHERE v > 0; SELECT count(*) FROM t")),
	}
}

func protocolRows() []row {
	// session calls use for each of some connections to simulate serve, which has a table kv.
	session := func(name string, usual int, connections func(n int) int, use func(c kvClient, n int) error) row {
		return row{"serve: " + name, usual, func(u user, n int) (*os.ProcessState, error) {
			return serve(u.binary, threeNodes, "postgresql", func(url string, _ int) error {
				for range connections(n) {
					c, err := connectSQL(url)
					if err != nil {
						return err
					}
					defer c.close()
					if err := use(c, n); err != nil {
						return err
					}
				}
				return nil
			})
		}}
	}
	one, ctx := func(int) int { return 1 }, context.Background()
	conn := func(c kvClient) *pgconn.PgConn { return c.(sqlClient).PgConn }
	return []row{
		session("prepared writes", 1000, one, func(c kvClient, n int) (err error) {
			for i := 0; i < n && err == nil; i++ {
				err = c.put(fmt.Sprint(i), "value")
			}
			return err
		}),
		session("connections", 20, func(n int) int { return n }, func(c kvClient, _ int) error { return c.put("k", "value") }),
		session("bytes of a value", 100_000, one, func(c kvClient, n int) error { return c.put("k", strings.Repeat("x", n)) }),
		session("rows of COPY and of a result", 20_000, one, func(c kvClient, n int) error {
			if _, err := conn(c).CopyFrom(ctx, strings.NewReader(numbered(n, "%[1]d\tvalue\n", "")), "COPY kv FROM STDIN"); err != nil {
				return err
			}
			return conn(c).Exec(ctx, "SELECT * FROM kv").Close()
		}),
	}
}

// libraryRows runs the tests in testdata/library, which are those of this checkout whatever SIMULATE names.
func libraryRows() (rows []row) {
	for _, r := range []row{{name: "Statements", usual: 500}, {name: "Cases", usual: 10}} {
		rows = append(rows, row{"dbtest: " + strings.ToLower(r.name), r.usual, func(u user, n int) (*os.ProcessState, error) {
			tests := filepath.Join(filepath.Dir(u.dir), "library.test")
			if _, err := output(exec.Command("go", "test", "-c", "-vet=off", "-o", tests, "./internal/tools/speed/bench/testdata/library")); err != nil {
				return nil, err
			}
			return u.run(0, "", tests, "-test.run", "Test"+r.name, fmt.Sprint("-size=", n), fmt.Sprint("-rapid.checks=", n), "-rapid.seed=1")
		}})
	}
	return rows
}
