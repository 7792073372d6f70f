// Package plan holds physical plans: trees of operators that the optimizer made and package exec
// runs. A plan knows everything that execution needs, and prints as EXPLAIN shows it.
//
// Operators pass columns by identity: Base.Cols says which columns a node gives, in order, and its
// expressions refer to columns of its inputs, or of an outer query.
package plan

import (
	"simulacrum/db/sql/catalog"
	"simulacrum/db/sql/internal/scalar"
	"simulacrum/db/sql/types"
	"simulacrum/sim/env"
)

// Col is a column that a node gives.
type Col struct {
	ID   scalar.Col
	Type *types.Type
	Name string // for people
}

// Order is one part of an ordering.
type Order struct {
	Col       scalar.Col
	Desc      bool
	NullsLast bool // where NULLs stand in the result, whatever Desc says
	// Postgres is set if values are ordered by types.ComparePostgres, and that differs from the order of an index.
	Postgres bool
}

// Compare compares two values in the ascending form of the order.
func (o Order) Compare(a, b types.Datum) int {
	if o.Postgres {
		return types.ComparePostgres(a, b)
	}
	return types.Compare(a, b)
}

// Node is an operator. The concrete types are those of this package.
type Node interface {
	Base() *Base
	// Inputs are the nodes below, in order.
	Inputs() []Node
}

// Base is what all nodes have.
type Base struct {
	Cols     []Col
	Ordering []Order // that the rows come in; nil: any
	Rows     float64 // estimated
	Cost     float64 // estimated: nanoseconds, of the node with all below it
}

// Plan is a whole statement.
type Plan struct {
	Root Node
	// Names are what clients see the columns of Root called.
	Names []string
	// Checks run after Root, over the rows that it buffered, behind a step of the transaction.
	Checks []*PostCheck
	// Cascades run before Checks; each may add checks and cascades of its own.
	Cascades []*Cascade
	// Versions are the descriptors that the plan was made with.
	Versions []Version
	// Placeholders are the types of $1, $2, ...
	Placeholders []*types.Type
	// Mutation tells that rows are written. Count: clients are told how many instead of being given them.
	Mutation bool
	Count    bool
	// Rules are the probes of the optimizer rules that produced the plan; running it counts them.
	Rules []env.Probe
	// Verifiers creates a check for each execution of some nodes. Only alternative plans have any.
	Verifiers map[Node]func(*Base) Verifier
}

// Verifier is called with each batch of a node, and with nil after the last. It returns an error if
// the rows contradict what the optimizer has derived about them.
type Verifier func(*types.Batch) error

// Version is a descriptor in a version.
type Version struct {
	ID      catalog.ID
	Version uint64
}

// PostCheck is a query that must find nothing: rows that break a foreign key, or uniqueness without an index.
type PostCheck struct {
	Input Node
	Name  string // of the constraint
	Title string // for people; "": the name
	// Err makes the error from the first row that Input gives.
	Err func(row []types.Datum) error
	// Deferrable is set if the check can be postponed. Input then gives values of the constraint's columns.
	Deferrable *DeferrableKey
	// Recheck is set for the check of a foreign key's new values. If a trigger or a later batch of COPY
	// may have repaired a violation, the table is checked for those values when the statement ends.
	Recheck *DeferrableKey
	Kind    CheckKind
	// Keys, unless nil, gives all values that Input checks. A deferred check records them instead of
	// running, so that it locks and waits only at commit.
	Keys Node
	// Exclusion is set for an EXCLUDE constraint. Input then gives the written keys, and Err is nil.
	Exclusion *Exclusion
}

// DeferrableKey is a constraint whose check can be postponed until commit.
type DeferrableKey struct {
	Table      catalog.ID // that has the constraint
	Constraint catalog.ConstraintID
	Deferred   bool // INITIALLY DEFERRED
}

// Cascade is what a foreign key does to the rows that referred to changed ones.
type Cascade struct {
	Buffer BufferID
	Name   string // of the constraint
	// Plan makes the plan, which reads the buffer.
	Plan func(rows int) (*Plan, error)
}

