package builtins

import (
	"math"
	"math/big"

	"simulacrum/db/sql/internal/scalar"
	"simulacrum/db/sql/types"

	"github.com/cockroachdb/apd/v3"
)

func addStatistics(b *tables) {
	meanParts, momentParts := []string{"sum", "count"}, []string{"sum", "count", "sum_squares"}
	avg := func(c *scalar.Context) scalar.State { return &moments{c: c, what: mean} }
	b.registerAggregates([]agg{
		{"avg(int2) decimal", avg, meanParts, "final_avg"}, {"avg(int4) decimal", avg, meanParts, "final_avg"}, {"avg(int) decimal", avg, meanParts, "final_avg"},
		{"avg(decimal) decimal", avg, meanParts, "final_avg"},
		{"avg(float) float", func(*scalar.Context) scalar.State { return &floatMoments{what: mean} }, nil, ""},
		{"avg(interval) interval", func(*scalar.Context) scalar.State { return &intervalMean{} }, nil, ""},
	})
	for _, f := range []struct {
		name string
		what moment
	}{{"variance", sampleVariance}, {"var_samp", sampleVariance}, {"var_pop", variance}, {"stddev", sampleDeviation}, {"stddev_samp", sampleDeviation}, {"stddev_pop", deviation}, {"sqrdiff", squares}} {
		exact := func(c *scalar.Context) scalar.State { return &moments{c: c, what: f.what} }
		b.registerAggregates([]agg{
			{f.name + "(int2) decimal", exact, momentParts, "final_" + f.name}, {f.name + "(int4) decimal", exact, momentParts, "final_" + f.name},
			{f.name + "(int) decimal", exact, momentParts, "final_" + f.name}, {f.name + "(decimal) decimal", exact, momentParts, "final_" + f.name},
			{f.name + "(float) float", func(*scalar.Context) scalar.State { return &floatMoments{what: f.what} }, nil, ""},
		})
	}
	for _, name := range []string{"corr", "covar_pop", "covar_samp", "regr_avgx", "regr_avgy", "regr_intercept", "regr_r2", "regr_slope", "regr_sxx", "regr_sxy", "regr_syy"} {
		b.registerAggregates([]agg{{name + "(float, float) float", func(*scalar.Context) scalar.State { return &regression{name: name} }, nil, ""}})
	}
	b.registerAggregates([]agg{{"regr_count(float, float) int", newCount, nil, ""}})
}

// moment is what to compute of a number of values.
type moment uint8

const (
	mean moment = iota
	variance
	sampleVariance
	deviation
	sampleDeviation
	squares // sum of squared differences from the mean
)

// moments adds up integers and decimals, exactly.
type moments struct {
	fixed
	c           *scalar.Context
	what        moment
	n           int64
	ints        bigSum
	sum, square apd.Decimal
	special     *apd.Decimal // a sum with NaN or infinities
}

func (s *moments) Add(a []types.Datum) error {
	s.n++
	var x *apd.Decimal
	switch d := a[0].(type) {
	case types.Int:
		s.ints.add(int64(d))
		if s.what == mean {
			return nil
		}
		x = apd.New(int64(d), 0)
	case types.Decimal:
		x = d.Decimal
	}
	if x.Form != apd.Finite || s.special != nil {
		if s.special == nil {
			s.special = new(apd.Decimal)
		}
		r, err := addDecimals(s.special, x)
		s.special = r
		return err
	}
	c := exactContext()
	if a[0].Family() == types.DecimalFamily {
		if err := overflowIfFailed(c.Add(&s.sum, &s.sum, x)); err != nil {
			return err
		}
	}
	if s.what == mean {
		return nil
	}
	var sq apd.Decimal
	if err := overflowIfFailed(c.Mul(&sq, x, x)); err != nil {
		return err
	}
	err := overflowIfFailed(c.Add(&s.square, &s.square, &sq))
	return err
}

func (s *moments) Result() (types.Datum, error) {
	sample := s.what == sampleVariance || s.what == sampleDeviation
	if s.n == 0 || sample && s.n == 1 {
		return nil, nil
	}
	if s.special != nil {
		if s.what != mean {
			return types.Decimal{Decimal: &apd.Decimal{Form: apd.NaN}}, nil
		}
		return types.Decimal{Decimal: s.special}, nil
	}
	sum := new(apd.Decimal).Set(&s.sum)
	if s.ints.n > 0 {
		sum = s.ints.decimal()
	}
	n := apd.New(s.n, 0)
	if s.what == mean {
		return decimal(divDecimals(s.c, sum, n))
	}
	var num, sq apd.Decimal // n times the sum of squares, less the square of the sum
	c := exactContext()
	if err := overflowIfFailed(c.Mul(&num, n, &s.square)); err != nil {
		return nil, err
	}
	if err := overflowIfFailed(c.Mul(&sq, sum, sum)); err != nil {
		return nil, err
	}
	if err := overflowIfFailed(c.Sub(&num, &num, &sq)); err != nil {
		return nil, err
	}
	den := new(apd.Decimal)
	by := s.n
	if sample {
		by--
	}
	if s.what == squares {
		by = 1
	}
	if err := overflowIfFailed(c.Mul(den, n, apd.New(by, 0))); err != nil {
		return nil, err
	}
	if num.IsZero() {
		return types.Decimal{Decimal: new(apd.Decimal)}, nil
	}
	if s.what != deviation && s.what != sampleDeviation {
		return decimal(divDecimals(s.c, &num, den))
	}
	return s.root(&num, den)
}

