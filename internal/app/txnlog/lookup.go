package txnlog

import (
	"slices"
	"strings"
)

// maxReaction bounds the statements of a Reaction. A program reconnects and looks for its commit long before.
const maxReaction = 200

// Reaction is what a program has sent after a fault hid the outcome of a commit.
type Reaction struct {
	statements Steps
	// lookupEnd is the number of statements up to the last lookup, or 0 if there is none. A lookup is a
	// query of the commit's tables that the run makes more often than that without faults.
	lookupEnd int
	// dedicated is set if the run without faults never makes one of the lookups.
	dedicated bool
}

// ReactionTo returns the reaction to an interrupted commit, which begins with the statement at index next.
func (l *Log) ReactionTo(commit Step, next int, baseline *Log) Reaction {
	r := Reaction{statements: slices.Clone(l.Statements[next:min(next+maxReaction, len(l.Statements))])}
	sources := append(commit.tables(), "pg_xact_status", "txid_status")
	for i, s := range r.statements {
		if !slices.Contains(sources, s.source()) {
			continue
		}
		expected := baseline.Statements.countNamed(s.Name)
		if r.statements[:i].countNamed(s.Name) < l.Statements.countNamed(s.Name)-expected {
			r.lookupEnd = i + 1
			r.dedicated = r.dedicated || expected == 0
		}
	}
	return r
}

// source returns the first table or function of a query, or "" for other statements.
func (s Step) source() string {
	if source, isQuery := strings.CutPrefix(actions(s)[0], "SELECT "); isQuery {
		return source
	}
	return ""
}

// Lookup classifies how a program has checked the outcome of a commit that was rolled back.
type Lookup uint8

const (
	// NoLookup means that the program has sent no query for that purpose.
	NoLookup Lookup = iota
	// LookupThenError means that it has looked for the commit, and that no assertion has read the data since.
	LookupThenError
	// LookupThenQueries means that it has looked for the commit, and has then sent the same queries as after
	// a success. These are either the assertions of its test, or belong to the next test.
	LookupThenQueries
)

// CompareReactions classifies the reaction to a commit that was rolled back. committed is from a run that
// passed after the same commit took effect. Only that run shows the lookups, since it has skipped nothing.
func CompareReactions(rolledBack, committed Reaction) Lookup {
	common := 0
	for common < min(len(rolledBack.statements), len(committed.statements)) && rolledBack.statements[common].Name == committed.statements[common].Name {
		common++
	}
	isQuery := func(s Step) bool { return s.source() != "" }
	bothLookedUp := 0 < committed.lookupEnd && committed.lookupEnd <= common
	switch {
	case bothLookedUp && !slices.ContainsFunc(committed.statements[committed.lookupEnd:common], isQuery):
		return LookupThenError
	case committed.dedicated && rolledBack.dedicated:
		return LookupThenQueries
	}
	return NoLookup
}
