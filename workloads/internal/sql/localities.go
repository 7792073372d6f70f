package sql

import (
	"fmt"
	"slices"
	"time"

	"simulacrum/checker"
	"simulacrum/checker/history"
	"simulacrum/internal/sqlgen/sqlclient"
	"simulacrum/internal/verdict/excuse"
	"simulacrum/sim/env"
	"simulacrum/workloads/driver"
)

// relocating is the workload "localities": regional, while one client at a time gives a table another locality. The addresses must keep
// their owners through each step of that.
type relocating struct {
	*regional
	changer claim
	byRow   map[string]bool // which tables were last asked to be REGIONAL BY ROW
	changed int             // jobs that had succeeded at the end
	started bool            // some SET LOCALITY has succeeded
	wrong   []string
	wrongAt uint64 // the event of the first
	// watches outlive a ReadBack that fails, so that its repetition gives a job no new allowance of steps.
	watches map[*driver.Client]*sqlclient.JobWatch
}

const localities = "localities"

// giveUpChange is how long a client may be at a change before others take it to be dead.
const giveUpChange = 20 * time.Second

func newLocalities(b *driver.Base) *relocating {
	return &relocating{regional: newRegional(b), byRow: map[string]bool{"users": true, "members": true},
		watches: map[*driver.Client]*sqlclient.JobWatch{}}
}

func (w *relocating) Once(t env.Task, c *driver.Client) driver.Outcome {
	if w.changer.take(c, giveUpChange) {
		w.relocate(t, c)
		w.changer.release(c)
	}
	return w.regional.Once(t, c)
}

// relocate has the rows of a table get regions, or lose them.
func (w *relocating) relocate(t env.Task, c *driver.Client) {
	table, to := []string{"users", "members"}[c.Rand.IntN(2)], "REGIONAL BY ROW"
	if w.byRow[table] {
		to = []string{"REGIONAL BY TABLE", "GLOBAL"}[c.Rand.IntN(2)]
	}
	sql := "ALTER TABLE " + table + " SET LOCALITY " + to
	sent := c.Now()
	_, code, err := askSQL(t, c.KV.(driver.SQL), sql)
	tolerated := c.TolerateClaim(nil, err, excuse.Claim{From: sent})
	switch {
	case err == nil:
		w.started = true
	case withoutEffect(code), code == "55000": // the job of a client that got no answer is still under way
		t.Sleep(time.Second)
		return
	case !tolerated:
		w.wrong = append(w.wrong, fmt.Sprintf("%s: %v", sql, err))
		c.NoteEvent(&w.wrongAt)
	}
	w.byRow[table] = !w.byRow[table]
}

// ReadBack also waits, after the last slot, until all jobs have ended: those of clients that got no answer go on by themselves.
func (w *relocating) ReadBack(t env.Task, c *driver.Client, slot int) error {
	if err := w.regional.ReadBack(t, c, slot); err != nil || slot < w.Slots-1 {
		return err
	}
	jobs := w.watches[c]
	if jobs == nil {
		jobs = &sqlclient.JobWatch{Progress: c.Progress}
		w.watches[c] = jobs
	}
	for {
		rows, _, err := askSQL(t, c.KV.(driver.SQL), "SELECT job_id, status, description, running_status FROM [SHOW JOBS] WHERE job_type = 'SCHEMA CHANGE' AND description LIKE '%SET LOCALITY%'")
		if err != nil {
			return err
		}
		all := len(rows)
		rows = slices.DeleteFunc(rows, func(job []string) bool { return job[1] == "succeeded" })
		if jobs.Observe(rows) == nil {
			w.changed = all
			return nil
		}
		if at := slices.IndexFunc(rows, func(job []string) bool { return job[1] == "failed" }); at >= 0 {
			w.wrong = append(w.wrong, "the job of "+rows[at][2]+" has failed")
			c.NoteEvent(&w.wrongAt)
			return nil
		}
		if err := t.Sleep(time.Second); err != nil {
			return err
		}
	}
}

// Wants leaves out rows at home: ranges are on their way most of the time.
func (w *relocating) Wants() []string {
	return slices.DeleteFunc(w.regional.Wants(), func(kind string) bool { return kind == kindHome })
}

// BelowQuota implements driver.Quota.
func (w *relocating) BelowQuota(*history.History) bool { return !w.started }

func (w *relocating) Check(h *history.History, ctx driver.Context) []checker.Verdict {
	v := checker.Verdict{Check: localities, Valid: checker.OK, Details: w.wrong, Summary: fmt.Sprintf("tables changed their locality %d times", w.changed)}
	switch {
	case len(w.wrong) > 0:
		v.Valid, v.Summary, v.Event = checker.Violation, w.wrong[0], w.wrongAt
	case w.changed == 0:
		v.Valid, v.Summary = checker.Vacuous, "too little happened: no table changed its locality"
	}
	return append(w.emails.Check(h, ctx), v)
}
