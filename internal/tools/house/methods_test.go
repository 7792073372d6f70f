package house

import (
	"go/types"
	"testing"

	"golang.org/x/tools/go/types/typeutil"

	"simulacrum/internal/host/soak"
	"simulacrum/internal/host/source"
)

// maxSchemaMethods limits the method set of each type in db/sql/schema and below it.
const maxSchemaMethods = 80

// largeMethodSets has the limits of the two types that already exceed maxSchemaMethods.
var largeMethodSets = map[string]int{"db/sql/schema.Catalog": 83, "db/sql/schema.Editor": 121}

// TestSchemaMethodSets keeps the DDL statements from gathering on one type. Promoted methods count,
// so that embedding cannot hide them.
func TestSchemaMethodSets(t *testing.T) {
	soak.Slow(t)
	large := 0
	for _, p := range load(t).Packages {
		if !source.In(p.Rel(), "db/sql/schema") {
			continue
		}
		for _, name := range p.Types.Scope().Names() {
			typ, ok := p.Types.Scope().Lookup(name).(*types.TypeName)
			if !ok {
				continue
			}
			limit := maxSchemaMethods
			if n, ok := largeMethodSets[p.Rel()+"."+name]; ok {
				limit = n
				large++
			}
			if n := len(typeutil.IntuitiveMethodSet(typ.Type(), nil)); n > limit {
				t.Errorf("%s.%s has %d methods, and may have %d: write a function in the internal package for that kind of object",
					p.Rel(), name, n, limit)
			}
		}
	}
	if large != len(largeMethodSets) {
		t.Errorf("found only %d of the types in %v", large, largeMethodSets)
	}
}
