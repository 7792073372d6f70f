package builtins

import (
	"simulacrum/db/sql/internal/scalar"
	"simulacrum/db/sql/sqlstate"
	"simulacrum/db/sql/types"
)

// addRegions has the functions that say where a statement runs.
func addRegions(b *tables) {
	b.register(scalar.Stable, []def{
		{"gateway_region() text", func(c *scalar.Context, _ []types.Datum) (types.Datum, error) {
			if r := settings(c).Region; r != "" {
				return types.String(r), nil
			}
			return nil, sqlstate.New(sqlstate.ConfigFileError, "no region set on the locality flag on this node")
		}},
		{"default_to_database_primary_region(text) text", fromCatalog("default_to_database_primary_region")},
	})
}
