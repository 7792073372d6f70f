package bench

import (
	"fmt"
	"strings"
	"time"

	"simulacrum/checker"
	"simulacrum/checker/history"
	"simulacrum/sim/env"
	"simulacrum/workloads/driver"
	"simulacrum/workloads/sysbench"
)

// rows is sysbench's OLTP scripts (package sysbench). Since each number has its row at every commit, statements find as many rows as they ask for.
type rows struct {
	*driver.Conditions
	sysbench.Options
	scripts  []string
	clients  map[string]int   // as they came, to deal scripts to them; looked up only
	inserted map[int][]string // by table: the IDs of acknowledged inserts; looked up only

	prewarmed  map[string]bool // the gateways whose prewarming has started; looked up only
	prewarming int             // how many have not finished
}

func newSysbench(b *driver.Base) *rows {
	return &rows{Conditions: &driver.Conditions{Base: b}, Options: b.Sysbench.Fill(), scripts: b.Sysbench.Names(), clients: map[string]int{}, inserted: map[int][]string{},
		prewarmed: map[string]bool{}}
}

func (w *rows) Setup(t env.Task, c *driver.Client) error {
	err := driver.AwaitNodes(t, c)
	if err == nil && !w.Preloaded {
		err = w.load(t, c)
	}
	// The first leases go to random replicas. In a closed loop, the node with the most would limit all.
	for n := 1; n <= w.Tables && w.Shards > 0 && err == nil; n++ {
		if err = w.ExecSetup(t, c, []string{fmt.Sprintf("ALTER TABLE sbtest%d SCATTER", n)}); err == nil {
			err = w.ExecSetup(t, c, []string{fmt.Sprintf("ALTER INDEX sbtest%d@k_%d SCATTER", n, n)})
		}
	}
	return err
}

// load creates and fills the tables.
func (w *rows) load(t env.Task, c *driver.Client) error {
	for n := range w.Tables {
		if err := w.ExecSetup(t, c, w.Schema(n+1)); err != nil {
			return err
		}
		const batch = 200
		for from := 1; from <= w.Options.Rows; from += batch {
			var values []string
			for id := from; id < from+batch && id <= w.Options.Rows; id++ {
				values = append(values, w.Row(c.Rand, id))
			}
			// All rows come at once, or with the sums that a batch has. A batch that is there already stays.
			insert := fmt.Sprintf("INSERT INTO sbtest%d (id, k, c, pad) VALUES %s ON CONFLICT DO NOTHING", n+1, strings.Join(values, ", "))
			if err := w.ExecSetup(t, c, []string{insert}); err != nil {
				return err
			}
		}
	}
	return nil
}

func (w *rows) Once(t env.Task, c *driver.Client) driver.Outcome {
	if _, ok := w.clients[c.Name()]; !ok {
		w.clients[c.Name()] = len(w.clients)
		if w.Shards > 0 && !w.prewarm(t, c) {
			return driver.Outcome{}
		}
	}
	script := w.scripts[w.clients[c.Name()]%len(w.scripts)]
	table, id := 1+c.Rand.IntN(w.Tables), w.NewID(w.NextValue())
	all := w.Draw(c.Rand, script, table, id)
	var o driver.Outcome
	if w.Benchmark && len(all) == 1 {
		o = w.runImplicit(t, c, script, table, all[0])
	} else {
		o = w.runInTransaction(t, c, script, table, all)
	}
	if o.Op.Kind = script; o.OK() && script == "oltp_insert" {
		w.inserted[table] = append(w.inserted[table], fmt.Sprint(id))
	}
	return o
}

// prewarm has one client of each gateway scan the tables, which fills its range cache in key order.
// Random requests would need several times as many lookups, all on the node of the first range. It
// waits for all gateways, and reports whether the client should continue.
func (w *rows) prewarm(t env.Task, c *driver.Client) bool {
	if !w.prewarmed[c.Gateway()] {
		w.prewarmed[c.Gateway()] = true
		w.scanTables(t, c)
	}
	for w.Wait(t, c, 100*time.Millisecond) {
		if w.prewarming == 0 {
			return true
		}
	}
	return false
}

