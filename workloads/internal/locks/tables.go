package locks

import (
	"fmt"
	"slices"
	"time"

	"simulacrum/checker"
	"simulacrum/checker/history"
	"simulacrum/sim/env"
	"simulacrum/workloads/driver"
	"simulacrum/workloads/sessions"
)

// TableDefinition returns the workload "table-locks".
func TableDefinition() driver.Definition {
	return driver.Definition{
		Name: "table-locks", Reads: "think", SQL: true, ChangesSchema: true,
		New: func(b *driver.Base) (driver.Workload, error) {
			w := &tableWorkload{}
			w.workload = workload{Opaque: driver.Opaque{Base: b, Key: historyKey}, schema: ledgerSchema, use: w.act}
			return w, nil
		},
		Doc: "SQL: LOCK TABLE and schema changes against ordinary writers; a locked table does not change, and a new index misses no row",
	}
}

const (
	ledgerSchema = `CREATE TABLE IF NOT EXISTS ledger (k INT8 CONSTRAINT ledger_pkey PRIMARY KEY, v INT8, INDEX by_v (v));
		CREATE TABLE IF NOT EXISTS audits (k INT8 PRIMARY KEY);
		CREATE TABLE IF NOT EXISTS quiet (k INT8 PRIMARY KEY, v INT8)`
	missingEntries = "SELECT (SELECT count(*) FROM ledger@ledger_pkey) - (SELECT count(*) FROM ledger@by_v)"
	// impatientTimeout is a lock_timeout that other transactions often outlast.
	impatientTimeout = 50 * time.Millisecond
	// A run is vacuous with fewer commits of audits, inserts or rebuilt indexes.
	minCommits = 3
)

// tableWorkload shares the clients and their handling of errors with the workload of advisory locks.
type tableWorkload struct {
	workload
	lastKey                   int
	audits, inserts, rebuilds int      // that have committed
	created                   []string // tables whose creation has committed
	restarts                  []checker.Finding
	stale                     []string // violations that clocks out of bounds can cause
}

// act runs one transaction.
func (w *tableWorkload) act(c *client) (err error) {
	w.lastKey++
	key, level := w.lastKey, []string{"READ COMMITTED", "READ COMMITTED", "REPEATABLE READ", "SERIALIZABLE"}[c.Rand.IntN(4)]
	begin, insert := "SET dialect = postgresql; BEGIN ISOLATION LEVEL "+level, fmt.Sprintf("INSERT INTO ledger VALUES (%d, %d)", key, key)
	c.readCommitted = level == "READ COMMITTED"
	defer func() {
		if c.readCommitted && driver.SQLState(err) == "40001" {
			w.restarts = append(w.restarts, checker.Finding{When: int64(c.Now()), Text: fmt.Sprintf("%s at %s: %v", c.Name(), c.Gateway(), err)})
		}
	}()
	switch n := c.Rand.IntN(100); {
	case n < 15:
		c.readCommitted = true
		return w.audit(c, key)
	case n < 27:
		return w.rebuild(c, begin)
	case n < 35:
		name := fmt.Sprint("unrelated_", key)
		if _, err = c.slowly(begin+"; CREATE TABLE "+name+" ()", "COMMIT"); err == nil {
			w.created = append(w.created, name)
		}
		return err
	case n < 38:
		c.readCommitted = false
		return w.indexConcurrently(c, key)
	case n < 57:
		_, err = c.slowly("SET TRANSACTION ISOLATION LEVEL " + level + "; " + insert)
	default: // until it writes, only its table lock makes the transaction known
		_, err = c.slowly(begin+"; DELETE FROM ledger WHERE k = 0", insert, "COMMIT")
	}
	if err == nil {
		w.inserts++
	}
	return err
}

// slowly runs query strings with pauses in between, and returns the last row of each.
func (c *client) slowly(queries ...string) (rows []string, err error) {
	rows = make([]string, len(queries))
	for i := 0; i < len(queries) && err == nil; i++ {
		if rows[i], err = c.query("%s", queries[i]); err == nil && i < len(queries)-1 {
			err = c.task.Sleep(driver.Exponential(c.Rand, c.w.Think/4))
		}
	}
	return rows, err
}

// audit counts the rows twice under a lock that excludes writers. Its own write makes the commit
// prove that it still had the lock.
func (w *tableWorkload) audit(c *client, key int) error {
	const count = "SELECT count(*) FROM ledger"
	mode := []string{"SHARE", "SHARE ROW EXCLUSIVE", "EXCLUSIVE", "ACCESS EXCLUSIVE"}[c.Rand.IntN(4)]
	rows, err := c.slowly("BEGIN ISOLATION LEVEL READ COMMITTED; LOCK ledger IN "+mode+" MODE; "+count, count,
		fmt.Sprintf("INSERT INTO audits VALUES (%d); COMMIT", key))
	if err != nil {
		return err
	}
	if w.audits++; rows[0] != rows[1] {
		w.stale = append(w.stale, fmt.Sprintf("%s at %s counted %s and then %s rows under a lock in %s mode, until T+%v",
			c.Name(), c.Gateway(), rows[0], rows[1], mode, time.Duration(c.Now())))
	}
	return nil
}

