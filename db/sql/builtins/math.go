package builtins

import (
	"math"

	"simulacrum/db/sql/internal/scalar"
	"simulacrum/db/sql/sqlstate"
	"simulacrum/db/sql/types"

	"github.com/cockroachdb/apd/v3"
)

func float(d types.Datum) float64 { return float64(d.(types.Float)) }

func number(d types.Datum) *apd.Decimal { return d.(types.Decimal).Decimal }

func outOfDomain() error {
	return sqlstate.New(sqlstate.NumericValueOutOfRange, "input is out of range")
}

// floatFunc returns a function of one float that fails outside of a domain, which may be nil.
func floatFunc(f func(float64) float64, inDomain func(float64) bool) evalFunc {
	return func(_ *scalar.Context, a []types.Datum) (types.Datum, error) {
		x := float(a[0])
		if x != x && inDomain != nil {
			return a[0], nil
		}
		if inDomain != nil && !inDomain(x) {
			return nil, outOfDomain()
		}
		return types.Float(f(x)), nil
	}
}

// rangeChecked returns a function of one float that fails if its result overflows or underflows.
func rangeChecked(f func(float64) float64) evalFunc {
	return func(_ *scalar.Context, a []types.Datum) (types.Datum, error) {
		x := float(a[0])
		r, err := checkFloat(f(x), types.FloatType, !finite(x), x == 0 || !finite(x))
		return types.Float(r), err
	}
}

func finite(x float64) bool { return !math.IsInf(x, 0) }

func unit(x float64) bool { return x >= -1 && x <= 1 }

//house:flat declarations
func addMath(b *tables) {
	cot := func(x float64) float64 { return 1 / tanFloat(x) }
	for _, f := range []struct {
		name     string
		f        func(float64) float64
		inDomain func(float64) bool
	}{
		{"sin", sinFloat, finite}, {"cos", cosFloat, finite}, {"tan", tanFloat, finite}, {"cot", cot, finite},
		{"sind", sinDegrees, finite}, {"cosd", cosDegrees, finite}, {"tand", tanDegrees, finite}, {"cotd", cotDegrees, finite},
		{"asin", asinFloat, unit}, {"acos", acosFloat, unit}, {"atan", atanFloat, nil},
		{"asind", asinDegrees, unit}, {"acosd", acosDegrees, unit}, {"atand", func(x float64) float64 { return arcDegrees(atanFloat(x)) }, nil},
		{"sinh", sinhFloat, nil}, {"cosh", coshFloat, nil}, {"tanh", tanhFloat, nil}, {"asinh", asinhFloat, nil},
		{"acosh", acoshFloat, func(x float64) bool { return x >= 1 }}, {"atanh", atanhFloat, unit},
		{"cbrt", cbrtFloat, nil},
		{"floor", math.Floor, nil}, {"ceil", math.Ceil, nil}, {"ceiling", math.Ceil, nil}, {"trunc", math.Trunc, nil}, {"round", math.RoundToEven, nil},
		{"abs", math.Abs, nil},
		{"sign", func(x float64) float64 {
			if x == 0 || x != x {
				return 0
			}
			return math.Copysign(1, x)
		}, nil},
	} {
		b.register(scalar.Immutable, []def{{f.name + "(float) float", floatFunc(f.f, f.inDomain)}})
	}
	b.register(scalar.Immutable, []def{
		{"degrees(float) float", rangeChecked(toDegrees)}, {"radians(float) float", rangeChecked(toRadians)},
		{"exp(float) float", floatExp}, {"abs(float4) float4", floatFunc(math.Abs, nil)},
	})
	b.addRoots()
}

// floatExp is exp. A result that is too small is 0 in CockroachDB and an error in PostgreSQL.
func floatExp(c *scalar.Context, a []types.Datum) (types.Datum, error) {
	x := float(a[0])
	r, err := checkFloat(expFloat(x), types.FloatType, !finite(x), !finite(x) || !postgresDialect(c))
	return types.Float(r), err
}