func (w *rows) scanTables(t env.Task, c *driver.Client) {
	w.prewarming++
	defer func() { w.prewarming-- }()
	for n := 1; n <= w.Tables; n++ {
		// A failure only leaves the cache cold.
		_ = w.ExecSetup(t, c, []string{"SET LOCAL distsql = off", fmt.Sprintf("SELECT count(*) FROM sbtest%d@primary", n),
			fmt.Sprintf("SELECT count(*) FROM sbtest%d@k_%d", n, n)})
	}
}

func (w *rows) runInTransaction(t env.Task, c *driver.Client, script string, table int, all []sysbench.Statement) driver.Outcome {
	return w.Transact(t, c, driver.TxnOptions{Name: script, Priority: w.DrawPriority(c)}, func(x *driver.Transaction) error {
		x.Count(script)
		for _, s := range all {
			res, err := x.Exec(t, s.SQL, s.Args...)
			if err != nil {
				return err
			}
			if wrong := checkRowCount(s, res); wrong != "" {
				x.Contradictions = append(x.Contradictions, wrong)
			}
			if s.Writes != 0 {
				x.RecordWrite(history.Write, fmt.Sprintf("sbtest%d", table), s.Writes)
			}
		}
		return nil
	})
}

// runImplicit runs a script of one statement without BEGIN and COMMIT, as sysbench itself does.
func (w *rows) runImplicit(t env.Task, c *driver.Client, script string, table int, s sysbench.Statement) driver.Outcome {
	var writes []history.Action
	if s.Writes != 0 {
		writes = []history.Action{w.RowWrite(history.Write, fmt.Sprintf("sbtest%d", table), s.Writes)}
	}
	return w.ExecImplicit(t, c, writes, func(res driver.SQLResult) []history.Action {
		w.Count(script)
		if wrong := checkRowCount(s, res); wrong != "" {
			w.Malformed = append(w.Malformed, wrong)
		}
		return nil
	}, s.SQL, s.Args...)
}

// checkRowCount returns a message if a statement has read or changed the wrong number of rows.
func checkRowCount(s sysbench.Statement, res driver.SQLResult) string {
	n := int(res.Changed)
	if s.Writes == 0 {
		n = len(res.Rows)
	}
	if s.Rows < 0 || n == s.Rows {
		return ""
	}
	return fmt.Sprintf("%s: %d rows instead of %d", driver.FormatStatement(s.SQL, s.Args), n, s.Rows)
}

// ReadBack checks that the sums are unchanged and that all inserted rows exist.
func (w *rows) ReadBack(t env.Task, c *driver.Client, slot int) error {
	n := w.Options.Rows
	var all []driver.Condition
	for i := 1; i <= w.Tables; i++ {
		all = append(all, driver.Condition{Description: fmt.Sprintf("the numbers 1 to %d have a row each in sbtest%d", n, i),
			Query: fmt.Sprintf("SELECT count(*), sum(id) FROM sbtest%d WHERE id <= %d HAVING count(*) <> %d OR sum(id) <> %d", i, n, n, n*(n+1)/2)})
		all = append(all, driver.Condition{Description: fmt.Sprintf("sum(k) is the same in sbtest%d and its index", i),
			Query: fmt.Sprintf("SELECT a, b FROM (SELECT sum(k) AS a FROM sbtest%d@k_%d) AS x, (SELECT sum(k) AS b FROM sbtest%d@primary) AS y WHERE a <> b", i, i, i)})
		if ids := w.inserted[i]; len(ids) > 0 {
			all = append(all, driver.Condition{Description: fmt.Sprintf("all rows inserted into sbtest%d exist", i),
				Query: fmt.Sprintf("SELECT n FROM (SELECT count(*) AS n FROM sbtest%d WHERE id IN (%s)) AS x WHERE n <> %d", i, strings.Join(ids, ", "), len(ids))})
		}
	}
	return w.EvaluateAtEnd(t, c, slot, all)
}

func (w *rows) Wants() []string { return w.scripts }

func (w *rows) Check(*history.History, driver.Context) []checker.Verdict {
	return []checker.Verdict{w.Verdict("sysbench")}
}
