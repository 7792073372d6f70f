package tablecheck

import (
	"fmt"
	"maps"
	"math"
	"slices"
	"strings"
	"time"

	"simulacrum/checker"
	"simulacrum/cluster"
	"simulacrum/db/sql/client"
	"simulacrum/db/sql/conn"
	"simulacrum/db/sql/types"
	"simulacrum/sim/env"
	"simulacrum/simtest/harness"
)

// Result is what the check has found.
type Result struct {
	// Queries are those that have looked for wrong entries and rows, sorted.
	Queries []string

	indexes     int
	wrong       []string
	constraints int
	broken      []string
	err         error // why the check did not finish
	done        bool
}

// comparisons caches the queries that look for wrong entries and rows. Each reads a snapshot of its
// own tables, so its answer stays valid if the transaction fails later. With many tables, no single
// transaction may finish before its snapshot is garbage collected.
type comparisons struct {
	*client.Conn
	answers  map[string][][]string
	answered func() // called for each new answer
}

func (c *comparisons) ask(t env.Task, sql string) ([][]string, error) {
	if rows, ok := c.answers[sql]; ok {
		return rows, nil
	}
	var r client.Result
	if err := c.Query(t, sql, &r); err != nil {
		return nil, err
	}
	c.answers[sql] = r.Texts()
	c.answered()
	return c.answers[sql], nil
}

const listIndexes = `SELECT s.table_name, s.index_name, s.column_name, pg_get_expr(x.indpred, x.indrelid)
FROM information_schema.statistics s
JOIN pg_class i ON i.relname = s.index_name
JOIN pg_index x ON x.indexrelid = i.oid AND x.indrelid = quote_ident(s.table_name)::REGCLASS
WHERE s.table_schema = 'public' AND s.index_name <> 'primary' AND i.relam NOT IN (SELECT oid FROM pg_am WHERE amname = 'gin')
ORDER BY s.table_name, s.index_name, s.seq_in_index`

// retryPause is the time between two attempts.
const retryPause = 500 * time.Millisecond

// Run checks all tables through a client's session. It retries after errors until no query has been
// answered for the run's settling time. grace is the further time in which the client may notice that.
func Run(life *harness.Run, s *cluster.Session, grace time.Duration) *Result {
	check := &Result{}
	limit := life.Sim.Now().Add(life.Settle + grace)
	s.Env().Go("check indexes", func(t env.Task) {
		extendDeadline := func() {
			t.SetDeadline(s.Env().Mono() + life.Settle)
			limit = life.Sim.Now().Add(life.Settle + grace)
		}
		extendDeadline()
		db := &comparisons{answers: map[string][][]string{}, answered: extendDeadline}
		for {
			// An attempt counts from zero, since it repeats the cached answers of earlier ones.
			*check = Result{}
			check.err = check.run(t, s, db)
			if check.err == nil {
				break
			}
			if err := t.Sleep(retryPause); err != nil {
				break
			}
		}
		check.Queries = slices.Sorted(maps.Keys(db.answers))
		check.done = true
	})
	life.While(math.MaxInt64, func() bool { return !check.done && life.Sim.Now() < limit })
	return check
}

// run makes one attempt at all comparisons.
func (c *Result) run(t env.Task, s *cluster.Session, db *comparisons) (err error) {
	db.Conn, err = s.SQL(t, conn.Options{})
	if err != nil {
		return err
	}
	defer db.Close()
	// With one transaction for all queries, there is only one commit wait.
	if _, err := db.Exec(t, "BEGIN READ ONLY"); err != nil {
		return err
	}
	rows, err := db.Exec(t, listIndexes)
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
	c.constraints, c.broken, err = checkConstraints(t, db)
	if err != nil {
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
	table, index, where := quoteName(columns[0][0]), quoteName(columns[0][1]), ""
	if pred := columns[0][3]; pred != nil {
		where = " WHERE " + types.TextOf(pred)
	}
	list := strings.Join(cols, ", ")
	of := func(index string) string { return "SELECT " + list + " FROM " + table + "@" + index + where }
	c.indexes++
	for _, way := range [][3]string{{"primary", index, "has no entry for the row"}, {index, "primary", "has an entry without a row:"}} {
		first, second := way[0], way[1]
		rows, err := db.ask(t, of(first)+" EXCEPT ALL "+of(second)+" LIMIT 3")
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
