package sqltest_test

import (
	"flag"
	"fmt"
	"maps"
	"regexp"
	"runtime/debug"
	"slices"
	"strings"
	"testing"

	"simulacrum/cluster/sqltest"
	"simulacrum/db/kv"
	"simulacrum/db/sql/client"
	"simulacrum/db/sql/conn"
	"simulacrum/db/sql/sqlstate"
	"simulacrum/db/sql/types"
	"simulacrum/internal/app/postgres"
	"simulacrum/internal/host/soak"
	"simulacrum/internal/sqlgen/smith"
	"simulacrum/sim/env"
)

var (
	statements      = flag.Int("statements", soak.Size(300, 2000), "compare this many generated statements with PostgreSQL, from -seed on")
	onlyExpressions = flag.Bool("expressions", false, "compare only expressions on constants with PostgreSQL")
	logInconclusive = flag.Bool("inconclusive", false, "log the statements whose comparison with PostgreSQL is inconclusive")
)

const statementsPerSchema = 300

// answer is the rows of a result, or an error.
type answer struct {
	rows [][]string
	err  *sqlstate.Error
}

func newAnswer(rows [][]string, err error) answer {
	if err != nil {
		return answer{err: sqlstate.As(err)}
	}
	return answer{rows: rows}
}

func (a answer) code() string {
	if a.err == nil {
		return "ok"
	}
	return string(a.err.Code)
}

func (a answer) equal(b answer) bool {
	return a.code() == b.code() && slices.EqualFunc(a.rows, b.rows, slices.Equal)
}

// describe returns the error, or the rows from the first one that other does not have in its place.
func (a answer) describe(other answer) string {
	if a.err != nil {
		return a.code() + " " + a.err.Message
	}
	same := 0
	for same < min(len(a.rows), len(other.rows)) && slices.Equal(a.rows[same], other.rows[same]) {
		same++
	}
	return fmt.Sprintf("%d rows, from row %d: %.300s", len(a.rows), same+1, fmt.Sprintf("%q", a.rows[same:]))
}

// executor runs SQL on one of the databases.
type executor func(sql string) answer

func postgresExecutor(c *postgres.Conn) executor {
	return func(sql string) answer {
		r, err := c.Exec(sql)
		return newAnswer(r.Text(), err)
	}
}

// comparison runs statements on both databases and collects the distinct differences.
type comparison struct {
	server   *postgres.Server
	theirs   executor
	adjusted adjustedDatabase
	catalog  *smith.Catalog
	seen     map[string]bool // the reported differences, by differenceKey
	counts   map[string]int  // by verdict
	total    int

	// The state of one seed.
	t         *testing.T
	seed      uint64
	ours      executor
	generator *smith.Generator
	committed []string // the statements that have changed the databases
}

func (c *comparison) mustRun(db executor, sql string) {
	if got := db(sql); got.err != nil {
		c.t.Fatalf("%s: %v", sql, got.err)
	}
}

// run runs a statement. A write stays in an open transaction, and its answer also has the rows of
// the tables that it names.
func (c *comparison) run(db executor, s smith.Statement) answer {
	if s.Writes {
		if a := db("BEGIN"); a.err != nil {
			return a
		}
	}
	a := db(s.SQL)
	if !s.Ordered {
		slices.SortFunc(a.rows, slices.Compare)
	}
	for _, t := range c.generator.Schema.Tables {
		if s.Writes && a.err == nil && t.View == "" && strings.Contains(s.SQL+" ", " "+t.FullName()+" ") {
			table := c.run(db, c.generator.Dump(t))
			a.rows, a.err = append(append(a.rows, []string{t.FullName()}), table.rows...), table.err
		}
	}
	return a
}

// finish ends the transaction of a write with COMMIT or ROLLBACK.
func (c *comparison) finish(db executor, s smith.Statement, end string) {
	if s.Writes {
		c.mustRun(db, end)
	}
}

// attempt runs a statement on both databases. A write commits if commit is set and they agree.
func (c *comparison) attempt(s smith.Statement, commit bool) (ours, theirs answer) {
	answered := make(chan answer, 1)
	go func() { answered <- c.run(c.theirs, s) }()
	ours = c.run(c.ours, s)
	theirs = <-answered
	end := "ROLLBACK"
	if commit && s.Writes && ours.err == nil && ours.equal(theirs) {
		end, c.committed = "COMMIT", append(c.committed, s.SQL)
	}
	c.finish(c.ours, s, end)
	c.finish(c.theirs, s, end)
	return ours, theirs
}

