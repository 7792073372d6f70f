package builtins

import (
	"simulacrum/db/sql/internal/scalar"
	"simulacrum/db/sql/sqlstate"
	"simulacrum/db/sql/types"

	"github.com/cockroachdb/apd/v3"
)

// smallestExponent is that of 1/Infinity in CockroachDB: a zero with as many digits as its decimals can have.
const smallestExponent = -2019

// quotientDigits is how many significant digits a quotient of decimals has unless the session asks for PostgreSQL's scale.
const quotientDigits = 20

func addDecimalOperators(b *tables) {
	b.registerOperators([]def{
		{"+(decimal, decimal) decimal", decimalOp(addDecimals)},
		{"-(decimal, decimal) decimal", decimalOp(subDecimals)},
		{"*(decimal, decimal) decimal", decimalOp(mulDecimals)},
		{"/(decimal, decimal) decimal", func(c *scalar.Context, a []types.Datum) (types.Datum, error) {
			r, err := divDecimals(c, a[0].(types.Decimal).Decimal, a[1].(types.Decimal).Decimal)
			return decimal(r, err)
		}},
		{"/(int2, int2) decimal", divInts},
		{"/(int4, int4) decimal", divInts},
		{"/(int, int) decimal", divInts},
		{"%(decimal, decimal) decimal", decimalOp(modDecimals)},
		{"//(decimal, decimal) decimal", decimalOp(intDivDecimals)},
	})
}

func divInts(c *scalar.Context, a []types.Datum) (types.Datum, error) {
	r, err := divDecimals(c, apd.New(int64(a[0].(types.Int)), 0), apd.New(int64(a[1].(types.Int)), 0))
	return decimal(r, err)
}

// maxDecimalScale is the largest number of digits after the point.
const maxDecimalScale = 16383

func decimalOverflow() error {
	return sqlstate.New(sqlstate.NumericValueOutOfRange, "value overflows numeric format")
}

// overflowIfFailed turns an error of package apd, whose only failure in exact arithmetic is an
// exponent out of range, into an SQL error.
func overflowIfFailed(_ apd.Condition, err error) error {
	if err != nil {
		return decimalOverflow()
	}
	return nil
}

// decimal returns r as a value, within the limits of the type.
func decimal(r *apd.Decimal, err error) (types.Datum, error) {
	if err != nil {
		return nil, err
	}
	if r.Form == apd.Finite {
		if r.Exponent < -maxDecimalScale {
			r = types.RoundDecimal(r, maxDecimalScale)
		}
		if r.IsZero() {
			r.Negative = false
		}
		if r.NumDigits()+int64(r.Exponent) > types.MaxDigits {
			return nil, decimalOverflow()
		}
	}
	return types.Decimal{Decimal: r}, nil
}

func decimalOp(f func(a, b *apd.Decimal) (*apd.Decimal, error)) evalFunc {
	return func(_ *scalar.Context, a []types.Datum) (types.Datum, error) {
		return decimal(f(a[0].(types.Decimal).Decimal, a[1].(types.Decimal).Decimal))
	}
}

// exactContext computes without rounding.
func exactContext() apd.Context {
	return apd.Context{MaxExponent: apd.MaxExponent, MinExponent: apd.MinExponent, Rounding: apd.RoundHalfUp}
}

// nan is the result of anything with NaN in it; nil if there is none.
func nan(a, b *apd.Decimal) *apd.Decimal {
	if a.Form == apd.NaN || b.Form == apd.NaN {
		return &apd.Decimal{Form: apd.NaN}
	}
	return nil
}

func infinity(negative bool) *apd.Decimal {
	return &apd.Decimal{Form: apd.Infinite, Negative: negative}
}

func addDecimals(a, b *apd.Decimal) (*apd.Decimal, error) {
	r := nan(a, b)
	switch {
	case r != nil:
		return r, nil
	case a.Form == apd.Infinite && b.Form == apd.Infinite && a.Negative != b.Negative:
		return &apd.Decimal{Form: apd.NaN}, nil
	case a.Form == apd.Infinite:
		return infinity(a.Negative), nil
	case b.Form == apd.Infinite:
		return infinity(b.Negative), nil
	}
	r = new(apd.Decimal)
	c := exactContext()
	err := overflowIfFailed(c.Add(r, a, b))
	return r, err
}

func subDecimals(a, b *apd.Decimal) (*apd.Decimal, error) {
	var n apd.Decimal
	n.Neg(b)
	if b.Form == apd.NaN {
		n.Set(b)
	}
	return addDecimals(a, &n)
}

func mulDecimals(a, b *apd.Decimal) (*apd.Decimal, error) {
	r := nan(a, b)
	switch {
	case r != nil:
		return r, nil
	case a.Form == apd.Infinite || b.Form == apd.Infinite:
		if a.IsZero() || b.IsZero() {
			return &apd.Decimal{Form: apd.NaN}, nil
		}
		return infinity(a.Negative != b.Negative), nil
	}
	r = new(apd.Decimal)
	c := exactContext()
	err := overflowIfFailed(c.Mul(r, a, b))
	return r, err
}

