package workloads

import (
	"fmt"
	"slices"
	"time"

	"simulacrum/checker"
	"simulacrum/checker/history"
	"simulacrum/sim/env"
)

// relocating is the workload "localities": regional, while one client at a time gives a table another locality. The addresses must keep
// their owners through each step of that.
type relocating struct {
	*regional
	by      *Client // that changes a table; nil: none
	since   time.Duration
	byRow   map[string]bool // which tables were last asked to be REGIONAL BY ROW
	changed int
	wrong   []string
}

const localities = "localities"

// giveUpChange is how long a client may be at a change before others take it to be dead.
const giveUpChange = 20 * time.Second

func newRelocating(b *base) *relocating {
	return &relocating{regional: newRegional(b, localities), byRow: map[string]bool{"users": true, "members": true}}
}

func (w *relocating) once(t env.Task, c *Client) outcome {
	if now := time.Duration(c.Now()); w.by == nil || now-w.since > giveUpChange {
		w.by, w.since = c, now
		w.relocate(t, c)
		if w.by == c {
			w.by = nil
		}
	}
	return w.regional.once(t, c)
}

// relocate has the rows of a table get regions, or lose them.
func (w *relocating) relocate(t env.Task, c *Client) {
	table, to := []string{"users", "members"}[c.Rand.IntN(2)], "REGIONAL BY ROW"
	if w.byRow[table] {
		to = []string{"REGIONAL BY TABLE", "GLOBAL"}[c.Rand.IntN(2)]
	}
	sql := "ALTER TABLE " + table + " SET LOCALITY " + to
	_, code, err := askSQL(t, c.KV.(SQL), sql)
	switch {
	case err == nil:
		w.changed++
	case without(code), code == "55000": // the job of a client that got no answer is still under way
		t.Sleep(time.Second)
		return
	case !ofFaults(code):
		w.wrong = append(w.wrong, fmt.Sprintf("%s: %v", sql, err))
	}
	w.byRow[table] = !w.byRow[table]
}

// wants leaves out rows at home: ranges are on their way most of the time.
func (w *relocating) wants() []string {
	return slices.DeleteFunc(w.regional.wants(), func(kind string) bool { return kind == kindHome })
}

func (w *relocating) check(h *history.History, ctx Context) []checker.Verdict {
	v := checker.Verdict{Check: localities, Valid: checker.OK, Details: w.wrong, Summary: fmt.Sprintf("tables got another locality %d times", w.changed)}
	switch {
	case len(w.wrong) > 0:
		v.Valid, v.Summary = checker.Violation, w.wrong[0]
	case w.changed == 0:
		v.Valid, v.Summary = checker.Vacuous, "too little happened: no table got another locality"
	}
	return append(w.emails.check(h, ctx), v)
}
