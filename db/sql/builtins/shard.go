package builtins

import (
	"github.com/cespare/xxhash/v2"

	"simulacrum/db/sql/internal/scalar"
	"simulacrum/db/sql/sqlstate"
	"simulacrum/db/sql/types"
)

// addShards adds catalog.ShardFunction. Equal values, such as 1.0 and 1.00, must get the same
// bucket, or a unique index would admit both.
func addShards(b *tables) {
	b.register(scalar.Immutable, []def{{"?crdb_internal_shard(int, any...) int", func(_ *scalar.Context, a []types.Datum) (types.Datum, error) {
		if a[0] == nil || integer(a[0]) < 1 {
			return nil, sqlstate.New(sqlstate.InvalidParameterValue, "the number of buckets must be positive")
		}
		return types.Int(xxhash.Sum64(types.AppendKey(nil, types.NewTuple(a[1:]...))) % uint64(integer(a[0]))), nil
	}}})
}
