// Package memo holds relational expressions while the optimizer works on them: groups of
// equivalent expressions with the properties that they share.
//
// An expression refers to its inputs by the first member of their group, which is the normal
// form that package norm made. Package search adds members, and plans, to groups.
package memo

import (
	"simulacrum/db/sql/catalog"
	"simulacrum/db/sql/internal/scalar"
	"simulacrum/db/sql/plan"
)

// Rel is a relational expression. The concrete types are those of this file.
type Rel interface {
	// Props are the logical properties of the expression's group.
	Props() *Props
	Op() Op
	node() *Node
}

// Node is what all expressions have.
type Node struct{ group *Group }

func (n *Node) node() *Node { return n }

// Props implements Rel.
func (n *Node) Props() *Props { return &n.group.Props }

// Group is a set of equivalent expressions.
type Group struct {
	ID      int
	Members []Rel // the normal form first
	Props   Props
}

// GroupOf returns an expression's group.
func GroupOf(e Rel) *Group { return e.node().group }

// Item is a column that an expression computes.
type Item struct {
	Col scalar.Col
	X   scalar.Expr
}

// Computed is a column that no row stores but some index does: an indexed expression.
type Computed struct {
	Col    scalar.Col
	Column catalog.ColumnID
	X      scalar.Expr // over columns of the same table
	Text   string      // of X: see Text
}

// Cond is a condition of a filter or join: one that AND does not divide.
type Cond struct {
	X    scalar.Expr
	Cols ColSet // all columns that X refers to
	Sub  bool   // X has a subquery
	Vol  bool   // X is volatile
}

// Conds are conditions that must all hold.
type Conds []Cond

// AggItem is an aggregate and its column.
type AggItem struct {
	Col scalar.Col
	plan.Agg
}

// Op says which type an expression has.
type Op uint8

// The operators.
const (
	ScanOp Op = iota
	ValuesOp
	SelectOp
	ProjectOp
	JoinOp
	GroupByOp
	DistinctOnOp
	SetOpOp
	LimitOp
	WindowOp
	ProjectSetOp
	OrdinalityOp
	OneRowOp
	WithOp
	WithScanOp
	RecursiveOp
	MutateOp
	RowLoopOp
	LockRowsOp
	BarrierOp
)

type (
	// Scan reads a table.
	Scan struct {
		Node
		Table   *catalog.Table
		Name    string // alias, for people
		Fetch   []plan.Fetch
		Index   catalog.IndexID // the only one to use; 0: any
		NoJoin  bool            // no index joins
		Locking plan.Locking
		Lock    bool                      // rows found by their key are about to be written: lock them
		Partial map[catalog.IndexID]Conds // predicates of partial indexes
		// Computed are the virtual columns that indexes hold. Fetch has those among them that the query reads.
		Computed []Computed
	}
	// Values are rows of expressions.
	Values struct {
		Node
		Cols []scalar.Col
		Rows [][]scalar.Expr
	}
	// Select drops rows for which a condition does not hold.
	Select struct {
		Node
		Input Rel
		On    Conds
	}
	// Project computes columns and passes others on.
	Project struct {
		Node
		Input Rel
		Pass  ColSet
		Items []Item
	}
	// Join is any join. If Right refers to columns of Left, it is computed again for each row of Left.
	Join struct {
		Node
		Kind        plan.JoinKind // never Right: build swaps the sides
		Left, Right Rel
		On          Conds
		Hint        string // "HASH", "MERGE", "LOOKUP"
	}
	// GroupBy groups rows.
	GroupBy struct {
		Node
		Input  Rel
		Keys   ColSet
		Aggs   []AggItem
		Scalar bool // no GROUP BY: one row even for no input
	}
	// DistinctOn keeps the first row of each value of Keys, in the order Order.
	DistinctOn struct {
		Node
		Input Rel
		Keys  ColSet
		Order []plan.Order
		Err   func() error // made for a second row
	}
	// SetOp is UNION ALL, INTERSECT or EXCEPT. UNION is a GroupBy over UNION ALL.
	SetOp struct {
		Node
		Kind                plan.SetKind
		All                 bool
		Left, Right         Rel
		LeftCols, RightCols []scalar.Col
		Cols                []scalar.Col
	}
	// Limit skips and limits.
	Limit struct {
		Node
		Input         Rel
		Count, Offset scalar.Expr // nil: none
		Order         []plan.Order
		Ties          bool
	}
	// Window computes window functions of one partitioning and order.
	Window struct {
		Node
		Input     Rel
		Partition []scalar.Col
		Order     []plan.Order
		Funcs     []WindowItem
	}
	// WindowItem is a window function and its column.
	WindowItem struct {
		Col scalar.Col
		plan.WindowFunc
	}
	// ProjectSet adds what functions that return rows give.
	ProjectSet struct {
		Node
		Input Rel
		Funcs []plan.SetFunc
	}
	// Ordinality counts rows from 1 on.
	Ordinality struct {
		Node
		Input Rel
		Col   scalar.Col
		Order []plan.Order
	}
	// OneRow fails for a second row.
	OneRow struct {
		Node
		Input Rel
	}
	// With computes Value once.
	With struct {
		Node
		ID          plan.BufferID
		Name        string
		Value       Rel
		ValueCols   []scalar.Col // the buffer's columns, in their order
		ValueOrder  []plan.Order
		Input       Rel
		Materialize bool // MATERIALIZED was written
	}
	// WithScan reads a buffer: of a With, a Recursive or a mutation.
	WithScan struct {
		Node
		ID      plan.BufferID
		Name    string
		Cols    []scalar.Col
		At      []int // position in the buffer of each of Cols
		Rows    float64
		NotNull ColSet
	}
	// Recursive is WITH RECURSIVE.
	Recursive struct {
		Node
		ID                    plan.BufferID
		Name                  string
		Initial, Step         Rel
		InitialCols, StepCols []scalar.Col
		Cols                  []scalar.Col
		Dedup                 bool
	}
	// Mutate writes rows. Spec has everything but its Base and Input; the lists in it name columns of Input.
	Mutate struct {
		Node
		Input Rel
		Spec  *plan.Mutate
		Name  string // alias
	}
	// RowLoop runs Body for each row of Input. Spec has everything but its Base and inputs.
	RowLoop struct {
		Node
		Input, Body Rel
		InputCols   []scalar.Col // in the order of the buffer
		Spec        *plan.RowLoop
	}
)

// Op implements Rel.
func (*Scan) Op() Op       { return ScanOp }
func (*Values) Op() Op     { return ValuesOp }
func (*Select) Op() Op     { return SelectOp }
func (*Project) Op() Op    { return ProjectOp }
func (*Join) Op() Op       { return JoinOp }
func (*GroupBy) Op() Op    { return GroupByOp }
func (*DistinctOn) Op() Op { return DistinctOnOp }
func (*SetOp) Op() Op      { return SetOpOp }
func (*Limit) Op() Op      { return LimitOp }
func (*Window) Op() Op     { return WindowOp }
func (*ProjectSet) Op() Op { return ProjectSetOp }
func (*Ordinality) Op() Op { return OrdinalityOp }
func (*OneRow) Op() Op     { return OneRowOp }
func (*With) Op() Op       { return WithOp }
func (*WithScan) Op() Op   { return WithScanOp }
func (*Recursive) Op() Op  { return RecursiveOp }
func (*Mutate) Op() Op     { return MutateOp }
func (*RowLoop) Op() Op    { return RowLoopOp }