// addRoots has roots, powers, logarithms and what takes more than one float.
//
//house:flat declarations
func (b *tables) addRoots() {
	sqrt := func(_ *scalar.Context, a []types.Datum) (types.Datum, error) {
		if float(a[0]) < 0 {
			return nil, sqlstate.New(sqlstate.InvalidArgumentForPower, "cannot take square root of a negative number")
		}
		return types.Float(math.Sqrt(float(a[0]))), nil
	}
	log := func(f func(float64) float64) evalFunc {
		return func(_ *scalar.Context, a []types.Datum) (types.Datum, error) {
			if err := checkLog(float(a[0]) == 0, float(a[0]) < 0); err != nil {
				return nil, err
			}
			return types.Float(f(float(a[0]))), nil
		}
	}
	pow := func(_ *scalar.Context, a []types.Datum) (types.Datum, error) { return power(float(a[0]), float(a[1])) }
	b.registerOperators([]def{{"^(float, float) float", pow}, {"|/(float) float", sqrt}, {"||/(float) float", floatFunc(cbrtFloat, nil)}, {"@(float) float", floatFunc(math.Abs, nil)},
		{"@(float4) float4", floatFunc(math.Abs, nil)}})
	b.register(scalar.Immutable, []def{
		{"sqrt(float) float", sqrt}, {"pow(float, float) float", pow}, {"power(float, float) float", pow},
		{"ln(float) float", log(logFloat)}, {"log(float) float", log(log10Float)}, {"log10(float) float", log(log10Float)},
		{"log(float, float) float", func(_ *scalar.Context, a []types.Datum) (types.Datum, error) {
			for _, x := range a {
				if err := checkLog(float(x) == 0, float(x) < 0); err != nil {
					return nil, err
				}
			}
			if x, base := float(a[1]), float(a[0]); base == 1 {
				return nil, divisionByZero()
			} else if x-x != 0 || base-base != 0 {
				return types.Float(logFloat(x) / logFloat(base)), nil
			}
			return types.Float(logDouble(whole(float(a[1]))).div(logDouble(whole(float(a[0])))).value()), nil
		}},
		{"atan2(float, float) float", func(_ *scalar.Context, a []types.Datum) (types.Datum, error) {
			return types.Float(atan2Float(float(a[0]), float(a[1]))), nil
		}},
		{"atan2d(float, float) float", func(_ *scalar.Context, a []types.Datum) (types.Datum, error) {
			return types.Float(arcDegrees(atan2Float(float(a[0]), float(a[1])))), nil
		}},
		{"pi() float", func(*scalar.Context, []types.Datum) (types.Datum, error) { return types.Float(math.Pi), nil }},
		{"isnan(float) bool", func(_ *scalar.Context, a []types.Datum) (types.Datum, error) {
			return types.Bool(float(a[0]) != float(a[0])), nil
		}},
		{"isnan(decimal) bool", func(_ *scalar.Context, a []types.Datum) (types.Datum, error) {
			return types.Bool(number(a[0]).Form == apd.NaN), nil
		}},
		{"mod(float, float) float", func(c *scalar.Context, a []types.Datum) (types.Datum, error) {
			if float(a[1]) == 0 {
				return nil, divisionByZero()
			}
			return types.Float(math.Mod(float(a[0]), float(a[1]))), nil
		}},
		{"div(float, float) float", func(c *scalar.Context, a []types.Datum) (types.Datum, error) {
			if float(a[1]) == 0 {
				return nil, divisionByZero()
			}
			r, err := checkFloat(math.Trunc(float(a[0])/float(a[1])), types.FloatType, !finite(float(a[0])), true)
			return types.Float(r), err
		}},
		{"round(float, int) float", func(_ *scalar.Context, a []types.Datum) (types.Datum, error) {
			return roundFloat(float(a[0]), integer(a[1]))
		}},
		{"width_bucket(float, float, float, int) int", widthBucket},
		{"width_bucket(decimal, decimal, decimal, int) int", widthBucket},
		{"width_bucket(anyelement, anyarray) int", func(c *scalar.Context, a []types.Datum) (types.Datum, error) {
			n := 0
			if len(a[1].(*types.Array).Dims) > 1 {
				return nil, sqlstate.New(sqlstate.ArraySubscriptError, "thresholds must be one-dimensional array")
			}
			if indexOf(a[1].(*types.Array), nil, 0) >= 0 {
				return nil, sqlstate.New(sqlstate.NullValueNotAllowed, "thresholds array must not contain NULLs")
			}
			for _, it := range a[1].(*types.Array).Items {
				if orderOf(postgresDialect(c))(a[0], it) >= 0 {
					n++
				}
			}
			return types.Int(n), nil
		}},
	})
	narrowBucket := func(c *scalar.Context, a []types.Datum) (types.Datum, error) {
		d, err := widthBucket(c, a)
		if err != nil {
			return nil, err
		}
		return types.Fit(d, types.Int4Type, types.Explicit)
	}
	b.registerPostgres(scalar.Immutable, []def{
		{"width_bucket(float, float, float, int4) int4", narrowBucket}, {"width_bucket(decimal, decimal, decimal, int4) int4", narrowBucket},
	})
	b.register(scalar.Volatile, []def{{"random() float", func(c *scalar.Context, _ []types.Datum) (types.Datum, error) {
		s, err := session(c)
		if err != nil {
			return nil, err
		}
		return types.Float(float64(s.Random()>>11) / (1 << 53)), nil
	}}})
}

