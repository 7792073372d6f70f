package tablecheck

import (
	"cmp"
	"errors"
	"fmt"
	"math"
	"regexp"
	"slices"
	"strings"
	"time"

	"simulacrum/checker"
	"simulacrum/cluster"
	"simulacrum/db/sql/client"
	"simulacrum/db/sql/conn"
	"simulacrum/db/sql/tree"
	"simulacrum/db/sql/types"
	"simulacrum/sim/env"
	"simulacrum/simtest/harness"
)

// Result is what the check has found.
type Result struct {
	// Queries are those that have looked for wrong entries and rows, sorted. Each runs in the default
	// database and names all tables that it reads. If some do not, Queries has only NotRepeatable.
	// One that names a type outside the schema public fails when it is repeated.
	Queries []string

	indexes     int
	wrong       []string
	constraints int
	unchecked   int // foreign keys to other databases
	unstable    int // see constraint.dependsOnWriter
	uninstalled int // constraints that need a missing extension
	broken      []string
	err         error // why the check did not finish
	done        bool
}

// comparisons caches the queries that look for wrong entries and rows. Each reads a snapshot of its
// own tables, so its answer stays valid if the transaction fails later. With many tables, no single
// transaction may finish before its snapshot is garbage collected.
type comparisons struct {
	*client.Conn
	Options
	unrepeatable bool // see Result.Queries
	asked        []string
	database     string // the current one
	searched     string // the last schema of the search path
	answers      map[question][][]string
	answered     func() // called for each new answer
}

// NotRepeatable in Result.Queries means that only Run can make the check.
const NotRepeatable = ""

func (c *comparisons) repeatableQueries() []string {
	if c.unrepeatable {
		return []string{NotRepeatable}
	}
	return slices.Sorted(slices.Values(c.asked))
}

type question struct{ database, sql string }

// schemaPrefix matches the schema in the name of a table, and the dot.
var schemaPrefix = regexp.MustCompile(`^("([^"]|"")*"|[^.]*)\.`)

// ask returns the rows of a query about a table.
func (c *comparisons) ask(t env.Task, table, sql string) ([][]string, error) {
	key := question{c.database, sql}
	if rows, ok := c.answers[key]; ok {
		return rows, nil
	}
	if err := errors.Join(c.switchDialect(t, "postgresql"), c.searchSchemaOf(t, table)); err != nil {
		return nil, err
	}
	var r client.Result
	if err := c.Query(t, sql, &r); err != nil {
		return nil, err
	}
	c.answers[key] = r.Texts()
	c.asked = append(c.asked, sql)
	if c.database != "" && c.database != "defaultdb" {
		c.unrepeatable = true
	}
	c.answered()
	// The lists need the hidden columns and indexes, which only this dialect's catalog shows.
	return c.answers[key], c.switchDialect(t, "cockroachdb")
}

// searchSchemaOf puts a table's schema on the search path of the transaction, after public. The catalog
// names types as they were written, which is usually without the schema that they share with the table.
func (c *comparisons) searchSchemaOf(t env.Task, table string) error {
	schema := strings.TrimSuffix(schemaPrefix.FindString(table), ".")
	if schema == c.searched {
		return nil
	}
	c.searched = schema
	_, err := c.Exec(t, "SET LOCAL search_path = public, "+schema)
	return err
}

// switchDialect sets the session's dialect if the clients use that of PostgreSQL.
func (c *comparisons) switchDialect(t env.Task, name string) error {
	if !c.Postgres {
		return nil
	}
	_, err := c.Exec(t, "SET dialect = "+name)
	return err
}

// Scope selects the tables to check.
type Scope int

const (
	// DefaultSchema is the schema public of the default database. The built-in workloads that have
	// tables elsewhere audit those themselves.
	DefaultSchema Scope = iota
	// AllSchemas are the schemas of all databases, except for temporary ones.
	AllSchemas
	// ListedDatabases are the same schemas of Options.Databases.
	ListedDatabases
)

// Database is a database with the dialect of its clients.
type Database struct {
	Name     string
	Postgres bool
}

