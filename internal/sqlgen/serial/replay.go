package serial

import (
	"fmt"
	"slices"

	"simulacrum/internal/sqlgen/sqlclient"
	"simulacrum/internal/verdict/excuse"
)

// Session is a connection to an empty database of its own.
type Session interface {
	sqlclient.Session
	// Close discards the database.
	Close() error
}

// Reference is a database on which transactions are replayed.
type Reference struct {
	// Name identifies the reference in reports.
	Name string
	Open func() (Session, error)
	// Plain turns the optimizer off, and each of Optimized turns it on with other plans. Both are
	// empty if it has no switch.
	Plain     string
	Optimized []string
}

// Mismatch is a statement whose result the serial order does not explain.
type Mismatch struct {
	Txn       *Txn
	Statement *Statement
	// Problem completes a sentence whose subject is the statement.
	Problem   string
	Got, Want *Result
	// Prefix holds the statements that brought the reference into the state for the statement.
	Prefix []string
}

// Report is the outcome of a replay.
type Report struct {
	// Committed counts the transactions that took effect, and Replayed those that were replayed.
	Committed, Replayed int
	// Matched counts statements with equal results. Errors and Writes are subsets.
	Matched, Errors, Writes int
	// Changes counts the schema changes that succeeded, physical ones included.
	Changes int
	// Inconclusive counts differences that the plan, a concurrent schema change or a missing collation can explain.
	Inconclusive int
	// Jobs counts the replayed schema changes that ran online.
	Jobs int
	// Ties counts transactions with the same timestamp as their predecessor.
	Ties int
	// Mismatch is the first unexplained difference, or nil.
	Mismatch *Mismatch
	// Abandoned says why the replay ended early without a mismatch, or is "".
	Abandoned string
}

type replayer struct {
	Report
	log      *Log
	ref      *Reference
	session  Session
	err      error // the first failure of session
	changes  []issuedChange
	views    []string
	renames  []issuedChange // applied so far
	applied  []string       // statements that changed the reference
	settings []string       // the Txn.Settings that the reference follows
	inTxn    bool           // the reference is inside an Atomic transaction
	// undefined names the first applied write whose effect may depend on the plan. The states of
	// the two databases may differ from then on, so no later difference proves a bug.
	undefined string
}

// Replay replays a log on a new session of the reference. It stops at the first mismatch. An
// error means that the reference failed and nothing was decided.
func Replay(log *Log, ref *Reference) (report *Report, err error) {
	session, err := ref.Open()
	if err != nil {
		return nil, err
	}
	defer func() {
		if closeErr := session.Close(); err == nil {
			err = closeErr
		}
	}()
	r := &replayer{log: log, ref: ref, session: session, changes: issuedChanges(log.Txns), views: viewNames(log.Txns)}
	r.control(ref.Plain)
	r.run()
	return &r.Report, r.err
}

func (r *replayer) stopped() bool { return r.err != nil || r.Mismatch != nil || r.Abandoned != "" }

func (r *replayer) run() {
	order := schedule(r.log.Txns)
	r.Committed = len(order)
	waiting := rejections(r.log.Txns, order)
	var open []*rejection
	changed := false
	for i := 0; !r.stopped(); i++ {
		for len(waiting) > 0 && waiting[0].first <= i {
			open, waiting = append(open, waiting[0]), waiting[1:]
		}
		open = slices.DeleteFunc(open, func(f *rejection) bool { return r.stopped() || r.decide(f, i, changed) })
		if i == len(order) || r.stopped() {
			return
		}
		if i > 0 && order[i].at == order[i-1].at {
			r.Ties++
		}
		r.follow(order[i].Txn)
		before := len(r.applied)
		r.replayTxn(order[i].Txn)
		changed = len(r.applied) > before
	}
}

// decide tries a rejected statement in the state after n entries. It reports whether the
// statement needs no further attempt.
func (r *replayer) decide(f *rejection, n int, changed bool) bool {
	s := &f.step.Statement
	if s.Physical {
		r.checkPhysical(f.txn, s, f.got)
		return true
	}
	if f.want == nil || changed {
		first := f.want == nil
		r.follow(f.txn)
		f.want = r.try(s)
		if difference(s, f.got, f.want) == "" {
			r.count(s, f.got, f.want)
			return true
		}
		if first && (r.excusesFailure(f.txn, s, f.got) || r.excusesOutdated(f.txn, s) || planDependent(r.log.Excuses, s, f.want)) {
			r.Inconclusive++
			return true
		}
	}
	if n >= f.last {
		r.mismatch(f.txn, s, f.got, f.want, difference(s, f.got, f.want)+", in every state that it can have seen")
	}
	return n >= f.last
}

// try returns the result that a statement would have if it committed by itself, and undoes it.
func (r *replayer) try(s *Statement) *Result {
	if !s.Defers {
		return r.exec(s.referenceSQL(), s.Writes)
	}
	r.control("BEGIN")
	defer r.control("ROLLBACK")
	res := r.send(s.referenceSQL())
	if !res.Failed() {
		if checked := r.send("SET CONSTRAINTS ALL IMMEDIATE"); checked.Failed() {
			return checked
		}
	}
	return res
}

// checkPhysical fails the replay if moving or rebuilding rows found a violated constraint that
// every row satisfies.
func (r *replayer) checkPhysical(x *Txn, s *Statement, got *Result) {
	if sqlclient.HasClass(got.Code, "23505", "23502") && !r.excusesFailure(x, s, got) {
		r.mismatch(x, s, got, &Result{}, "failed with "+got.Code+", although it changes no value")
	}
}

