package exec

import (
	"testing"

	"simulacrum/db/internal/fuzztest"
	"simulacrum/db/sql/plan"
	"simulacrum/db/sql/types"
)

// FuzzDecodeBatch covers the rows that flows send.
func FuzzDecodeBatch(f *testing.F) {
	cols := []plan.Col{{Type: types.StringType}, {Type: types.IntType}, {Type: types.ArrayOf(types.IntType)}}
	seed := &types.Batch{N: 2}
	for i, d := range []types.Datum{types.String("a"), types.Int(1), types.NewArray(types.IntType, []types.Datum{types.Int(2)})} {
		v := types.NewVec(cols[i].Type, 2)
		v.Append(d)
		v.Append(nil)
		seed.Cols = append(seed.Cols, v)
	}
	f.Add(EncodeBatch(nil, seed))
	f.Fuzz(fuzztest.Target(func(t *testing.T, data []byte) {
		if b, err := DecodeBatch(data, cols); err == nil {
			if again, err := DecodeBatch(EncodeBatch(nil, b), cols); err != nil || again.N != b.N {
				t.Fatalf("%x does not round-trip: %v", data, err)
			}
		}
	}))
}
