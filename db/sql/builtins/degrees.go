package builtins

import "math"

// The trigonometric functions of degrees reduce their argument exactly, and convert it with twice
// the precision of a float, so that sind(30) is 0.5 and cosd(90) is 0.

// sinCosDegrees returns the sine and the cosine of a finite angle.
func sinCosDegrees(x float64) (sin, cos double) {
	x = math.Mod(x, 360)
	quarters := math.Round(x / 90)
	sin, cos = sincos(whole(x - float64(quarters*90)).div(whole(90)).mul(halfPi))
	for range int(quarters) & 3 {
		sin, cos = cos, sin.neg()
	}
	return sin, cos
}

// ofDegrees returns a function of an angle, given as a function of its sine and cosine.
func ofDegrees(f func(sin, cos double) float64) func(float64) float64 {
	return func(x float64) float64 {
		if x != x {
			return x
		}
		if r := f(sinCosDegrees(x)); r != 0 {
			return r
		}
		return 0 // not -0
	}
}

// ratio returns a/b, or an infinity with the sign of a if b is 0.
func ratio(a, b double) float64 {
	if b.hi == 0 {
		return math.Copysign(math.Inf(1), a.hi)
	}
	return a.div(b).value()
}

func toDegrees(x float64) float64 {
	if x == 0 || !finite(x) || math.Abs(x) > 1e290 {
		return float64(x * (180 / math.Pi))
	}
	return whole(x).scale(90).div(halfPi).value()
}

func toRadians(x float64) float64 {
	if x == 0 || !finite(x) || math.Abs(x) > 1e290 {
		return float64(x * (math.Pi / 180))
	}
	return whole(x).div(whole(90)).mul(halfPi).value()
}

func asinDegrees(x float64) float64 {
	if math.Abs(x) == 0.5 {
		return math.Copysign(30, x)
	}
	return toDegrees(asinFloat(x))
}

func acosDegrees(x float64) float64 {
	if math.Abs(x) == 0.5 {
		return 90 - asinDegrees(x)
	}
	return toDegrees(acosFloat(x))
}
