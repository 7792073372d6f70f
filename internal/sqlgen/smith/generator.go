package smith

import (
	"math/rand/v2"
	"strconv"
	"strings"

	"simulacrum/internal/base/lists"
	"simulacrum/internal/sqlgen/sqlname"
	"simulacrum/internal/sqlgen/sqltext"
	"simulacrum/internal/verdict/excuse"
)

// Feature is a set of language features.
type Feature uint64

// The features. A seed enables each of them with a probability of 70%.
const (
	Joins Feature = 1 << iota
	OuterJoins
	Lateral
	Subqueries
	Aggregates
	GroupingSets
	Windows
	SetOperations
	CTEs
	SetFunctions
	Functions
	Casts
	EdgeValues
	Arrays
	JSON
	Enums
	Views
	Sequences
	ForeignKeys
	Checks
	ComputedColumns
	Defaults
	PartialIndexes
	ExpressionIndexes
	InvertedIndexes
	OtherSchemas
	OtherDatabases
	Statistics
	IndexHints
	Locking
	Bulk
	Upserts

	AllFeatures Feature = 1<<iota - 1
)

// Options configure a Generator.
type Options struct {
	// Seed selects the features and seeds Generator.Rand.
	Seed uint64
	// Enable and Disable override the seed's choice of features. Disable wins.
	Enable, Disable Feature
	// Postgres restricts statements to the dialect shared with PostgreSQL 15. The database under
	// test must run them with SET dialect = postgresql.
	Postgres bool
	// Deterministic restricts Query, DML and Expression to statements whose result and effect
	// depend only on the contents of the tables.
	Deterministic bool
	// Regions are the regions of the current database, primary first. Without regions, tables
	// have no locality.
	Regions []string
	// Prefix starts the name of every schema object.
	Prefix string
	// MaxRows limits the rows that CreateSchema loads into a table. The default is 40.
	MaxRows int
	// Names selects how objects, columns and aliases are named.
	Names NameStyle
	// IndexKinds allows hash-sharded indexes or, with Postgres, other methods than btree. They restrict
	// later changes of column types and localities.
	IndexKinds bool
	// RareAccessPaths favours the schemas that some plans need: tables with a boolean and an enum
	// column, indexes that begin with those, and indexes that store all columns.
	RareAccessPaths bool
}

// NameStyle is a way to name things. In every style, the names in a Schema are identifiers as a
// statement contains them, with their quotes.
type NameStyle uint8

// The styles. All of them generate the same statements for a seed, apart from the names.
const (
	// PlainNames need no quotes.
	PlainNames NameStyle = iota
	// AwkwardNames have mixed case, spaces, quotes, punctuation and letters outside ASCII. Columns
	// and aliases may be keywords. Generators with different prefixes can share a database.
	AwkwardNames
	// KeywordNames are AwkwardNames in which schema objects may be keywords too, without the prefix.
	KeywordNames
)

// Statement is a generated SQL statement.
type Statement struct {
	SQL string
	// Ordered is set if the order of the result rows is defined.
	Ordered bool
	// Deterministic is set if the result and effect depend only on the contents of the tables.
	Deterministic bool
	// Writes is set if the statement changes rows or the schema.
	Writes bool
	// ExactErrors is set if the statement's error does not depend on the plan. Otherwise a plan
	// may skip the expression that raises a DataError, or reach another error first.
	ExactErrors bool
}

// DataError reports whether a SQLSTATE is caused by the values that a valid statement computes.
func DataError(code string) bool { return excuse.DataError(code) }

// UnsupportedValue reports whether an error refuses a value and not a statement.
func UnsupportedValue(code, message string) bool { return excuse.UnsupportedValue(code, message) }

// ConstraintError reports whether a SQLSTATE is a constraint violation.
func ConstraintError(code string) bool { return strings.HasPrefix(code, "23") }

// Generator generates statements. It is not safe for concurrent use.
type Generator struct {
	// Schema describes the objects that statements use. Callers may edit it between calls.
	Schema *Schema
	// Rand is the source of all choices. Callers may replace it between calls.
	Rand *rand.Rand

	catalog  *Catalog
	options  Options
	features Feature
	types    []Type
	// edgePercent is the share of values that are edge values.
	edgePercent int
	names       int
	identifiers *sqlname.Names // nil for PlainNames
	regionEnum  *Enum
	stmt        statementState
	// arms is the source of choices for unreachable arms, or nil if statements have none.
	arms *rand.Rand
}

// statementState is the part of a Generator that is reset for each statement.
type statementState struct {
	aliases int
	ctes    []relation // visible at the current position
	reads   []*Table
	varies  bool // the result is not deterministic
	inView  bool // the text is stored: it must be deterministic and must not name indexes
	probing bool // failures are cheap, so unusual and invalid arguments are welcome
	// unlimited forbids LIMIT and locking clauses, so that the caller can append a LIMIT.
	unlimited bool
	// tinyInputs makes most FROM items relations from tinyRelation, and joins them.
	tinyInputs bool
}

