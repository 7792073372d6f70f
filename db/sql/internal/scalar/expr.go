// Package scalar holds typed expressions: what the optimizer rewrites and execution
// evaluates. Columns are named by identities that are unique within one statement, so an
// expression keeps its meaning wherever the optimizer moves it.
//
//	tree.Expr --- build ---> scalar.Expr --- norm, search ---> plan.Node --- exec ---> Program over batches
//
// Expressions are immutable. What cannot be computed at planning time (placeholders, now())
// stays an expression until the statement runs.
package scalar

import (
	"simulacrum/db/sql/types"
)

// Col is the identity of a column within one statement. 0 is none.
type Col int32

// Expr is a typed expression. The concrete types are those of this file.
type Expr interface {
	Type() *types.Type
}

type (
	// Const is a value that is known.
	Const struct {
		Value types.Datum
		Typ   *types.Type
		// Literal is positive for a quoted literal that its context has yet to convert.
		Literal int
	}
	// Var is a column: of the input, or of an outer query.
	Var struct {
		Col Col
		Typ *types.Type
	}
	// Placeholder is $N, whose value the execution brings.
	Placeholder struct {
		N   int // from 1 on
		Typ *types.Type
	}
	// And is true if all are. It has at least two arguments, none of which is an And.
	And struct{ Args []Expr }
	// Or is true if one is. It has at least two arguments, none of which is an Or.
	Or struct{ Args []Expr }
	// Not is the negation; NULL stays NULL.
	Not struct{ X Expr }
	// Compare compares two values of equivalent types.
	Compare struct {
		Op          CompareOp
		Left, Right Expr
	}
	// IsNull is x IS NULL: never NULL itself. For a tuple, every field must be NULL.
	IsNull struct {
		X   Expr
		Not bool // IS NOT NULL: for a tuple, no field may be NULL
	}
	// In is x IN (list), or NOT IN under a Not. All are of equivalent types.
	In struct {
		X    Expr
		List []Expr
	}
	// Quantified is x op ANY (array), or ALL.
	Quantified struct {
		X        Expr
		Op       CompareOp // used if Overload is nil
		Overload *Overload // LIKE and other operators
		All      bool
		Array    Expr
	}
	// Call is a function or operator.
	Call struct {
		Overload *Overload
		Args     []Expr
		Typ      *types.Type // what it returns for these arguments
	}
	// Cast converts to Typ. Its text form, and failures, are those of PostgreSQL.
	Cast struct {
		X    Expr
		Typ  *types.Type
		Kind CastKind
	}
	// Case evaluates the first branch whose condition is true.
	Case struct {
		X     Expr // nil: conditions are booleans; else they are compared with it
		Whens []When
		Else  Expr // nil: NULL
		Typ   *types.Type
	}
	// When is a branch of a Case.
	When struct{ Cond, Then Expr }
	// Coalesce is the first argument that is not NULL; later ones are not evaluated.
	Coalesce struct {
		Args []Expr
		Typ  *types.Type
	}
	// Array makes an array.
	Array struct {
		Items []Expr
		Typ   *types.Type
	}
	// Tuple makes a row value.
	Tuple struct {
		Items []Expr
		Typ   *types.Type
	}
	// Field is a field of a tuple.
	Field struct {
		X     Expr
		Index int // from 0 on
		Typ   *types.Type
	}
	// Subscript is an element or slice of an array.
	Subscript struct {
		X     Expr
		Index []Index
		Typ   *types.Type
	}
	// Index is one subscript: Low alone, or a slice.
	Index struct {
		Low, High Expr // nil in slices: the array's own bound
		Slice     bool
	}
	// Subquery is a query as a value. The optimizer removes most of them; what is left is run again
	// for each row, or once if it refers to no outer column.
	Subquery struct {
		Kind  SubqueryKind
		Left  Expr      // of AnyQuery and AllQuery
		Op    CompareOp // likewise
		Input any       // the relational expression: the optimizer's while it works, *plan.Subplan afterwards
		Outer []Col     // columns of outer queries that Input refers to
		Typ   *types.Type
	}
)

// CompareOp is a comparison.
type CompareOp uint8

// The comparisons.
const (
	EQ CompareOp = iota
	NE
	LT
	LE
	GT
	GE
	IsNotDistinctFrom // like EQ, but NULL equals NULL and the result is never NULL
	IsDistinctFrom
)

// SubqueryKind is what a subquery gives.
type SubqueryKind uint8

// The kinds.
const (
	ScalarQuery SubqueryKind = iota // its only row's only column; NULL without a row; error 21000 with two
	ExistsQuery
	AnyQuery // Left Op ANY (query)
	AllQuery
	ArrayQuery // all values of its only column, in order
)

// CastKind says who asked for a conversion.
type CastKind = types.CastKind

// The kinds.
const (
	Explicit   = types.Explicit   // x::t
	Implicit   = types.Implicit   // the context asked
	Assignment = types.Assignment // a value goes into a column: too long a string is an error (22001)
)

// Type returns the expression's type.
func (e *Const) Type() *types.Type       { return e.Typ }
func (e *Var) Type() *types.Type         { return e.Typ }
func (e *Placeholder) Type() *types.Type { return e.Typ }
func (e *And) Type() *types.Type         { return types.BoolType }
func (e *Or) Type() *types.Type          { return types.BoolType }
func (e *Not) Type() *types.Type         { return types.BoolType }
func (e *Compare) Type() *types.Type     { return types.BoolType }
func (e *IsNull) Type() *types.Type      { return types.BoolType }
func (e *In) Type() *types.Type          { return types.BoolType }
func (e *Quantified) Type() *types.Type  { return types.BoolType }
func (e *Call) Type() *types.Type        { return e.Typ }
func (e *Cast) Type() *types.Type        { return e.Typ }
func (e *Case) Type() *types.Type        { return e.Typ }
func (e *Coalesce) Type() *types.Type    { return e.Typ }
func (e *Array) Type() *types.Type       { return e.Typ }
func (e *Tuple) Type() *types.Type       { return e.Typ }
func (e *Field) Type() *types.Type       { return e.Typ }
func (e *Subscript) Type() *types.Type   { return e.Typ }
func (e *Subquery) Type() *types.Type    { return e.Typ }
