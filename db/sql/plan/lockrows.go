package plan

import (
	"errors"
	"slices"
	"strings"

	"simulacrum/db/sql/catalog"
	"simulacrum/db/sql/internal/scalar"
)

// ErrConflictChanged reports that the row which ON CONFLICT found has changed since the snapshot.
// The statement then searches again.
var ErrConflictChanged = errors.New("the conflicting row has changed")

// LockRows locks the table rows behind each row of its input, in order and only as they are needed.
// If one has changed since the snapshot, it substitutes the newest version and runs Recheck, like
// PostgreSQL's EvalPlanQual. Plans have it only if the cluster honours isolation levels.
type LockRows struct {
	B       Base
	Input   Node
	Targets []LockTarget
	Recheck []RecheckStep
	// ChangesKey, unless nil, is true for the rows that an UPDATE must lock with ForUpdate.
	ChangesKey scalar.Expr
	// Conflict is set for the rows that ON CONFLICT has found. A change makes the enclosing RowLoop
	// search again, unless the lock is WaitForWriters and the newest version passes Recheck.
	Conflict bool
}

// RowLock is the mode of a row lock.
type RowLock uint8

// The modes, from the weakest to the strongest.
const (
	WaitForWriters RowLock = iota // waits for uncommitted writes, but acquires nothing
	ForKeyShare
	ForShare
	ForNoKeyUpdate
	ForUpdate
)

// LockTarget is a table whose rows are locked.
type LockTarget struct {
	Table      *catalog.Table
	Key        []scalar.Col // the primary key; NULL if an outer join has found no row
	Fetch      []Fetch      // the stored columns; the input need not have them all
	Strength   RowLock
	NoWait     bool
	SkipLocked bool
	// TableOID, unless 0, has the table of each row of a hierarchy. Rows of other tables are left alone.
	TableOID scalar.Col
}

// RecheckStep repeats one filter, join condition or projection for a changed row.
type RecheckStep struct {
	X scalar.Expr
	// Col, unless 0, receives the value of X. Otherwise X is a condition.
	Col scalar.Col
	// Padded are the columns that become NULL if the condition fails. Without any the row is dropped.
	Padded []scalar.Col
}

// Base implements Node.
func (n *LockRows) Base() *Base { return &n.B }

// Inputs implements Node.
func (n *LockRows) Inputs() []Node { return []Node{n.Input} }

// MapExprs returns a copy of n with f applied to each expression.
func (n *LockRows) MapExprs(f func(scalar.Expr) scalar.Expr) *LockRows {
	c := *n
	c.Recheck = slices.Clone(n.Recheck)
	for i := range c.Recheck {
		c.Recheck[i].X = f(c.Recheck[i].X)
	}
	if c.ChangesKey != nil {
		c.ChangesKey = f(c.ChangesKey)
	}
	return &c
}

// String returns the node's title in EXPLAIN.
func (n *LockRows) String() string {
	var parts []string
	for _, t := range n.Targets {
		s := t.Table.Name + map[RowLock]string{ForKeyShare: " for key share", ForShare: " for share",
			ForNoKeyUpdate: " for no key update", ForUpdate: " for update", WaitForWriters: " (waits for writers)"}[t.Strength]
		if t.NoWait {
			s += " nowait"
		} else if t.SkipLocked {
			s += " skip locked"
		}
		parts = append(parts, s)
	}
	return "lock-rows " + strings.Join(parts, ", ")
}

// KeyPositions returns the positions in Columns of those that a foreign key could reference. As in
// PostgreSQL, changing one conflicts with FOR KEY SHARE.
func (n *Mutate) KeyPositions() (at []int) {
	add := func(id catalog.ColumnID) {
		if i := slices.Index(n.Columns, id); i >= 0 && !slices.Contains(at, i) {
			at = append(at, i)
		}
	}
	isExpression := func(c catalog.IndexColumn) bool {
		col := n.Table.Column(c.Column)
		return col.Virtual && col.Hidden
	}
	for i := range n.Table.Indexes {
		if x := &n.Table.Indexes[i]; i == 0 || (x.Unique || x.Deferrable != nil) && x.Predicate == "" && !slices.ContainsFunc(x.Columns, isExpression) {
			for _, c := range x.Columns {
				add(c.Column)
			}
		}
	}
	for _, u := range n.Table.Uniques {
		for _, id := range u.Columns {
			add(id)
		}
	}
	return at
}

// CheckKind selects how a PostCheck guards against concurrent transactions.
type CheckKind uint8

// The kinds.
const (
	// PlainCheck reads no table, or relies on all transactions being serializable.
	PlainCheck CheckKind = iota
	// ParentCheck locks the referenced rows. It has the snapshot of a new statement.
	ParentCheck
	// ChildCheck searches for referencing rows at a new snapshot, even at REPEATABLE READ.
	ChildCheck
	// UniqueCheck waits for uncommitted duplicates.
	UniqueCheck
)
