package sql

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"strings"

	"simulacrum/checker"
	"simulacrum/checker/history"
	"simulacrum/internal/sqlgen/ddl"
	"simulacrum/internal/sqlgen/sqlclient"
	"simulacrum/internal/sqlgen/sqlname"
	"simulacrum/sim/env"
	"simulacrum/workloads/driver"
)

// changes is a workload of clients that change tables while others use them. Each table is changed by one client, so that there are two things
// at most that it can be: the one without the change that is under way, or the one with it. If the outcome of a change stays unknown, the client goes on
// with another table.
type changes struct {
	driver.Opaque
	tables   []*changing
	told     map[string]int // statements by their SQLSTATE, as predicted
	changed  int            // changes that succeeded
	wrong    []string
	wrongOps []int
	broken   []string // what tables were found to be at the end
	brokenAt uint64   // the event in which they were read
	checked  int
}

// changing is a table and what it may be.
type changing struct {
	by   string       // the client that changes it
	been []*ddl.Table // in order of time
	from int          // it is one of been[from:]
	lost bool         // an outcome is unknown: no client changes it any more
}

func (x *changing) newest() *ddl.Table { return x.been[len(x.been)-1] }

// allKey stands for all tables in histories.
const allKey = "tables"

var _ driver.Workload = (*changes)(nil)

func newChanges(b *driver.Base) *changes {
	return &changes{Opaque: driver.Opaque{Base: b, Key: allKey}, told: map[string]int{}}
}

// Run implements Workload.
func (w *changes) Run(t env.Task, c *driver.Client) {
	for !c.Done() {
		if x := w.ownTable(c); x != nil {
			w.change(t, c, x)
		} else {
			w.use(t, c)
		}
		if w.Think > 0 && t.Sleep(c.Pause(w.Think)) != nil {
			return
		}
	}
}

// ownTable is the table that the client changes; nil: it is one of those that use what others change.
func (w *changes) ownTable(c *driver.Client) *changing {
	owners := map[string]bool{}
	for _, x := range w.tables {
		if x.by == c.Name() && !x.lost {
			return x
		}
		owners[x.by] = true
	}
	if !owners[c.Name()] && len(owners) >= w.Keys {
		return nil
	}
	name := sqlname.New(c.Rand.Uint64()).Containing(fmt.Sprint("t", len(w.tables)))
	x := &changing{by: c.Name(), been: []*ddl.Table{ddl.New(sqlname.Stored(name))}}
	w.tables = append(w.tables, x)
	return x
}

// change changes the client's table.
func (w *changes) change(t env.Task, c *driver.Client, x *changing) {
	before := x.newest()
	s := ddl.Change(c.Rand, before)
	if before.Gone {
		s = ddl.Create(before.Name)
	}
	after := s.After(before)
	want := s.Codes(before)
	x.been = append(x.been, after)
	x.lost = true // until the answer comes: the client may die here
	code, ok := w.ask(t, c, history.SchemaChange, s.SQL, func() []string {
		if before.Gone {
			return want
		}
		return append(slices.Clone(want), ddl.Controlled...)
	})
	switch {
	case !ok || slices.Contains(ddl.Controlled, code): // it may be resumed, or have ended when it was to be canceled
		return
	case code == ddl.OK:
		w.changed++
		x.from = len(x.been) - 1
	default:
		x.been = append(x.been, before)
		x.from = len(x.been) - 1
	}
	x.lost = false
	if before.Gone && code == ddl.OK {
		w.ask(t, c, "fill", ddl.Fill(before.Name).SQL, func() []string { return []string{ddl.OK} })
	}
}

// use reads or writes rows of a table, which may change meanwhile.
func (w *changes) use(t env.Task, c *driver.Client) {
	if len(w.tables) == 0 {
		return
	}
	if c.Rand.IntN(100) == 0 {
		control := ddl.Control(c.Rand)
		if strings.HasPrefix(control, "CANCEL") {
			c.Excuses.NoteCancel()
		}
		w.ask(t, c, "job control", control, func() []string { return []string{ddl.OK, "55000"} })
		return
	}
	x := w.tables[c.Rand.IntN(len(w.tables))]
	if x.newest().Gone && c.Rand.IntN(10) > 0 {
		return
	}
	s := ddl.Use(c.Rand, x.been[x.from+c.Rand.IntN(len(x.been)-x.from)])
	from := x.from
	w.ask(t, c, "statement", s.SQL, func() []string {
		var all []string
		for _, was := range x.been[from:] {
			all = append(all, s.Codes(was)...)
		}
		return all
	})
}

// ask runs a request of a kind. want returns the allowed SQLSTATEs once it has ended. ok is false if its
// outcome is unknown.
func (w *changes) ask(t env.Task, c *driver.Client, kind, sql string, want func() []string) (code string, ok bool) {
	op := c.BeginOpaque(allKey)
	op.Kind = kind
	_, code, err := askSQL(t, c.KV.(driver.SQL), sql)
	text := ""
	if err != nil {
		text = err.Error() + ": " + sql
	}
	expected := slices.Contains(want(), code)
	tolerated := !expected && c.Tolerate(op, err)
	switch {
	case expected:
		w.told[code]++
		c.EndOpaque(op, history.OK, "", history.Timestamp{})
		return code, true
	case withoutEffect(code):
		c.EndOpaque(op, history.Fail, text, history.Timestamp{})
		return code, true
	case !tolerated:
		w.wrong = append(w.wrong, fmt.Sprintf("op %d of %s: %s\n%s\nwant one of %v", op.ID, op.Client, sql, text, want()))
		w.wrongOps = append(w.wrongOps, op.ID)
	}
	c.EndOpaque(op, history.Info, text, history.Timestamp{})
	return code, false
}

