package differential

import (
	"fmt"
	"slices"
	"strings"

	"simulacrum/db/sql/tree"
	"simulacrum/internal/sqlgen/serial"
	"simulacrum/internal/sqlgen/sqlclient"
	"simulacrum/internal/sqlgen/wire"
	"simulacrum/internal/verdict/excuse"
	"simulacrum/scenarios/internal/corpus"
)

// Report is the outcome of one episode on one reference.
type Report struct {
	// Agreed counts the statements with equal results, and Succeeded those without an error among them.
	Agreed, Succeeded int
	// Skipped counts the statements after a difference that may have left the databases in other states,
	// and on PostgreSQL those that inspect the catalog.
	Skipped int
	// Excused are the differences that have a known cause, and Mismatches the others.
	Excused, Mismatches []*Difference

	confirmed []*wire.Response // the database's responses with which the reference agrees
}

// Difference is a statement whose result differs on the reference.
type Difference struct {
	Step
	Want *wire.Response
	// Part names what differs, and Cause is the name of the excuse.
	Part, Cause string
	// Related are the earlier statements that can have influenced the result.
	Related []*corpus.Statement

	misordered misorderedColumns // up to this statement
}

// Script returns the statement after those that it depends on.
func (d *Difference) Script() string {
	var b strings.Builder
	for _, s := range append(slices.Clip(d.Related), d.Statement) {
		fmt.Fprintf(&b, "%s;\n", s.SQL)
		if s.Input != "" {
			fmt.Fprintf(&b, "%s\n\\.\n", strings.TrimSuffix(s.Input, "\n"))
		}
	}
	return b.String()
}

// Replay runs an episode on the reference. An error means that the reference has failed.
func (ref *Reference) Replay(e *Episode, excuses *excuse.Ledger) (*Report, error) {
	later := e.laterSteps()
	report, err := ref.replay(e, excuses, e.Steps, later)
	if err != nil || len(report.Mismatches) == 0 || e.lost == nil {
		return report, err
	}
	// The statement whose response was lost may have taken effect.
	return ref.replay(e, nil, append(slices.Clip(e.Steps), Step{Statement: e.lost}), later)
}

func (ref *Reference) replay(e *Episode, excuses *excuse.Ledger, sessions ...[]Step) (*Report, error) {
	r := &replayer{ref: ref, excuses: excuses}
	err := ref.withDatabase(e, func(open func() (session, error)) error {
		for _, steps := range sessions {
			if err := r.replaySession(open, steps); err != nil {
				return err
			}
		}
		return nil
	})
	return &r.Report, err
}

type replayer struct {
	Report
	ref      *Reference
	excuses  *excuse.Ledger
	applied  []*corpus.Statement // that have succeeded
	diverged bool
	// misordered are taken from the reference, so that a wrong value of the database excuses nothing.
	misordered misorderedColumns
}

func (r *replayer) replaySession(open func() (session, error), steps []Step) error {
	if r.diverged || len(steps) == 0 {
		r.Skipped += len(steps)
		return nil
	}
	s, err := open()
	if err != nil {
		return err
	}
	defer s.Close()
	for _, step := range steps {
		switch {
		case step.IsPhysical():
		case r.diverged, step.Inspects && r.ref.isPostgres:
			r.Skipped++
		default:
			if err := r.replayStep(s, step); err != nil {
				return fmt.Errorf("%s: %w", step.SQL, err)
			}
		}
	}
	return nil
}

// dropInvalidIndexes removes what a failed concurrent build leaves in PostgreSQL. The database leaves
// nothing, so any later statement that meets the index or its name would differ.
const dropInvalidIndexes = `DO $$ DECLARE i regclass; BEGIN
	FOR i IN SELECT indexrelid FROM pg_catalog.pg_index JOIN pg_catalog.pg_class c ON c.oid = indexrelid WHERE NOT indisvalid AND relkind = 'i' LOOP
		EXECUTE 'DROP INDEX ' || i;
	END LOOP; END $$`

// replayStep runs a step on the reference, and compares the responses. It fails if the connection is lost.
func (r *replayer) replayStep(s session, step Step) error {
	undo := step.isUndone()
	want := s.execOrTry(step.Statement, undo)
	if want.Fatal {
		return errorOf(want)
	}
	if r.ref.isPostgres && want.Code != "" && step.Mentions("concurrently") && !s.InTxn() {
		s.query(dropInvalidIndexes, "") // an index that remains can only cause a false difference, which is reported
	}
	r.compare(step, want, undo)
	return nil
}

// isUndone reports whether a step has failed, and a reference that accepts it rolls it back.
func (step Step) isUndone() bool { return step.Got != nil && step.Got.Code != "" && canUndo(step) }

