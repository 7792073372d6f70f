package portal

import (
	"slices"

	"simulacrum/db/sql/catalog"
	"simulacrum/db/sql/internal/build"
	"simulacrum/db/sql/parser"
	"simulacrum/db/sql/search"
	"simulacrum/db/sql/sqlstate"
	"simulacrum/db/sql/tree"
	"simulacrum/db/sql/types"
)

// Column is a column of a result.
type Column struct {
	Name string
	Type *types.Type
	// Table and Attr identify the source column. They are 0 if the column is computed.
	Table catalog.ID
	Attr  catalog.ColumnID
}

// Stamp identifies what a plan depends on. A plan with another stamp must not be used.
type Stamp struct {
	Schema   int64  // version of the catalog; -1 if the plan must not be reused at all
	Settings uint64 // generation of the session variables
}

// Statement is one parsed statement and what is cached from planning it.
type Statement struct {
	Tree      tree.Statement // nil for an empty query string
	Text      string
	NumParams int           // highest placeholder number in the text
	Declared  []*types.Type // placeholder types that the client gave; nil entries are inferred
	// Definition is the PREPARE statement that created this one, or "" if a Parse message did.
	Definition string
	// Notices report clauses that have no effect. They are sent with each execution.
	Notices []string
	// Ints are the types in Tree whose width depends on the session.
	Ints parser.Ints
	// Variables is set for a statement of a routine.
	Variables build.VariableResolver
	// NamesChecked is set for a stored query, whose creator needed USAGE on the schemas that it names.
	NamesChecked bool

	Prepared *search.Prepared // nil until names and types are resolved
	Columns  []Column         // nil if the statement returns no rows
	Point    *PointRead       // set once the statement has run as a point read
	Stamp    Stamp
	// FixedResult is set once a client knows the column types. They must not change afterwards.
	FixedResult bool
	// LastPrepared is the copy of a cached statement that the last Parse message produced.
	LastPrepared *Statement

	inner *Statement
}

// HasPlan reports whether the statement is a query or a mutation, which the optimizer plans.
func (s *Statement) HasPlan() bool {
	switch s.Tree.(type) {
	case *tree.Select, *tree.Insert, *tree.Update, *tree.Delete:
		return true
	}
	return false
}

// IsQuery reports whether the statement is a SELECT.
func (s *Statement) IsQuery() bool {
	_, ok := s.Tree.(*tree.Select)
	return ok
}

// Inner returns the statement inside EXPLAIN, DECLARE or CREATE TABLE AS, or nil.
func (s *Statement) Inner() *Statement {
	if s.inner != nil {
		return s.inner
	}
	var inner tree.Statement
	switch n := s.Tree.(type) {
	case *tree.Explain:
		inner = n.Statement
	case *tree.DeclareCursor:
		inner = n.Query
	case *tree.CreateTable:
		if n.Source == nil {
			return nil
		}
		inner = n.Source
	default:
		return nil
	}
	s.inner = &Statement{Tree: inner, NumParams: s.NumParams, Declared: s.Declared, Variables: s.Variables}
	return s.inner
}

// KnownParams returns the placeholder types to plan with. Inferred types are kept, as in PostgreSQL,
// because the client may already have sent values. User-defined types are resolved again: they may have changed.
func (s *Statement) KnownParams(cat catalog.Reader) []*types.Type {
	if s.Prepared == nil {
		return s.Declared
	}
	known := slices.Clone(s.Prepared.Params)
	for i, t := range known {
		if t == nil || t.UserID() == 0 {
			continue
		}
		// If the type has been dropped, the placeholder gets the type that its context asks for.
		if known[i], _ = catalog.TypeWithID(cat, catalog.ID(t.UserID())); known[i] != nil && t.IsUserArray() {
			known[i] = types.ArrayOf(known[i])
		}
	}
	return known
}

// Params returns the types of the values that Bind must supply. A placeholder that is neither
// declared nor inferred is text.
func (s *Statement) Params() []*types.Type {
	var params []*types.Type
	n := len(s.Declared)
	switch s.Tree.(type) {
	case *tree.Set, *tree.Execute, *tree.Cancel, *tree.CreateRole, *tree.Drop, *tree.AlterTable, *tree.Show:
		n = max(n, s.NumParams)
	}
	if inner := s.Inner(); inner != nil {
		return inner.Params()
	}
	if s.Prepared != nil {
		params = slices.Clip(s.Prepared.Params)
	}
	for i := len(params); i < n; i++ {
		typ := types.StringType
		if i < len(s.Declared) && s.Declared[i] != nil {
			typ = s.Declared[i]
		}
		params = append(params, typ)
	}
	return params
}

// SetPrepared stores the result of resolving names and types. It fails if that would change a fixed result.
func (s *Statement) SetPrepared(p *search.Prepared, stamp Stamp) error {
	var cols []Column // drivers take an empty list for a result set, so a mutation without RETURNING has nil
	if s.IsQuery() || len(p.Names) > 0 {
		cols = make([]Column, len(p.Names))
	}
	for i, name := range p.Names {
		cols[i] = Column{Name: name, Type: p.Types[i]}
	}
	for i, o := range p.Origins() {
		cols[i].Table, cols[i].Attr = o.Table, o.Column
	}
	if s.FixedResult && !slices.EqualFunc(s.Columns, cols, func(a, b Column) bool { return a.Type.OID == b.Type.OID }) {
		return errResultChanged()
	}
	s.Prepared, s.Columns, s.Point, s.Stamp = p, cols, nil, stamp
	return nil
}

// CheckExactResult fails if p would change a name in a fixed result, or the modifier of a table's
// column there. PostgreSQL refuses that too, while CockroachDB, like SetPrepared, compares only the types.
func (s *Statement) CheckExactResult(p *search.Prepared, modifier func(*types.Type) int32) error {
	if !s.FixedResult || len(s.Columns) != len(p.Names) {
		return nil
	}
	for i, c := range s.Columns {
		if c.Name != p.Names[i] || c.Table != 0 && modifier(c.Type) != modifier(p.Types[i]) {
			return errResultChanged()
		}
	}
	return nil
}

// CheckColumns returns an error if a result does not have the columns that were described to the
// client. A nil description matches every result.
func CheckColumns(described, cols []Column) error {
	if described == nil || slices.EqualFunc(described, cols, func(a, b Column) bool { return a.Name == b.Name && a.Type.OID == b.Type.OID }) {
		return nil
	}
	return errResultChanged()
}

func errResultChanged() error {
	err := sqlstate.New(sqlstate.FeatureNotSupported, "cached plan must not change result type").WithHint("The schema has changed: prepare the statement again.")
	err.Routine = "RevalidateCachedQuery" // asyncpg and postgres.js prepare again only if they see this
	return err
}