// BufferID names rows that are kept while the statement runs: of WITH, and of mutations for their checks.
type BufferID int

// Subplan is a scalar.Subquery's Input after planning.
type Subplan struct {
	Root Node
	Once bool // refers to no outer column: its result is kept
}

// Span is a part of an index, by the values of its first columns. An expression that is no *scalar.Const and turns out NULL
// makes the span empty, since no comparison holds for NULL; a constant NULL is looked for.
type Span struct {
	Start, End       []scalar.Expr // prefixes of the index's columns, in the index's order; empty: its beginning, its end
	StartOut, EndOut bool          // the prefix itself is left out
}

// Fetch is a column of a table that a node reads.
type Fetch struct {
	Col    scalar.Col
	Column catalog.ColumnID
}

// Locking is FOR UPDATE and the like.
type Locking struct {
	Strength   uint8 // 0: none, 1: share, 2: update
	NoWait     bool
	SkipLocked bool
}

type (
	// Scan reads a table through one index that has all columns it needs.
	Scan struct {
		B       Base
		Table   *catalog.Table
		Index   *catalog.Index
		Fetch   []Fetch
		Spans   []Span // disjoint, in order; nil: everything
		Reverse bool
		Limit   int64 // rows at most, before Filter; 0: all. Hint: a first page of this size
		Hint    int64
		Filter  scalar.Expr // evaluated where the rows are; nil: none
		Locking Locking
		Name    string // alias, for people
	}
	// IndexJoin fetches the rest of the rows that a secondary index found.
	IndexJoin struct {
		B       Base
		Input   Node
		Table   *catalog.Table
		Key     []scalar.Col // of the input: the primary key's columns
		Fetch   []Fetch
		Filter  scalar.Expr
		Locking Locking
	}
	// LookupJoin looks up each input row in an index.
	LookupJoin struct {
		B       Base
		Kind    JoinKind // Inner, Left, Semi, Anti
		Input   Node
		Table   *catalog.Table
		Index   *catalog.Index
		Key     []scalar.Expr // over the input's columns: the index's first columns
		Fetch   []Fetch
		On      scalar.Expr
		Locking Locking
		// Each, if there are any, are the values that the index's first column has: each key is looked up with every one of them, and Key[0]
		// is the first.
		Each []scalar.Expr
		// HomeFirst has a key looked up with Each[0] first, and with the others only if that finds nothing: it has one row at most with all
		// of them together.
		HomeFirst bool
	}
	// VirtualScan reads a table that is computed.
	VirtualScan struct {
		B      Base
		Table  *catalog.Table
		Fetch  []Fetch
		Filter scalar.Expr
	}
	// Values are rows of expressions.
	Values struct {
		B    Base
		Rows [][]scalar.Expr
	}
	// Filter drops rows.
	Filter struct {
		B     Base
		Input Node
		Cond  scalar.Expr
	}
	// Project computes columns: one expression for each of Base.Cols. A *scalar.Var passes a column on.
	Project struct {
		B     Base
		Input Node
		Exprs []scalar.Expr
		// DropsOrder is set if the rows must stay in an order by columns that the projection drops.
		// Streams of its output cannot be merged, so it is never distributed.
		DropsOrder bool
	}
	// HashJoin builds a table of the right side. Keys are compared as by EQ: NULL joins nothing.
	HashJoin struct {
		B                   Base
		Kind                JoinKind
		Left, Right         Node
		LeftKeys, RightKeys []scalar.Col
		On                  scalar.Expr // of pairs whose keys are equal; nil: true
	}
	// MergeJoin needs both sides ordered by their keys, as Orders says.
	MergeJoin struct {
		B                   Base
		Kind                JoinKind
		Left, Right         Node
		LeftKeys, RightKeys []scalar.Col
		Desc                []bool
		On                  scalar.Expr
	}
	// LoopJoin pairs every row with every row.
	LoopJoin struct {
		B           Base
		Kind        JoinKind
		Left, Right Node
		On          scalar.Expr
	}
	// Apply runs Right again for each row of Left, whose columns are outer columns there.
	Apply struct {
		B           Base
		Kind        JoinKind
		Left, Right Node
		On          scalar.Expr
	}
	// GroupBy groups by hash, or in a stream if the input is ordered by Keys (Streaming). Without keys it gives one row,
	// also for no input, unless Empty is false (then none).
	GroupBy struct {
		B         Base
		Input     Node
		Keys      []scalar.Col
		Aggs      []Agg // their columns follow the keys in Base.Cols
		Streaming bool
		Scalar    bool // no GROUP BY: one row even for no input
	}
	// Distinct keeps the first row of each value of Keys, NULLs being equal.
	Distinct struct {
		B         Base
		Input     Node
		Keys      []scalar.Col
		Streaming bool
		// Err, if set, is made for a second row: ON CONFLICT DO UPDATE may touch a row once.
		Err func() error
	}
	// Sort sorts; with a limit it keeps only the first rows. The first Prefix parts of By are how the input is ordered already.
	Sort struct {
		B      Base
		Input  Node
		By     []Order
		Limit  int64 // 0: all
		Prefix int
	}
	// Limit skips and limits. Both are evaluated once; nil is none.
	Limit struct {
		B             Base
		Input         Node
		Count, Offset scalar.Expr
		Ties          []Order // WITH TIES
	}
	// SetOp is UNION, INTERSECT or EXCEPT. Columns pair by their order. UNION without ALL is a Distinct over a UNION ALL.
	SetOp struct {
		B           Base
		Kind        SetKind
		All         bool
		Left, Right Node
	}
	// Window computes window functions over partitions; the input is ordered by PartitionBy, then By.
	Window struct {
		B           Base
		Input       Node
		PartitionBy []scalar.Col
		By          []Order
		Funcs       []WindowFunc // their columns follow the input's
	}
	// ProjectSet adds what functions that return rows give for each row of the input, side by side.
	ProjectSet struct {
		B     Base
		Input Node
		Funcs []SetFunc
	}
	// Ordinality adds a column that counts the rows from 1 on.
	Ordinality struct {
		B     Base
		Input Node
	}
	// OneRow fails with 21000 if its input has a second row.
	OneRow struct {
		B     Base
		Input Node
	}
	// With computes Value once and keeps its rows for Buffer scans in Input.
	With struct {
		B      Base
		Buffer BufferID
		Name   string
		Value  Node
		Input  Node
	}
	// Buffer reads kept rows: Cols of the buffer, by position.
	Buffer struct {
		B    Base
		ID   BufferID
		Name string
		Cols []int // positions in the kept rows, one for each of Base.Cols
	}
	// Recursive is WITH RECURSIVE: Initial, then Step again and again over the rows of the round before, which it reads from Buffer.
	Recursive struct {
		B       Base
		Buffer  BufferID
		Name    string
		Initial Node
		Step    Node
		Dedup   bool // UNION without ALL
	}
	// Mutate writes rows. Its input's columns are named by the lists below, each as long as Columns; 0 is none.
	Mutate struct {
		B       Base
		Op      MutateOp
		Input   Node
		Table   *catalog.Table
		Columns []catalog.ColumnID // all columns that writers maintain
		Insert  []scalar.Col       // values of a new row (Insert, Upsert)
		Old     []scalar.Col       // the row as it is (Update, Delete, Upsert)
		New     []scalar.Col       // the row as it will be (Update, Upsert); same as Old where it does not change
		// Canary, of Upsert, is NULL where no row was there: then Insert holds, else New.
		Canary scalar.Col
		// Checks are columns with the results of CHECK constraints and partial index predicates.
		Checks    []CheckCol
		Partial   []PartialCol
		Returning []Fetch      // of the new row, or of the old one for Delete
		Passed    []scalar.Col // columns of the input that RETURNING needs beside them
		// Keep is a buffer of rows for checks and cascades: for each of Columns the old value, then for each the new one; 0: none.
		Keep  BufferID
		Blind bool // UPSERT of all columns of a table without secondary indexes: the row need not be read
		// Unreliable are the unique indexes whose entries prove no conflict. A check enforces them.
		Unreliable []catalog.IndexID
		// Follows, of ON UPDATE CASCADE, are the columns that take the values of the parent's key.
		Follows []catalog.ColumnID
		// Path is the full name of the table where Follows is set.
		Path string
		// Triggers is nil if the mutation fires none.
		Triggers *Triggers
		// InLoop is set if the mutation is in the Body of a RowLoop, and so runs once for each row.
		InLoop bool
		// ExclusionArbiters are the EXCLUDE constraints that ON CONFLICT DO NOTHING applies to.
		ExclusionArbiters []*Exclusion
		// Root is the ancestor of Table whose privileges apply, or 0.
		Root catalog.ID
		// Written names the columns whose whole values the statement gives, so that errors may show them.
		Written []string
		// RowLocks is set if a LockRows has locked the old rows.
		RowLocks bool
		// Delegated is set for the root of a hierarchy. Mutations of its members in Input have written
		// the rows, so this one only returns and keeps them, and fires statement-level triggers.
		Delegated bool
		// InBounds, unless 0, is false for a new row that does not belong in the partition.
		InBounds scalar.Col
		// Moves is set for the steps that move rows between partitions. An update returns the rows that are
		// not InBounds without writing them. A delete marks its rows as moved.
		Moves bool
	}
	// CheckCol is a CHECK constraint and the column that says whether it holds; NULL holds.
	CheckCol struct {
		Col   scalar.Col
		Check *catalog.Check
	}
	// PartialCol tells whether a row belongs to a partial index: the new row, and the old one.
	PartialCol struct {
		Index    catalog.IndexID
		New, Old scalar.Col
	}
)

