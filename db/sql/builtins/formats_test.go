package builtins

import (
	"fmt"
	"maps"
	"slices"
	"strings"
	"testing"

	"simulacrum/db/sql/internal/scalar"
	"simulacrum/db/sql/types"
	"simulacrum/internal/tools/formats"
)

// A plan refers to an overload by its name and position. So a new overload must come last, and may
// be sent to other nodes only behind a gate.
func TestFormats(t *testing.T) {
	signature := func(params []*types.Type) string {
		var names []string
		for _, p := range params {
			names = append(names, p.Internal())
		}
		return "(" + strings.Join(names, ",") + ")"
	}
	formats.Run(t, "builtins", func(s *formats.Suite) {
		signatures := map[string][]string{}
		add := func(id Identity, params []*types.Type) {
			name := fmt.Sprintf("overloads %d %s", id.Kind, id.Name)
			signatures[name] = append(signatures[name], fmt.Sprint(id.N, signature(params)))
		}
		for _, table := range []map[string][]*scalar.Overload{all.functions, all.operators, all.postgres, {"": all.integerDivision}} {
			for _, name := range slices.Sorted(maps.Keys(table)) {
				for _, o := range table[name] {
					if id, ok := IdentityOf(o); ok && o.Volatility != scalar.Volatile && (!GatewayOnly(o) || slices.Contains(alsoOutside, name)) {
						add(id, ByIdentity(id).Params)
					}
				}
			}
		}
		aggregates := slices.Collect(maps.Values(parts))
		for _, name := range slices.Sorted(maps.Keys(all.aggregates)) {
			aggregates = append(aggregates, all.aggregates[name]...)
		}
		for _, a := range aggregates {
			if id, ok := AggregateIdentityOf(a); ok {
				add(id, AggregateByIdentity(id).Params)
			}
		}
		for name, list := range signatures {
			s.Pin(name, list...)
		}
	})
}
