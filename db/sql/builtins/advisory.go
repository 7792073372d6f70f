package builtins

import (
	"simulacrum/db/sql/internal/scalar"
	"simulacrum/db/sql/types"
)

// addAdvisoryLocks registers the functions for advisory locks, which the session implements.
func addAdvisoryLocks(b *tables) {
	add := func(signature string) {
		name := parseSignature(signature).name
		b.register(scalar.Volatile, []def{{signature, fromCatalog(name)}})
		for _, o := range b.functions[name] {
			o.Locks = true
		}
	}
	for _, mode := range []string{"", "_shared"} {
		for _, key := range []string{"(int)", "(int, int)"} {
			add("pg_advisory_lock" + mode + key + " void")
			add("pg_advisory_xact_lock" + mode + key + " void")
			add("pg_try_advisory_lock" + mode + key + " bool")
			add("pg_try_advisory_xact_lock" + mode + key + " bool")
			add("pg_advisory_unlock" + mode + key + " bool")
		}
	}
	add("pg_advisory_unlock_all() void")
}

// backendPID returns the process ID of the connection, or -1 if there is none.
func backendPID(c *scalar.Context, _ []types.Datum) (types.Datum, error) {
	if c == nil || c.Session == nil {
		return types.Int(-1), nil
	}
	return c.Session.Catalog("pg_backend_pid", nil)
}