// verdict returns how two answers compare. They are inconclusive if an error may depend on the plan.
func verdict(s smith.Statement, ours, theirs answer) string {
	switch equal := ours.equal(theirs); {
	case ours.code() == "XX000":
	case equal && ours.err == nil:
		return "agree"
	case equal && strings.HasPrefix(ours.code(), "42"):
		return "agree that the statement is invalid"
	case equal:
		return "agree on another error"
	case slices.Contains([]string{"XX000", "53200", "53400", "57014"}, theirs.code()):
		return "not compared: PostgreSQL failed internally or exceeded a limit"
	case !s.ExactErrors && (planDependent(ours, theirs) || planDependent(theirs, ours)):
		return "inconclusive"
	}
	return "differ"
}

// planDependent reports whether another plan could have turned the error a into b.
func planDependent(a, b answer) bool {
	return a.dataError() && (b.err == nil || b.dataError()) || smith.ConstraintError(b.code()) && (a.dataError() || smith.ConstraintError(a.code()))
}

func (a answer) dataError() bool {
	if a.code() == "0A000" && strings.HasSuffix(a.err.Message, " multidimensional arrays is not supported") {
		return true // PostgreSQL's wording of an error that smith.UnsupportedValue knows in ours
	}
	return smith.DataError(a.code()) || a.err != nil && smith.UnsupportedValue(a.code(), a.err.Message)
}

// compare runs one statement, counts its verdict, and reports it if it shows a new difference.
func (c *comparison) compare(s smith.Statement) {
	ours, theirs := c.attempt(s, true)
	v := verdict(s, ours, theirs)
	if v == "differ" {
		if name := c.listedDifference(s, ours, theirs); name != "" {
			v = "listed: " + name
		}
	}
	c.total++
	c.counts[v]++
	if v == "inconclusive" && *logInconclusive {
		c.t.Logf("inconclusive: %s\n\tours: %s\n\tPostgreSQL: %s", s.SQL, ours.describe(theirs), theirs.describe(ours))
	}
	if v != "differ" || c.seen[differenceKey(s.SQL, ours, theirs)] {
		return
	}
	s, ours, theirs = c.reduce(s, ours, theirs)
	if key := differenceKey(s.SQL, ours, theirs); !c.seen[key] {
		c.seen[key] = true
		c.t.Errorf("seed=%d: %s\n\tours: %s\n\tPostgreSQL: %s\n\twith the listed differences: %s",
			c.seed, s.SQL, ours.describe(theirs), theirs.describe(ours), c.runAdjusted(s).describe(ours))
	}
}

// reduce returns a smaller statement that has the same SQLSTATEs and still differs.
func (c *comparison) reduce(s smith.Statement, ours, theirs answer) (smith.Statement, answer, answer) {
	budget := 100
	s.SQL = smith.ReduceText(s.SQL, func(sql string) (fails, more bool) {
		smaller := s
		smaller.SQL, smaller.Ordered = sql, s.Ordered && strings.Count(sql, "ORDER BY") == strings.Count(s.SQL, "ORDER BY")
		a, b := c.attempt(smaller, false)
		if fails = a.code() == ours.code() && b.code() == theirs.code() && !a.equal(b) && c.listedDifference(smaller, a, b) == ""; fails {
			s, ours, theirs = smaller, a, b
		}
		budget--
		return fails, budget > 0
	}).SQL
	return s, ours, theirs
}

var constants = regexp.MustCompile(`'(?:[^']|'')*'|".*"|\b[a-z]?\d+\b`)

// differenceKey returns the same text for differences that are probably of one kind.
func differenceKey(sql string, ours, theirs answer) string {
	for _, a := range []answer{ours, theirs} {
		if strings.HasPrefix(a.code(), "42") || a.code() == "0A000" {
			sql = a.err.Message
		}
	}
	return ours.code() + theirs.code() + constants.ReplaceAllString(sql, "")
}

