package search

import "math"

// log2 returns the binary logarithm of x, which is at least 1.
//
// The last bit of math.Log2 differs between processors, and can decide between two plans of nearly
// equal cost. This is the same algorithm (FreeBSD's e_log.c) with each product rounded, so that it
// returns on all processors what math.Log2 returns on amd64.
func log2(x float64) float64 {
	if math.IsInf(x, 1) {
		return x
	}
	fraction, exponent := math.Frexp(x)
	if fraction == 0.5 {
		return float64(exponent - 1)
	}
	return float64(logFraction(fraction)*(1/math.Ln2)) + float64(exponent)
}

// logFraction returns the natural logarithm of x, which is between 0.5 and 1.
func logFraction(x float64) float64 {
	const (
		ln2High = 6.93147180369123816490e-01
		ln2Low  = 1.90821492927058770002e-10

		// The coefficients of a polynomial in s² that approximates (ln(1+s) - ln(1-s) - 2s) / s.
		c1 = 6.666666666666735130e-01
		c2 = 3.999999999940941908e-01
		c3 = 2.857142874366239149e-01
		c4 = 2.222219843214978396e-01
		c5 = 1.818357216161805012e-01
		c6 = 1.531383769920937332e-01
		c7 = 1.479819860511658591e-01
	)
	// Write x as 2^k * (1+f) with f near 0, where the polynomial is accurate.
	k := 0.0
	if x <= math.Sqrt2/2 {
		x, k = x+x, -1
	}
	f := x - 1
	s := f / (2 + f)
	s2 := s * s
	s4 := s2 * s2
	odd := float64(s2 * (c1 + float64(s4*(c3+float64(s4*(c5+float64(s4*c7)))))))
	even := float64(s4 * (c2 + float64(s4*(c4+float64(s4*c6)))))
	halfSquare := float64(0.5 * f * f)
	correction := float64(s*(halfSquare+(odd+even))) + float64(k*ln2Low)
	return float64(k*ln2High) - ((halfSquare - correction) - f)
}
