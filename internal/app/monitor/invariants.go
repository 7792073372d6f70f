package monitor

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/jackc/pgx/v5/pgconn"

	"simulacrum/checker"
	"simulacrum/checker/history"
	"simulacrum/db/sql/conn"
	"simulacrum/db/sql/sqlstate"
	"simulacrum/internal/app/alwaysjudge"
	"simulacrum/internal/app/invariant"
	"simulacrum/internal/app/pgproxy"
	"simulacrum/internal/app/sqlscan"
	"simulacrum/sim"
	"simulacrum/simtest/cli/output"
	"simulacrum/simtest/run"
)

// commit is a commit after which the invariants are evaluated.
type commit struct {
	database, client string
	statements       []conn.Statement
	writers          []*pgproxy.Statement // nil at the start and the end of the run
	ts               history.Timestamp
}

// invariantState is what a run has shown about one invariant.
type invariantState struct {
	query     string
	evaluated int
	values    valueWatch
	valuesErr error // the first error of values
	skipped   int   // commits after which another transaction had locked its tables
	tested    bool
	missing   error // the last error about a missing table
	err       error // the first other error

	brokenBy  *commit
	brokenAt  sim.Time
	brokenRow string
}

// addInvariant starts to check an invariant. It records the values that the set-up has left.
func (s *Session) addInvariant(query string) {
	state := &invariantState{query: query, values: valueWatch{query: query, tables: map[string]*watchedTable{}}}
	s.invariants = append(s.invariants, state)
	_, _ = s.evaluate(state, &commit{database: s.config.Copy.Database()}) // it need not hold or work before the first commit
}

// evaluate runs an invariant after a commit, and records which of its values have changed.
func (s *Session) evaluate(state *invariantState, c *commit) (result invariant.Result, err error) {
	err = s.inspector.read(pgproxy.Login{Database: c.database}, func(ctx context.Context, pg *pgconn.PgConn) (err error) {
		result, err = invariant.Evaluate(ctx, pg, state.query)
		if err == nil && !s.suiteEnded.Load() {
			valuesErr := state.values.observe(ctx, pg, c)
			state.valuesErr = cmp.Or(state.valuesErr, valuesErr)
		}
		return err
	})
	return result, err
}

// endEvidence records the values that the suite has left, and ignores later changes such as those of -check.
func (s *Session) endEvidence() {
	for _, state := range s.invariants {
		_, _ = s.evaluate(state, &commit{database: s.config.Copy.Database()}) // Stop evaluates it again
	}
	s.suiteEnded.Store(true)
}

// checkInvariants evaluates all invariants after a commit.
func (s *Session) checkInvariants(c commit) {
	for _, state := range s.invariants {
		result, err := s.evaluate(state, &c)
		s.mu.Lock()
		switch e, _ := errors.AsType[*pgconn.PgError](err); {
		case invariant.LacksSchema(err):
			state.missing = err
		case e != nil && e.Code == string(sqlstate.LockNotAvailable):
			state.skipped++
		case err != nil:
			state.err = cmp.Or(state.err, err)
		default:
			state.evaluated++
			state.tested = state.tested || result.Tested
			if result.Broken != "" && state.brokenBy == nil {
				state.brokenBy, state.brokenAt, state.brokenRow = &c, s.now(), result.Broken
			}
		}
		s.mu.Unlock()
	}
}

// countInserts records the statements of an ended transaction of the suite. The caller has the lock.
func (s *Session) countInserts(statements []*pgproxy.Statement, committed bool) {
	if len(s.invariants) == 0 || s.suiteEnded.Load() {
		return
	}
	var scanned []*sqlscan.Statement
	for _, statement := range statements {
		scanned = append(scanned, statement.Statement)
	}
	s.inserts.AddTransaction(scanned, committed)
}

// withInnerCommits returns the evidence for an invariant, or StatusUnknown if a routine may have
// committed a state of its tables that was not evaluated.
func (s *Session) withInnerCommits(state *invariantState, e run.Evidence) run.Evidence {
	i := slices.IndexFunc(s.innerCommits, func(c innerCommit) bool { return slices.ContainsFunc(state.values.columns, c.mayWrite) })
	if i < 0 || state.brokenBy != nil || e.Status == run.StatusUnknown {
		return e
	}
	statement := s.innerCommits[i].statement
	e.Status = run.StatusUnknown
	e.Text = "a real server does not show the state after a COMMIT inside " + statement
	e.Remedy = "run without -upstream, commit from the client, or move the statement to -setup"
	return e
}

