package sql

import (
	"errors"
	"fmt"
	"math/rand/v2"
	"strings"

	"simulacrum/checker"
	"simulacrum/checker/history"
	"simulacrum/sim/env"
	"simulacrum/workloads/driver"
	"simulacrum/workloads/queries"
)

// random has clients ask random queries in several ways that must agree (package queries), while others change the rows and divide the ranges.
// All that is compared is asked in one transaction, of one timestamp: in the past, where nothing changes any more, or in the present if
// UPDATE and DELETE are part of the comparison, and sometimes if other nodes are.
type random struct {
	*driver.Base
	pendingSetup [][]string // transactions of the set-up that have not committed
	suite        *queries.Suite
	rules        []string // of the optimizer, as the database lists them
	rounds       int
	findings     []string
}

// Kinds of what is done to random tables.
const (
	kindChange = "change of random rows"
	kindSplit  = "split of a random table"
)

func newQueries(b *driver.Base) *random { return &random{Base: b} }

func (w *random) Setup(t env.Task, c *driver.Client) error {
	db, ok := c.KV.(driver.SQL)
	if !ok {
		return errors.New("the workload needs clients that speak SQL")
	}
	if err := w.createTables(t, c); err != nil {
		return err
	}
	res, err := db.Exec(t, "SHOW optimizer_rules")
	if err == nil {
		w.rules = strings.Split(res.Rows[0][0], ",")
	}
	return err
}

// Once changes rows, divides a table, or judges a query.
func (w *random) Once(t env.Task, c *driver.Client) driver.Outcome {
	switch what := w.Choose(c, driver.Weighted(c.Rand, 6, 3, 1), w.duties()); {
	case what == 1:
		sql := w.suite.Write(c.Rand)
		return w.Transact(t, c, driver.TxnOptions{Name: "change", Priority: w.DrawPriority(c)}, func(x *driver.Transaction) error {
			x.Count(kindChange)
			_, err := x.Exec(t, sql)
			return err
		})
	case what == 2:
		op := c.Recorder.Invoke(c.Name(), c.Gateway(), c.Now())
		res, err := c.KV.(driver.SQL).Exec(t, w.suite.Split(c.Rand))
		if w.Complete(c, op, res.Commit, err); err == nil {
			w.Count(kindSplit)
		}
		return driver.Outcome{Op: op, Err: err}
	}
	return w.round(t, c)
}

// round judges one query.
func (w *random) round(t env.Task, c *driver.Client) driver.Outcome {
	w.rounds++
	n, seed := w.rounds%len(queries.Oracles()), c.Rand.Uint64()
	name := queries.Oracles()[n]
	o := driver.TxnOptions{Name: name}
	if present := name == "predicate" || name == "distributed" && seed%2 == 0; !present && len(c.PastTimestamps) > 0 {
		o.At = driver.Timestamp(c.PastTimestamps[len(c.PastTimestamps)-1])
	}
	var found *queries.Finding
	var a *asker
	out := w.Transact(t, c, o, func(x *driver.Transaction) (err error) {
		x.Count(name)
		a = &asker{t: t, x: x}
		found, err = w.suite.Judge(a, rand.New(rand.NewPCG(seed, 0)), n, queries.Options{Rules: w.rules})
		if a.over {
			return driver.ErrRollback
		}
		return err
	})
	// What a transaction has read counts if it commits; in the past it does in any case, and so does an error that no query may have.
	if found != nil && (out.OK() || o.At != (driver.Timestamp{}) || a.over) {
		w.findings = append(w.findings, fmt.Sprintf("op %d of %s at %s: %s", out.Op.ID, c.Name(), out.Op.TS, found))
	}
	return out
}

// errOver ends a round after a statement that failed for its data: the transaction answers no more.
var errOver = errors.New("the round is over")

// asker is a transaction as a client of package queries. BEGIN and ROLLBACK within it are savepoints.
type asker struct {
	t     env.Task
	x     *driver.Transaction
	point driver.Savepoint
	over  bool
}

// Exec implements queries.Client.
func (a *asker) Exec(sql string) (queries.Answer, error) {
	var err error
	switch {
	case a.over:
		return queries.Answer{}, errOver
	case sql == "BEGIN":
		a.point, err = a.x.Tx.Savepoint(a.t)
		return queries.Answer{}, err
	case sql == "ROLLBACK":
		return queries.Answer{}, a.x.Tx.RollbackTo(a.t, a.point)
	}
	res, err := a.x.Exec(a.t, sql)
	var e *driver.SQLError
	if errors.As(err, &e) && !elsewhere(e.Code) {
		a.over = true
		return queries.Answer{Code: e.Code, Message: e.Error()}, nil
	}
	return queries.Answer{Rows: res.Rows}, err
}

// elsewhere reports that an error concerns connections, nodes or other transactions, and says nothing of the query.
func elsewhere(code string) bool {
	switch code[:2] {
	case "08", "40", "55", "57", "58", "72":
		return true
	}
	return false
}

func (w *random) duties() []driver.Requirement {
	all := []driver.Requirement{{Kind: kindChange, Choice: 1}, {Kind: kindSplit, Choice: 2}}
	for _, name := range queries.Oracles() {
		all = append(all, driver.Requirement{Kind: name, Choice: 0})
	}
	return all
}

func (w *random) Sweep(int) []driver.Step { return nil }

func (w *random) Wants() []string { return driver.KindsOf(w.duties()) }

func (w *random) Check(*history.History, driver.Context) []checker.Verdict {
	v := checker.Verdict{Check: "queries", Valid: checker.OK, Details: w.findings}
	total := 0
	for _, name := range queries.Oracles() {
		total += w.Succeeded[name]
		v.Counts = append(v.Counts, checker.Count{Name: name, N: int64(w.Succeeded[name])})
	}
	v.Summary = fmt.Sprintf("%d random queries gave the same in every way in which they were asked", total)
	if len(w.findings) > 0 {
		v.Valid = checker.Violation
		v.Summary = "a query gives different answers: " + strings.SplitN(w.findings[0], "\n", 2)[0]
	}
	return []checker.Verdict{v}
}

// createTables first tries the whole schema in one transaction, which is fastest. That may take
// longer than a client waits, so later attempts create one table at a time and resume where they
// failed. All attempts create the same tables, because one that timed out may still commit.
func (w *random) createTables(t env.Task, c *driver.Client) error {
	if w.suite == nil {
		w.suite = queries.NewSuite(c.Rand.Uint64())
		w.pendingSetup = groupByTable(w.suite.Schema())
		if err := w.ExecSetup(t, c, append([]string{"DROP TABLE IF EXISTS t0, t1, t2, t3, t4"}, w.suite.Schema()...)); err != nil {
			return err
		}
		w.pendingSetup = nil
	}
	for ; len(w.pendingSetup) > 0; w.pendingSetup = w.pendingSetup[1:] {
		const duplicateTable = "42P07" // an earlier attempt has committed
		var refused *driver.SQLError
		if err := w.ExecSetup(t, c, w.pendingSetup[0]); err != nil && !(errors.As(err, &refused) && refused.Code == duplicateTable) {
			return err
		}
	}
	return nil
}

// groupByTable divides a schema into one group for each table, with its indexes and rows, and one
// for each statistic.
func groupByTable(schema []string) (groups [][]string) {
	for _, s := range schema {
		if len(groups) == 0 || strings.HasPrefix(s, "CREATE TABLE") || strings.HasPrefix(s, "CREATE STATISTICS") {
			groups = append(groups, nil)
		}
		groups[len(groups)-1] = append(groups[len(groups)-1], s)
	}
	return groups
}
