package sqltest

import "simulacrum/db/sql/sqlstate"

// Value is one value as text; nil is NULL.
type Value = *string

// Result is what a statement answers. Types are PostgreSQL's OIDs.
type Result struct {
	Columns []string
	Types   []uint32
	Rows    [][]Value
	Changed int // rows that a mutation changed
}

// Client is one connection.
type Client interface {
	// Exec runs all statements of a text, and answers with the last result that has columns. Its error is a *sqlstate.Error if the server sent one.
	Exec(sql string) (Result, error)
	// InTransaction reports that an explicit transaction is open, failed or not.
	InTransaction() bool
}

// Server makes connections. A runner asks once for each user and node, and then keeps the connection.
type Server interface {
	Connect(user string, node int) (Client, error)
}

// unsupported reports whether an error says that the server does not have a feature.
func unsupported(err error) bool {
	return err != nil && sqlstate.CodeOf(err) == sqlstate.FeatureNotSupported
}
