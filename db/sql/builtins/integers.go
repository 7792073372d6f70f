package builtins

import (
	"math"

	"simulacrum/db/sql/internal/scalar"
	"simulacrum/db/sql/sqlstate"
	"simulacrum/db/sql/types"
)

// addIntegers has functions and operators of integers whose result is of the argument's width, and bits.
func addIntegers(b *tables) {
	for _, w := range []struct {
		name string
		typ  *types.Type
	}{{"int2", types.Int2Type}, {"int4", types.Int4Type}, {"int8", types.IntType}} {
		one := func(f func(x int64) int64) evalFunc {
			return func(_ *scalar.Context, a []types.Datum) (types.Datum, error) {
				x := integer(a[0])
				if r := f(x); x != math.MinInt64 || r >= 0 {
					return types.Fit(types.Int(r), w.typ, types.Explicit)
				}
				return nil, intOutOfRange(w.typ)
			}
		}
		two := func(f intOp) evalFunc {
			return func(_ *scalar.Context, a []types.Datum) (types.Datum, error) {
				r, ok := f(integer(a[0]), integer(a[1]))
				if !ok {
					return nil, intOutOfRange(w.typ)
				}
				return types.Fit(types.Int(r), w.typ, types.Explicit)
			}
		}
		divided := func(f intOp) evalFunc {
			g := two(f)
			return func(c *scalar.Context, a []types.Datum) (types.Datum, error) {
				if integer(a[1]) == 0 {
					return nil, divisionByZero()
				}
				return g(c, a)
			}
		}
		abs := one(func(x int64) int64 { return max(x, -x) })
		sig2, sig1 := "("+w.name+", "+w.name+") "+w.name, "("+w.name+") "+w.name
		b.registerOperators([]def{
			{"-" + sig1, one(func(x int64) int64 { return -x })}, {"+" + sig1, func(_ *scalar.Context, a []types.Datum) (types.Datum, error) { return a[0], nil }},
			{"~" + sig1, func(_ *scalar.Context, a []types.Datum) (types.Datum, error) { return ^a[0].(types.Int), nil }},
			{"@" + sig1, abs},
			{"&" + sig2, two(func(a, b int64) (int64, bool) { return a & b, true })},
			{"|" + sig2, two(func(a, b int64) (int64, bool) { return a | b, true })},
			{"#" + sig2, two(func(a, b int64) (int64, bool) { return a ^ b, true })},
			{"<<(" + w.name + ", int) " + w.name, shift(w.typ, true)},
			{">>(" + w.name + ", int) " + w.name, shift(w.typ, false)},
		})
		b.register(scalar.Immutable, []def{
			{"abs" + sig1, abs}, {"mod" + sig2, divided(modInt)}, {"div" + sig2, divided(divInt)},
			{"gcd" + sig2, two(func(a, b int64) (int64, bool) { g := gcd(a, b); return g, g >= 0 })},
			{"lcm" + sig2, two(lcm)},
		})
	}
	b.register(scalar.Immutable, []def{
		{"sign(int) int", func(_ *scalar.Context, a []types.Datum) (types.Datum, error) {
			return types.Int(types.Compare(a[0], types.Int(0))), nil
		}},
		{"factorial(int) decimal", factorial},
	})
}

// shift returns << or >>. The distance counts modulo the width, which is at least 32. Without the
// PostgreSQL dialect, a negative distance is an error, and so is one of 64 or more for an INT8.
func shift(t *types.Type, left bool) evalFunc {
	return func(c *scalar.Context, a []types.Datum) (types.Datum, error) {
		x, n := integer(a[0]), integer(a[1])
		if (n < 0 || n >= 64 && t.Width == 64) && !postgresDialect(c) {
			return nil, sqlstate.New(sqlstate.InvalidParameterValue, "shift argument out of range")
		}
		if n &= int64(max(t.Width, 32)) - 1; !left {
			return types.Int(x >> n), nil
		}
		rest := 64 - t.Width
		return types.Int(x << n << rest >> rest), nil
	}
}

func gcd(a, b int64) int64 {
	for b != 0 {
		if b == -1 {
			return 1
		}
		a, b = b, a%b
	}
	return max(a, -a)
}

func lcm(a, b int64) (int64, bool) {
	if a == 0 || b == 0 {
		return 0, true
	}
	r, ok := mulInt(a/gcd(a, b), b)
	return max(r, -r), ok && r != math.MinInt64
}

func factorial(_ *scalar.Context, a []types.Datum) (types.Datum, error) {
	n := integer(a[0])
	if n < 0 {
		return nil, sqlstate.New(sqlstate.NumericValueOutOfRange, "factorial of a negative number is undefined")
	}
	if n > 32177 {
		return nil, decimalOverflow()
	}
	return decimal(factorialOf(n), nil)
}
