package routine

import (
	"slices"

	"simulacrum/db/sql/catalog"
	"simulacrum/db/sql/internal/build"
	"simulacrum/db/sql/internal/plpgsql"
	"simulacrum/db/sql/plan"
	"simulacrum/db/sql/search"
	"simulacrum/db/sql/sqlstate"
	"simulacrum/db/sql/tree"
	"simulacrum/db/sql/types"
)

// Describer resolves statements without running them.
type Describer interface {
	plpgsql.Catalog
	// Describe resolves the names and types of a query or mutation.
	Describe(s *plpgsql.Statement) (*search.Prepared, error)
}

// Validate checks the body of a new routine, and returns the descriptors that a SQL body uses. Of a
// PL/pgSQL body and of a polymorphic SQL body it checks only the syntax.
func Validate(d Describer, desc *catalog.Routine) (uses []catalog.ID, err error) {
	r := &plan.Routine{Desc: desc}
	for _, p := range desc.Params {
		r.Params = append(r.Params, standIn(p.Type))
	}
	r.Result = build.ResultType(desc, r.Params, standIn(desc.Returns))
	e, err := compile(d, r, true)
	if err != nil || e.sql == nil || desc.IsPolymorphic() {
		return nil, err
	}
	var last []*types.Type
	for _, s := range e.sql.statements {
		switch s.Tree.(type) {
		case *tree.Select, *tree.Insert, *tree.Update, *tree.Delete:
		default:
			if last = nil; desc.Standard {
				return nil, sqlstate.New(sqlstate.FeatureNotSupported, "only SELECT, INSERT, UPDATE and DELETE are supported in an unquoted SQL function body")
			}
			continue
		}
		p, err := d.Describe(s)
		if err != nil {
			return nil, withContext(err, "SQL function %q", desc.Name)
		}
		if n := len(p.Params); n > len(s.Params) {
			return nil, sqlstate.New(sqlstate.UndefinedParameter, "there is no parameter $%d", n)
		}
		for _, id := range p.Dependencies() {
			if !slices.Contains(uses, id) && id != desc.ID {
				uses = append(uses, id)
			}
		}
		last = p.Types
	}
	_, err = matchResult(r, last)
	return uses, withContext(err, "SQL function %q", desc.Name)
}

// standIn returns the type with which a polymorphic type is validated.
func standIn(t *types.Type) *types.Type {
	switch {
	case t.OID == types.OIDAnyArray || t.OID == types.OIDAnyCompatibleArray:
		return types.ArrayOf(types.Int4Type)
	case t.Family == types.AnyFamily:
		return types.Int4Type
	}
	return t
}
