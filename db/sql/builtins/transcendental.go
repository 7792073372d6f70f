package builtins

import (
	"math"
	"math/big"

	"simulacrum/db/sql/internal/scalar"
	"simulacrum/db/sql/sqlstate"
	"simulacrum/db/sql/types"

	"github.com/cockroachdb/apd/v3"
)

// Roots, logarithms and powers of decimals are computed with big.Float, which gives the same bits
// on every machine, and then rounded: to 20 significant digits as in CockroachDB, or with the
// PostgreSQL dialect to the scale that numeric.c selects.

const (
	// minDigits is the number of significant digits that PostgreSQL's scale provides at least.
	minDigits = 16
	// maxResultScale is the largest scale that PostgreSQL selects.
	maxResultScale = 1000
	// maxExpArgument is the largest argument of exp.
	maxExpArgument = 6000

	log10OfE = 0.434294481903252
)

// approximate returns the rounded result of f, which must compute to a precision given in bits.
// The result has about wholeDigits digits before the point, and with the PostgreSQL dialect at
// least scale digits after it, and as many as any of the arguments.
func approximate(c *scalar.Context, wholeDigits, scale int32, f func(bits uint) *big.Float, args ...*apd.Decimal) (types.Datum, error) {
	const bitsPerDigit, guardBits = 4, 64
	if !postgresDialect(c) {
		r := f(quotientDigits*bitsPerDigit + guardBits)
		if r.MantExp(nil) < -3*maxDecimalScale {
			return types.Decimal{Decimal: new(apd.Decimal)}, nil
		}
		d, _, err := apd.NewFromString(r.Text('e', quotientDigits-1))
		if err != nil {
			return nil, decimalOverflow()
		}
		return decimal(trimDecimal(d, 0), nil)
	}
	for _, a := range args {
		scale = max(scale, -a.Exponent)
	}
	scale = min(max(scale, 0), maxResultScale)
	r := f(uint(max(wholeDigits, 0)+scale)*bitsPerDigit + guardBits)
	d := &apd.Decimal{Exponent: -scale, Negative: r.Sign() < 0}
	r.Mul(r.Abs(r), new(big.Float).SetInt(power10(scale).MathBigInt()))
	coefficient, _ := r.Add(r, big.NewFloat(0.5)).Int(nil)
	d.Coeff.SetMathBigInt(coefficient)
	return decimal(d, nil)
}

func newFloat(bits uint) *big.Float { return new(big.Float).SetPrec(bits) }

// toBigFloat converts a finite decimal.
func toBigFloat(x *apd.Decimal, bits uint) *big.Float {
	f := newFloat(bits).SetInt(x.Coeff.MathBigInt())
	if scale := newFloat(bits).SetInt(power10(max(x.Exponent, -x.Exponent)).MathBigInt()); x.Exponent < 0 {
		f.Quo(f, scale)
	} else {
		f.Mul(f, scale)
	}
	if x.Negative {
		f.Neg(f)
	}
	return f
}

// bigExp sums the Taylor series of x/2^k and squares the sum k times.
func bigExp(x *big.Float, bits uint) *big.Float {
	k := max(x.MantExp(nil), 0) + 8
	bits += uint(k)
	small := newFloat(bits).Set(x)
	small.SetMantExp(small, -k)
	total, term := newFloat(bits).SetInt64(1), newFloat(bits).SetInt64(1)
	for n := int64(1); term.Sign() != 0 && term.MantExp(nil) > -int(bits); n++ {
		term.Quo(term.Mul(term, small), new(big.Float).SetInt64(n))
		total.Add(total, term)
	}
	for range k {
		total.Mul(total, total)
	}
	return total
}

// bigLn returns the natural logarithm of a positive decimal.
func bigLn(x *apd.Decimal, bits uint) *big.Float {
	// All digits of x matter if it is close to 1.
	mantissa := toBigFloat(x, bits+uint(x.Coeff.BitLen()))
	exponent := mantissa.MantExp(mantissa)
	if mantissa.Cmp(big.NewFloat(0.75)) < 0 {
		mantissa.SetMantExp(mantissa, 1)
		exponent--
	}
	r := lnNearOne(mantissa, bits)
	if exponent != 0 {
		ln2 := lnNearOne(big.NewFloat(2), bits)
		r.Add(r, ln2.Mul(ln2, new(big.Float).SetInt64(int64(exponent))))
	}
	return r
}