// define runs a statement that must succeed on both databases, and reports whether it did.
func (c *comparison) define(sql string) bool {
	c.total++
	switch ours := c.ours(sql); {
	case ours.code() == "0A000" && strings.Contains(ours.err.Message, "inverted indexes of a column of the primary key"):
		c.counts["listed: no inverted index on a column of the primary key"]++
	case ours.err != nil:
		c.counts["differ"]++
		c.t.Errorf("seed=%d: %.600s\n\tours: %v", c.seed, sql, ours.err)
		return false
	default:
		if theirs := c.theirs(sql); failsOnArrayKey(theirs) {
			c.counts["listed: foreign keys on arrays whose type has a modifier"]++
			return false
		} else if theirs.err != nil {
			c.counts["differ"]++
			c.t.Errorf("seed=%d: %.600s\n\tPostgreSQL: %v", c.seed, sql, theirs.err)
			return false
		}
		c.counts["agree"]++
		c.committed = append(c.committed, sql)
	}
	return true
}

// sessionSettings are applied by every fourth seed. The zones have fixed offsets, so
// results do not depend on today's date.
var sessionSettings = []string{
	"SET TIME ZONE 'America/Sao_Paulo'",
	"SET TIME ZONE 'Asia/Kathmandu'; SET IntervalStyle = iso_8601; SET bytea_output = escape",
	"SET TIME ZONE 'Europe/Moscow'; SET DateStyle = 'ISO, DMY'; SET IntervalStyle = postgres_verbose",
	"SET DateStyle = 'ISO, YMD'; SET IntervalStyle = sql_standard",
}

func (c *comparison) runSeed(seed uint64) {
	g := smith.New(c.catalog, smith.Options{Seed: seed, Postgres: true, Deterministic: true, Names: smith.KeywordNames, IndexKinds: true})
	c.seed, c.generator, c.committed, c.adjusted.applied = seed, g, nil, 0
	c.mustRun(c.theirs, resetPostgres)
	c.mustRun(c.ours, "SET dialect = postgresql; SET extra_float_digits = 1")
	if seed%4 == 0 && !c.define(sessionSettings[seed/4%uint64(len(sessionSettings))]) {
		return
	}
	if *onlyExpressions {
		for range 5 * statementsPerSchema {
			c.compare(g.Expression())
		}
		return
	}
	for _, s := range g.CreateSchema() {
		if !c.define(s.SQL) {
			return
		}
	}
	for _, t := range g.Schema.Tables {
		// If the loaded rows differ, most statements would, for no reason of their own.
		before := c.counts["differ"]
		if t.View == "" {
			c.compare(g.Dump(t))
		}
		if c.counts["differ"] > before {
			return
		}
	}
	kinds := []func() smith.Statement{g.Query, g.Expression, g.Query, g.DML, g.Query, g.Expression}
	for i := range statementsPerSchema {
		c.compare(kinds[i%len(kinds)]())
	}
	for _, t := range g.Schema.Tables {
		c.compare(g.Dump(t))
	}
}

// resetPostgres empties a database, which is much faster than creating a new one.
const resetPostgres = `ROLLBACK; RESET TIME ZONE; RESET DateStyle; RESET IntervalStyle; RESET bytea_output;
DO $$ DECLARE s name; BEGIN
	FOR s IN SELECT nspname FROM pg_namespace WHERE nspname !~ '^(pg_|information_schema|listed)' LOOP
		EXECUTE format('DROP SCHEMA %I CASCADE', s);
	END LOOP;
END $$; CREATE SCHEMA public; SET statement_timeout = '20s'`

// runOnNewCluster runs a seed on a cluster of one node.
func (c *comparison) runOnNewCluster(t *testing.T, seed uint64) {
	running := ""
	defer func() {
		if running != "" {
			t.Logf("the node failed during: %s", running)
		}
	}()
	newCluster := sqltest.New
	if *readCommitted || seed%2 == 0 { // its plans take row locks
		newCluster = sqltest.ReadCommitted
	}
	w := newCluster(t, 1)
	w.Do(func(task env.Task, _ env.Env, _ *kv.DB) error {
		session, err := w.Cluster.Nodes()[0].Server().SQL().Open(task, conn.Options{})
		if err != nil {
			return err
		}
		query := func(sql string) ([][]string, error) {
			var r client.Result
			running = sql
			err := session.Query(task, sql, &r)
			running = ""
			return formatRows(r, session.Format()), err
		}
		if c.catalog == nil {
			if c.catalog, err = smith.LoadCatalog(query); err != nil {
				return err
			}
		}
		c.t, c.ours = t, func(sql string) answer { return newAnswer(query(sql)) }
		c.runSeed(seed)
		return nil
	})
}

