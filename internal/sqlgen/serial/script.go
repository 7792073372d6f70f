package serial

import (
	"fmt"
	"slices"
	"strings"

	"simulacrum/checker/history"
	"simulacrum/internal/base/reduce"
)

// Before returns the writes that precede a transaction, followed by its own writes.
func (l *Log) Before(x *Txn) []string {
	order := schedule(l.Txns)
	_, n := concurrentEntries(order, x)
	if !x.Commit.IsZero() {
		n = countBefore(order, x.Commit)
	}
	var script []string
	for _, e := range append(order[:n:n], entry{Txn: x}) {
		for _, s := range e.Steps {
			if s.Writes && !s.Physical && !s.Undone && (e.Txn != x || s.Result != nil && !s.Result.Failed()) {
				script = append(script, s.referenceSQL())
			}
		}
	}
	return script
}

// reductionBudget is the number of statements that the reduction of one script may run.
const reductionBudget = 6000

// Script returns a SQL script that rebuilds the state in which a statement went wrong and runs it.
// node is the database under test on a single node. The script is reduced as long as the
// reference gives the same result and, if it did at first, the node gives the wrong one.
func (l *Log) Script(m *Mismatch, ref, node *Reference) string {
	s := m.Statement
	prefix := m.Prefix
	onNode := slices.Concat(l.physicalAids(m), m.Txn.Settings, []string{s.SQL})
	budget := reductionBudget
	gives := func(db *Reference, prefix, last []string, want *Result) bool {
		budget -= len(prefix) + 20
		got := runScript(db, slices.Concat(prefix, last), false)
		return got != nil && difference(&Statement{Ordered: s.Ordered, Writes: s.Writes, OneRow: true, ExactErrors: true}, got, want) == ""
	}
	serialBug := gives(node, prefix, onNode, m.Got)
	if serialBug || m.Want != nil {
		prefix = reduce.List(prefix, func(prefix []string) bool {
			if budget <= 0 {
				return false
			}
			if !serialBug {
				return gives(ref, prefix, []string{s.referenceSQL()}, m.Want)
			}
			if !gives(node, prefix, onNode, m.Got) {
				return false
			}
			if m.Want == nil || m.Want.Code == CodeInternal {
				return true
			}
			want := runScript(ref, slices.Concat(prefix, []string{ref.Plain, s.referenceSQL()}), false)
			return want != nil && want.Code == m.Want.Code && difference(s, m.Got, want) != ""
		})
	}
	intro := "This script reproduces the database's result in `simulate sql`:"
	if !serialBug {
		intro = "One node alone does not give the database's result; the seed reproduces it. " + l.concurrent(m) + "This script for `simulate sql` gives the expected one:"
	}
	dialect := slices.DeleteFunc(slices.Clone(m.Txn.Settings), func(set string) bool { return !strings.HasPrefix(set, "SET dialect") })
	return intro + "\n" + strings.Join(slices.Concat(dialect, prefix, onNode), ";\n") + ";"
}

// physicalAids returns the latest statistics before the statement, which influence its plan.
func (l *Log) physicalAids(m *Mismatch) []string {
	var aids []string
	for _, x := range l.Txns {
		if x.Implicit && x.Returned < m.Txn.Invoked && x.Steps[0].Result != nil && !x.Steps[0].Result.Failed() {
			if target, _, ok := strings.Cut(x.Steps[0].SQL, " INJECT STATISTICS "); ok && l.Mentions(m.Statement.SQL, []string{strings.TrimPrefix(target, "ALTER TABLE ")}) {
				aids = append(aids, x.Steps[0].SQL)
			}
		}
	}
	return aids[max(0, len(aids)-2):]
}

// concurrent describes the schema changes that overlapped the statement's transaction.
func (l *Log) concurrent(m *Mismatch) string {
	var b strings.Builder
	for _, x := range l.Txns {
		if x == m.Txn || x.Commit.IsZero() || x.Invoked > m.Txn.Returned || x.Returned < m.Txn.Invoked {
			continue
		}
		for _, s := range x.Steps {
			if s.Change != nil && l.Mentions(m.Statement.SQL, s.Change.Names) {
				fmt.Fprintf(&b, "Op %d ran concurrently (from %s): %s. ", x.ID, history.Clock(x.Invoked), s.SQL)
			}
		}
	}
	return b.String()
}

// runScript runs statements on a new session and returns the result of the last. It returns nil if
// the session fails or, with strict, if an earlier statement does.
func runScript(db *Reference, script []string, strict bool) *Result {
	session, err := db.Open()
	if err != nil {
		return nil
	}
	defer session.Close() // a leftover only matters to the replay itself, which reports it
	var last Result
	for _, sql := range script {
		if sql == "" {
			continue
		}
		if strict && last.Failed() {
			return nil
		}
		if last, err = session.Exec(sql); err != nil {
			return nil
		}
	}
	return &last
}
