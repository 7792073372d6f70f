package builtins

import (
	"math"
	"math/big"
)

// Functions of floats give the same bits on every processor. Package math does not promise that: some of its functions are
// written in assembly, and compilers fuse products and sums where the processor can. These compute with pairs of floats, some 106 bits
// together, and round once at the end, so that they also agree with C libraries almost always.

// double is the sum of two floats; lo is less than half a unit in the last place of hi.
type double struct{ hi, lo float64 }

func quickSum(a, b float64) double {
	s := a + b
	return double{s, b - (s - a)}
}

func sum(a, b float64) double {
	s := a + b
	t := s - a
	return double{s, (a - (s - t)) + (b - t)}
}

func product(a, b float64) double {
	p := float64(a * b)
	return double{p, math.FMA(a, b, -p)}
}

func (a double) add(b double) double {
	s, t := sum(a.hi, b.hi), sum(a.lo, b.lo)
	s = quickSum(s.hi, s.lo+t.hi)
	return quickSum(s.hi, s.lo+t.lo)
}

func (a double) neg() double { return double{-a.hi, -a.lo} }

func (a double) sub(b double) double { return a.add(b.neg()) }

func (a double) mul(b double) double {
	p := product(a.hi, b.hi)
	return quickSum(p.hi, p.lo+(float64(a.hi*b.lo)+float64(a.lo*b.hi)))
}

func (a double) scale(f float64) double {
	p := product(a.hi, f)
	return quickSum(p.hi, p.lo+float64(a.lo*f))
}

func (a double) div(b double) double {
	q1 := a.hi / b.hi
	r := a.sub(b.scale(q1))
	q2 := r.hi / b.hi
	r = r.sub(b.scale(q2))
	return quickSum(q1, q2).add(double{r.hi / b.hi, 0})
}

func (a double) sqrt() double {
	if a.hi == 0 {
		return a
	}
	s := math.Sqrt(a.hi)
	r := a.sub(product(s, s))
	return quickSum(s, r.hi/(2*s))
}

func (a double) value() float64 { return a.hi + a.lo }

func whole(f float64) double { return double{f, 0} }

// Constants, and the part of pi/2 that comes after the first 106 bits.
var (
	ln2    = double{0x1.62e42fefa39efp-1, 0x1.abc9e3b39803fp-56}
	ln10   = double{0x1.26bb1bbb55516p+1, -0x1.f48ad494ea3e9p-53}
	halfPi = double{0x1.921fb54442d18p+0, 0x1.1a62633145c07p-54}
	restPi = -0x1.f1976b7ed8fbcp-110
)

// expDouble is e^x for |x| < 800, divided by 2^k.
func expDouble(x double) (r double, k int) {
	n := math.RoundToEven(x.hi / ln2.hi)
	p := expm1Small(x.sub(ln2.scale(n)))
	return p.add(whole(1)), int(n)
}

// expm1Small is e^x - 1 for |x| < 0.4: a series for x/512, then nine doublings.
func expm1Small(x double) double {
	x = x.scale(1.0 / 512)
	sum, term := x, x
	for i := 2.0; i <= 9; i++ {
		term = term.mul(x).div(whole(i))
		sum = sum.add(term)
	}
	for range 9 {
		sum = sum.scale(2).add(sum.mul(sum))
	}
	return sum
}

func expFloat(x float64) float64 {
	switch {
	case x != x || math.IsInf(x, 1):
		return x
	case x > 709.8:
		return math.Inf(1)
	case x < -746:
		return 0
	}
	r, k := expDouble(whole(x))
	return math.Ldexp(r.value(), k)
}

// logDouble is the natural logarithm of a positive number: the series of atanh for the mantissa, and a multiple of ln 2.
func logDouble(x double) double {
	m, e := math.Frexp(x.hi)
	if m < math.Sqrt2/2 {
		e--
	}
	d := double{math.Ldexp(x.hi, -e), math.Ldexp(x.lo, -e)}
	s := d.sub(whole(1)).div(d.add(whole(1)))
	s2 := s.mul(s)
	sum := whole(1.0).div(whole(47))
	for i := 45.0; i >= 1; i -= 2 {
		sum = sum.mul(s2).add(whole(1).div(whole(i)))
	}
	return sum.mul(s).scale(2).add(ln2.scale(float64(e)))
}

func logFloat(x float64) float64 {
	if x != x || math.IsInf(x, 1) {
		return x
	}
	return logDouble(whole(x)).value()
}

func log10Float(x float64) float64 {
	if x != x || math.IsInf(x, 1) {
		return x
	}
	return logDouble(whole(x)).div(ln10).value()
}

