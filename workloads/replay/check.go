package replay

import (
	"cmp"
	"fmt"
	"time"

	"simulacrum/checker"
	"simulacrum/checker/history"
	"simulacrum/internal/sqlgen/serial"
	"simulacrum/workloads/driver"
)

// visibilityMargin bounds the time from a commit until every node reads it. A write to a GLOBAL
// table commits about a second in the future.
const visibilityMargin = 5 * time.Second

// Check implements driver.Workload.
func (w *Workload) Check(h *history.History, ctx driver.Context) []checker.Verdict {
	w.WrongResults, w.failed = nil, nil
	resolved, wrong := w.resolveOutcomes()
	statements := checker.Verdict{Check: "statements", Valid: checker.OK, Summary: "no statement returned an internal error or a wrong outcome",
		Counts: []checker.Count{{Name: "transactions", N: int64(len(w.attempts))}, {Name: "commits with a lost answer", N: int64(resolved)}}}
	if wrong = append(wrong, w.internal...); len(wrong) > 0 {
		m := wrong[0]
		m.Prefix = w.log.Before(m.Txn)
		w.report(&statements, m)
	}
	return []checker.Verdict{statements, w.replay(h, ctx),
		w.db.AuditStoredData().verdict("stored-data", "the stored rows and index entries agree with %d versions of their descriptors"),
		w.db.AuditJobs().verdict("jobs", "%d schema change jobs made only valid state transitions")}
}

// verdict returns the verdict of a check. format describes a success, given the number of objects.
func (a Audit) verdict(check, format string) checker.Verdict {
	if len(a.Problems) > 0 {
		return checker.Verdict{Check: check, Valid: checker.Violation, Summary: a.Problems[0], Details: a.Problems, Event: a.Event}
	}
	return checker.Verdict{Check: check, Valid: checker.OK, Unjudged: a.Checked == 0, Summary: fmt.Sprintf(format, a.Checked)}
}

// resolveOutcomes completes the log with what the clients could not know. It returns the number
// of commits that no client was told of, and the commits that were reported as failures.
func (w *Workload) resolveOutcomes() (resolved int, wrong []*serial.Mismatch) {
	jobs := w.db.Jobs()
	for _, a := range w.attempts {
		out := w.db.Outcome(a.ID)
		a.Sequence = out.Sequence
		switch {
		case out.Repeated && !a.Steps[0].Physical:
			wrong = append(wrong, a.wrongOutcome("committed twice"))
		case a.err != nil && a.err.Code == codeRetry && len(a.Steps) > 0 && w.db.InventedConflict(a.err.Message):
			wrong = append(wrong, a.wrongOutcome("was aborted because of a write that never committed"))
		}
		if a.Implicit && a.Steps[0].Change != nil && !out.Commit.IsZero() {
			if a.Job = jobs[out.Commit]; a.Job != nil {
				a.Commit, a.Job.Adopted = out.Commit, a.Returned
				if modeled := a.Steps[0].Change.Modeled; a.ambiguous && modeled != history.Never {
					a.Returned = modeled + int64(visibilityMargin)
				}
				if told := a.acknowledged; !a.ambiguous && told == a.Job.Visible.IsZero() {
					wrong = append(wrong, a.wrongOutcome(fmt.Sprintf("reported success = %t, which contradicts its job", told)))
				}
				continue
			}
		}
		switch {
		case out.Commit.IsZero() || a.acknowledged:
		case a.ambiguous:
			a.Commit, a.Returned = out.Commit, out.Applied+int64(visibilityMargin)
			resolved++
		case !a.Steps[0].Physical: // ANALYZE and SPLIT AT can fail after a commit
			a.Commit = out.Commit
			wrong = append(wrong, a.wrongOutcome("committed, although its client was told that it had not"))
		}
	}
	return resolved, wrong
}

func (a *attempt) wrongOutcome(problem string) *serial.Mismatch {
	last := &a.Steps[len(a.Steps)-1].Statement
	return &serial.Mismatch{Txn: a.Txn, Statement: last, Got: cmp.Or(a.err, &serial.Result{}), Problem: problem}
}

func (w *Workload) replay(h *history.History, ctx driver.Context) checker.Verdict {
	v := checker.Verdict{Check: "serial-replay", Valid: checker.OK}
	if ctx.Skewed {
		v.Unjudged, v.Summary = true, "clocks were further apart than the database allows, so reads may be stale"
		return v
	}
	w.log.Excuses = ctx.Excuses
	r, err := serial.Replay(&w.log, w.reference)
	if err != nil {
		v.Valid, v.Summary = checker.Unknown, fmt.Sprintf("the reference (%s) failed: %v", w.reference.Name, err)
		return v
	}
	if w.routines != nil {
		r.Changes = w.schemaChanges // its statements are not marked as changes
	}
	count := func(name string, n int) checker.Count { return checker.Count{Name: name, N: int64(n)} }
	v.Counts = []checker.Count{count("committed", r.Committed), count("replayed", r.Replayed), count("statements", r.Matched),
		count("writes", r.Writes), count("errors", r.Errors), count("schema changes", r.Changes),
		count("online jobs", r.Jobs), count("equal timestamps", r.Ties), count("inconclusive", r.Inconclusive)}
	v.Summary = fmt.Sprintf("%d transactions with %d statements and %d schema changes agree with %s", r.Replayed, r.Matched, r.Changes, w.reference.Name)
	switch {
	case r.Mismatch != nil:
		w.report(&v, r.Mismatch)
	case w.BelowQuota(h) || r.Replayed == 0 || r.Replayed < minCommitted && w.playback == nil:
		v.Valid, v.Summary = checker.Vacuous, fmt.Sprintf("too little happened: %d transactions and %d schema changes were replayed", r.Replayed, r.Changes)
	case w.routines != nil && w.playback == nil && 2*r.Errors > r.Matched:
		v.Valid, v.Summary = checker.Vacuous, fmt.Sprintf("%d of %d statements failed on both databases", r.Errors, r.Matched)
	case w.playback != nil && w.playback.deviation != "":
		v.Valid, v.Summary = checker.Vacuous, w.playback.deviation+"; "+v.Summary
	case r.Abandoned != "":
		v.Valid = checker.Unknown
		v.Summary += fmt.Sprintf("; the other %d could not be judged: %s", r.Committed-r.Replayed, r.Abandoned)
	case !w.audited:
		v.Valid, v.Summary = checker.Unknown, "the final tables could not be read; "+v.Summary
	}
	return v
}

// report makes the verdict a violation that shows the statement, the results and a script.
func (w *Workload) report(v *checker.Verdict, m *serial.Mismatch) {
	w.failed = cmp.Or(w.failed, m)
	v.Valid, v.Ops = checker.Violation, []int{m.Txn.ID}
	v.Summary = fmt.Sprintf("a statement of op %d (%s) %s", m.Txn.ID, m.Txn.Client, m.Problem)
	v.Details = []string{"Statement: " + m.Statement.SQL, "Database: " + m.Got.String()}
	if m.Want != nil {
		v.Details = append(v.Details, "Reference: "+m.Want.String())
	}
	v.Details = append(v.Details, w.log.Script(m, w.reference, w.builtIn))
	if c, ok := w.log.Case(m, w.reference); ok {
		c.Check = v.Check
		w.WrongResults = append(w.WrongResults, c)
	}
}
