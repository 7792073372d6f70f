package monitor

import (
	"cmp"
	"context"
	"slices"
	"strings"

	"github.com/jackc/pgx/v5/pgproto3"
	"github.com/jackc/pgx/v5/pgtype"

	"simulacrum/checker"
	"simulacrum/db/sql/conn"
	"simulacrum/db/sql/sqlstate"
	"simulacrum/db/sql/types"
	"simulacrum/internal/app/inject"
	"simulacrum/internal/app/pgproxy"
	"simulacrum/internal/app/race"
	"simulacrum/internal/app/sqlscan"
	"simulacrum/internal/app/txnlog"
	"simulacrum/nemesis/faultspec"
)

// follower reports the steps of one connection to the faults and to the search for races.
// An observer calls its methods, from one goroutine at a time.
type follower struct {
	session *Session
	client  *pgproxy.Conn
	name    string
	races   race.Remote
	wake    chan struct{}
	// searchPath is the statement that has last set it, or "".
	searchPath string
	txn        transaction
	// unstarted are the remaining statements of the current simple query. An error discards them.
	unstarted []*pgproxy.Statement
	// commitsBefore is Session.commits at the start of the last simple query, plus those of that query.
	commitsBefore int
	// unanswered is the last statement or commit, until its response begins.
	unanswered inject.Request
	// acknowledgments are to be called when the client learns of its commits: see Faults.LogCommit.
	acknowledgments []func()
}

// transaction is the state of a connection's open transaction.
type transaction struct {
	statements []conn.Statement
	writers    []*pgproxy.Statement // those that write or lock
	skipped    []*pgproxy.Statement // those that followed an error in their query
	ddl        []*pgproxy.Statement
	foundRows  bool
	inspection *inspection // nil unless the commit is inspected
}

// keptSchema reports whether the server has skipped all DDL of the transaction.
func (x *transaction) keptSchema() bool {
	return !slices.ContainsFunc(x.ddl, func(s *pgproxy.Statement) bool { return !s.Existed })
}

// connect registers the connection with the session.
func (f *follower) connect() {
	s := f.session
	s.mu.Lock()
	defer s.mu.Unlock()
	s.connections++
	f.races.Connection = s.races.Connect(f.name)
	f.races.StartResponse(race.Response{PID: f.client.PID})
}

func (f *follower) task(ctx context.Context) task { return task{f.session, ctx, f.wake} }

func (f *follower) request() inject.Request {
	return inject.Request{Conn: f.client.ID, Statements: f.txn.statements, IsCommit: true, FoundRows: f.txn.foundRows, KeptSchema: f.txn.keptSchema()}
}

// record converts a statement. Of its arguments, only booleans need their type: see race.Statement.
func record(s *pgproxy.Statement) conn.Statement {
	args, argTypes := make([]types.Datum, len(s.Params)), make([]*types.Type, len(s.Params))
	for i, value := range s.Params {
		switch oid, _ := s.ParamType(i); {
		case value == nil:
		case oid == pgtype.BoolOID:
			args[i], argTypes[i] = types.Bool(slices.Contains([]string{"t", "true", "TRUE", "1"}, s.Param(i))), types.BoolType
		default:
			args[i], argTypes[i] = types.String(s.Param(i)), types.StringType
		}
	}
	text := strings.TrimSuffix(strings.TrimSpace(s.Redacted()), ";")
	return conn.NewStatement(text, args, argTypes, s.Kind == sqlscan.DDL, s.Kind == sqlscan.Data && !s.Aborted)
}

// beforeStatement records a statement, and may fail, cut or hold it. writes is set if it may write or lock.
func (f *follower) beforeStatement(ctx context.Context, statement *pgproxy.Statement, writes bool) error {
	s, x, recorded := f.session, &f.txn, record(statement)
	f.unstarted = f.unstarted[min(1, len(f.unstarted)):]
	x.statements = append(x.statements, recorded)
	if recorded.IsDDL() {
		x.ddl = append(x.ddl, statement)
	}
	if writes {
		x.writers = append(x.writers, statement)
		x.foundRows = x.foundRows || len(statement.Targets) == 0 && !statement.Locks // it reports no count
	}
	hidden, usesAdvisoryLocks := f.hiddenTables(statement)
	s.mu.Lock()
	defer s.mu.Unlock()
	if recorded.IsDML() {
		f.unanswered = inject.Request{Conn: f.client.ID, Statements: []conn.Statement{recorded}}
	}
	var err error
	if !recorded.IsDML() || !f.missesFault(faultspec.AtStatement, f.unanswered) {
		err = errorOf(s.faults.BeforeStatement(f.client.ID, recorded, statement.Aborted))
	}
	if err != nil || statement.Aborted {
		return err
	}
	if f.isBehind() { // a hold would delay nothing but the response
		f.races.StartStatement(recorded, conn.SessionInfo{InBlock: statement.InBlock})
	} else if err := s.races.BeforeStatement(f.task(ctx), f.races.Connection, recorded, conn.SessionInfo{InBlock: statement.InBlock}); err != nil {
		return err
	}
	tracked := f.races.Run(hidden...)
	if tracked != nil && s.holds && !usesAdvisoryLocks { // see inspector.evaluate
		s.inspector.sources.Store(tracked, source{statement, f.client.Login, f.searchPath})
	}
	return nil
}

