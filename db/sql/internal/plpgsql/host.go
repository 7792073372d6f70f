package plpgsql

import (
	"simulacrum/db/sql/sqlstate"
	"simulacrum/db/sql/tree"
	"simulacrum/db/sql/types"
)

// Catalog resolves the types that declarations name.
type Catalog interface {
	// Type resolves a type name. The name of a table or view stands for its row type.
	Type(name *tree.TypeName) (*types.Type, error)
	// RowType returns the visible columns of a table or view as a tuple type with labels. It fails
	// with 42P01 if there is no such relation.
	RowType(name *tree.TableName) (*types.Type, error)
	// Setting returns the value of a session variable such as plpgsql.variable_conflict, or "" if it
	// is not set.
	Setting(name string) string
	// Notice sends a message to the client, subject to client_min_messages. n.Severity is set.
	Notice(n *sqlstate.Error)
	// TruncateNames returns sql with its long identifiers cut.
	TruncateNames(sql string) string
}

// Host runs SQL for one call of a routine, in the caller's transaction. Its methods may return
// errors of any layer; the interpreter passes them on unchanged unless a handler catches them.
type Host interface {
	Catalog

	// Run executes a statement of any kind: a query, a mutation, DDL, SET, CALL, DO, DECLARE, FETCH,
	// MOVE or CLOSE. It never receives transaction control. args holds one value for each of
	// s.Params. If limit is positive, only the first limit rows are needed: a query may stop early,
	// but a mutation runs to its end. The statement sees the writes of all earlier statements. Run
	// bounds the memory of the rows that it returns, and may be reentered with the same s.
	Run(s *Statement, args []types.Datum, limit int) (*Rows, error)
	// Savepoint starts the subtransaction of a block that has exception handlers.
	Savepoint() (Savepoint, error)
	// Translate returns err as the client would see it.
	Translate(err error) *sqlstate.Error
	// EndTransaction commits or rolls back, and starts a new transaction, with the same modes if
	// chain is set. It fails with 2D000 in a function, in a transaction block and while a Savepoint
	// is open.
	EndTransaction(commit, chain bool) error
	// Yield is called before each statement and each iteration of a loop. It charges virtual time,
	// lets other tasks run now and then, and fails if the statement was canceled or has timed out.
	Yield() error
	// Format returns the session's settings for the text of values.
	Format() *types.Format
	// Session returns the same value for all calls in one session.
	Session() *Session
}

// Savepoint is an open subtransaction. At most one of its methods is called: neither is after an
// error that is not Recoverable, because the whole transaction then ends.
type Savepoint interface {
	// Release keeps the effects of the subtransaction.
	Release() error
	// Rollback undoes its writes, schema changes and settings, and closes the cursors that it opened.
	Rollback() error
}

// Statement is a SQL statement of a routine. The interpreter passes the same Statement to each
// execution for as long as the types of its parameters stay the same.
type Statement struct {
	Tree tree.Statement
	Text string
	// Refs are the statements in FROM, as in parser.Statement.
	Refs []*tree.StatementRef
	// Params are the types of $1, $2, ... None is nil. The statement need not use all of them.
	Params []*types.Type
	// Resolve must be called for each column reference in an expression. isColumn reports whether the
	// name matches a column or table of the statement. Resolve returns the expression to build
	// instead, or nil if the name does not mean a variable. The field is nil if the statement cannot
	// refer to variables.
	Resolve func(ref *tree.ColumnRef, isColumn bool) (tree.Expr, error)
	// Prepared belongs to the host, which can cache the resolved statement in it.
	Prepared any
}

// Rows is the result of a Statement.
type Rows struct {
	// Names and Types describe the columns. Types is nil if the statement is of a kind that returns
	// no rows, such as an INSERT without RETURNING.
	Names  []string
	Types  []*types.Type
	Values [][]types.Datum
	// Count is the number of rows that the statement returned, wrote or moved over.
	Count int64
	// OutArgs is set for CALL. For each column it holds the index of the corresponding argument, in
	// the order in which the arguments are written, or -1 if the argument was omitted.
	OutArgs []int
}
