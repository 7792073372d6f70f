package build_test

import (
	"testing"

	"simulacrum/db/sql/internal/build"
	"simulacrum/db/sql/parser"
	"simulacrum/db/sql/types"
)

// The name that SHOW CREATE prints for a column's type must mean that type again.
func TestShownTypeNamesResolve(t *testing.T) {
	const firstUserOID = 16384
	for oid := range uint32(firstUserOID) {
		typ := types.ByOID(oid)
		if typ == nil || oid == types.OIDRecord || typ.Elem != nil && typ.Elem.OID == types.OIDRecord { // no column is a record
			continue
		}
		name, err := parser.ParseType(typ.SQL())
		if err != nil {
			t.Errorf("%s: %v", typ.SQL(), err)
			continue
		}
		if got, err := build.ResolveType(nil, name); err != nil || got.OID != oid {
			t.Errorf("%s, with the OID %d, resolves to %v (error: %v)", typ.SQL(), oid, got, err)
		}
	}
}