// lnNearOne sums the series of 2*atanh((x-1)/(x+1)).
func lnNearOne(x *big.Float, bits uint) *big.Float {
	one := big.NewFloat(1)
	power := newFloat(bits).Quo(newFloat(bits).Sub(x, one), newFloat(bits).Add(x, one))
	square, total, term := newFloat(bits).Mul(power, power), newFloat(bits).Set(power), newFloat(bits)
	for n := int64(3); power.Sign() != 0 && power.MantExp(nil) > total.MantExp(nil)-int(bits); n += 2 {
		total.Add(total, term.Quo(power.Mul(power, square), new(big.Float).SetInt64(n)))
	}
	return total.SetMantExp(total, 1)
}

// lnWeight estimates the position of the first digit of ln(x), as PostgreSQL does.
func lnWeight(x *apd.Decimal) int32 {
	if x.Cmp(apd.New(9, -1)) >= 0 && x.Cmp(apd.New(11, -1)) <= 0 {
		distance, _ := subDecimals(x, apd.New(1, 0))
		if distance.IsZero() {
			return 0
		}
		return digitsBefore(distance) - 1
	}
	estimate, _ := bigLn(x, 64).Float64()
	return int32(log10Float(math.Abs(estimate)))
}

func decimalSqrt(c *scalar.Context, a []types.Datum) (types.Datum, error) {
	x := number(a[0])
	if x.Form != apd.NaN && x.Sign() < 0 {
		return nil, sqlstate.New(sqlstate.InvalidArgumentForPower, "cannot take square root of a negative number")
	}
	if x.Form != apd.Finite {
		return a[0], nil
	}
	weight, _ := firstGroup(x)
	digits := 2*weight + 1
	return approximate(c, digits+1, minDigits-digits, func(bits uint) *big.Float {
		return newFloat(bits).Sqrt(toBigFloat(x, bits))
	}, x)
}

func decimalCbrt(c *scalar.Context, a []types.Datum) (types.Datum, error) {
	x := number(a[0])
	if x.Form != apd.Finite || x.IsZero() {
		return a[0], nil
	}
	digits := digitsBefore(x) / 3
	return approximate(c, digits+1, minDigits-digits, func(bits uint) *big.Float {
		ln := bigLn(new(apd.Decimal).Abs(x), bits)
		r := bigExp(ln.Quo(ln, big.NewFloat(3)), bits)
		if x.Negative {
			r.Neg(r)
		}
		return r
	}, x)
}

func decimalExp(c *scalar.Context, a []types.Datum) (types.Datum, error) {
	x := number(a[0])
	if x.Form == apd.Infinite && x.Negative {
		return types.Decimal{Decimal: new(apd.Decimal)}, nil
	}
	if x.Form != apd.Finite {
		return a[0], nil
	}
	estimate, _ := toBigFloat(x, 64).Float64()
	if estimate >= maxExpArgument {
		return nil, decimalOverflow()
	}
	digits := int32(max(float64(estimate*log10OfE), -types.MaxDigits))
	return approximate(c, digits+1, minDigits-digits, func(bits uint) *big.Float {
		if digits == -types.MaxDigits {
			return newFloat(bits)
		}
		return bigExp(toBigFloat(x, bits), bits)
	}, x)
}

func checkLogArgument(x *apd.Decimal) error {
	return checkLog(x.IsZero(), x.Form != apd.NaN && x.Negative)
}

func decimalLn(c *scalar.Context, a []types.Datum) (types.Datum, error) {
	x := number(a[0])
	if err := checkLogArgument(x); err != nil || x.Form != apd.Finite {
		return a[0], err
	}
	weight := lnWeight(x)
	return approximate(c, weight+1, minDigits-weight, func(bits uint) *big.Float { return bigLn(x, bits) }, x)
}

// decimalLog is log(x), to the base 10, and log(base, x).
func decimalLog(c *scalar.Context, a []types.Datum) (types.Datum, error) {
	base, x := apd.New(10, 0), number(a[len(a)-1])
	if len(a) == 2 {
		base = number(a[0])
	}
	if r := nan(base, x); r != nil {
		return decimal(r, nil)
	}
	for _, d := range []*apd.Decimal{base, x} {
		if err := checkLogArgument(d); err != nil {
			return nil, err
		}
	}
	switch {
	case base.Form == apd.Infinite && x.Form == apd.Infinite:
		return decimal(&apd.Decimal{Form: apd.NaN}, nil)
	case base.Form == apd.Infinite:
		return decimal(new(apd.Decimal), nil)
	case x.Form == apd.Infinite:
		return decimal(x, nil)
	case isOne(base):
		return nil, divisionByZero()
	}
	weight := lnWeight(x) - lnWeight(base)
	return approximate(c, weight+2, minDigits-weight, func(bits uint) *big.Float {
		return newFloat(bits).Quo(bigLn(x, bits), bigLn(base, bits))
	}, base, x)
}