// New returns a generator with an empty schema.
func New(c *Catalog, o Options) *Generator {
	if o.MaxRows <= 0 {
		o.MaxRows = 40
	}
	if o.Postgres {
		c, o.Regions = c.common, nil
		o.Disable |= OtherDatabases | IndexHints
	}
	g := &Generator{Schema: &Schema{}, Rand: rand.New(rand.NewPCG(o.Seed, 0x536d697468)), catalog: c, options: o}
	for f := Feature(1); f < AllFeatures; f <<= 1 {
		if g.chance(70) {
			g.features |= f
		}
	}
	g.features = (g.features | o.Enable) &^ o.Disable
	if g.Has(EdgeValues) {
		g.edgePercent = pick(g, []int{2, 5, 10, 25})
	}
	if o.Names != PlainNames {
		g.identifiers = sqlname.New(o.Seed)
	}
	g.types = g.chooseTypes()
	g.regionEnum = &Enum{Name: "crdb_internal_region", Labels: o.Regions}
	return g
}

// Nondeterministic returns a generator over the same schema and source of choices whose statements
// need not be deterministic. It must not create schema objects.
func (g *Generator) Nondeterministic() *Generator {
	relaxed := *g
	relaxed.options.Deterministic = false
	return &relaxed
}

// Has reports whether all features of f are enabled.
func (g *Generator) Has(f Feature) bool { return g.features&f == f }

// Name returns an identifier that the generator has not returned before.
func (g *Generator) Name(prefix string) string {
	if g.options.Names == KeywordNames {
		return g.identifiers.Of(g.Word(prefix))
	}
	return g.identifiers.Containing(g.Word(prefix))
}

// Word returns a word that the generator has not returned before, and that needs no quotes.
func (g *Generator) Word(prefix string) string {
	g.names++
	return g.options.Prefix + prefix + strconv.Itoa(g.names)
}

// columnName returns the identifier of the i-th column of a table or view.
func (g *Generator) columnName(i int) string { return g.identifiers.Of("c" + strconv.Itoa(i)) }

// alias returns an identifier that is unique within the statement.
func (g *Generator) alias(prefix string) string {
	g.stmt.aliases++
	return g.identifiers.Of(prefix + strconv.Itoa(g.stmt.aliases))
}

func (g *Generator) begin() { g.stmt = statementState{} }

func (g *Generator) finish(sql string) Statement {
	return Statement{SQL: sql, Deterministic: !g.stmt.varies}
}

func (g *Generator) finishWrite(sql string) Statement {
	return Statement{SQL: sql, Deterministic: !g.stmt.varies, Writes: true}
}

// vary decides whether to use a construct whose result is not deterministic, and records it.
func (g *Generator) vary(percent int) bool {
	if g.options.Deterministic || g.stmt.inView || !g.chance(percent) {
		return false
	}
	g.stmt.varies = true
	return true
}

func (g *Generator) chance(percent int) bool { return g.Rand.IntN(100) < percent }

// use decides whether to use a feature here.
func (g *Generator) use(f Feature, percent int) bool { return g.Has(f) && g.chance(percent) }

// extension decides whether to use syntax that PostgreSQL lacks.
func (g *Generator) extension(percent int) bool { return !g.options.Postgres && g.chance(percent) }

// between returns a number in [low, high].
func (g *Generator) between(low, high int) int { return low + g.Rand.IntN(high-low+1) }

func (g *Generator) number(low, high int) string { return strconv.Itoa(g.between(low, high)) }

func (g *Generator) oneOf(choices ...string) string { return pick(g, choices) }

// maybe returns s with the given probability, and otherwise "".
func (g *Generator) maybe(percent int, s string) string {
	return sqltext.If(g.chance(percent), s)
}

func pick[T any](g *Generator, list []T) T { return list[g.Rand.IntN(len(list))] }

// pickWhere returns a random element that keep accepts, and whether there is one.
func pickWhere[T any](g *Generator, list []T, keep func(T) bool) (x T, ok bool) {
	if candidates := filter(list, keep); len(candidates) > 0 {
		return pick(g, candidates), true
	}
	return x, false
}

// sample returns up to n distinct elements of list in random order.
func sample[T any](g *Generator, list []T, n int) []T {
	return each(g.Rand.Perm(len(list))[:min(n, len(list))], func(i int) T { return list[i] })
}

// These helpers occur in most productions of the grammar, so they have short names.

func filter[T any](list []T, keep func(T) bool) []T { return lists.Filter(list, keep) }
func each[T, U any](list []T, f func(T) U) []U      { return lists.Map(list, f) }
func quote(s string) string                         { return sqltext.Literal(s) }

// repeat returns the results of n calls of f.
func repeat[T any](n int, f func() T) []T {
	out := make([]T, n)
	for i := range out {
		out[i] = f()
	}
	return out
}

func commas(list []string) string { return strings.Join(list, ", ") }

// substitute replaces $1 to $9 in format with args.
func substitute(format string, args []string) string {
	var b strings.Builder
	for i := 0; i < len(format); i++ {
		if format[i] == '$' && i+1 < len(format) {
			if n := int(format[i+1]) - '1'; n >= 0 && n < min(len(args), 9) {
				b.WriteString(args[n])
				i++
				continue
			}
		}
		b.WriteByte(format[i])
	}
	return b.String()
}
