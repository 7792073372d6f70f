package plan

import (
	"simulacrum/db/sql/catalog"
	"simulacrum/db/sql/internal/scalar"
	"simulacrum/db/sql/types"
)

// Triggers describes the triggers that one mutation fires.
type Triggers struct {
	// Events has two members for an upsert, and one otherwise.
	Events catalog.TriggerEvents
	List   []Trigger // in firing order
	// Fields has the position in Mutate.Columns of each field of OLD and NEW.
	Fields []int
	// Assigned are the columns that an update sets.
	Assigned []catalog.ColumnID
	// OldCols and NewCols stand for the fields of OLD and NEW in Trigger.When.
	OldCols, NewCols []scalar.Col
	// Cause is set if the mutation is the action of a foreign key.
	Cause *CascadeCause
	// RowsOnly is set below a Delegated mutation, which begins and ends the statement.
	RowsOnly bool
}

// Trigger is a trigger with its compiled condition.
type Trigger struct {
	Def *catalog.TriggerDef
	// Events are the events of the mutation that fire the trigger, taking UPDATE OF into account.
	Events catalog.TriggerEvents
	When   scalar.Expr // nil: always
}

// CascadeCause locates the referenced keys that a cascade reacts to. Statement-level triggers fire
// only if at least one key was deleted or changed.
type CascadeCause struct {
	Buffer   BufferID
	Old, New []int // positions in the buffer
	// WithForms has the type of each column in which another text of an equal value is a change, or nil.
	WithForms []*types.Type
}

// RowLoop runs a mutation one row at a time, so that each trigger sees the effects of the rows
// before it. For each row of Input it fires the BEFORE or INSTEAD OF triggers, puts the result into
// a buffer, and runs Body, which reads the buffer. Its output is that of Body.
type RowLoop struct {
	B           Base
	Input, Body Node
	// Buffer has the columns of Input, followed by the fields of NEW as the triggers returned them.
	Buffer   BufferID
	Mutation *Mutate // without its Base and Input
	Event    catalog.TriggerEvents
	// Old and New are columns of Input, parallel to Mutation.Columns. Each is nil if Event has no
	// such row.
	Old, New []scalar.Col
	// Canary is set for the update half of an upsert. Rows in which it is NULL fire no trigger.
	Canary scalar.Col
	// Nested is set if the loop is in the Body of another one.
	Nested bool
	// Conflicts is set if Body is an ON CONFLICT that must run again when a concurrent transaction
	// changes its outcome. If the mutation has no triggers, Body accepts many rows at once.
	Conflicts bool
}

// Base implements Node.
func (n *RowLoop) Base() *Base { return &n.B }

// Inputs implements Node.
func (n *RowLoop) Inputs() []Node { return []Node{n.Input, n.Body} }

// TriggerRow returns the fields of OLD or NEW for a row with the values of Columns, or nil for nil.
func (n *Mutate) TriggerRow(row []types.Datum) []types.Datum {
	if row == nil {
		return nil
	}
	fields := make([]types.Datum, len(n.Triggers.Fields))
	for i, at := range n.Triggers.Fields {
		fields[i] = row[at]
	}
	return fields
}