// compare records the reference's response to a step, and judges the step unless its response was lost.
func (r *replayer) compare(step Step, want *wire.Response, undo bool) {
	r.misordered.add(want)
	if step.Got == nil {
		// The database may have accepted what PostgreSQL refuses.
		r.diverged = want.Code != "" && r.ref.isPostgres
	} else {
		r.judge(step, want, undo)
	}
	if want.Code == "" && !undo {
		r.applied = append(r.applied, step.Statement)
	}
}

// canUndo reports whether a failed statement would fail in the same way inside a transaction, whose
// rollback removes all of its effects. The replay can then continue if the reference accepts it.
func canUndo(step Step) bool {
	switch step.Tree.(type) {
	case *tree.Prepare, *tree.Deallocate, *tree.Fetch, *tree.CloseCursor, *tree.CreateDatabase, *tree.Vacuum, *tree.Reindex, *tree.Discard, *tree.DeclareCursor, *tree.Lock, *tree.SetConstraints:
		return false
	}
	// A rollback restores neither the session's advisory locks nor the descriptors of large objects.
	if usesAdvisoryLocks(step.Statement) || step.Mentions("lo_close", "lo_lseek", "lo_lseek64", "loread", "lowrite") {
		return false
	}
	return !step.ControlsTransaction() && !mayCommitInParts(step.Statement) && !step.Mentions("database") && !sqlclient.HasClass(step.Got.Code, "25", "2D")
}

// mayHaveLocked reports whether a statement that changes the session's advisory locks has failed on a value
// or a sequence's name. A plan may raise the error before or after those changes, which no error undoes.
func mayHaveLocked(step Step) bool {
	failedLate := excuse.ValueError(step.Got.Code, step.Got.Message) || step.Got.Code == "42P01" && step.Mentions("nextval", "currval", "setval", "regclass")
	forSession := func(word string) bool {
		return strings.Contains(word, "_advisory_") && !strings.Contains(word, "_xact_")
	}
	return failedLate && slices.ContainsFunc(step.Words, forSession)
}

// mayHaveChangedOtherRows reports whether a write has selected its rows by an order that PostgreSQL
// does not share. Equal numbers of rows then do not show that they were the same rows.
func (r *replayer) mayHaveChangedOtherRows(step Step, want *wire.Response) bool {
	wrote := want.Code == "" && step.IsDML() && !step.IsQuery() && !strings.HasSuffix(want.Tag, " 0")
	return r.ref.isPostgres && wrote && r.misordered.areComparedBy(step.Statement)
}

// judge compares one result, and decides whether the replay can continue.
func (r *replayer) judge(step Step, want *wire.Response, undone bool) {
	part := differingPart(step.Statement, step.Got, want)
	if part == "" {
		r.Agreed++
		r.confirmed = append(r.confirmed, step.Got)
		if want.Code == "" {
			r.Succeeded++
		}
		r.diverged = mayHaveLocked(step) || r.mayHaveChangedOtherRows(step, want)
		return
	}
	d := &Difference{Step: step, Want: want, Part: part, Related: related(r.applied, step.Statement), misordered: r.misordered}
	d.Cause = r.cause(d)
	if d.Cause == "" {
		r.Mismatches = append(r.Mismatches, d)
	} else {
		r.Excused = append(r.Excused, d)
	}
	// The tag of a write has the number of its rows.
	cosmetic := part == "names" || part == "tag" && !step.IsDML() && !step.Mentions("execute", "move")
	bothFailed := step.Got.Code != "" && want.Code != "" && !mayCommitInParts(step.Statement) && !mayHaveLocked(step)
	r.diverged = !undone && !cosmetic && !bothFailed && !d.onlyReads()
}

// cause returns the name of the excuse for a difference, or "". An internal error of the database has no excuse.
func (r *replayer) cause(d *Difference) string {
	if d.Got.Code == serial.CodeInternal || d.Want.Code == serial.CodeInternal && !r.ref.isPostgres {
		return ""
	}
	listed := listedName(d, r.ref.isPostgres)
	if r.excuses.Allows(excuse.Difference{Listed: listed != "" && !d.Inspects}, excuse.ListedDifference) {
		return listed
	}
	ours := excuse.Difference{SQL: d.SQL, Code: d.Got.Code, Message: d.Got.Message, OtherCode: d.Want.Code, OtherMessage: d.Want.Message}
	theirs := excuse.Difference{SQL: d.SQL, Code: d.Want.Code, Message: d.Want.Message, Unoptimized: true, Indirect: d.readsViewWithSubquery()}
	switch {
	case r.excuses.Allows(ours, excuse.RowOrder):
		return excuse.RowOrder.String()
	case r.excuses.Allows(theirs, excuse.SlowReference):
		return excuse.SlowReference.String()
	case d.filtersRows() && (r.excuses.Allows(ours, excuse.EarlyEvaluation) || r.excuses.Allows(theirs, excuse.EarlyEvaluation)):
		return excuse.EarlyEvaluation.String()
	}
	return ""
}
