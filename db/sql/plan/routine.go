package plan

import (
	"simulacrum/db/sql/catalog"
	"simulacrum/db/sql/internal/scalar"
	"simulacrum/db/sql/sqlstate"
	"simulacrum/db/sql/types"
)

// Routine is a user-defined routine with the types that one call gives to its parameters.
type Routine struct {
	Desc *catalog.Routine
	// Params has a type for each of Desc.Params. None is polymorphic.
	Params []*types.Type
	// Result is the type of the result, or of each row of a set. For a function that returns record
	// it is the caller's column definition list, or types.RecordType if there is none.
	Result *types.Type
	// Config has variables that are set during the call, before those of the routine's SET clauses.
	Config []catalog.Field
}

// TriggerCall describes the event for which a trigger function is called.
type TriggerCall struct {
	Name  string // of the trigger
	When  string // "BEFORE", "AFTER" or "INSTEAD OF"
	Level string // "ROW" or "STATEMENT"
	Op    string // "INSERT", "UPDATE", "DELETE" or "TRUNCATE"
	Table *catalog.Table
	Args  []string
	// Old and New have the fields of Table.RowType. They are nil where the event has no such row.
	Old, New *types.Tuple
}

// RoutineRunner runs routines inside the statement that calls them. A scalar.Session may implement it.
//
// A volatile routine sees all earlier writes of the transaction, including those of the calling
// statement. Afterwards that statement continues reading from its own snapshot.
type RoutineRunner interface {
	// CallRoutine returns the rows of a set-returning function, and otherwise exactly one value.
	// args has a value for each input parameter.
	CallRoutine(r *Routine, args []types.Datum) ([]types.Datum, error)
	// CallTrigger returns the row that a trigger function returns, or nil for NULL.
	CallTrigger(function catalog.ID, call *TriggerCall) (*types.Tuple, error)
}

// RunnerOf returns the RoutineRunner of a running statement. There is none during planning and on
// nodes other than the gateway.
func RunnerOf(c *scalar.Context) (RoutineRunner, error) {
	if c != nil {
		if r, ok := c.Session.(RoutineRunner); ok {
			return r, nil
		}
	}
	return nil, sqlstate.New(sqlstate.FeatureNotSupported, "user-defined functions cannot be called here")
}