// JoinKind is a kind of join.
type JoinKind uint8

// The kinds. Semi and Anti give the left side's columns alone.
const (
	Inner JoinKind = iota
	Left
	Right
	Full
	Semi
	Anti
)

// SetKind is a set operation.
type SetKind uint8

// The operations.
const (
	Union SetKind = iota
	Intersect
	Except
)

// MutateOp is what a Mutate does.
type MutateOp uint8

// The operations.
const (
	InsertOp MutateOp = iota
	UpdateOp
	UpsertOp
	DeleteOp
)

// Agg is an aggregate of a GroupBy.
type Agg struct {
	Func     *scalar.Aggregate
	Args     []scalar.Expr
	Distinct bool
	Filter   scalar.Expr // nil: all rows
	OrderBy  []Order     // of columns of the input
}

// WindowFunc is a function of a Window: exactly one of Func and Agg is set.
type WindowFunc struct {
	Func   *scalar.WindowFunc
	Agg    *scalar.Aggregate
	Args   []scalar.Expr
	Filter scalar.Expr
	Frame  Frame
}

// Frame is a window frame; the zero Frame is RANGE UNBOUNDED PRECEDING to CURRENT ROW.
type Frame struct {
	Mode       FrameMode
	Start, End Bound
	Exclude    Exclude
	Explicit   bool // else Start and End do not count
}

// FrameMode is ROWS, RANGE or GROUPS.
type FrameMode uint8

// The modes.
const (
	Range FrameMode = iota
	Rows
	Groups
)

// Exclude is what a frame leaves out.
type Exclude uint8

// The exclusions.
const (
	ExcludeNothing Exclude = iota
	ExcludeCurrentRow
	ExcludeGroup
	ExcludeTies
)

// Bound is an end of a frame.
type Bound struct {
	Kind   BoundKind
	Offset scalar.Expr
}

// BoundKind is the kind of a Bound.
type BoundKind uint8

// The kinds, in their order along the partition.
const (
	UnboundedPreceding BoundKind = iota
	Preceding
	CurrentRow
	Following
	UnboundedFollowing
)

// SetFunc is a function of a ProjectSet.
type SetFunc struct {
	Func *scalar.SetFunc // nil: Args[0] is a scalar, given once
	Args []scalar.Expr
	Cols []scalar.Col
}
