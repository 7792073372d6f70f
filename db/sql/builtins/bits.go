package builtins

import (
	mathbits "math/bits"
	"strings"

	"simulacrum/db/sql/internal/scalar"
	"simulacrum/db/sql/sqlstate"
	"simulacrum/db/sql/types"
)

func bitsOf(d types.Datum) types.Bits { return d.(types.Bits) }

// combineBits applies f to the bytes of two bit strings of the same length.
func combineBits(a, b types.Bits, f func(a, b int64) int64) (types.Datum, error) {
	if a.N != b.N {
		return nil, sqlstate.New(sqlstate.StringDataLengthMismatch, "cannot combine bit strings of different sizes")
	}
	data := make([]byte, len(a.Data))
	for i := range data {
		data[i] = byte(f(int64(a.Data[i]), int64(b.Data[i])))
	}
	return types.Bits{Data: string(data), N: a.N}.Resize(a.N), nil
}

func bitAt(x types.Bits, i int) bool { return x.Data[i/8]&(0x80>>(i%8)) != 0 }

// makeBits makes n bits.
func makeBits(n int, bit func(i int) bool) types.Bits {
	data := make([]byte, (n+7)/8)
	for i := range n {
		if bit(i) {
			data[i/8] |= 0x80 >> (i % 8)
		}
	}
	return types.Bits{Data: string(data), N: n}
}

func addBits(b *tables) {
	two := func(f func(a, b int64) int64) evalFunc {
		return func(_ *scalar.Context, a []types.Datum) (types.Datum, error) {
			return combineBits(bitsOf(a[0]), bitsOf(a[1]), f)
		}
	}
	shift := func(direction int64) evalFunc {
		return func(_ *scalar.Context, a []types.Datum) (types.Datum, error) {
			x, by := bitsOf(a[0]), direction*integer(a[1])
			return makeBits(x.N, func(i int) bool {
				from := int64(i) + by
				return from >= 0 && from < int64(x.N) && bitAt(x, int(from))
			}), nil
		}
	}
	b.registerOperators([]def{
		{"&(varbit, varbit) varbit", two(func(a, b int64) int64 { return a & b })}, {"|(varbit, varbit) varbit", two(func(a, b int64) int64 { return a | b })},
		{"#(varbit, varbit) varbit", two(func(a, b int64) int64 { return a ^ b })},
		{"~(varbit) varbit", func(_ *scalar.Context, a []types.Datum) (types.Datum, error) {
			x := bitsOf(a[0])
			return makeBits(x.N, func(i int) bool { return !bitAt(x, i) }), nil
		}},
		{"<<(varbit, int) varbit", shift(1)}, {">>(varbit, int) varbit", shift(-1)},
		{"||(varbit, varbit) varbit", func(_ *scalar.Context, a []types.Datum) (types.Datum, error) {
			x := bitsOf(a[0])
			return spliceBits(x, x.N, x.N, bitsOf(a[1]))
		}},
	})
	index := func(n int64, size int) error {
		if n < 0 || n >= int64(size) {
			return sqlstate.New(sqlstate.ArraySubscriptError, "bit index %d out of valid range (0..%d)", n, size-1)
		}
		return nil
	}
	b.register(scalar.Immutable, []def{
		{"length(varbit) int", func(_ *scalar.Context, a []types.Datum) (types.Datum, error) { return types.Int(bitsOf(a[0]).N), nil }},
		{"bit_length(varbit) int", func(_ *scalar.Context, a []types.Datum) (types.Datum, error) { return types.Int(bitsOf(a[0]).N), nil }},
		{"octet_length(varbit) int", func(_ *scalar.Context, a []types.Datum) (types.Datum, error) {
			return types.Int(len(bitsOf(a[0]).Data)), nil
		}},
		{"bit_count(varbit) int", countBits}, {"bit_count(bytea) int", countBits},
		{"get_bit(varbit, int) int", func(_ *scalar.Context, a []types.Datum) (types.Datum, error) {
			if err := index(integer(a[1]), bitsOf(a[0]).N); err != nil {
				return nil, err
			}
			if bitAt(bitsOf(a[0]), int(integer(a[1]))) {
				return types.Int(1), nil
			}
			return types.Int(0), nil
		}},
		{"set_bit(varbit, int, int) varbit", func(_ *scalar.Context, a []types.Datum) (types.Datum, error) {
			x, at, to := bitsOf(a[0]), integer(a[1]), integer(a[2])
			if err := index(at, x.N); err != nil {
				return nil, err
			}
			if to != 0 && to != 1 {
				return nil, sqlstate.New(sqlstate.InvalidParameterValue, "new bit must be 0 or 1")
			}
			return makeBits(x.N, func(i int) bool { return int64(i) == at && to == 1 || int64(i) != at && bitAt(x, i) }), nil
		}},
		{"overlay(varbit, varbit, int) varbit", overlayBits}, {"overlay(varbit, varbit, int, int) varbit", overlayBits},
		{"strpos(varbit, varbit) int", func(_ *scalar.Context, a []types.Datum) (types.Datum, error) {
			if bitsOf(a[0]).N == 0 {
				return types.Int(0), nil
			}
			return types.Int(strings.Index(types.FormatText(a[0], nil, nil), types.FormatText(a[1], nil, nil)) + 1), nil
		}},
		{"substring(varbit, int) varbit", cutBits}, {"substring(varbit, int, int) varbit", cutBits},
	})
}

// spliceBits returns x with the bits in [from, to) replaced. A bit counts as a byte of the result's
// size, because that is what its text takes.
func spliceBits(x types.Bits, from, to int, with types.Bits) (types.Datum, error) {
	n := from + with.N + x.N - to
	if err := types.CheckLength(int64(n)); err != nil {
		return nil, err
	}
	return makeBits(n, func(i int) bool {
		switch {
		case i < from:
			return bitAt(x, i)
		case i < from+with.N:
			return bitAt(with, i-from)
		}
		return bitAt(x, i-from-with.N+to)
	}), nil
}

func overlayBits(c *scalar.Context, a []types.Datum) (types.Datum, error) {
	from, to, err := overlayBounds(c, a, bitsOf(a[0]).N, bitsOf(a[1]).N)
	if err != nil {
		return nil, err
	}
	return spliceBits(bitsOf(a[0]), int(from), int(to), bitsOf(a[1]))
}

func countBits(_ *scalar.Context, a []types.Datum) (types.Datum, error) {
	n, s := 0, types.TextOf(a[0])
	if x, ok := a[0].(types.Bits); ok {
		s = x.Data
	}
	for _, c := range []byte(s) {
		n += mathbits.OnesCount8(c)
	}
	return types.Int(n), nil
}

func cutBits(_ *scalar.Context, a []types.Datum) (types.Datum, error) {
	x, n := bitsOf(a[0]), int64(1<<62)
	if len(a) == 3 {
		n = integer(a[2])
	}
	from, to, err := cutBounds(integer(a[1]), n, int64(x.N))
	if err != nil {
		return nil, err
	}
	return makeBits(int(to-from), func(i int) bool { return bitAt(x, i+int(from)) }), nil
}
