package conn

import (
	"simulacrum/db/sql/internal/portal"
	"simulacrum/db/sql/sqlstate"
	"simulacrum/db/sql/types"
)

// Column is a column of a result.
type Column = portal.Column

// Sink takes what statements give, in order. Each statement ends with one call of Done; one that fails ends with the error
// that the connection's method returns. An error of a Sink ends the statement: the client is gone.
type Sink interface {
	// Columns begins a result that has rows. It is not called for statements that have none, nor by Execute.
	Columns(cols []Column) error
	// Rows hands out some rows. The batch is valid until the call returns.
	Rows(b *types.Batch) error
	// Done ends the statement. The tag is PostgreSQL's: "SELECT 3", "INSERT 0 1", "CREATE TABLE"; "" for an empty statement.
	Done(tag string) error
	// Notice passes a notice or warning on. Its Code is sqlstate.Warning or Successful.
	Notice(n *sqlstate.Error)
	// Parameter reports the new value of a variable that clients track, such as TimeZone or DateStyle.
	// It is called at the end of Query and Run, and by ReportParameters.
	Parameter(name, value string)
}

// Status is what a client is told of its transaction.
type Status byte

// The statuses, by the letters of PostgreSQL's protocol.
const (
	Idle   Status = 'I' // no transaction
	InTxn  Status = 'T'
	Failed Status = 'E' // of a transaction that can only be rolled back
)