// withTables returns a query in which "checked" holds the relations that store rows. A partitioned
// table stores none, and its partitions have copies of its indexes and constraints.
func (s Scope) withTables(query string) string {
	schemas := "n.nspname = 'public'"
	if s != DefaultSchema {
		schemas = "n.nspname !~ '^pg_' AND n.nspname NOT IN ('information_schema', 'crdb_internal')"
	}
	return `WITH checked AS (SELECT c.oid, n.nspname, c.relname, quote_ident(n.nspname) || '.' || quote_ident(c.relname) AS name
FROM pg_class AS c JOIN pg_namespace AS n ON n.oid = c.relnamespace WHERE c.relkind IN ('r', 'm') AND c.relispopulated AND ` + schemas + ") " + query
}

const listIndexes = `SELECT c.name, s.index_name, s.column_name, pg_get_expr(x.indpred, x.indrelid)
FROM checked c JOIN pg_index x ON x.indrelid = c.oid JOIN pg_class i ON i.oid = x.indexrelid
JOIN information_schema.statistics s ON s.table_schema = c.nspname AND s.table_name = c.relname AND s.index_name = i.relname
WHERE s.index_name <> 'primary' AND NOT (x.indisprimary AND x.indimmediate) AND x.indisvalid AND i.relam NOT IN (SELECT oid FROM pg_am WHERE amname = 'gin')
ORDER BY c.name, s.index_name, s.seq_in_index`

// Options configure the check.
type Options struct {
	Scope     Scope
	Databases []Database
	// Postgres is set if the clients use the PostgreSQL dialect. The expressions of constraints
	// and indexes are evaluated in the dialect of the session that writes.
	Postgres bool
	// Grace is the time that the client has to notice its deadline.
	Grace time.Duration
}

// retryPause is the time between two attempts.
const retryPause = 500 * time.Millisecond

// Run checks all tables through a client's session. It retries after errors until no query has been
// answered for the run's settling time.
func Run(life *harness.Run, s *cluster.Session, o Options) *Result {
	check := &Result{}
	limit := life.Sim.Now().Add(life.Settle + o.Grace)
	s.Env().Go("check indexes", func(t env.Task) {
		extendDeadline := func() {
			t.SetDeadline(s.Env().Mono() + life.Settle)
			limit = life.Sim.Now().Add(life.Settle + o.Grace)
		}
		extendDeadline()
		db := &comparisons{Options: o, answers: map[question][][]string{}, answered: extendDeadline}
		for {
			// An attempt counts from zero, since it repeats the cached answers of earlier ones.
			previous := check.err
			*check = Result{}
			check.err = check.run(t, s, db)
			if check.err == nil {
				break
			}
			if t.Err() != nil { // the deadline would hide the error that has repeated until then
				check.err = cmp.Or(previous, check.err)
			}
			if err := t.Sleep(retryPause); err != nil {
				break
			}
		}
		check.Queries = db.repeatableQueries()
		check.done = true
	})
	life.While(math.MaxInt64, func() bool { return !check.done && life.Sim.Now() < limit })
	return check
}

// run makes one attempt at all comparisons.
func (c *Result) run(t env.Task, s *cluster.Session, db *comparisons) (err error) {
	// The application may have stored other defaults for its sessions.
	db.Conn, err = s.SQL(t, conn.Options{Settings: [][2]string{
		{"dialect", "cockroachdb"}, {"role", "none"}, {"work_mem", "64MB"},
		{"statement_timeout", "0"}, {"lock_timeout", "0"}, {"idle_in_session_timeout", "0"}, {"idle_in_transaction_session_timeout", "0"},
	}})
	if err != nil {
		return err
	}
	defer db.Close()
	if db.Scope == DefaultSchema {
		return c.checkDatabase(t, db)
	}
	databases, err := db.listDatabases(t)
	if err != nil {
		return err
	}
	for _, d := range databases {
		db.database, db.Postgres = d.Name, d.Postgres
		if _, err := db.Exec(t, "SET database = "+tree.QuoteText(db.database)); err != nil {
			return err
		}
		if err := c.checkDatabase(t, db); err != nil {
			return fmt.Errorf("database %s: %w", db.database, err)
		}
	}
	return nil
}

