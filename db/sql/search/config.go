package search

import (
	"simulacrum/db/sql/catalog"
	"simulacrum/db/sql/internal/build"
	"simulacrum/db/sql/internal/memo"
	"simulacrum/db/sql/internal/norm"
	"simulacrum/db/sql/internal/scalar"
	"simulacrum/db/sql/plan"
	"simulacrum/db/sql/types"
)

// Config is what a session tells the optimizer.
type Config struct {
	// RowLocks is build.Config.RowLocks.
	RowLocks bool
	Settings *scalar.Settings
	// Off names rules that are off: see Rules. It changes plans, never results.
	Off map[string]bool
	// Seed, if not 0, perturbs the costs, so that other plans win.
	Seed uint64
	// Alternative, if positive, selects one of a statement's Alternatives instead of its cheapest plan.
	Alternative int
	// ForceGeneric and ForceCustom are plan_cache_mode: one plan serves all values of the placeholders,
	// or each execution gets its own. A statement with cascades always gets its own.
	ForceGeneric, ForceCustom bool
	// NullsLast puts NULLs last in ascending orders and first in descending ones unless the statement says otherwise, as PostgreSQL does.
	NullsLast bool
	// Trip is the time in nanoseconds of a round trip to the nearest replica that may answer for a table; nil: the same for all.
	Trip func(*catalog.Table) float64
	// TripTo is the same for the rows of one region of a table that is REGIONAL BY ROW; nil: those of the gateway's region are near, all others
	// far.
	TripTo func(t *catalog.Table, region string) float64
	// Budget limits how many groups of expressions a statement may make before exploration ends; 0: the default.
	Budget int
	// CursorRow is build.Config.CursorRow.
	CursorRow func(cursor string, table *catalog.Table) (build.CursorRow, error)
	// Show plans FROM [SHOW ...]: it returns the rows of the statement. nil: 0A000.
	Show func(stmt any) (names []string, cols []*types.Type, rows [][]types.Datum, err error)
	// Variables resolves the variables of the routine that the statement belongs to; nil outside of one.
	Variables build.VariableResolver
	// Charge, if not nil, is called with the size of the memo after it has been built or searched.
	Charge func(groups int)
	// Pacer, if not nil, paces the evaluation of constant expressions.
	Pacer *scalar.Pacer
	// Shuffle permutes the normalization rules before they are tried; nil: they are tried as listed. The result is the same.
	Shuffle func(n int, swap func(i, j int))
}

// defaultBudget is enough for all orders of eight tables, and for hundreds of tables that are joined greedily.
const defaultBudget = 20_000

// Prepared is a statement whose names and types are resolved. It may be planned many times, for other values of its placeholders.
type Prepared struct {
	// Names and Types are those of the result's columns; empty if the statement gives no rows.
	Names []string
	Types []*types.Type
	// Declared is like Types, but a column that comes straight from a table keeps its domain.
	Declared []*types.Type
	// Params are the types of $1, $2, ...
	Params []*types.Type
	// Versions are the descriptors that were used. A statement prepared with others has to be prepared again.
	Versions []plan.Version
	// Tables are the tables and views that the statement must lock, in order.
	Tables []plan.TableAccess

	root *build.Root
	memo *memo.Memo
	used map[string]int
	loop []string
	// fixed is a plan that no value of a placeholder can change.
	fixed *plan.Plan
	// byValue: values do change the plan, so it is made for each execution.
	byValue bool
	// alternatives is cached for a statement without placeholders, whose memo is searched in place.
	alternatives *Alternatives
}

// Used tells how often each normalization rule applied.
func (p *Prepared) Used() map[string]int { return p.used }

// Loop names normalization rules that undid each other, which is a bug; nil if there were none.
func (p *Prepared) Loop() []string { return p.loop }

// AllRules names every rule of the optimizer that a session can switch off: those of normalization and those of Rules.
func AllRules() []string {
	var out []string
	for _, r := range norm.ScalarRules() {
		out = append(out, r.Name)
	}
	for _, r := range norm.Rules() {
		out = append(out, r.Name)
	}
	return append(out, Rules()...)
}