// askSQL runs a text and returns its rows and its SQLSTATE.
func askSQL(t env.Task, db driver.SQL, sql string) (rows [][]string, code string, err error) {
	res, err := db.Exec(t, sql)
	if err != nil {
		return nil, cmp.Or(driver.SQLState(err), noConnection), err
	}
	return res.Rows, ddl.OK, nil
}

// noConnection is the code of clients that find no gateway.
const noConnection = "08001"

// withoutEffect reports whether a statement that was interrupted with this SQLSTATE cannot have committed.
func withoutEffect(code string) bool {
	return code == "40001" || code == noConnection || code == "08003"
}

// Final implements Workload. It waits until all jobs have finished, and then compares the tables with
// their models.
func (w *changes) Final(t env.Task, c *driver.Client) driver.Final {
	jobs := &sqlclient.JobWatch{Progress: c.Progress}
	return driver.RetryFinal(t, "the schema", func() error {
		err := w.compare(t, c.KV.(driver.SQL), jobs)
		if len(w.broken) > 0 {
			c.NoteEvent(&w.brokenAt)
		}
		return err
	})
}

// compare compares all tables with their models, if no job is unfinished. After an error it can be called again.
func (w *changes) compare(t env.Task, db driver.SQL, jobs *sqlclient.JobWatch) error {
	r := &sqlclient.Runner{Send: func(sql string, args ...any) (driver.SQLResult, error) { return db.Exec(t, sql, args...) }}
	r.Exec(ddl.Resume)
	if err := jobs.Observe(r.Exec(sqlclient.UnfinishedJobs).Rows); err != nil {
		return err
	}
	// One transaction reads all tables at the same timestamp, and waits only once for the clocks
	// of other nodes.
	if r.Exec("BEGIN READ ONLY"); r.Err != nil {
		return r.Err
	}
	broken := w.differences(r)
	if r.Err != nil {
		_, _ = db.Exec(t, "ROLLBACK") // a connection that fails here has no transaction any more
	}
	if r.Exec("COMMIT"); r.Err == nil {
		w.checked, w.broken = len(w.tables), broken
	}
	return r.Err
}

// differences describes how the tables differ from their models. It is valid only if r has no error.
func (w *changes) differences(r *sqlclient.Runner) (broken []string) {
	existing := r.Exec("SELECT table_name FROM information_schema.tables WHERE table_schema = 'public'").Lines()
	for _, x := range w.tables {
		name := x.newest().Name
		parts := "gone"
		if slices.Contains(existing, name) {
			if res := r.Exec(ddl.Look(name)); r.Err == nil {
				parts = res.Rows[0][0]
			}
		}
		at := slices.IndexFunc(x.been[x.from:], func(is *ddl.Table) bool { return is.Parts() == parts })
		if at < 0 {
			broken = append(broken, fmt.Sprintf("%s has %s, and should have %s", name, parts, x.newest().Parts()))
			continue
		}
		for _, q := range x.been[x.from+at].Broken() {
			if rows := r.Exec(q).Rows; r.Err == nil && rows[0][0] != "0" {
				broken = append(broken, fmt.Sprintf("%s finds %s", q, rows[0][0]))
			}
		}
	}
	return broken
}

// Check implements Workload.
func (w *changes) Check(h *history.History, _ driver.Context) []checker.Verdict {
	states := checker.Verdict{Check: "sqlstates", Valid: checker.OK, Details: w.wrong}
	var counts []string
	total := 0
	for _, code := range slices.Sorted(maps.Keys(w.told)) {
		counts = append(counts, fmt.Sprintf("%s %d times", code, w.told[code]))
		total += w.told[code]
	}
	states.Summary = fmt.Sprintf("%d statements ended as predicted: %s", total, strings.Join(counts, ", "))
	if len(w.wrong) > 0 {
		states.Valid, states.Summary, states.Ops = checker.Violation, w.wrong[0], w.wrongOps[:1]
	}
	tables := checker.Verdict{Check: "tables", Valid: checker.OK, Details: w.broken,
		Summary: fmt.Sprintf("%d tables match their model after %d changes", w.checked, w.changed)}
	switch {
	case len(w.broken) > 0:
		tables.Valid, tables.Summary, tables.Event = checker.Violation, w.broken[0], w.brokenAt
	case w.BelowQuota(h):
		tables.Valid, tables.Summary = checker.Vacuous, fmt.Sprintf("too little happened: %d changes of tables", w.changed)
	case w.checked == 0:
		tables.Unjudged, tables.Summary = true, "no table was compared at the end"
	}
	return []checker.Verdict{states, tables}
}

// minChanges is the number of schema changes below which a run is vacuous.
const minChanges = 5

// BelowQuota implements driver.Quota.
func (w *changes) BelowQuota(*history.History) bool { return w.changed < minChanges }