// formatRows returns the rows as a client with the session's settings sees them.
func formatRows(r client.Result, f *types.Format) [][]string {
	rows := make([][]string, len(r.Values))
	for i, row := range r.Values {
		rows[i] = slices.Repeat([]string{"NULL"}, len(row))
		for j, v := range row {
			if v != nil {
				rows[i][j] = types.FormatText(v, r.Types[j], f)
			}
		}
	}
	return rows
}

// TestGeneratedStatementsAsPostgreSQL compares rows, SQLSTATEs and tables with PostgreSQL's.
func TestGeneratedStatementsAsPostgreSQL(t *testing.T) {
	soak.Slow(t)
	c := &comparison{server: postgres.Start(t), seen: map[string]bool{}, counts: map[string]int{}}
	theirs, err := c.server.Connect("postgres", "root")
	if err != nil {
		t.Fatal(err)
	}
	defer theirs.Close()
	c.theirs = postgresExecutor(theirs)
	defer debug.SetGCPercent(debug.SetGCPercent(800)) // the heap is small and short-lived
	seed := *firstSeed
	for ; c.total < *statements; seed++ {
		before := c.total
		t.Run(fmt.Sprint("seed=", seed), func(t *testing.T) { c.runOnNewCluster(t, seed) })
		if c.total == before {
			t.Fatalf("seed %d ran no statement", seed)
		}
	}
	t.Logf("%d statements of seeds %d to %d", c.total, *firstSeed, seed-1)
	for _, name := range slices.Sorted(maps.Keys(c.counts)) {
		t.Logf("%7d %s", c.counts[name], name)
	}
}

// TestRowIsNotDistinctFromNulls checks that a filter does not treat IS NOT DISTINCT FROM as =.
func TestRowIsNotDistinctFromNulls(t *testing.T) {
	db, err := openMemoryDatabase()
	if err != nil {
		t.Fatal(err)
	}
	got, err := db.Exec("SELECT a FROM (VALUES (1, NULL), (2, 2)) AS v (a, b) WHERE (a, b) IS NOT DISTINCT FROM (1, NULL)")
	if err != nil || len(got.Rows) != 1 {
		t.Errorf("got %v, %v; want one row", got, err)
	}
}

// TestSkippedRowDisplacesNoOther checks that only inserted rows conflict with later rows.
func TestSkippedRowDisplacesNoOther(t *testing.T) {
	w := sqltest.New(t, 1)
	w.Do(func(task env.Task, _ env.Env, _ *kv.DB) error {
		session, err := w.Cluster.Nodes()[0].Server().SQL().Open(task, conn.Options{})
		for _, tc := range []struct{ sql, want string }{
			{"CREATE TABLE t (a INT PRIMARY KEY, b INT UNIQUE)", "[]"},
			{"INSERT INTO t VALUES (1, 1)", "[]"},
			{"INSERT INTO t VALUES (2, 1), (2, 2) ON CONFLICT DO NOTHING RETURNING a, b", "[[2 2]]"},
			{"INSERT INTO t VALUES (13, 13), (14, 13), (14, 14) ON CONFLICT DO NOTHING RETURNING a, b", "[[13 13] [14 14]]"},
			// The DELETE makes the INSERT run in a row loop, as weak isolation levels do.
			{"WITH d AS (DELETE FROM t WHERE a = 13) INSERT INTO t VALUES (23, 23), (24, 23), (24, 24) ON CONFLICT DO NOTHING RETURNING a, b", "[[23 23] [24 24]]"},
			{"SET dialect = postgresql", "[]"},
			{"INSERT INTO t VALUES (3, 3), (4, 3), (4, NULL), (5, NULL) ON CONFLICT DO NOTHING RETURNING a, b", "[[3 3] [4 NULL] [5 NULL]]"},
		} {
			var r client.Result
			if err == nil {
				err = session.Query(task, tc.sql, &r)
			}
			if got := fmt.Sprint(r.Texts()); got != tc.want {
				t.Errorf("%s: got %s, want %s", tc.sql, got, tc.want)
			}
		}
		return err
	})
}

// The scripts in testdata/generated hold reduced statements on which the databases once differed.
func TestGeneratedScripts(t *testing.T) { runScripts(t, "generated", nil) }

func TestGeneratedScriptsOnPostgres(t *testing.T) {
	soak.Slow(t)
	runScriptsOnPostgres(t, "generated")
}
