package builtins

import (
	"simulacrum/db/sql/internal/scalar"
	"simulacrum/db/sql/types"
)

// addNotifications registers the functions for LISTEN and NOTIFY, which the session implements.
func addNotifications(b *tables) {
	b.register(scalar.Volatile, []def{{"?pg_notify(text, text) void", fromCatalog("pg_notify")}})
	b.registerSets([]set{{"pg_listening_channels()", "pg_listening_channels text", func(c *scalar.Context, _ []types.Datum) (rows, error) {
		names, err := fromCatalog("pg_listening_channels")(c, nil)
		if err != nil {
			return nil, err
		}
		return items(array(names).Items), nil
	}}})
}
