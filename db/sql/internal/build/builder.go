// Package build makes relational expressions of statements: it resolves names and types as
// PostgreSQL does, and hands every expression to package norm as soon as it is made.
//
// The first error ends nothing by itself: it is kept, what it concerns is replaced by something
// harmless, and the caller learns of it at the end. So there is neither a panic nor an error
// value at each of the thousand places where a name may be wrong.
package build

import (
	"slices"

	"simulacrum/db/sql/catalog"
	"simulacrum/db/sql/internal/memo"
	"simulacrum/db/sql/internal/norm"
	"simulacrum/db/sql/internal/scalar"
	"simulacrum/db/sql/plan"
	"simulacrum/db/sql/sqlstate"
	"simulacrum/db/sql/tree"
	"simulacrum/db/sql/types"
)

// Config is what a session says of building.
type Config struct {
	Settings  *scalar.Settings
	NullsLast bool
	Params    []*types.Type // known beforehand; nil: inferred
	// CursorRow returns a cursor's current row in a table, for WHERE CURRENT OF.
	CursorRow func(cursor string, table *catalog.Table) (CursorRow, error)
	// Show runs the statement of FROM [SHOW ...].
	Show func(stmt any) (names []string, cols []*types.Type, rows [][]types.Datum, err error)
	// Variables resolves the variables of the routine that the statement belongs to; nil outside of one.
	Variables VariableResolver
	// RowLocks makes plans lock rows as PostgreSQL does; see plan.LockRows. All transactions need
	// such plans once some run at weak isolation levels.
	RowLocks bool
}

// Root is a whole statement.
type Root struct {
	Rel   memo.Rel
	Cols  []scalar.Col // of the result, in order; a column may stand twice
	Names []string
	Order []plan.Order
	// Origins has an entry for each of Cols, except in CALL.
	Origins []Origin
	// Checks must find nothing after Rel has run.
	Checks   []Check
	Cascades []Cascade
	Params   []*types.Type
	Versions []plan.Version
	// OfPolicies are the descriptors among Versions that only policies use.
	OfPolicies []catalog.ID
	Tables     []plan.TableAccess
	Mutation   bool
	Count      bool
	Call       *ProcedureCall // set for CALL
	RowLocks   bool           // see Config
}

// Check is a query that finds rows which break a constraint.
type Check struct {
	Rel  memo.Rel
	Cols []scalar.Col
	Name string
	// Title is what the check looks at, for people; "": the name says it.
	Title string
	Err   func(row []types.Datum) error
	// Deferrable is set if the check can be postponed until commit.
	Deferrable *plan.DeferrableKey
	Recheck    *plan.DeferrableKey // see plan.PostCheck
	Kind       plan.CheckKind
	Keys       memo.Rel // see plan.PostCheck
	Exclusion  *plan.Exclusion
}

// Cascade is what a foreign key does to the rows that referred to changed ones.
type Cascade struct {
	Buffer plan.BufferID
	Name   string
	// Build builds the statement that changes them, for a memo of its own whose buffers have other numbers.
	Build func(b *Builder) (*Root, error)
}

// Builder builds one statement.
type Builder struct {
	f             *norm.Factory
	m             *memo.Memo
	cat           catalog.Reader
	cfg           *Config
	err           *sqlstate.Error
	params        []*types.Type
	asked         map[int]bool // placeholders by number that the statement has
	versions      []plan.Version
	accesses      []plan.TableAccess
	names         map[scalar.Col]int // where a column was first named, for errors
	ctes          []*cte
	depth         int
	asOf          tree.Expr            // AS OF SYSTEM TIME of the statement; nil: it has none
	owners        map[*tree.Func]int   // of aggregates in subqueries: see owner
	views         []*catalog.View      // that are being built, the innermost last
	ownEnums      []*types.Type        // see noteEnums
	collated      []scalar.Expr        // the expressions whose collation is explicit
	records       map[scalar.Expr]bool // see noteRecord
	usesExtension bool                 // see noteEnums
	checks        []Check
	cascades      []Cascade
	// uniqueChecks counts the checks of unique constraints, which come first.
	uniqueChecks int
	mutates      bool // the statement or one of its CTEs writes rows
	// inSubstatement is set while a mutation in WITH or FROM is built.
	inSubstatement bool
	// runsRoutines is set once the statement has a trigger or a call of a user's routine.
	runsRoutines bool
	// nonlinear names the enclosing constructs that must not contain a recursive reference.
	nonlinear []string
	written   []catalog.ID // the tables of the mutations that are built so far
	top       []*cte       // mutations in FROM, which run before everything else

	overloads  map[catalog.ID][]*scalar.Overload // see routineOverload and checkDomains
	inKeyOrder bool                              // comparisons order values as an index does, in either dialect
	inStored   bool                              // an expression of a descriptor is being built
	lastTable  *catalog.Table                    // see noteTable
	internal   bool                              // the statement names a table by its ID, as those of schema changes do

	locks   *plan.LockRows // collects the locks of the SELECT that is being built; nil if it takes none
	inlined *tree.Select   // see lockedItem

	session *Config     // cfg outside of stored texts; nil while none has changed the dialect
	pin     *scalar.Pin // not nil while a text of another dialect is built; see enterDialect
	binder  *binder     // not nil while a text is bound

	policyDepth int          // of the conditions of policies that are being built
	ofPolicies  []catalog.ID // see Root.OfPolicies

	role        string                           // see enterStored
	uses        []RelationUse                    // not nil in RelationUses
	targetReads catalog.Privileges               // see writePath.reads
	findsRows   bool                             // FROM and WHERE of an UPDATE or DELETE are being built
	defaulted   string                           // the columns of the foreign key whose SET DEFAULT is being built
	aggregates  map[*tree.Func]*scalar.Aggregate // the resolved calls of user-defined aggregates
}