// powFloat is x^y for finite arguments; x may be negative if y is an integer.
func powFloat(x, y float64) float64 {
	switch {
	case y == 0 || x == 1:
		return 1
	case x != x || y != y:
		return math.NaN()
	case x == 0 || math.IsInf(x, 0) || math.IsInf(y, 0):
		return math.Pow(x, y) //determinism:ok these special cases need no rounding
	}
	negative := x < 0 && math.Mod(y, 2) != 0
	l := logDouble(whole(math.Abs(x))).scale(min(max(y, -1e30), 1e30)) // a larger exponent could overflow the product
	var r float64
	switch {
	case l.hi > 709.8:
		r = math.Inf(1)
	case l.hi >= -746:
		d, k := expDouble(l)
		r = math.Ldexp(d.value(), k)
	}
	if negative {
		return -r
	}
	return r
}

func cbrtFloat(x float64) float64 {
	if x == 0 || x != x || math.IsInf(x, 0) {
		return x
	}
	r, k := expDouble(logDouble(whole(math.Abs(x))).div(whole(3)))
	return math.Copysign(math.Ldexp(r.value(), k), x)
}

// quadrant reduces x to r = x - n*pi/2 with |r| <= pi/4; only n mod 4 matters.
func quadrant(x float64) (r double, n int) {
	if math.Abs(x) > 1e9 {
		return quadrantBig(x)
	}
	k := math.RoundToEven(x / halfPi.hi)
	r = whole(x).sub(product(k, halfPi.hi)).sub(product(k, halfPi.lo)).sub(product(k, restPi))
	return r, int(int64(k) & 3)
}

// quadrantBig does it for large numbers, with as many digits of pi as the exponent asks for.
func quadrantBig(x float64) (double, int) {
	const precision = 1300
	half := new(big.Float).SetPrec(precision).SetInt(piBits(precision))
	half.SetMantExp(half, -precision-1) // pi/2
	bx := new(big.Float).SetPrec(precision).SetFloat64(x)
	q := new(big.Float).SetPrec(precision).Quo(bx, half)
	q.Add(q, big.NewFloat(math.Copysign(0.5, x)))
	n, _ := q.Int(nil)
	bx.Sub(bx, new(big.Float).SetPrec(precision).Mul(half, new(big.Float).SetPrec(precision).SetInt(n)))
	hi, _ := bx.Float64()
	lo, _ := bx.Sub(bx, big.NewFloat(hi)).Float64()
	return double{hi, lo}, int(new(big.Int).And(n, big.NewInt(3)).Int64())
}

// piBits is pi times 2^n, by Machin's formula.
func piBits(n uint) *big.Int {
	one := new(big.Int).Lsh(big.NewInt(1), n+32)
	arctan := func(d int64) *big.Int {
		sum, term := new(big.Int), new(big.Int).Quo(one, big.NewInt(d))
		for i := int64(1); term.Sign() != 0; i += 2 {
			t := new(big.Int).Quo(term, big.NewInt(i))
			if i%4 == 1 {
				sum.Add(sum, t)
			} else {
				sum.Sub(sum, t)
			}
			term.Quo(term, big.NewInt(d*d))
		}
		return sum
	}
	pi := new(big.Int).Mul(arctan(5), big.NewInt(16))
	return pi.Sub(pi, new(big.Int).Mul(arctan(239), big.NewInt(4))).Rsh(pi, 32)
}

// sincos returns sine and cosine for |r| <= pi/4.
func sincos(r double) (sin, cos double) {
	r2 := r.mul(r).neg()
	sin, cos = whole(1), whole(1)
	for i := 28.0; i > 0; i -= 2 {
		cos = cos.mul(r2).div(whole(i * (i - 1))).add(whole(1))
		sin = sin.mul(r2).div(whole(i * (i + 1))).add(whole(1))
	}
	return sin.mul(r), cos
}

// sinCos returns sine and cosine of a finite number.
func sinCos(x float64) (sin, cos double) {
	r, n := quadrant(x)
	s, c := sincos(r)
	switch n {
	case 1:
		return c, s.neg()
	case 2:
		return s.neg(), c.neg()
	case 3:
		return c.neg(), s
	}
	return s, c
}

func sinFloat(x float64) float64 {
	if math.Abs(x) < tiny {
		return x
	}
	s, _ := sinCos(x)
	return s.value()
}

func cosFloat(x float64) float64 {
	_, c := sinCos(x)
	return c.value()
}

func tanFloat(x float64) float64 {
	if math.Abs(x) < tiny {
		return x
	}
	s, c := sinCos(x)
	return s.div(c).value()
}

// atanDouble is the arc tangent of x >= 0: three halvings of the angle, then the series.
func atanDouble(x double) double {
	if x.hi > 1/tiny {
		return halfPi
	}
	if x.hi > 1 {
		return halfPi.sub(atanDouble(whole(1).div(x)))
	}
	for range 3 {
		x = x.div(whole(1).add(whole(1).add(x.mul(x)).sqrt()))
	}
	x2 := x.mul(x).neg()
	sum := whole(1.0).div(whole(35))
	for i := 33.0; i >= 1; i -= 2 {
		sum = sum.mul(x2).add(whole(1).div(whole(i)))
	}
	return sum.mul(x).scale(8)
}

