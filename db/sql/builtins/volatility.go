package builtins

import (
	"maps"
	"slices"

	"simulacrum/db/sql/internal/scalar"
	"simulacrum/db/sql/types"
)

// stableInPostgres are functions that read a locale, an encoding or the catalog in PostgreSQL. They are
// Stable here too, so that an index which PostgreSQL refuses is not accepted.
var stableInPostgres = setOf("convert_from convert_to enum_first enum_last pg_collation_for to_char to_date to_number")

// declareVolatilities corrects the functions whose volatility differs from that of the group in which they are registered.
func declareVolatilities(b *tables) {
	for _, name := range slices.Sorted(maps.Keys(b.functions)) {
		for _, o := range b.functions[name] {
			hasZone := slices.Contains(o.Params, types.TimestampTZType)
			switch {
			case stableInPostgres[name], name == "date_trunc" && hasZone:
				o.Volatility = scalar.Stable
			case name == "overlaps" && !(hasZone && slices.Contains(o.Params, types.IntervalType)):
				o.Volatility = scalar.Immutable
			}
		}
	}
}

// PrintsArguments reports whether a function's result has the text of arguments of any type. PostgreSQL
// declares these Stable, whatever the arguments of a call.
func PrintsArguments(o *scalar.Overload) bool {
	return o.PrintsArgs || slices.Contains(o.Params, asText)
}