// maxDepth limits how deep expressions, subqueries and views may be nested.
const maxDepth = 4000

// New returns a builder whose expressions f normalizes.
func New(f *norm.Factory, cat catalog.Reader, cfg *Config) *Builder {
	b := &Builder{f: f, m: f.M, cat: cat, cfg: cfg, names: map[scalar.Col]int{}}
	b.params = append(b.params, cfg.Params...)
	return b
}

// fail keeps the first error.
func (b *Builder) fail(err error) {
	if b.err == nil && err != nil {
		b.err = sqlstate.As(err)
	}
}

func (b *Builder) failf(pos int, code sqlstate.Code, format string, args ...any) {
	if b.err == nil {
		b.err = sqlstate.New(code, format, args...).At(pos)
	}
}

// enter counts nesting; each call that returns true needs a leave.
func (b *Builder) enter(pos int) bool {
	if b.depth >= maxDepth {
		b.failf(pos, sqlstate.StatementTooComplex, "the statement is nested deeper than %d levels", maxDepth)
		return false
	}
	b.depth++
	return true
}

func (b *Builder) leave() { b.depth-- }

// Statement builds a statement that reads or writes rows.
func (b *Builder) Statement(s tree.Statement) (*Root, error) {
	r := &Root{RowLocks: b.cfg.RowLocks}
	switch s := s.(type) {
	case *tree.Select:
		if t := tree.FirstTable(s); t != nil {
			b.asOf = t.AsOf
		}
		q := b.query(s, nil)
		r.Rel, r.Order = q.rel, q.order
		for _, c := range q.cols {
			if !c.hidden {
				r.Cols, r.Names, r.Origins = append(r.Cols, c.id), append(r.Names, c.name), append(r.Origins, c.origin)
			}
		}
	case *tree.Insert, *tree.Update, *tree.Delete:
		q := b.mutation(s, nil)
		r.Rel, r.Count = q.rel, q.cols == nil
		for _, c := range q.cols {
			r.Cols, r.Names, r.Origins = append(r.Cols, c.id), append(r.Names, c.name), append(r.Origins, c.origin)
		}
	case *tree.Call:
		b.procedureCall(s, r)
	default:
		return nil, sqlstate.New(sqlstate.FeatureNotSupported, "%T is not planned as a query", s)
	}
	if b.err != nil {
		return nil, b.err
	}
	b.nameResults(r)
	r.Rel = b.buffers(b.top, r.Rel)
	r.Rel = b.f.Project(r.Rel, memo.SetOf(r.Cols...).Union(orderCols(r.Order)), nil)
	r.Checks, r.Cascades, r.Versions, r.Mutation = b.checks, b.cascades, b.versions, b.mutates
	r.OfPolicies = b.ofPolicies
	r.Tables = b.accesses
	b.finishParams()
	r.Params = b.params
	if b.err != nil {
		return nil, b.err
	}
	return r, nil
}

// finishParams gives placeholders whose type nothing decided the type text, as PostgreSQL does for results.
func (b *Builder) finishParams() {
	for i, t := range b.params {
		if t == nil && !b.asked[i+1] {
			b.failf(0, sqlstate.IndeterminateDatatype, "could not determine data type of placeholder $%d", i+1)
		}
		if t == nil || t.Family == types.UnknownFamily {
			b.params[i] = types.StringType
		}
	}
}

func orderCols(o []plan.Order) memo.ColSet {
	var s memo.ColSet
	for _, x := range o {
		s.Add(x.Col)
	}
	return s
}

// use notes that the statement's plan depends on a descriptor, and whether only policies use it.
func (b *Builder) use(h *catalog.Header) {
	if b.policyDepth == 0 {
		b.ofPolicies = slices.DeleteFunc(b.ofPolicies, func(id catalog.ID) bool { return id == h.ID })
	}
	for _, v := range b.versions {
		if v.ID == h.ID {
			return
		}
	}
	b.versions = append(b.versions, plan.Version{ID: h.ID, Version: h.Version})
	if b.policyDepth > 0 {
		b.ofPolicies = append(b.ofPolicies, h.ID)
	}
}

// Constant types an expression that names no column, table or type of a user.
func Constant(s *scalar.Settings, e tree.Expr) (scalar.Expr, error) {
	b := &Builder{cfg: &Config{Settings: s}}
	x := b.known(b.expr(&place{s: &scope{}, clause: "this expression", stored: true}, e))
	if len(b.params) > 0 {
		b.failf(e.Position(), sqlstate.FeatureNotSupported, "a placeholder must be the whole of this expression")
	}
	if b.err != nil {
		return nil, b.err
	}
	return x, nil
}
