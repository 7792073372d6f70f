package tree

import "simulacrum/db/sql/types"

// Expr is an expression without types.
type Expr interface {
	// Position is where the expression begins: characters from the start of the statement, from 1 on; 0 if unknown.
	Position() int
}

// Pos is the position of a node; embedded, it implements half of Expr.
type Pos int

// Position implements Expr.
func (p Pos) Position() int { return int(p) }

type (
	// NumLit is a number as written: 12, 1.50, 1e3, 0x1f.
	NumLit struct {
		Pos
		Text string
	}
	// StrLit is a string literal, whose type the context decides.
	StrLit struct {
		Pos
		Value string
	}
	// BytesLit is b'...' or x'...'. It means bytes in CockroachDB, and AsBits in PostgreSQL.
	BytesLit struct {
		Pos
		Value string
		Plain bool // the prefix is b
	}
	// BitLit is B'0101'.
	BitLit struct {
		Pos
		Bits string
	}
	// BoolLit is TRUE or FALSE.
	BoolLit struct {
		Pos
		Value bool
	}
	// NullLit is NULL.
	NullLit struct{ Pos }
	// DefaultLit is DEFAULT, which stands only in VALUES of an INSERT and in SET of an UPDATE.
	DefaultLit struct{ Pos }
	// CurrentOf is CURRENT OF cursor, which can only be the whole WHERE clause of UPDATE or DELETE.
	CurrentOf struct {
		Pos
		Cursor string
	}
	// Param is $N.
	Param struct {
		Pos
		N int // from 1 on
	}
	// ColumnRef is a name of one to four parts: column; table.column; schema.table.column; ...
	ColumnRef struct {
		Pos
		Parts []string
	}
	// Star is * or table.* (then Parts names the table). In a list of expressions (x).* has X set.
	Star struct {
		Pos
		Parts []string
		X     Expr
	}
	// Unary is -x, +x, ~x, |/x, ||/x, @x.
	Unary struct {
		Pos
		Op string
		X  Expr
	}
	// Binary is every operator with two sides but AND and OR: arithmetic, comparisons (=, <>, <, <=, >, >=),
	// ||, &, |, #, <<, >>, @>, <@, ?, ?|, ?&, ->, ->>, #>, #>>, #-, &&, ~, ~*, !~, !~*, // and
	// IS DISTINCT FROM, IS NOT DISTINCT FROM. != is read as <>. Position is that of the operator.
	Binary struct {
		Pos
		Op          string
		Left, Right Expr
	}
	// Like is LIKE, ILIKE or SIMILAR TO, or its negation.
	Like struct {
		Pos
		Op      string // "LIKE", "ILIKE", "SIMILAR TO"
		Not     bool
		X       Expr
		Pattern Expr
		Escape  Expr // nil: a backslash
	}
	// And is a AND b.
	And struct {
		Pos
		Left, Right Expr
	}
	// Or is a OR b.
	Or struct {
		Pos
		Left, Right Expr
	}
	// Not is NOT x.
	Not struct {
		Pos
		X Expr
	}
	// Is is x IS [NOT] NULL, TRUE, FALSE, UNKNOWN, or OF (types).
	Is struct {
		Pos
		X    Expr
		Not  bool
		What string // "NULL", "TRUE", "FALSE", "UNKNOWN", "OF"
		Of   []*TypeName
	}
	// Between is x [NOT] BETWEEN [SYMMETRIC] low AND high.
	Between struct {
		Pos
		X, Low, High Expr
		Not          bool
		Symmetric    bool
	}
	// In is x [NOT] IN (list) or x [NOT] IN (SELECT ...). Exactly one of List and Query is set; List may be empty.
	In struct {
		Pos
		X     Expr
		Not   bool
		List  []Expr
		Query *Select
	}
	// Quantified is x op ANY|SOME|ALL (array or subquery).
	Quantified struct {
		Pos
		X     Expr
		Op    string // as in Binary, or LIKE, ILIKE
		All   bool
		Array Expr
		Query *Select
	}
	// Case is CASE [x] WHEN ... THEN ... [ELSE ...] END.
	Case struct {
		Pos
		X     Expr
		Whens []When
		Else  Expr
	}
	// When is one branch of a Case.
	When struct{ Cond, Then Expr }
	// Cast is x::type, CAST(x AS type) or type 'literal'.
	Cast struct {
		Pos
		X    Expr
		Type *TypeName
	}
	// Annotate is x:::type: the context's type, without a conversion.
	Annotate struct {
		Pos
		X    Expr
		Type *TypeName
	}
	// InDialect is an expression that keeps the meaning of its dialect in every session.
	InDialect struct {
		Pos
		Dialect Dialect
		X       Expr
	}
	// Collate is x COLLATE name.
	Collate struct {
		Pos
		X      Expr
		Locale string
	}
	// ArrayLit is ARRAY[...].
	ArrayLit struct {
		Pos
		Items []Expr
	}
	// Row is (a, b), ROW(a, b), or ((a, b) AS x, y).
	Row struct {
		Pos
		Items    []Expr
		Labels   []string
		Explicit bool // ROW(...) was written
	}
	// Subscript is x[i] or x[i:j]; several follow one another for several dimensions.
	Subscript struct {
		Pos
		X         Expr
		Low, High Expr // High only for slices; each may be nil in a slice
		Slice     bool
		// Separate is set for the outer subscript of (x[i])[j], which applies to the result of the inner one.
		Separate bool
	}
	// Field is (x).name, or (x).@n in CockroachDB (Index n from 1 on).
	Field struct {
		Pos
		X     Expr
		Name  string
		Index int
	}
	// Subquery is (SELECT ...) as a value, EXISTS (SELECT ...) or ARRAY(SELECT ...).
	Subquery struct {
		Pos
		Kind  SubqueryKind
		Query *Select
	}
	// Func is a call of a function, an aggregate or a window function. Forms with a syntax of their own are
	// calls too, by these names: extract(field, x), overlay, position(sub, s) as strpos, substring, btrim, ltrim,
	// rtrim, timezone(zone, x) for AT TIME ZONE, coalesce, nullif, greatest, least, if, iferror, isnull,
	// current_date, current_time, current_timestamp, localtime, localtimestamp, current_user, session_user, user, current_schema, current_catalog.
	Func struct {
		Pos
		Name     []string // one or two parts
		Args     []Expr
		Star     bool // count(*)
		Distinct bool
		OrderBy  []*Order // inside the parentheses
		Within   []*Order // WITHIN GROUP (ORDER BY ...)
		Filter   Expr     // FILTER (WHERE ...)
		Over     *Window  // OVER (...) or OVER name
		Variadic bool     // VARIADIC before the last argument
	}
	// Value is a value that needs no parsing; programs make it, the parser does not.
	Value struct {
		Pos
		Datum types.Datum
		Type  *types.Type
	}
)

