package monitor

import (
	"slices"

	"simulacrum/checker"
	"simulacrum/db/sql/conn"
	"simulacrum/internal/app/inject"
	"simulacrum/internal/app/pgproxy"
	"simulacrum/internal/app/sqlscan"
	"simulacrum/internal/app/txnlog"
	"simulacrum/nemesis/faultspec"
)

// stepsPerConnection is how many statements or commits each other connection is expected to make while
// a query runs. If they make more, a fault may become due too late: see follower.missesFault.
const stepsPerConnection = 16

// needsSplit reports whether the session may have to act in the middle of a simple query. The proxy
// sends all other queries as they are, so that not even current_query() in a trigger can differ.
func (f *follower) needsSplit(all []*pgproxy.Statement) bool {
	s := f.session
	others := s.proxy.Connections() - 1
	statements, commits := f.requestsOf(all)
	s.mu.Lock()
	defer s.mu.Unlock()
	f.commitsBefore = s.commits
	// After a fault, the rows of a commit are compared to find out whether it is a duplicate.
	lostResponse := slices.ContainsFunc(s.faults.Injections(), func(in *inject.Injection) bool {
		return in.At > 0 && in.Named().Point == faultspec.AfterCommit
	})
	mayDuplicate := lostResponse || slices.ContainsFunc(commits, func(commit []conn.Statement) bool {
		return s.faults.MayDuplicate(inject.Request{Statements: commit})
	})
	// An invariant must see the state of each commit, before the server continues.
	commitsEarly := slices.ContainsFunc(all[:len(all)-1], func(s *pgproxy.Statement) bool { return s.Kind == sqlscan.Commit })
	hidesState := len(s.invariants) > 0 && (others > 0 || commitsEarly)
	if s.holds || mayDuplicate || hidesState {
		return true
	}
	return slices.ContainsFunc(s.faults.Armed(), func(fault faultspec.Spec) bool {
		requests := commits
		if fault.Point == faultspec.AtStatement {
			requests = statements
		}
		own := 0
		for _, r := range requests {
			// Whether a write finds rows is a part of its commit's name, and is not known yet.
			if s.selects(fault, r, true) || s.selects(fault, r, false) {
				own++
			}
		}
		return own > 0 && fault.N <= int64(own+others*stepsPerConnection)
	})
}

// requestsOf returns each statement of a query, and the statements of each commit that it may make.
func (f *follower) requestsOf(all []*pgproxy.Statement) (statements, commits [][]conn.Statement) {
	open := slices.Clip(f.txn.statements)
	for i, s := range all {
		recorded := record(s)
		statements = append(statements, []conn.Statement{recorded})
		open = append(open, recorded)
		switch {
		case s.Kind == sqlscan.Rollback:
			open = nil
		case s.Kind == sqlscan.Commit || i == len(all)-1:
			commits = append(commits, open)
			open = nil
		}
	}
	return statements, commits
}

// selects reports whether a fault counts a statement or a commit. The caller has the lock.
func (s *Session) selects(fault faultspec.Spec, statements []conn.Statement, foundRows bool) bool {
	named := fault.Of == "" || txnlog.Matches(fault.Of, s.faults.Namer.Step(statements, foundRows).Name)
	return named && faultspec.Selects(fault.Filter, statements)
}

// missesFault reports whether a fault is due at a point that the server has passed. The caller then
// skips the point, since an error would misstate what the server did. It has the session's lock.
func (f *follower) missesFault(point faultspec.Point, r inject.Request) bool {
	s := f.session
	if !f.isBehind() {
		return false
	}
	for _, fault := range s.faults.Armed() {
		isDue := fault.Point == point && fault.N == 1 && s.selects(fault, r.Statements, r.FoundRows)
		if isDue && fault.Action != faultspec.DropIdle {
			s.remarks.Add(checker.NotReached, "a fault was left out of a query that the server had received as a whole: "+string(fault.Action)+" "+string(point))
			return true
		}
	}
	return false
}

// isBehind reports whether the server has passed the step that is being recorded. A follower that runs
// from the backlog may not ask its connection, and has no use for the answer.
func (f *follower) isBehind() bool { return f.session.intervenes.Load() && f.client.ServerIsAhead() }
