package usertypes

import (
	"simulacrum/db/sql/schema/internal/ddl"
	"simulacrum/db/sql/sqlstate"
	"simulacrum/db/sql/tree"
	"simulacrum/db/sql/types"
)

// CreateRange runs CREATE TYPE ... AS RANGE.
func CreateRange(e *ddl.Statement, s *tree.CreateRange) error {
	u, err := newType(e, s.Name, s.IfNotExists)
	if err != nil || u == nil {
		return err
	}
	if u.Subtype, err = ColumnType(e.Catalog, "subtype", s.Subtype); err != nil {
		return err
	}
	if types.UserRange(u.Name, uint64(u.ID), u.Subtype) == nil {
		return sqlstate.New(sqlstate.FeatureNotSupported, "a range of type %s is not supported", tree.String(s.Subtype)).
			WithHint("The subtype can be a number, text, bytea, uuid, inet, a date or a time.")
	}
	return saveType(e, u)
}