// SubqueryKind says what a subquery in an expression gives.
type SubqueryKind uint8

// The kinds.
const (
	ScalarSubquery SubqueryKind = iota
	ExistsSubquery
	ArraySubquery
)

// TypeName is a type as written.
type TypeName struct {
	Pos
	Name     []string // as PostgreSQL names it after folding synonyms: "int8", "varchar", "timestamptz", "char" (CHAR(n)), `"char"`; or a user's type
	Mods     []int64  // (n), (p, s)
	Interval string   // fields of an INTERVAL: "YEAR TO MONTH", ...
	Dims     int      // array dimensions
	Collate  string
	Sized    bool // INT, INTEGER or SERIAL was written: default_int_size says how wide it is
	OfColumn bool // table.column%TYPE in the signature of a routine; Name is that of the column
}

// Order is one item of an ORDER BY.
type Order struct {
	Pos
	X          Expr
	Desc       bool
	NullsFirst *bool      // nil: the session's default
	Index      *TableName // ORDER BY INDEX table@index or PRIMARY KEY table (Name "primary"), instead of X
	IndexName  string
}

// Window is what OVER says, or one definition of a WINDOW clause.
type Window struct {
	Pos
	Name        string // in WINDOW: its own name; in OVER name: the name alone, and Ref is true
	Ref         bool
	Base        string // the window that it refines: OVER (base ORDER BY ...)
	PartitionBy []Expr
	OrderBy     []*Order
	Frame       *Frame
}

// Frame is the frame clause of a window.
type Frame struct {
	Mode       string // "ROWS", "RANGE", "GROUPS"
	Start, End Bound
	Exclude    string // "", "CURRENT ROW", "GROUP", "TIES"; "NO OTHERS" is ""
}

// Bound is one end of a frame.
type Bound struct {
	Kind   BoundKind
	Offset Expr // of preceding and following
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
