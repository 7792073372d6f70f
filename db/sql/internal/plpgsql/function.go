package plpgsql

import "simulacrum/db/sql/types"

// MaxNesting is how deep blocks, loops and conditionals can nest in one routine. More is error 54001.
const MaxNesting = 200

// Kind is the way in which a routine is invoked.
type Kind uint8

// The kinds of routines.
const (
	KindFunction  Kind = iota
	KindProcedure      // invoked by CALL
	KindTrigger        // a function that returns trigger
	KindInline         // the body of DO
)

// Param is a parameter of a routine. INOUT sets both In and Out; a column of RETURNS TABLE sets Out.
type Param struct {
	Name    string // may be empty
	Type    *types.Type
	In, Out bool
}

// Definition is the input of Compile. Polymorphic types must have been replaced by those of the call.
type Definition struct {
	Kind Kind
	// Name is the routine's name without its schema. It is the label that qualifies parameters.
	Name string
	// Signature names the routine in the context of errors, as in "f(integer,text)".
	Signature string
	Params    []Param
	// Returns is the declared result type of a function: types.VoidType, types.RecordType, a tuple
	// type with labels, or any other type. It is ignored for other kinds and if a parameter has Out.
	Returns *types.Type
	// Set is true for RETURNS SETOF and RETURNS TABLE.
	Set bool
	// Polymorphic is true if the declared result type is polymorphic, which declares $0.
	Polymorphic bool
	// Validate is true for CREATE FUNCTION, which reports the warnings of plpgsql.extra_warnings.
	Validate bool
	// NarrowInt is true if INT in Body has 32 bits.
	NarrowInt bool
	Body      string
}

// Function is a compiled routine. It holds resolved types and the host's prepared statements, so it
// belongs to one session and should be compiled again after a schema change. It can be run
// recursively, and a trigger function can be run for different tables.
type Function struct {
	def         Definition
	body        []statement
	variables   []*variable // indexed by slot
	in, out     []*variable
	found       *variable
	trigger     []*variable // in the order of triggerVariables
	returns     *types.Type
	conflict    string // the value of #variable_conflict
	printParams bool   // #print_strict_params
}

// Call is the input of one execution.
type Call struct {
	// Args has one value for each parameter with In, of that parameter's type.
	Args []types.Datum
	// Expected is the tuple type of the caller's column definition list, for a function that returns
	// record. It is nil if there is none.
	Expected *types.Type
	// Trigger is set for KindTrigger.
	Trigger *Trigger
}

// Trigger describes the event for which a trigger function is called.
type Trigger struct {
	Name   string
	When   string // BEFORE, AFTER or INSTEAD OF
	Level  string // ROW or STATEMENT
	Op     string // INSERT, UPDATE, DELETE or TRUNCATE
	RelID  uint32
	Schema string
	Table  string
	Args   []string
	// RowType is the tuple type, with labels, of New, Old and the result.
	RowType *types.Type
	// New and Old are nil where the event has no such row. They are not modified.
	New, Old *types.Tuple
}

// Result is the outcome of a call.
type Result struct {
	// Type is the type of the values. It is a tuple type with labels for a function with several OUT
	// parameters and for a procedure with any, and types.VoidType if nothing is returned. For a
	// function that returns record it is Call.Expected or else the type of the returned row.
	Type *types.Type
	// Values has one element for each row of a set, and otherwise exactly one. A row is a
	// *types.Tuple. NULL and void are nil. A trigger function returns nil or a row of Trigger.RowType.
	Values []types.Datum
}
