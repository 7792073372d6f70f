package bench

import (
	"fmt"
	"strings"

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
	clients  map[string]int // as they came, to deal scripts to them; looked up only
	inserted map[int64]int  // tables of rows that were added and acknowledged; looked up only
	added    []int64        // their numbers
}

func newSysbench(b *driver.Base) *rows {
	return &rows{Conditions: &driver.Conditions{Base: b}, Options: b.Sysbench.Fill(), scripts: b.Sysbench.Names(), clients: map[string]int{}, inserted: map[int64]int{}}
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
	}
	script := w.scripts[w.clients[c.Name()]%len(w.scripts)]
	table, id := 1+c.Rand.IntN(w.Tables), w.NewID(w.NextValue())
	all := w.Draw(c.Rand, script, table, id)
	o := w.Transact(t, c, driver.TxnOptions{Name: script, Priority: w.DrawPriority(c)}, func(x *driver.Transaction) error {
		x.Count(script)
		for _, s := range all {
			res, err := x.Exec(t, s.SQL, s.Args...)
			if err != nil {
				return err
			}
			n := int(res.Changed)
			if s.Writes == 0 {
				n = len(res.Rows)
			}
			if s.Rows >= 0 && n != s.Rows {
				x.Contradictions = append(x.Contradictions, fmt.Sprintf("%s: %d rows instead of %d", driver.FormatStatement(s.SQL, s.Args), n, s.Rows))
			}
			if s.Writes != 0 {
				x.RecordWrite(history.Write, fmt.Sprintf("sbtest%d", table), s.Writes)
			}
		}
		return nil
	})
	if o.Op.Kind = script; o.OK() && script == "oltp_insert" {
		w.inserted[id], w.added = table, append(w.added, id)
	}
	return o
}

func (w *rows) Sweep(int) []driver.Step { return nil }

// ReadBack checks that the sums are unchanged and that all inserted rows exist.
func (w *rows) ReadBack(t env.Task, c *driver.Client, slot int) error {
	n := w.Options.Rows
	var all []driver.Condition
	for i := 1; i <= w.Tables; i++ {
		all = append(all, driver.Condition{Description: fmt.Sprintf("the numbers 1 to %d have a row each in sbtest%d", n, i),
			Query: fmt.Sprintf("SELECT count(*), sum(id) FROM sbtest%d WHERE id <= %d HAVING count(*) <> %d OR sum(id) <> %d", i, n, n, n*(n+1)/2)})
		all = append(all, driver.Condition{Description: fmt.Sprintf("sum(k) is the same in sbtest%d and its index", i),
			Query: fmt.Sprintf("SELECT a, b FROM (SELECT sum(k) AS a FROM sbtest%d@k_%d) AS x, (SELECT sum(k) AS b FROM sbtest%d@primary) AS y WHERE a <> b", i, i, i)})
		var ids []string
		for _, id := range w.added {
			if w.inserted[id] == i {
				ids = append(ids, fmt.Sprint(id))
			}
		}
		if len(ids) > 0 {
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