// rebuild checks the index, and replaces it in a transaction that stays open after its backfill.
func (w *tableWorkload) rebuild(c *client, begin string) error {
	rows, err := c.slowly(begin+"; "+missingEntries+"; COMMIT", begin+"; DROP INDEX by_v; CREATE INDEX by_v ON ledger (v)", "COMMIT")
	if rows[0] != "" {
		w.checkIndex(rows[0])
	}
	if err == nil {
		w.rebuilds++
	}
	return err
}

// indexConcurrently builds an index on a table without writers, so the statement waits mostly for older
// snapshots. It may give up, and must leave a valid index if it succeeds.
func (w *tableWorkload) indexConcurrently(c *client, key int) (err error) {
	name := fmt.Sprint("quiet_", key)
	c.lockTimeout = impatientTimeout
	if _, err = c.query("SET dialect = postgresql; SET lock_timeout = '%v'", c.lockTimeout); err == nil {
		_, err = c.query("CREATE INDEX CONCURRENTLY %s ON quiet (v)", name)
	}
	c.lockTimeout = lockTimeout
	if err != nil && driver.SQLState(err) == "" {
		return err // the session ends, since its response may still arrive
	}
	if _, failed := c.query("SET lock_timeout = '%v'", c.lockTimeout); failed != nil {
		return fmt.Errorf("restoring lock_timeout: %v", failed) // without its SQLSTATE, so that the session ends
	}
	if err != nil {
		return err
	}
	valid, err := c.query("SELECT count(*) FROM pg_index WHERE indisvalid AND indexrelid = '%s'::regclass", name)
	if err == nil && valid != "1" {
		w.unexpected = append(w.unexpected, "CREATE INDEX CONCURRENTLY has succeeded, but "+name+" is not valid")
	}
	return err
}

func (w *tableWorkload) checkIndex(missing string) {
	if missing != "0" {
		w.stale = append(w.stale, fmt.Sprintf("the index lacks %s rows after %d rebuilds", missing, w.rebuilds))
	}
}

// Final implements driver.Workload. It locks the table, which fails if a lock was never released.
func (w *tableWorkload) Final(t env.Task, c *driver.Client) driver.Final {
	sql := fmt.Sprintf("SET lock_timeout = '%v'; LOCK ledger; %s; SELECT tablename FROM pg_tables", lockTimeout, missingEntries)
	return driver.RetryFinal(t, "the table lock", func() error {
		rows, err := sessions.Exec(sessions.Simulated(t, c), database, sql)
		if w.verified = err == nil; w.verified {
			w.checkIndex(rows[0])
			for _, name := range w.created {
				if !slices.Contains(rows, name) {
					w.unexpected = append(w.unexpected, "the committed table "+name+" does not exist")
				}
			}
		}
		return err
	})
}

// Invariants implements driver.Isolated.
func (w *tableWorkload) Invariants() []string { return nil }

// Anomalies implements driver.Isolated. The locks permit none.
func (w *tableWorkload) Anomalies() []checker.Count { return nil }

// Restarts implements driver.Isolated.
func (w *tableWorkload) Restarts() []checker.Finding { return w.restarts }

// BelowQuota implements driver.Quota.
func (w *tableWorkload) BelowQuota(*history.History) bool {
	return min(w.audits, w.inserts, w.rebuilds) < minCommits
}

// Check implements driver.Workload.
func (w *tableWorkload) Check(h *history.History, ctx driver.Context) []checker.Verdict {
	counts := fmt.Sprintf("%d audits, %d rebuilt indexes and %d inserts", w.audits, w.rebuilds, w.inserts)
	v := checker.Verdict{Check: "mutual-exclusion", Valid: checker.OK, Details: slices.Concat(w.stale, w.unexpected), Summary: counts + " excluded each other"}
	if ctx.Skewed {
		v.Details, v.Summary = w.unexpected, "not checked, because clocks were out of bounds"
	}
	if len(v.Details) > 0 {
		v.Valid, v.Summary = checker.Violation, v.Details[0]
	} else if !w.verified || w.BelowQuota(h) {
		v.Valid, v.Summary = checker.Vacuous, fmt.Sprintf("%s; final rows read: %t", counts, w.verified)
	}
	return []checker.Verdict{v}
}
