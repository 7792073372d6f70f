package builtins

import (
	"encoding/binary"
	"math"
	"math/bits"
	"slices"
	"strings"

	"simulacrum/db/sql/internal/scalar"
	"simulacrum/db/sql/sqlstate"
	"simulacrum/db/sql/types"
)

// CanHashPartition reports whether values of a type can be placed in hash partitions as PostgreSQL
// places them.
func CanHashPartition(t *types.Type) bool {
	return t.Collate == nil && slices.Contains([]uint32{types.OIDInt2, types.OIDInt4, types.OIDInt8, types.OIDText, types.OIDVarchar, types.OIDBytea,
		types.OIDUUID, types.OIDDate, types.OIDTimestamp, types.OIDTimestampTZ}, t.OID)
}

// PartitionRemainder returns a function of a modulus and the values of a key. It is volatile so that
// it runs on the gateway: other nodes know only registered functions.
func PartitionRemainder() *scalar.Overload {
	return &scalar.Overload{Name: "partition_remainder", Params: []*types.Type{types.AnyType}, Variadic: true, NullArgs: true, Volatility: scalar.Volatile,
		Returns: func([]*types.Type) *types.Type { return types.IntType },
		Eval: func(_ *scalar.Context, args []types.Datum) (types.Datum, error) {
			modulus, _ := args[0].(types.Int)
			if modulus <= 0 {
				return nil, sqlstate.New(sqlstate.InvalidParameterValue, "modulus for hash partition must be an integer value greater than zero")
			}
			var sum uint64
			for _, d := range args[1:] {
				if d != nil {
					sum ^= lookup3(hashInput(d), partitionSeed) + 0x49a0f4dd15e5a8e3 + sum<<54 + sum>>7
				}
			}
			return types.Int(sum % uint64(modulus)), nil
		}}
}

// hashInput returns the bytes that PostgreSQL hashes for a value on a little-endian machine.
func hashInput(d types.Datum) []byte {
	const epochDays = 10957 // PostgreSQL counts from 2000
	var n int64
	switch d := d.(type) {
	case types.String:
		return []byte(d)
	case types.Bytes:
		return []byte(d)
	case types.UUID:
		return d[:]
	case types.TimestampTZ:
		return hashInput(types.Timestamp(d))
	case types.Int:
		n = int64(d)
	case types.Date:
		if n = int64(d); d != math.MinInt32 && d != math.MaxInt32 {
			n -= epochDays
		}
	case types.Timestamp:
		if n = int64(d); d != math.MinInt64 && d != math.MaxInt64 {
			n -= epochDays * 86400e6
		}
	}
	// Folding the halves with the sign gives equal integers of all widths one hash.
	return binary.LittleEndian.AppendUint32(nil, uint32(n^n>>32^n>>63))
}

const partitionSeed = 0x7A5B22367996DCFD

// registerTextHashes adds the functions with which applications derive the keys of advisory locks.
func (b *tables) registerTextHashes() {
	b.register(scalar.Immutable, []def{
		{"hashtext(text) int4", func(_ *scalar.Context, a []types.Datum) (types.Datum, error) {
			return types.Int(int32(lookup3(hashInput(a[0]), 0))), nil
		}},
		{"hashtextextended(text, int8) int8", func(_ *scalar.Context, a []types.Datum) (types.Datum, error) {
			return types.Int(lookup3(hashInput(a[0]), uint64(a[1].(types.Int)))), nil
		}},
	})
}

// lookup3 is Bob Jenkins's hash with PostgreSQL's initial state.
func lookup3(data []byte, seed uint64) uint64 {
	initial := 0x9e3779b9 + uint32(len(data)) + 3923095
	s := [3]uint32{initial + uint32(seed>>32), initial + uint32(seed), initial}
	for mix, last := seed != 0, false; !last; mix = true {
		for i, shift := range [...]int{4, 6, 8, 16, 19, 4} {
			if !mix {
				break
			}
			x, y, z := &s[i%3], &s[(i+1)%3], &s[(i+2)%3]
			*x = (*x - *z) ^ bits.RotateLeft32(*z, shift)
			*z += *y
		}
		var block [12]byte
		n := copy(block[:], data)
		data, last = data[n:], n < len(block)
		third := binary.LittleEndian.Uint32(block[8:])
		if last {
			third <<= 8
		}
		s = [3]uint32{s[0] + binary.LittleEndian.Uint32(block[:]), s[1] + binary.LittleEndian.Uint32(block[4:]), s[2] + third}
	}
	for i, shift := range [...]int{14, 11, 25, 16, 4, 14, 24} {
		x, y := &s[(i+2)%3], s[(i+1)%3]
		*x = (*x ^ y) - bits.RotateLeft32(y, shift)
	}
	return uint64(s[1])<<32 | uint64(s[2])
}

// catalogRows returns a set-returning function whose rows the catalog computes, as a tuple of tuples.
func catalogRows(signature, columns string) set {
	name, _, _ := strings.Cut(signature, "(")
	return set{signature, columns, func(c *scalar.Context, a []types.Datum) (rows, error) {
		d, err := fromCatalog(name)(c, a)
		if err != nil {
			return nil, err
		}
		all := d.(*types.Tuple).Items
		return each(len(all), func(i int) []types.Datum { return all[i].(*types.Tuple).Items }), nil
	}}
}