// listDatabases returns the databases of a scope other than DefaultSchema.
func (c *comparisons) listDatabases(t env.Task) (all []Database, err error) {
	if c.Scope == ListedDatabases {
		return c.Databases, nil
	}
	rows, err := c.Exec(t, "SELECT datname FROM pg_database WHERE datname <> 'system' ORDER BY datname")
	for _, row := range rows {
		all = append(all, Database{types.TextOf(row[0]), c.Postgres})
	}
	return all, err
}

// checkDatabase checks the tables of the current database.
func (c *Result) checkDatabase(t env.Task, db *comparisons) error {
	// With one transaction for all queries, there is only one commit wait.
	if _, err := db.Exec(t, "BEGIN READ ONLY"); err != nil {
		return err
	}
	db.searched = "public"
	rows, err := db.Exec(t, db.Scope.withTables(listIndexes))
	if err != nil {
		return err
	}
	for len(rows) > 0 {
		// The columns of an index are adjacent rows.
		n := 1
		for n < len(rows) && rows[n][0] == rows[0][0] && rows[n][1] == rows[0][1] {
			n++
		}
		if err := c.compare(t, db, rows[:n]); err != nil {
			return err
		}
		rows = rows[n:]
	}
	if err := c.checkConstraints(t, db); err != nil {
		return err
	}
	_, err = db.Exec(t, "COMMIT")
	return err
}

// compare looks for rows without an entry and for entries without a row, in one snapshot.
func (c *Result) compare(t env.Task, db *comparisons, columns [][]types.Datum) error {
	var cols []string
	for _, r := range columns {
		cols = append(cols, quoteName(r[2]))
	}
	table, index, where := types.TextOf(columns[0][0]), quoteName(columns[0][1]), ""
	if pred := columns[0][3]; pred != nil {
		where = " WHERE " + types.TextOf(pred)
	}
	list := strings.Join(cols, ", ")
	values := list
	if db.Scope != DefaultSchema { // users also index types without equality, such as json and point
		values = strings.Join(cols, "::STRING, ") + "::STRING"
	}
	of := func(index string) string { return "SELECT " + values + " FROM ONLY " + table + "@" + index + where }
	c.indexes++
	for _, way := range [][3]string{{"primary", index, "has no entry for the row"}, {index, "primary", "has an entry without a row:"}} {
		first, second := way[0], way[1]
		rows, err := db.ask(t, table, of(first)+" EXCEPT ALL "+of(second)+" LIMIT 3")
		if err != nil {
			return err
		}
		for _, r := range rows {
			c.wrong = append(c.wrong, fmt.Sprintf("%s@%s %s (%s) = %v", table, index, way[2], list, r))
		}
	}
	return nil
}

// Verdicts returns the verdicts "indexes" and "constraints".
func (c *Result) Verdicts() []checker.Verdict {
	indexes := checker.Verdict{Check: "indexes", Valid: checker.OK, Summary: fmt.Sprintf("%d indexes have an entry for each row of their table, and no others", c.indexes)}
	constraints := checker.Verdict{Check: "constraints", Valid: checker.OK, Summary: fmt.Sprintf("every row satisfies the %d constraints", c.constraints)}
	if c.unstable > 0 {
		constraints.Summary += "; not checked: " + checker.Plural(c.unstable, "condition") + " on the time or the session"
	}
	if c.uninstalled > 0 {
		constraints.Summary += "; not checked: " + checker.Plural(c.uninstalled, "condition") + " whose extension is not installed"
	}
	if c.unchecked > 0 {
		constraints.Summary += "; not checked: " + checker.Plural(c.unchecked, "foreign key") + " to another database"
	}
	for _, v := range []struct {
		*checker.Verdict
		wrong []string
	}{{&indexes, c.wrong}, {&constraints, c.broken}} {
		switch {
		case len(v.wrong) > 0:
			v.Valid, v.Summary, v.Details = checker.Violation, v.wrong[0], v.wrong
		case c.err != nil || !c.done:
			v.Valid = checker.Unknown
			v.Summary = fmt.Sprintf("the tables could not be read to the end: %v", c.err)
		}
	}
	return []checker.Verdict{indexes, constraints}
}