func (s *moments) root(num, den *apd.Decimal) (types.Datum, error) {
	if postgresDialect(s.c) {
		scale := quotientScale(num, den)
		v := quotient(num, den, scale)
		return approximate(s.c, digitsBefore(v), scale, func(bits uint) *big.Float { return newFloat(bits).Sqrt(toBigFloat(v, bits)) })
	}
	ctx := exactContext()
	r := new(apd.Decimal)
	ctx.Precision = quotientDigits
	if err := overflowIfFailed(ctx.Quo(r, num, den)); err != nil {
		return nil, err
	}
	err := overflowIfFailed(ctx.Sqrt(r, r))
	if short := trimDecimal(r, 0); err == nil && short.NumDigits() <= quotientDigits/2 { // an exact root has no zeros at its end
		r = short
	}
	return decimal(r, err)
}

// floatMoments follows Youngs and Cramer, as PostgreSQL does: n, the sum, and the sum of squared differences.
type floatMoments struct {
	fixed
	what        moment
	n, sum, sxx float64
}

func (s *floatMoments) Add(a []types.Datum) error {
	x, previous := float(a[0]), s.sum
	s.n++
	s.sum += x
	if s.n > 1 {
		t := float64(x*s.n) - s.sum
		s.sxx += float64(t*t) / float64(s.n*(s.n-1))
	}
	return checkMoments(x, previous, s.sum, &s.sxx)
}

// checkMoments fails if a sum or a sum of squares has overflowed although the input was finite.
// Input that is not finite makes the sum of squares NaN.
func checkMoments(x, previousSum, sum float64, squares *float64) error {
	if x-x != 0 || previousSum-previousSum != 0 {
		*squares = math.NaN()
	} else if !finite(sum) || !finite(*squares) {
		return floatOverflow()
	}
	return nil
}

func (s *floatMoments) Result() (types.Datum, error) {
	sample := s.what == sampleVariance || s.what == sampleDeviation
	switch {
	case s.n == 0 || sample && s.n == 1:
		return nil, nil
	case s.what == mean:
		return types.Float(s.sum / s.n), nil
	case s.what == squares:
		return types.Float(s.sxx), nil
	}
	n := s.n
	if sample {
		n--
	}
	v := s.sxx / n
	if s.what == deviation || s.what == sampleDeviation {
		v = math.Sqrt(v)
	}
	return types.Float(v), nil
}

type intervalMean struct {
	intervalSum
	n int64
}

func (s *intervalMean) Add(a []types.Datum) error {
	s.n++
	return s.intervalSum.Add(a)
}

func (s *intervalMean) Result() (types.Datum, error) {
	if s.n == 0 {
		return nil, nil
	}
	return divideInterval(s.sum, float64(s.n))
}

// regression is the family of corr(y, x).
type regression struct {
	fixed
	name                     string
	n, sx, sxx, sy, syy, sxy float64
}

func (s *regression) Add(a []types.Datum) error {
	y, x := float(a[0]), float(a[1])
	previousX, previousY := s.sx, s.sy
	s.n++
	s.sx += x
	s.sy += y
	if s.n > 1 {
		tx, ty := float64(x*s.n)-s.sx, float64(y*s.n)-s.sy
		scale := 1 / float64(s.n*(s.n-1))
		s.sxx += float64(float64(tx*tx) * scale)
		s.syy += float64(float64(ty*ty) * scale)
		s.sxy += float64(float64(tx*ty) * scale)
	}
	if err := checkMoments(x, previousX, s.sx, &s.sxx); err != nil {
		return err
	}
	err := checkMoments(y, previousY, s.sy, &s.syy)
	if s.sxx != s.sxx || s.syy != s.syy {
		s.sxy = math.NaN()
	}
	return err
}

func (s *regression) Result() (types.Datum, error) {
	if s.n == 0 {
		return nil, nil
	}
	known := func(ok bool, v float64) (types.Datum, error) {
		if !ok {
			return nil, nil
		}
		return types.Float(v), nil
	}
	switch s.name {
	case "corr":
		return known(s.sxx != 0 && s.syy != 0, s.sxy/math.Sqrt(float64(s.sxx*s.syy)))
	case "covar_pop":
		return types.Float(s.sxy / s.n), nil
	case "covar_samp":
		return known(s.n > 1, s.sxy/(s.n-1))
	case "regr_avgx":
		return types.Float(s.sx / s.n), nil
	case "regr_avgy":
		return types.Float(s.sy / s.n), nil
	case "regr_intercept":
		return known(s.sxx != 0, (s.sy-float64(s.sx*s.sxy)/s.sxx)/s.n)
	case "regr_r2":
		if s.sxx != 0 && s.syy == 0 {
			return types.Float(1), nil
		}
		return known(s.sxx != 0, float64(s.sxy*s.sxy)/float64(s.sxx*s.syy))
	case "regr_slope":
		return known(s.sxx != 0, s.sxy/s.sxx)
	case "regr_sxx":
		return types.Float(s.sxx), nil
	case "regr_syy":
		return types.Float(s.syy), nil
	}
	return types.Float(s.sxy), nil
}
