package builtins

import (
	"simulacrum/db/sql/internal/scalar"
	"simulacrum/db/sql/sqlstate"
	"simulacrum/db/sql/types"
)

// addCounters adds what gives every row a number of its own, which the session counts.
func addCounters(b *tables) {
	var defs []def
	for _, signature := range []string{"unique_rowid() int", "nextval(regclass) int", "nextval(text) int", "currval(regclass) int", "currval(text) int",
		"setval(regclass, int) int", "setval(text, int) int", "setval(regclass, int, bool) int", "setval(text, int, bool) int", "lastval() int"} {
		name := parseSignature(signature).name
		defs = append(defs, def{signature, func(c *scalar.Context, a []types.Datum) (types.Datum, error) {
			if c == nil || c.Session == nil {
				return nil, sqlstate.New(sqlstate.FeatureNotSupported, "%s() needs a session", name)
			}
			return c.Session.Sequence(name, a)
		}})
	}
	b.register(scalar.Volatile, defs)
	for _, name := range []string{"nextval", "currval", "setval", "lastval"} {
		for _, o := range b.functions[name] {
			o.SharesState = true
		}
	}
}
