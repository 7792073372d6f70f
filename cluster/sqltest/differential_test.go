package sqltest_test

import (
	"flag"
	"fmt"
	"regexp"
	"slices"
	"strings"
	"testing"

	"simulacrum/cluster/sqltest"
	"simulacrum/db/kv"
	"simulacrum/db/sql/client"
	"simulacrum/db/sql/conn"
	"simulacrum/db/sql/sqlstate"
	"simulacrum/internal/postgres"
	"simulacrum/sim/env"
	"simulacrum/workloads/smith"
)

var statements = flag.Int("statements", 0, "compare this many generated statements with PostgreSQL, from -seed on")

const statementsPerSchema = 300

// answer is a result as sorted lines, or an error.
type answer struct {
	lines []string
	err   *sqlstate.Error
}

func newAnswer(rows [][]string, err error, ordered bool) (a answer) {
	if err != nil {
		return answer{err: sqlstate.As(err)}
	}
	for _, row := range rows {
		a.lines = append(a.lines, strings.Join(row, " | "))
	}
	if !ordered {
		slices.Sort(a.lines)
	}
	return a
}

func (a answer) code() string {
	if a.err == nil {
		return "ok"
	}
	return string(a.err.Code)
}

func (a answer) String() string {
	if a.err != nil {
		return a.code() + " " + a.err.Message
	}
	return fmt.Sprintf("%d rows %.200q", len(a.lines), strings.Join(a.lines, "; "))
}

// comparison runs statements on both databases and collects the distinct differences.
type comparison struct {
	t      *testing.T
	ours   func(sql string) ([][]string, error)
	theirs *postgres.Conn
	seen   map[string]bool
	counts map[string]int
}

func (c *comparison) exec(s smith.Statement) (ours, theirs answer) {
	rows, err := c.ours(s.SQL)
	r, pgErr := c.theirs.Exec(s.SQL)
	return newAnswer(rows, err, s.Ordered), newAnswer(r.Text(), pgErr, s.Ordered)
}

// verdict returns "agree", "inconclusive" if an error may depend on the plan, or the difference.
func verdict(s smith.Statement, ours, theirs answer) string {
	a, b := ours.code(), theirs.code()
	switch {
	case a == b && slices.Equal(ours.lines, theirs.lines):
		return "agree"
	case a == "XX000":
	case !s.ExactErrors && (smith.DataError(a) || smith.DataError(b) || smith.ConstraintError(a) && smith.ConstraintError(b)):
		return "inconclusive"
	}
	return a + " against " + b
}

var functionName = regexp.MustCompile(`[a-z_0-9]+\(|::[A-Z0-9]+$`)

// compare runs one statement. A write commits only if both databases agree on it.
func (c *comparison) compare(seed uint64, s smith.Statement) {
	try := func(s smith.Statement, commit bool) (string, answer, answer) {
		if s.Writes {
			c.exec(smith.Statement{SQL: "BEGIN"})
		}
		ours, theirs := c.exec(s)
		v := verdict(s, ours, theirs)
		if s.Writes {
			c.exec(smith.Statement{SQL: map[bool]string{true: "COMMIT", false: "ROLLBACK"}[commit && v == "agree"]})
		}
		return v, ours, theirs
	}
	v, ours, theirs := try(s, true)
	if v == "agree" && ours.err != nil {
		v = "agree on error"
		if strings.HasPrefix(ours.code(), "42") {
			c.t.Logf("invalid statement: %v: %.300s", ours, s.SQL)
		}
	}
	if !strings.Contains(v, "against") {
		c.counts[v]++
		return
	}
	c.counts["differ"]++
	budget := 60
	if theirs.code() == "57014" { // each attempt would wait for the time-out again
		budget = 0
	}
	s.SQL = smith.ReduceText(s.SQL, func(sql string) (fails, more bool) {
		smaller := s
		smaller.SQL = sql
		got, a, b := try(smaller, false)
		if budget--; got == v {
			ours, theirs = a, b
		}
		return got == v, budget > 0
	}).SQL
	if key := v + strings.Join(functionName.FindAllString(s.SQL, 3), ""); !c.seen[key] {
		c.seen[key] = true
		c.t.Errorf("seed %d: %s\n\tours: %v\n\tPostgreSQL: %v", seed, s.SQL, ours, theirs)
	}
}

func (c *comparison) runSchema(catalog *smith.Catalog, seed uint64) {
	g := smith.New(catalog, smith.Options{Seed: seed, Postgres: true, Deterministic: true})
	for _, s := range g.CreateSchema() {
		if ours, theirs := c.exec(s); ours.err != nil || theirs.err != nil {
			c.t.Errorf("seed %d: %.600s\n\tours: %v\n\tPostgreSQL: %v", seed, s.SQL, ours, theirs)
			return
		}
	}
	kinds := []func() smith.Statement{g.Query, g.Expression, g.Query, g.DML, g.Query, g.Expression}
	for i := range statementsPerSchema {
		c.compare(seed, kinds[i%len(kinds)]())
	}
	for _, t := range g.Schema.Tables {
		c.compare(seed, g.Dump(t))
	}
}

// TestGeneratedStatementsAsPostgreSQL compares rows, SQLSTATEs and final tables with PostgreSQL's.
func TestGeneratedStatementsAsPostgreSQL(t *testing.T) {
	if *statements == 0 {
		t.Skip("needs -statements N")
	}
	server := postgres.Start(t)
	c := &comparison{t: t, seen: map[string]bool{}, counts: map[string]int{}}
	var catalog *smith.Catalog
	for n, seed := 0, *firstSeed; n < *statements; n, seed = n+statementsPerSchema, seed+1 {
		name, err := server.Database()
		if err == nil {
			c.theirs, err = server.Connect(name, "root")
		}
		if err == nil {
			_, err = c.theirs.Exec("SET statement_timeout = '10s'; SET jit = off")
		}
		if err != nil {
			t.Fatal(err)
		}
		t.Run(fmt.Sprint(seed), func(t *testing.T) {
			c.t = t
			w := sqltest.New(t, 1)
			w.Do(func(task env.Task, _ env.Env, _ *kv.DB) error {
				session, err := w.Cluster.Nodes()[0].Server().SQL().Open(task, conn.Options{})
				if err != nil {
					return err
				}
				c.ours = func(sql string) ([][]string, error) {
					var r client.Result
					err := session.Query(task, sql, &r)
					return r.Texts(), err
				}
				if catalog == nil {
					if catalog, err = smith.LoadCatalog(c.ours); err != nil {
						return err
					}
				}
				if _, err = c.ours("SET dialect = postgresql; SET extra_float_digits = 1"); err == nil {
					c.runSchema(catalog, seed)
				}
				return err
			})
		})
		c.theirs.Close()
	}
	t.Log(c.counts)
}