// describeHeld returns the summary of a passing verdict, with the commits that it does not cover.
func (s *Session) describeHeld() string {
	var gaps []string
	if slices.Contains(s.remarks, checker.Remark{Topic: checker.Unobserved, Text: overlapCaveat}) {
		gaps = append(gaps, "that overlapped")
	}
	if slices.ContainsFunc(s.invariants, func(state *invariantState) bool { return state.skipped > 0 }) {
		gaps = append(gaps, "after which a table was locked")
	}
	if s.unsplit.Load() {
		gaps = append(gaps, "inside a query that could not be split")
	}
	text := checker.Plural(len(s.invariants), "invariant") + " held after each commit"
	if len(gaps) > 0 {
		text += " that was checked; run without -upstream to check those " + strings.Join(gaps, ", and those ")
	}
	return text
}

// judgeInvariants adds the worst verdict of the invariants, and an obligation for each.
func (s *Session) judgeInvariants(r *Result) {
	verdict := checker.Verdict{Check: alwaysjudge.Check, Valid: checker.OK, Summary: s.describeHeld()}
	for _, state := range s.invariants {
		e := s.withInnerCommits(state, state.evidence(len(r.Injections) > 0, &s.inserts))
		obligation := run.Obligation{Kind: "invariant", Name: state.query, Evidence: e}
		r.Obligations = append(r.Obligations, obligation)
		v := checker.Verdict{Check: alwaysjudge.Check, Valid: checker.OK, Summary: obligation.String()}
		switch c := state.brokenBy; {
		case c != nil:
			v.Valid, v.Summary = checker.Violation, fmt.Sprintf("broken at %s by %s: %s", state.brokenAt, c.client, state.query)
			lines := []string{fmt.Sprintf("%s returned %s", state.query, state.brokenRow)}
			if strings.Contains(state.brokenRow, "NULL") {
				lines = append(lines, alwaysjudge.NullHint)
			}
			for _, statement := range c.statements {
				lines = append(lines, "Its statement: "+output.Cut(statement.String()))
			}
			v.Details = []string{strings.Join(append(lines, s.races.Blame(c.ts)...), "\n")}
		case e.Status == run.StatusUnknown:
			v.Valid = checker.Unknown
		case e.Status == run.StatusUnmet:
			v.Valid = checker.Vacuous
		case e.Status == run.StatusPartlyMet && state.skipped > 0: // a sweep lists only what all runs lack
			s.remark(checker.NotReached, obligation.String())
		}
		if checker.Worst(verdict, v) != verdict.Valid {
			verdict = v
		}
	}
	r.Verdicts = append(r.Verdicts, verdict)
}

// evidence returns whether the run could have broken the invariant.
func (state *invariantState) evidence(faulted bool, inserts *alwaysjudge.Inserts) run.Evidence {
	w := &state.values
	e := alwaysjudge.Evaluations{Err: state.err, Constant: state.evaluated > 0 && len(w.columns) == 0, NoRows: !state.tested, Written: w.rewritten, Faulted: faulted}
	e.Changed, e.Unchanged = w.reads.Sum(w.columns, w.updates)
	e.AlwaysTrue = alwaysjudge.SelectsOnlyTrue(state.query)
	if !w.hadRows {
		e.Declined, e.Discarded = inserts.Reached(w.columns, w.reads)
	}
	if e.Changed == 0 && state.valuesErr != nil {
		e.Err = cmp.Or(e.Err, fmt.Errorf("cannot find out whether its values changed: %w", state.valuesErr))
	}
	if state.brokenBy != nil {
		e.BrokenAt = &state.brokenAt
	}
	if state.evaluated == 0 && !faulted { // a fault may have stopped the migration that creates its tables
		e.Err = cmp.Or(e.Err, fmt.Errorf("it was never evaluated: %v", state.missing))
	}
	if state.skipped > 0 {
		e.Gap = "it was not evaluated after some commits, because its tables were locked"
	}
	return e.Evidence()
}