func session(c *scalar.Context) (scalar.Session, error) {
	if c == nil || c.Session == nil {
		return nil, sqlstate.New(sqlstate.FeatureNotSupported, "this function needs a session, and there is none here")
	}
	return c.Session, nil
}

func checkLog(zero, negative bool) error {
	switch {
	case zero:
		return sqlstate.New(sqlstate.InvalidArgumentForLogarithm, "cannot take logarithm of zero")
	case negative:
		return sqlstate.New(sqlstate.InvalidArgumentForLogarithm, "cannot take logarithm of a negative number")
	}
	return nil
}

func power(x, y float64) (types.Datum, error) {
	switch {
	case x != x || y != y:
		return types.Float(powFloat(x, y)), nil
	case x == 0 && y < 0:
		return nil, sqlstate.New(sqlstate.InvalidArgumentForPower, "zero raised to a negative power is undefined")
	case x < 0 && math.Trunc(y) != y:
		return nil, sqlstate.New(sqlstate.InvalidArgumentForPower, "a negative number raised to a non-integer power yields a complex result")
	}
	r := powFloat(x, y)
	if math.IsInf(r, 0) && finite(x) && finite(y) {
		return nil, floatOverflow()
	}
	if r == 0 && x != 0 && finite(x) && finite(y) {
		return nil, sqlstate.New(sqlstate.NumericValueOutOfRange, "value out of range: underflow")
	}
	return types.Float(r), nil
}

// roundFloat rounds to digits after the point, as the float's shortest text has them.
func roundFloat(x float64, digits int64) (types.Datum, error) {
	if x-x != 0 || digits > 330 {
		return types.Float(x), nil
	}
	if digits < -330 {
		return types.Float(0), nil
	}
	d, err := apd.New(0, 0).SetFloat64(x)
	if err != nil {
		return nil, err
	}
	r, err := types.Cast(types.Decimal{Decimal: types.RoundDecimal(d, int32(digits))}, types.DecimalType, types.FloatType, nil, types.Explicit)
	return r, err
}

// widthBucket is width_bucket(x, low, high, count) of floats or decimals.
func widthBucket(c *scalar.Context, a []types.Datum) (types.Datum, error) {
	var v [3]*apd.Decimal
	for i := range v {
		if f, ok := a[i].(types.Float); ok {
			v[i], _ = new(apd.Decimal).SetFloat64(float64(f))
		} else {
			v[i] = number(a[i])
		}
	}
	x, low, high, n := v[0], v[1], v[2], integer(a[3])
	switch {
	case n <= 0:
		return nil, sqlstate.New("2201G", "count must be greater than zero")
	case nan(x, low) != nil || nan(x, high) != nil:
		return nil, sqlstate.New("2201G", "operand, lower bound, and upper bound cannot be NaN")
	case low.Form != apd.Finite || high.Form != apd.Finite:
		return nil, sqlstate.New("2201G", "lower and upper bounds must be finite")
	case low.Cmp(high) == 0:
		return nil, sqlstate.New("2201G", "lower bound cannot equal upper bound")
	}
	direction := high.Cmp(low)
	switch {
	case x.Cmp(low) == -direction:
		return types.Int(0), nil
	case x.Cmp(high) != -direction && n == math.MaxInt64:
		return nil, intOutOfRange(types.IntType)
	case x.Cmp(high) != -direction:
		return types.Int(n + 1), nil
	}
	if f, ok := a[0].(types.Float); ok && postgresDialect(c) {
		// PostgreSQL rounds each step. Where a step overflows, the exact result follows below.
		bucket := float64(float64(n)*(float64(f)-float(a[1])))/(float(a[2])-float(a[1])) + 1
		if bucket-bucket == 0 {
			return types.Int(bucket), nil
		}
	}
	var part, size apd.Decimal
	exact := exactContext()
	ed := apd.MakeErrDecimal(&exact)
	ed.Mul(&part, ed.Sub(&part, x, low), apd.New(n, 0))
	if ed.Sub(&size, high, low); ed.Err() != nil {
		return nil, decimalOverflow()
	}
	if a[0].Family() == types.DecimalFamily && postgresDialect(c) {
		part.Set(quotient(&part, &size, quotientScale(&part, &size)))
		size.SetInt64(1)
	}
	bucket, err := truncated(&part, &size).Int64()
	return types.Int(bucket + 1), err
}
