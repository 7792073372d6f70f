package serial

import (
	"regexp"
	"slices"
	"strings"

	"simulacrum/checker/history"
	"simulacrum/internal/sqlgen/sqlclient"
	"simulacrum/internal/sqlgen/sqlname"
	"simulacrum/internal/verdict/excuse"
)

// issuedChange is a schema change whose transaction committed.
type issuedChange struct {
	*Change
	txn *Txn
}

func issuedChanges(txns []*Txn) []issuedChange {
	var all []issuedChange
	for _, x := range txns {
		for i := range x.Steps {
			s := &x.Steps[i]
			if s.Change != nil && !x.Commit.IsZero() && !s.Undone {
				all = append(all, issuedChange{s.Change, x})
			}
		}
	}
	return all
}

// precedes reports whether the change can have started before the transaction's snapshot.
func (c issuedChange) precedes(x *Txn) bool {
	if x.Commit.IsZero() || x.Job != nil {
		return c.txn.Invoked <= x.Returned
	}
	return !less(x.Commit, c.txn.Commit)
}

// inProgress reports whether the transaction can have used a descriptor in which the change was
// half done. Nodes keep such a descriptor after the job has ended, until its statement returns.
func (c issuedChange) inProgress(x *Txn) bool {
	j := c.txn.Job
	if j == nil || c.txn == x || !c.precedes(x) {
		return false
	}
	return x.Invoked <= j.Adopted || x.Historical && !less(j.End, x.Commit)
}

// outdated reports whether a statement was generated for a schema that a change has since
// replaced in a way that can leave its result undefined.
func (r *replayer) outdated(x *Txn, s *Statement) bool {
	return slices.ContainsFunc(r.changes, func(c issuedChange) bool {
		if s.Generated >= c.Modeled && !x.Commit.IsZero() && less(x.Commit, c.txn.visible()) {
			// The statement was generated for a schema that is newer than its snapshot.
			return r.log.Invalidates(c.Change, s) || !s.Writes && r.log.Mentions(s.SQL, c.Writes)
		}
		return c.txn != x && s.Generated <= c.Modeled && c.precedes(x) && r.log.Invalidates(c.Change, s)
	})
}

// excusesFailure reports whether the database may fail a statement whatever the reference does.
func (r *replayer) excusesFailure(x *Txn, s *Statement, got *Result) bool {
	d := excuse.Difference{SQL: s.SQL, Code: got.Code, Message: got.Message, Declared: s.Tolerated, DuringChange: r.changeCauses(x, s, got)}
	candidates := []excuse.Excuse{excuse.MemoryLimit, excuse.ReferenceDiffers, excuse.ConcurrentChange}
	if !s.ExactErrors {
		d.Indirect = r.log.Mentions(s.SQL, r.views)
		candidates = append(candidates, excuse.EarlyEvaluation)
	}
	return r.log.Excuses.Allows(d, candidates...)
}

// excusesOutdated reports whether a statement is outdated, so that it may have any result.
func (r *replayer) excusesOutdated(x *Txn, s *Statement) bool {
	return r.log.Excuses.Allows(excuse.Difference{Outdated: r.outdated(x, s)}, excuse.OutdatedStatement)
}

// excusesReference reports whether the database may avoid an error of the reference.
func (r *replayer) excusesReference(s *Statement, want *Result) bool {
	d := excuse.Difference{Code: want.Code}
	if strings.Contains(s.SQL, ")).f1)") {
		// PostgreSQL refuses to compare a field of an anonymous row, for lack of a collation.
		d.Declared = []string{"42P21", "42P22"}
	}
	return planDependent(r.log.Excuses, s, want) || r.log.Excuses.Allows(d, excuse.ReferenceDiffers)
}

// planDependent reports whether another plan might not have raised an error of the reference. It
// counts the excuse in the ledger, which may be nil.
func planDependent(ledger *excuse.Ledger, s *Statement, res *Result) bool {
	candidates := []excuse.Excuse{excuse.SlowReference, excuse.MemoryLimit}
	if !s.ExactErrors && excuse.ValueError(res.Code, res.Message) {
		candidates = append(candidates, excuse.AsWritten)
	}
	return ledger.Allows(excuse.Difference{Code: res.Code, Message: res.Message, Unoptimized: true}, candidates...)
}

var createView = regexp.MustCompile(`^CREATE VIEW (?:` + sqlname.Pattern + `\.)*(` + sqlname.Pattern + `)`)

// viewNames returns the names of the views that the transactions have tried to create.
func viewNames(txns []*Txn) (names []string) {
	for _, x := range txns {
		for i := range x.Steps {
			if m := createView.FindStringSubmatch(x.Steps[i].SQL); m != nil {
				names = append(names, m[1])
			}
		}
	}
	return names
}

// changeCauses reports whether a schema change that ran during a transaction can cause an error.
func (r *replayer) changeCauses(x *Txn, s *Statement, got *Result) bool {
	if x.Job != nil && (got.Code == CodeCanceled || got.Code == codeObjectState) {
		return true
	}
	text := s.SQL + " " + got.Message
	return slices.ContainsFunc(r.changes, func(c issuedChange) bool {
		switch {
		case x.Job != nil && overlapsJob(c.txn.Commit, x) && r.log.Mentions(strings.Join(s.Change.Names, " "), c.Names):
			return true // the job's statement may no longer fit the table that the job found
		case !c.inProgress(x):
			return false
		case s.Change != nil:
			// A half-built element can block a change, through any chain of dependencies.
			return got.Code == codeDependencies || got.Code == codeObjectState || r.log.Mentions(text, c.Names)
		}
		return sqlclient.HasClass(got.Code, c.Transient...) && r.log.Mentions(text, c.Names)
	})
}

func overlapsJob(at history.Timestamp, x *Txn) bool { return less(x.Commit, at) && less(at, x.Job.End) }