// follow sets the ValueVariables of a transaction in the reference.
func (r *replayer) follow(x *Txn) {
	for _, set := range switchSettings(r.settings, x.Settings) {
		r.control(set)
		r.applied = append(r.applied, set)
	}
	r.settings = x.Settings
}

func (r *replayer) replayTxn(x *Txn) {
	if x.Atomic {
		r.control("BEGIN")
		r.inTxn, r.applied = true, append(r.applied, "BEGIN")
	}
	for i := range x.Steps {
		if r.replayStep(x, &x.Steps[i]); r.stopped() {
			return
		}
	}
	if x.Atomic {
		r.inTxn = false
		if want := r.exec("COMMIT", false); want.Failed() {
			r.judge(x, &Statement{SQL: "COMMIT", Writes: true, ExactErrors: true}, &Result{}, want, true)
			return
		}
		r.applied = append(r.applied, "COMMIT")
	}
	if r.Replayed++; x.Job != nil {
		r.Jobs++
	}
}

func (r *replayer) replayStep(x *Txn, step *Step) {
	s, got := &step.Statement, step.Result
	if x.Job != nil {
		got = nil // the job took effect, whatever its client was told
	}
	failed := got != nil && got.Failed()
	if s.Physical {
		if failed {
			r.checkPhysical(x, s, got)
		} else if s.Change != nil && !step.Undone {
			r.Changes++
		}
		return
	}
	if got == nil && !s.Writes {
		return
	}
	sql := r.currentText(x, s)
	applies := s.Writes && !failed && !step.Undone
	if applies && r.undefined == "" && r.outdated(x, s) {
		r.undefined = fmt.Sprintf("op %d was generated before a schema change and committed after it", x.ID)
	}
	want := r.exec(sql, s.Writes && !applies)
	for i, plan := range r.ref.Optimized {
		// The optimizer may avoid the error, or the time-out, as the database's plan did. The
		// replay cannot continue without a committed write, so that is tried with several plans.
		if failed || !planDependent(nil, s, want) || i > 0 && !applies {
			break
		}
		r.control(plan)
		want = r.exec(sql, s.Writes && !applies)
		r.control(r.ref.Plain)
	}
	if got == nil {
		got = &Result{Rows: want.Rows, Changed: want.Changed} // the client lost the answer
	}
	r.judge(x, s, got, want, applies)
	if applies && !r.stopped() {
		r.applied = append(r.applied, sql)
		if s.Change != nil && s.Change.NewName != "" {
			r.renames = append(r.renames, issuedChange{s.Change, x})
		}
	}
}

func (r *replayer) judge(x *Txn, s *Statement, got, want *Result, applies bool) {
	problem := difference(s, got, want)
	switch {
	case r.err != nil:
	case want.Code == CodeInternal:
		r.undefined = ""
		r.mismatch(x, s, got, want, "causes an internal error on the reference")
	case problem == "":
		r.count(s, got, want)
	case applies && r.excusesReference(s, want):
		r.Abandoned = fmt.Sprintf("op %d committed, but its plan on the reference fails with %s", x.ID, want.Code)
	case !applies && (r.excusesReference(s, want) || r.excusesOutdated(x, s)), got.Failed() && r.excusesFailure(x, s, got):
		r.Inconclusive++
	default:
		r.mismatch(x, s, got, want, problem)
	}
}

// currentText returns the reference's text of a statement. A job follows the renames that
// committed while it ran, so its text has to as well.
func (r *replayer) currentText(x *Txn, s *Statement) string {
	sql := s.referenceSQL()
	for _, c := range r.renames {
		if x.Job != nil && less(x.Commit, c.txn.Commit) {
			sql = ReplaceWord(sql, c.OldName, c.NewName)
		}
	}
	return sql
}

// count records a statement whose results are equivalent.
func (r *replayer) count(s *Statement, got, want *Result) {
	if got.Code != want.Code {
		r.log.Excuses.Allows(excuse.Difference{Code: got.Code, OtherCode: want.Code}, excuse.RowOrder)
	}
	r.Matched++
	switch {
	case got.Failed():
		r.Errors++
	case s.Change != nil:
		r.Changes++
	case s.Writes:
		r.Writes++
	}
}

func (r *replayer) mismatch(x *Txn, s *Statement, got, want *Result, problem string) {
	if r.undefined != "" {
		r.Abandoned = r.undefined
		return
	}
	r.Mismatch = &Mismatch{Txn: x, Statement: s, Problem: problem, Got: got, Want: want, Prefix: r.applied}
}

// exec runs a statement on the reference. Outside an Atomic transaction it commits by itself, which is
// equivalent in a serial order and keeps the reference independent of the savepoint code under test.
func (r *replayer) exec(sql string, rollBack bool) *Result {
	if r.inTxn {
		r.control("SAVEPOINT replay")
		res := r.send(sql)
		if rollBack || res.Failed() {
			r.control("ROLLBACK TO SAVEPOINT replay")
		}
		// After some DDL statements, PostgreSQL fails in a nested savepoint with an internal error.
		r.control("RELEASE SAVEPOINT replay")
		return res
	}
	if rollBack {
		r.control("BEGIN")
		defer r.control("ROLLBACK")
	}
	return r.send(sql)
}

func (r *replayer) send(sql string) *Result {
	if r.err != nil {
		return &Result{}
	}
	var res Result
	res, r.err = r.session.Exec(sql)
	return &res
}

// control runs a statement that must succeed.
func (r *replayer) control(sql string) {
	if sql == "" {
		return
	}
	if res := r.send(sql); res.Failed() && r.err == nil {
		r.err = fmt.Errorf("%.60s: %s", sql, res)
	}
}
