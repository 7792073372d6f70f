package builtins

import (
	"maps"
	"slices"
	"strings"
	"testing"

	"simulacrum/db/sql/internal/scalar"
	"simulacrum/db/sql/types"
)

// A part of a plan runs on another node without a session.
func TestFunctionsThatAreSentNeedNoSession(t *testing.T) {
	e := &edgeTester{t: t, values: map[uint32][]types.Datum{}}
	remote := &scalar.Context{Settings: scalar.DefaultSettings()}
	for _, table := range []map[string][]*scalar.Overload{all.functions, all.operators, all.postgres} {
		for _, name := range slices.Sorted(maps.Keys(table)) {
			for _, o := range table[name] {
				if o.Volatility == scalar.Volatile || GatewayOnly(o) {
					continue
				}
				args := make([]types.Datum, len(o.Params))
				for i, p := range o.Params {
					if values := e.valuesOf((*comparison).concrete(nil, p, types.IntType)); len(values) > 0 {
						args[i] = values[0]
					}
				}
				if slices.Contains(args, nil) {
					continue // there is no sample of some type
				}
				if _, err := o.Eval(remote, args); err != nil && strings.Contains(err.Error(), "needs a session") {
					t.Errorf("%s(%s): %v", name, typeList(o.Params), err)
				}
			}
		}
	}
}
