package builtins

import (
	"math/big"

	"simulacrum/db/sql/internal/scalar"
	"simulacrum/db/sql/types"

	"github.com/cockroachdb/apd/v3"
)

func factorialOf(n int64) *apd.Decimal {
	r := new(apd.Decimal)
	r.Coeff.SetMathBigInt(new(big.Int).MulRange(1, n))
	return r
}

// rounded makes a function that rounds a decimal to a scale in one direction: down is towards zero.
func rounded(mode apd.Rounder) func(x *apd.Decimal, scale int32) *apd.Decimal {
	return func(x *apd.Decimal, scale int32) *apd.Decimal {
		if x.Form != apd.Finite || -scale <= x.Exponent {
			return types.RoundDecimal(x, scale)
		}
		r := &apd.Decimal{Negative: x.Negative, Exponent: -scale}
		var rem apd.BigInt
		r.Coeff.QuoRem(&x.Coeff, power10(-scale-x.Exponent), &rem)
		if rem.Sign() != 0 && (mode == apd.RoundCeiling && !x.Negative || mode == apd.RoundFloor && x.Negative) {
			r.Coeff.Add(&r.Coeff, apd.NewBigInt(1))
		}
		return types.RoundDecimal(r, max(scale, 0))
	}
}

//house:flat declarations
func addDecimalFunctions(b *tables) {
	one := func(f func(x *apd.Decimal) *apd.Decimal) evalFunc {
		return func(_ *scalar.Context, a []types.Datum) (types.Datum, error) { return decimal(f(number(a[0])), nil) }
	}
	to := func(f func(x *apd.Decimal, scale int32) *apd.Decimal) evalFunc {
		return func(_ *scalar.Context, a []types.Datum) (types.Datum, error) {
			scale := int64(0)
			if len(a) == 2 {
				scale = min(max(integer(a[1]), -types.MaxDigits-1), maxDecimalScale)
			}
			return decimal(f(number(a[0]), int32(scale)), nil)
		}
	}
	floor, ceil, trunc := rounded(apd.RoundFloor), rounded(apd.RoundCeiling), rounded(apd.RoundDown)
	abs := one(func(x *apd.Decimal) *apd.Decimal { return new(apd.Decimal).Abs(x) })
	negate := one(func(x *apd.Decimal) *apd.Decimal { return new(apd.Decimal).Neg(x) })
	pow := decimalPower
	b.registerOperators([]def{
		{"-(decimal) decimal", negate}, {"+(decimal) decimal", one(func(x *apd.Decimal) *apd.Decimal { return x })}, {"@(decimal) decimal", abs}, {"^(decimal, decimal) decimal", pow},
		{"-(float) float", func(_ *scalar.Context, a []types.Datum) (types.Datum, error) { return -a[0].(types.Float), nil }},
		{"+(float) float", func(_ *scalar.Context, a []types.Datum) (types.Datum, error) { return a[0], nil }},
		{"+(float4) float4", func(_ *scalar.Context, a []types.Datum) (types.Datum, error) { return a[0], nil }},
		{"-(float4) float4", func(_ *scalar.Context, a []types.Datum) (types.Datum, error) { return -a[0].(types.Float), nil }},
	})
	b.register(scalar.Immutable, []def{
		{"abs(decimal) decimal", abs}, {"pow(decimal, decimal) decimal", pow}, {"power(decimal, decimal) decimal", pow},
		{"floor(decimal) decimal", to(floor)}, {"ceil(decimal) decimal", to(ceil)}, {"ceiling(decimal) decimal", to(ceil)},
		{"trunc(decimal) decimal", to(trunc)}, {"trunc(decimal, int) decimal", to(trunc)},
		{"round(decimal) decimal", to(types.RoundDecimal)}, {"round(decimal, int) decimal", to(types.RoundDecimal)},
		{"sign(decimal) decimal", one(func(x *apd.Decimal) *apd.Decimal {
			if x.Form == apd.NaN {
				return x
			}
			return apd.New(int64(x.Sign()), 0)
		})},
		{"mod(decimal, decimal) decimal", decimalOp(modDecimals)}, {"div(decimal, decimal) decimal", decimalOp(intDivDecimals)},
		{"scale(decimal) int", func(_ *scalar.Context, a []types.Datum) (types.Datum, error) {
			if number(a[0]).Form != apd.Finite {
				return nil, nil
			}
			return types.Int(-number(a[0]).Exponent), nil
		}},
		{"min_scale(decimal) int", func(_ *scalar.Context, a []types.Datum) (types.Datum, error) {
			if number(a[0]).Form != apd.Finite {
				return nil, nil
			}
			return types.Int(-trimDecimal(number(a[0]), 0).Exponent), nil
		}},
		{"trim_scale(decimal) decimal", one(func(x *apd.Decimal) *apd.Decimal { return trimDecimal(x, 0) })},
		{"sqrt(decimal) decimal", decimalSqrt}, {"cbrt(decimal) decimal", decimalCbrt}, {"exp(decimal) decimal", decimalExp},
		{"ln(decimal) decimal", decimalLn}, {"log(decimal) decimal", decimalLog}, {"log10(decimal) decimal", decimalLog},
		{"log(decimal, decimal) decimal", decimalLog},
		{"gcd(decimal, decimal) decimal", decimalOp(gcdDecimals)}, {"lcm(decimal, decimal) decimal", decimalOp(lcmDecimals)},
	})
}

func gcdDecimals(x, y *apd.Decimal) (*apd.Decimal, error) {
	if x.Form != apd.Finite || y.Form != apd.Finite {
		return &apd.Decimal{Form: apd.NaN}, nil
	}
	scale := max(-x.Exponent, -y.Exponent, 0)
	r := &apd.Decimal{Exponent: -scale}
	r.Coeff.GCD(nil, nil, &types.RoundDecimal(x, scale).Coeff, &types.RoundDecimal(y, scale).Coeff)
	return r, nil
}

func lcmDecimals(x, y *apd.Decimal) (*apd.Decimal, error) {
	g, err := gcdDecimals(x, y)
	if g.Form != apd.Finite || g.IsZero() {
		return g, err
	}
	r, err := mulDecimals(truncated(x, g), y)
	if err != nil {
		return nil, err
	}
	return types.RoundDecimal(r.Abs(r), -g.Exponent), nil
}

// digitsBefore is the number of digits before the point, negative for zeros behind it.
func digitsBefore(x *apd.Decimal) int32 { return int32(x.NumDigits()) + x.Exponent }
