package smith

import "simulacrum/workloads/internal/sqlgen/smith"

// Deprecated: these types are internal to the workloads.
type (
	AccessPath    = smith.AccessPath
	Assertion     = smith.Assertion
	Check         = smith.Check
	Column        = smith.Column
	DefinedColumn = smith.DefinedColumn
	Enum          = smith.Enum
	Equivalence   = smith.Equivalence
	Expr          = smith.Expr
	Feature       = smith.Feature
	Filtered      = smith.Filtered
	ForeignKey    = smith.ForeignKey
	Index         = smith.Index
	IndexColumn   = smith.IndexColumn
	Lookup        = smith.Lookup
	Membership    = smith.Membership
	Schema        = smith.Schema
	Table         = smith.Table
	Type          = smith.Type
)

// Deprecated: these constants are internal to the workloads.
const (
	Aggregates        = smith.Aggregates
	Arrays            = smith.Arrays
	AwkwardNames      = smith.AwkwardNames
	BasicFeatures     = smith.BasicFeatures
	CTEs              = smith.CTEs
	Casts             = smith.Casts
	Checks            = smith.Checks
	ComputedColumns   = smith.ComputedColumns
	Defaults          = smith.Defaults
	EdgeValues        = smith.EdgeValues
	Enums             = smith.Enums
	ExpressionIndexes = smith.ExpressionIndexes
	ForeignKeys       = smith.ForeignKeys
	Functions         = smith.Functions
	GroupingSets      = smith.GroupingSets
	IndexHints        = smith.IndexHints
	InvertedIndexes   = smith.InvertedIndexes
	JSON              = smith.JSON
	Joins             = smith.Joins
	Lateral           = smith.Lateral
	Locking           = smith.Locking
	OtherDatabases    = smith.OtherDatabases
	OtherSchemas      = smith.OtherSchemas
	OuterJoins        = smith.OuterJoins
	PartialIndexes    = smith.PartialIndexes
	PlainNames        = smith.PlainNames
	Sequences         = smith.Sequences
	SetFunctions      = smith.SetFunctions
	SetOperations     = smith.SetOperations
	Statistics        = smith.Statistics
	Subqueries        = smith.Subqueries
	Upserts           = smith.Upserts
	Views             = smith.Views
	Windows           = smith.Windows
)

// Deprecated: BasicCatalog is internal to the workloads.
func BasicCatalog() *Catalog { return smith.BasicCatalog() }

// Deprecated: ColumnList is internal to the workloads.
func ColumnList(columns []*Column) string { return smith.ColumnList(columns) }

// Deprecated: ColumnNames is internal to the workloads.
func ColumnNames(cols []*Column) []string { return smith.ColumnNames(cols) }

// Deprecated: DefinedColumns is internal to the workloads.
func DefinedColumns(script []string) []DefinedColumn { return smith.DefinedColumns(script) }

// Deprecated: KeyList is internal to the workloads.
func KeyList(key []IndexColumn) string { return smith.KeyList(key) }

// Deprecated: Reduce is internal to the workloads.
func Reduce(script []string, budget int, fails func([]string) bool) []string {
	return smith.Reduce(script, budget, fails)
}
