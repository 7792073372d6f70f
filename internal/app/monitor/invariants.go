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
	tables           []table
	foundRows        bool
	ts               history.Timestamp
}

// invariantState is what a run has shown about one invariant.
type invariantState struct {
	query     string
	evaluated int
	changed   int // commits that wrote its tables
	skipped   int // commits after which another transaction had locked its tables
	tested    bool
	readsData bool
	missing   error // the last error about a missing table
	err       error // the first other error

	brokenBy  *commit
	brokenAt  sim.Time
	brokenRow string
}

func (s *Session) checkInvariants(c commit) {
	for _, state := range s.invariants {
		var result invariant.Result
		var read [][][]byte // the tables, including those behind views and functions
		err := s.inspector.read(pgproxy.Login{Database: c.database}, func(ctx context.Context, pg *pgconn.PgConn) (err error) {
			result, err = invariant.Evaluate(ctx, pg, state.query)
			if err != nil {
				return err
			}
			locks := pg.ExecParams(ctx, "SELECT relation, relname FROM pg_locks JOIN pg_class ON oid = relation WHERE pid = pg_backend_pid() AND relation >= 16384", nil, nil, nil, nil).Read()
			read = locks.Rows
			return locks.Err
		})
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
			state.readsData = state.readsData || len(read) > 0
			if slices.ContainsFunc(read, func(row [][]byte) bool { return c.wrote(string(row[0]), string(row[1])) }) {
				state.changed++
			}
			if result.Broken != "" && state.brokenBy == nil {
				state.brokenBy, state.brokenAt, state.brokenRow = &c, s.now(), result.Broken
			}
		}
		s.mu.Unlock()
	}
}

// wrote reports whether the commit has written a table. One that it has created is known only by name.
func (c *commit) wrote(oid, name string) bool {
	return c.foundRows && (slices.ContainsFunc(c.tables, func(t table) bool { return t.oid == oid }) ||
		slices.ContainsFunc(c.statements, func(s conn.Statement) bool { return slices.Contains(sqlscan.Scan(s.Text).Targets, name) }))
}

// judgeInvariants adds the verdict, and an obligation for each invariant.
func (s *Session) judgeInvariants(r *Result) {
	verdict := checker.Verdict{Check: alwaysjudge.Check, Valid: checker.OK, Summary: checker.Plural(len(s.invariants), "invariant") + " held after each commit"}
	for _, state := range s.invariants {
		e := state.evidence(len(r.Injections) > 0)
		obligation := run.Obligation{Kind: "invariant", Name: state.query, Evidence: e}
		r.Obligations = append(r.Obligations, obligation)
		v := checker.Verdict{Check: alwaysjudge.Check, Valid: checker.OK, Summary: obligation.String()}
		switch c := state.brokenBy; {
		case c != nil:
			v.Valid, v.Summary = checker.Violation, fmt.Sprintf("broken at %s by %s: %s", state.brokenAt, c.client, state.query)
			lines := []string{fmt.Sprintf("%s returned %s", state.query, state.brokenRow)}
			for _, statement := range c.statements {
				lines = append(lines, "Its statement: "+output.Cut(statement.String()))
			}
			v.Details = []string{strings.Join(append(lines, s.races.Blame(c.ts)...), "\n")}
		case e.Status == run.StatusUnknown:
			v.Valid = checker.Unknown
		case e.Status == run.StatusUnmet:
			v.Valid = checker.Vacuous
		case e.Status == run.StatusPartlyMet:
			s.warn(obligation.String())
		}
		if checker.Worst(verdict, v) != verdict.Valid {
			verdict = v
		}
	}
	r.Verdicts = append(r.Verdicts, verdict)
}

// evidence returns whether the run could have broken the invariant.
func (state *invariantState) evidence(faulted bool) run.Evidence {
	e := alwaysjudge.Evaluations{Err: state.err, Constant: state.evaluated > 0 && !state.readsData, NoRows: !state.tested, Changed: state.changed, Faulted: faulted}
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
