package serial

import (
	"cmp"

	"simulacrum/checker/history"
	"simulacrum/internal/sqlgen/sqlclient"
	"simulacrum/internal/verdict/excuse"
)

// Statement is a SQL statement and the rules for comparing its result.
type Statement struct {
	SQL string `json:"sql,omitzero"`
	// Reference is the text that the reference runs. If it is empty, the reference runs SQL.
	Reference string `json:"reference,omitzero"`
	// Physical is set if the statement only affects where or how data is stored, or returns
	// something that differs between databases. The reference does not run it.
	Physical bool `json:"physical,omitzero"`
	// Ordered is set if the order of the rows is part of the result.
	Ordered bool `json:"ordered,omitzero"`
	// Writes is set for statements that change rows or the schema.
	Writes bool `json:"writes,omitzero"`
	// ExactErrors is set if the plan has no influence on whether a data error is raised.
	ExactErrors bool `json:"exact_errors,omitzero"`
	// OneRow is set if a write affects at most one row. Otherwise the order of the rows decides
	// which of several row errors is raised.
	OneRow bool `json:"one_row,omitzero"`
	// Robust is set if the effect of a write is well defined under any set of constraints.
	Robust bool `json:"robust,omitzero"`
	// Defers is set if the statement may violate a constraint that is only checked at commit.
	Defers bool `json:"defers,omitzero"`
	// Tolerated lists SQLSTATEs, or their prefixes, for conditions that the reference lacks.
	Tolerated []string `json:"tolerated,omitzero"`
	// Generated is the time at which the statement was generated from the clients' model.
	Generated int64 `json:"-"`
	// Change is set for schema changes.
	Change *Change `json:"change,omitzero"`
}

func (s *Statement) referenceSQL() string { return cmp.Or(s.Reference, s.SQL) }

// Change describes how a schema change affects concurrent statements.
type Change struct {
	// Names are the tables and constraints that the change concerns.
	Names []string `json:"names,omitzero"`
	// Transient lists SQLSTATEs, or their prefixes, that statements on Names may get while the
	// change runs as a job.
	Transient []string `json:"transient,omitzero"`
	// Writes, AllWrites and Reads are names. A statement that mentions one and was generated for
	// the old schema may have no defined result under the new one. Writes applies to writes that
	// are not Robust.
	Writes    []string `json:"writes,omitzero"`
	AllWrites []string `json:"all_writes,omitzero"`
	Reads     []string `json:"reads,omitzero"`
	// OldName and NewName are set if the change renames something.
	OldName string `json:"old_name,omitzero"`
	NewName string `json:"new_name,omitzero"`
	// Modeled is the time from which statements were generated for the outcome of the change.
	Modeled int64 `json:"-"`
}

// Result is the outcome of one statement.
type Result = sqlclient.Result

// Failure returns the result for an error. A few values, such as NaN in a cast to an integer, are
// refused as unsupported. They get the code of a data error, because a plan may avoid them.
func Failure(code, message string) Result {
	if excuse.UnsupportedValue(code, message) {
		code = "22000"
	}
	return Result{Code: code, Message: message}
}

// Step is one statement of a transaction.
type Step struct {
	Statement
	// Result is nil if the client received none.
	Result *Result
	// Undone is set if the client rolled the statement back to a savepoint.
	Undone bool
}

// Txn is one transaction of one client.
type Txn struct {
	// ID is the transaction's operation in the history.
	ID     int
	Client string
	// Settings are the SET statements that reproduce the client's session.
	Settings []string
	// Invoked and Returned are true times. If the client got no final answer, Returned is a time
	// from which all nodes see the commit, or history.Never.
	Invoked, Returned int64
	Steps             []Step
	// Implicit is set for a single statement outside BEGIN and COMMIT.
	Implicit bool
	// Atomic is set if the reference must run the steps in one transaction too, because they defer
	// constraints or share cursors and settings.
	Atomic bool
	// Historical is set for AS OF SYSTEM TIME.
	Historical bool
	// Commit is the commit timestamp, or zero if the transaction did not commit.
	Commit history.Timestamp
	// Sequence orders the commit requests of all writers in real time. It is 0 for readers.
	Sequence int64
	// Job is set if the transaction started an online schema change.
	Job *Job
}

// Job is the course of an online schema change. Its first step is the commit of its Txn.
type Job struct {
	// Visible is the timestamp of the step that exposed the new schema, or zero if none did.
	Visible history.Timestamp
	// End is the timestamp of the last step, or zero if the job has not ended.
	End history.Timestamp
	// Adopted is a true time at which no node used the job's intermediate descriptors any more,
	// or history.Never.
	Adopted int64
	// Failure is the error that made the job revert.
	Failure Result
}

// Log holds the transactions of a run.
type Log struct {
	Txns []*Txn
	Aliases
	// Excuses counts the differences that a replay tolerates. It may be nil.
	Excuses *excuse.Ledger
}