func isOne(d *apd.Decimal) bool { return types.CompareDecimals(d, apd.New(1, 0)) == 0 }

func decimalPower(c *scalar.Context, a []types.Datum) (types.Datum, error) {
	x, y := number(a[0]), number(a[1])
	if r := nan(x, y); r != nil {
		if isOne(x) || y.IsZero() {
			r = apd.New(1, 0)
		}
		return decimal(r, nil)
	}
	exponent := rounded(apd.RoundDown)(y, 0)
	integral := y.Cmp(exponent) == 0
	switch {
	case x.IsZero() && y.Sign() < 0:
		return nil, sqlstate.New(sqlstate.InvalidArgumentForPower, "zero raised to a negative power is undefined")
	case x.Sign() < 0 && !integral:
		return nil, sqlstate.New(sqlstate.InvalidArgumentForPower, "a negative number raised to a non-integer power yields a complex result")
	}
	negative := x.Sign() < 0 && y.Form == apd.Finite && exponent.Coeff.Bit(0) == 1
	if x.Form == apd.Infinite || y.Form == apd.Infinite {
		return decimal(infinitePower(x, y, negative), nil)
	}
	n, err := exponent.Int64()
	small := integral && err == nil && n == int64(int32(n))
	base, ln := new(apd.Decimal).Abs(x), 0.0
	if !x.IsZero() {
		ln, _ = newFloat(64).Mul(bigLn(base, 64), toBigFloat(y, 64)).Float64()
	}
	digits := int32(min(max(float64(ln*log10OfE), -types.MaxDigits), types.MaxDigits))
	switch {
	case digits == types.MaxDigits || !small && postgresDialect(c) && ln > maxExpArgument:
		return nil, decimalOverflow()
	case small && n >= 0 && n*x.NumDigits() <= 4000 && digits > -2000:
		return exactPower(c, x, n)
	case x.IsZero():
		return approximate(c, 0, minDigits, newFloat)
	}
	scale, args := minDigits-digits, []*apd.Decimal{x, y}
	if small {
		scale, args = minDigits, args[:1]
	}
	return approximate(c, digits+1, scale, func(bits uint) *big.Float {
		r := newFloat(bits)
		if small && digits > -types.MaxDigits {
			r = bigIntPower(toBigFloat(base, bits+32), n)
		} else if digits > -types.MaxDigits {
			r = bigExp(r.Mul(bigLn(base, bits), toBigFloat(y, bits)), bits)
		}
		if negative {
			r.Neg(r)
		}
		return r
	}, args...)
}

// exactPower returns x^n without rounding, or with the PostgreSQL dialect rounded to its scale.
func exactPower(c *scalar.Context, x *apd.Decimal, n int64) (types.Datum, error) {
	r := &apd.Decimal{Exponent: x.Exponent * int32(n), Negative: x.Negative && n%2 == 1}
	r.Coeff.Exp(&x.Coeff, apd.NewBigInt(n), nil)
	if postgresDialect(c) {
		return decimal(types.RoundDecimal(r, min(max(minDigits, -x.Exponent), maxResultScale)), nil)
	}
	return decimal(trimDecimal(r, 0), nil)
}

// bigIntPower returns x^n by repeated squaring. It overwrites x.
func bigIntPower(x *big.Float, n int64) *big.Float {
	r := newFloat(x.Prec()).SetInt64(1)
	if n < 0 {
		x.Quo(r, x)
	}
	for n = max(n, -n); n > 0; n >>= 1 {
		if n&1 == 1 {
			r.Mul(r, x)
		}
		x.Mul(x, x)
	}
	return r
}

// infinitePower returns x^y where x or y is infinite.
func infinitePower(x, y *apd.Decimal, negative bool) *apd.Decimal {
	one := apd.New(1, 0)
	switch magnitude := new(apd.Decimal).Abs(x).Cmp(one); {
	case magnitude == 0 || y.IsZero():
		return one
	case magnitude > 0 == (y.Sign() > 0):
		return infinity(negative)
	}
	return new(apd.Decimal)
}