// divDecimals divides with 20 significant digits, or with the scale that PostgreSQL chooses: at least 16 significant digits, and as many after the point as an argument has.
func divDecimals(c *scalar.Context, a, b *apd.Decimal) (*apd.Decimal, error) {
	if r := nan(a, b); r != nil {
		return r, nil
	}
	switch {
	case a.Form == apd.Infinite && b.Form == apd.Infinite:
		return &apd.Decimal{Form: apd.NaN}, nil
	case b.IsZero():
		return nil, divisionByZero()
	case a.Form == apd.Infinite:
		return infinity(a.Negative != b.Negative), nil
	case b.Form == apd.Infinite && !postgresDialect(c):
		return &apd.Decimal{Exponent: smallestExponent}, nil
	case b.Form == apd.Infinite:
		return new(apd.Decimal), nil
	case postgresDialect(c):
		return quotient(a, b, quotientScale(a, b)), nil
	}
	r := new(apd.Decimal)
	ctx := exactContext()
	ctx.Precision = quotientDigits
	if err := overflowIfFailed(ctx.Quo(r, a, b)); err != nil {
		return nil, err
	}
	return trimDecimal(r, max(b.Exponent-a.Exponent, 0)), nil
}

// trimDecimal removes zeros at the end of a fraction, down to scale digits.
func trimDecimal(r *apd.Decimal, scale int32) *apd.Decimal {
	if r.Form != apd.Finite || r.Exponent >= -scale {
		return types.RoundDecimal(r, scale)
	}
	var s apd.Decimal
	s.Reduce(r)
	return types.RoundDecimal(r, max(-s.Exponent, scale))
}

// quotientScale is numeric.c's select_div_scale, which counts in groups of four digits.
func quotientScale(a, b *apd.Decimal) int32 {
	wa, fa := firstGroup(a)
	wb, fb := firstGroup(b)
	w := wa - wb
	if fa <= fb {
		w--
	}
	return min(max(16-w*4, -a.Exponent, -b.Exponent, 0), 1000)
}

// firstGroup returns the weight of the highest group of four digits (0: the one before the point), and the group.
func firstGroup(d *apd.Decimal) (weight int32, group int64) {
	if d.IsZero() {
		return 0, 0
	}
	top := int32(d.NumDigits()) + d.Exponent // digits before the point
	weight = (top + 3) / 4
	if top <= 0 {
		weight = top / 4
	}
	n := top - (weight-1)*4 // digits in the first group
	var q apd.BigInt
	drop := int32(d.NumDigits()) - n
	if drop >= 0 {
		q.Quo(&d.Coeff, power10(drop))
	} else {
		q.Mul(&d.Coeff, power10(-drop))
	}
	return weight - 1, q.Int64()
}

func power10(n int32) *apd.BigInt {
	return new(apd.BigInt).Exp(apd.NewBigInt(10), apd.NewBigInt(int64(n)), nil)
}

// quotient divides and rounds half away from zero to scale digits after the point.
func quotient(a, b *apd.Decimal, scale int32) *apd.Decimal {
	num, den := new(apd.BigInt).Set(&a.Coeff), new(apd.BigInt).Set(&b.Coeff)
	if shift := scale + a.Exponent - b.Exponent; shift >= 0 {
		num.Mul(num, power10(shift))
	} else {
		den.Mul(den, power10(-shift))
	}
	var q, rem apd.BigInt
	q.QuoRem(num, den, &rem)
	rem.Add(&rem, &rem)
	if rem.Cmp(den) >= 0 {
		q.Add(&q, apd.NewBigInt(1))
	}
	r := &apd.Decimal{Exponent: -scale, Negative: a.Negative != b.Negative}
	r.Coeff.Set(&q)
	return r
}

func modDecimals(a, b *apd.Decimal) (*apd.Decimal, error) {
	if r := nan(a, b); r != nil {
		return r, nil
	}
	switch {
	case b.IsZero():
		return nil, divisionByZero()
	case a.Form == apd.Infinite:
		return &apd.Decimal{Form: apd.NaN}, nil
	case b.Form == apd.Infinite:
		return new(apd.Decimal).Set(a), nil
	}
	q := truncated(a, b)
	var p apd.Decimal
	ctx := exactContext()
	if err := overflowIfFailed(ctx.Mul(&p, q, b)); err != nil {
		return nil, err
	}
	r := new(apd.Decimal)
	err := overflowIfFailed(ctx.Sub(r, a, &p))
	return r, err
}

// truncated is the quotient without its fraction.
func truncated(a, b *apd.Decimal) *apd.Decimal {
	num, den := new(apd.BigInt).Set(&a.Coeff), new(apd.BigInt).Set(&b.Coeff)
	if shift := a.Exponent - b.Exponent; shift >= 0 {
		num.Mul(num, power10(shift))
	} else {
		den.Mul(den, power10(-shift))
	}
	r := &apd.Decimal{Negative: a.Negative != b.Negative}
	r.Coeff.Quo(num, den)
	return r
}

func intDivDecimals(a, b *apd.Decimal) (*apd.Decimal, error) {
	if r := nan(a, b); r != nil {
		return r, nil
	}
	switch {
	case b.IsZero():
		return nil, divisionByZero()
	case a.Form == apd.Infinite && b.Form == apd.Infinite:
		return &apd.Decimal{Form: apd.NaN}, nil
	case a.Form == apd.Infinite:
		return infinity(a.Negative != b.Negative), nil
	case b.Form == apd.Infinite:
		return new(apd.Decimal), nil
	}
	return truncated(a, b), nil
}