// afterStatement records the result of a statement. After an error, the server skips the rest of a query.
func (f *follower) afterStatement(s *pgproxy.Statement) {
	if s.Code != "" {
		f.txn.skipped = append(f.txn.skipped, f.unstarted...)
		f.unstarted = nil
		return
	}
	if s.Writes && !strings.HasSuffix(s.Tag, " 0") {
		f.txn.foundRows = true
	}
	if s.Kind == sqlscan.Setting && s.Index("search_path") > 0 {
		f.searchPath = s.Text
	}
	f.session.mu.Lock()
	defer f.session.mu.Unlock()
	f.races.Done()
}

// interrupt injects the faults that are due at a point of the commit, unless the server has passed it.
func (f *follower) interrupt(point faultspec.Point) error {
	f.unanswered = f.request()
	if f.missesFault(point, f.unanswered) {
		return nil
	}
	return errorOf(f.session.faults.Reach(point, f.unanswered))
}

// errorOf returns the error with which the proxy carries out an action, or nil.
func errorOf(action faultspec.Action) error {
	if action == faultspec.Cut {
		return pgproxy.ErrCut
	}
	return inject.ForcedError(action)
}

// beforeCommit may fail or hold a commit, and starts its inspection if it needs one.
func (f *follower) beforeCommit(ctx context.Context) error {
	if len(f.txn.writers) == 0 {
		return nil
	}
	s := f.session
	s.mu.Lock()
	var err error
	if !f.isBehind() {
		err = s.races.BeforeCommit(f.task(ctx), f.races.Connection)
	} else if len(s.invariants) > 0 && s.commits != f.commitsBefore {
		s.remarks.Add(checker.Unobserved, overlapCaveat)
	}
	if err == nil {
		err = f.interrupt(faultspec.BeforeCommit)
	}
	in := &inspection{needsRows: s.faults.MayDuplicate(f.request())}
	if s.holds {
		probes, overlaps := f.races.Probes()
		in.probes, in.needsRows = probes, in.needsRows || overlaps
	}
	s.mu.Unlock()
	// The locks of a migration would block the inspector. Once the server has committed, the old rows are gone.
	if f.request().Migrates() || f.isBehind() {
		in.probes, in.needsRows = nil, false
	}
	if err == nil && (in.needsRows || len(s.invariants) > 0) {
		f.txn.inspection = in
		f.inspectBefore(in)
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	f.races.SendCommit()
	return err
}

// afterCommit records a commit, checks the invariants, and may lose the response.
func (f *follower) afterCommit() (err error) {
	defer f.endTransaction()
	s, x := f.session, &f.txn
	in := cmp.Or(x.inspection, &inspection{})
	changes := f.inspectAfter(in)
	s.mu.Lock()
	var rows []race.Row
	for _, c := range changes {
		rows = append(rows, c.Row)
	}
	ts := f.races.Commit(rows, in.probes)
	s.countInserts(x.writers, true)
	if len(x.writers) > 0 {
		s.commits++
		f.commitsBefore++
		err = f.interrupt(faultspec.AfterCommit)
	}
	// Even without its rows, a commit may be one that the program repeats after a later fault.
	if len(x.writers) > 0 && len(s.faults.Injections()) > 0 {
		acknowledge := s.faults.LogCommit(f.request(), f.writtenRows(in, changes))
		if err == nil {
			f.acknowledgments = append(f.acknowledgments, acknowledge)
		}
	}
	s.mu.Unlock()
	if x.inspection != nil {
		s.checkInvariants(commit{f.client.Login.Database, f.name, x.statements, x.writers, ts})
	}
	return err
}

// writtenRows returns the rows that the transaction has written, or nil if they were not inspected.
func (f *follower) writtenRows(in *inspection, changes []change) map[string]txnlog.Row {
	if !in.needsRows {
		return nil
	}
	rows := map[string]txnlog.Row{}
	for _, c := range changes {
		write := cmp.Or(c.write, txnlog.Overwritten)
		for _, s := range f.txn.writers {
			byText := f.session.faults.Namer.WriteOf(s.Text, false)
			if slices.Contains(s.Targets, c.Table) && (c.write == 0 || byText == txnlog.Incremented) {
				write = max(write, byText)
			}
		}
		rows[c.Key] = txnlog.Row{Table: c.table, Write: write, Before: c.before.values, After: c.after.values}
	}
	return rows
}

// rollback records that the transaction has ended without effect.
func (f *follower) rollback() {
	defer f.endTransaction()
	f.session.mu.Lock()
	defer f.session.mu.Unlock()
	f.races.Rollback()
	f.session.countInserts(slices.Concat(f.txn.writers, f.txn.skipped), false)
}

func (f *follower) endTransaction() {
	if in := f.txn.inspection; in != nil && in.exclusive {
		<-f.session.committing
	}
	f.txn = transaction{}
}

// beforeResponse records a response, and may hold it or cut the connection.
func (f *follower) beforeResponse(ctx context.Context, failure *pgproto3.ErrorResponse) error {
	s := f.session
	s.mu.Lock()
	defer s.mu.Unlock()
	var r race.Response
	if failure != nil {
		r.Code, r.Detail = sqlstate.Code(failure.Code), failure.Detail
	}
	if r.Code == sqlstate.SerializationFailure {
		s.restarts++
	}
	_ = s.races.BeforeResponse(f.task(ctx), f.races.Connection, r) // a cancel request only ends the hold
	request := f.unanswered
	f.unanswered = inject.Request{}
	if request.Statements != nil && s.faults.Reach(faultspec.BeforeResponse, request) == faultspec.Cut {
		return pgproxy.ErrCut
	}
	for _, acknowledge := range f.acknowledgments {
		acknowledge()
	}
	f.acknowledgments = nil
	return nil
}
