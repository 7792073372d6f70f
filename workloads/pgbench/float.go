package pgbench

import "math"

// The results of math.Exp and math.Log differ between processors, which would change the SQL that a
// seed generates. These versions use only basic operations, and round each product so that the
// compiler cannot fuse it with an addition.

// ln2High and ln2Low sum to ln 2. Small multiples of ln2High are exact.
const ln2High, ln2Low = 6.93147180369123816490e-01, 1.90821492927058770002e-10

// exp returns e**x.
func exp(x float64) float64 {
	switch {
	case math.IsNaN(x):
		return x
	case x > 710:
		return math.Inf(1)
	case x < -746:
		return 0
	}
	k := math.Round(x / math.Ln2)
	r := x - float64(k*ln2High) - float64(k*ln2Low)
	sum := 1.0
	for n := 16.0; n > 0; n-- { // Taylor series
		sum = 1 + float64(r*sum)/n
	}
	return math.Ldexp(sum, int(k))
}

// ln returns the natural logarithm of x.
func ln(x float64) float64 {
	if !(x > 0) || math.IsInf(x, 1) {
		return math.Log(x) //determinism:ok these special cases need no rounding
	}
	m, k := math.Frexp(x)
	if m < math.Sqrt2/2 {
		m, k = m+m, k-1
	}
	s := (m - 1) / (m + 1)
	sum := 0.0
	for n := 25.0; n > 1; n -= 2 { // ln m = 2 atanh s
		sum = float64(float64(s*s) * (sum + 1/n))
	}
	return float64(float64(k)*ln2High) + (s + s + (float64((s+s)*sum) + float64(float64(k)*ln2Low)))
}

// pow returns x**y.
func pow(x, y float64) float64 {
	whole, fraction := math.Modf(y)
	if fraction == 0 || y == 0.5 || !(x > 0) || math.IsInf(x, 0) || math.IsInf(y, 0) {
		return math.Pow(x, y) //determinism:ok these cases only multiply, divide or take a square root
	}
	return math.Pow(x, whole) * exp(float64(fraction*ln(x))) //determinism:ok a whole power only multiplies and divides
}