// tiny is a bound below which atan, asin and sinh equal their argument. Their series would underflow.
const tiny = 1e-100

func atanFloat(x float64) float64 {
	if x != x || math.Abs(x) < tiny {
		return x
	}
	if math.IsInf(x, 0) {
		return math.Copysign(halfPi.value(), x)
	}
	return math.Copysign(atanDouble(whole(math.Abs(x))).value(), x)
}

func atan2Float(y, x float64) float64 {
	if y == 0 || x == 0 || y != y || x != x || math.IsInf(x, 0) || math.IsInf(y, 0) {
		return math.Atan2(y, x) //determinism:ok these special cases return constants
	}
	a := halfPi
	if r := math.Abs(y) / math.Abs(x); r < tiny {
		a = whole(r)
	} else if r < 1e30 {
		_, e := math.Frexp(x) // scaled, so that the division neither underflows nor overflows
		a = atanDouble(whole(math.Ldexp(math.Abs(y), -e)).div(whole(math.Ldexp(math.Abs(x), -e))))
	}
	if x < 0 {
		a = halfPi.scale(2).sub(a)
	}
	return math.Copysign(a.value(), y)
}

// asinFloat and acosFloat take -1 to 1.
func asinFloat(x float64) float64 {
	if math.Abs(x) < tiny {
		return x
	}
	if math.Abs(x) == 1 {
		return math.Copysign(halfPi.value(), x)
	}
	c := whole(1).sub(product(x, x)).sqrt()
	return math.Copysign(atanDouble(whole(math.Abs(x)).div(c)).value(), x)
}

func acosFloat(x float64) float64 {
	if x == -1 {
		return halfPi.scale(2).value()
	}
	return atanDouble(sum(1, -x).sqrt().div(sum(1, x).sqrt())).scale(2).value()
}

// expm1Double is e^x - 1 for |x| < 40, without loss for small x.
func expm1Double(x float64) double {
	if math.Abs(x) < 0.35 {
		return expm1Small(whole(x))
	}
	r, k := expDouble(whole(x))
	return r.scale(math.Ldexp(1, k)).sub(whole(1))
}

func sinhFloat(x float64) float64 {
	if math.Abs(x) < tiny {
		return x
	}
	if math.Abs(x) > 40 {
		if math.Abs(x) <= 1420 {
			return math.Copysign(halfExp(math.Abs(x)), x)
		}
		return x * math.Inf(1)
	}
	p := expm1Double(x)
	return p.add(p.div(p.add(whole(1)))).scale(0.5).value()
}

// halfExp is e^x / 2, also where e^x is too large. It is 0 for 0.
func halfExp(x float64) float64 {
	if x == 0 {
		return 0
	}
	r, k := expDouble(whole(x))
	return math.Ldexp(r.value(), k-1)
}

func coshFloat(x float64) float64 {
	if x = math.Abs(x); x != x {
		return x
	}
	if x > 40 {
		if x <= 1420 {
			return halfExp(x)
		}
		return math.Inf(1)
	}
	e := expm1Double(x).add(whole(1))
	return e.add(whole(1).div(e)).scale(0.5).value()
}

func tanhFloat(x float64) float64 {
	if math.Abs(x) < tiny || x != x {
		return x
	}
	if math.Abs(x) > 20 {
		return math.Copysign(1, x)
	}
	p := expm1Double(2 * x)
	return p.div(p.add(whole(2))).value()
}

func asinhFloat(x float64) float64 {
	a := math.Abs(x)
	switch {
	case x != x || math.IsInf(x, 0) || a < 1e-9:
		return x
	case a < 1e-3:
		x2 := product(x, x)
		c := x2.scale(5.0).div(whole(112)).neg().add(whole(3).div(whole(40))).mul(x2).sub(whole(1).div(whole(6))).mul(x2).add(whole(1))
		return c.scale(x).value()
	case a > 1e150:
		return math.Copysign(logDouble(whole(a)).add(ln2).value(), x)
	}
	return math.Copysign(logDouble(whole(a).add(product(a, a).add(whole(1)).sqrt())).value(), x)
}

// acoshFloat takes 1 and more.
func acoshFloat(x float64) float64 {
	if math.IsInf(x, 1) {
		return x
	}
	if x > 1e150 {
		return logDouble(whole(x)).add(ln2).value()
	}
	return logDouble(whole(x).add(product(x, x).sub(whole(1)).sqrt())).value()
}

// atanhFloat takes numbers between -1 and 1.
func atanhFloat(x float64) float64 {
	a := math.Abs(x)
	if a < 1e-9 {
		return x
	}
	if a == 1 {
		return math.Copysign(math.Inf(1), x)
	}
	return math.Copysign(logDouble(sum(1, a).div(sum(1, -a))).scale(0.5).value(), x)
}
