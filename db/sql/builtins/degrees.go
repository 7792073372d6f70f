package builtins

import "math"

// The trigonometric functions of degrees use PostgreSQL's formulas. These join pieces that are
// scaled so that sind(30) is exactly 0.5, tand(45) is 1 and cosd(90) is 0.

const radiansPerDegree = math.Pi / 180

func toDegrees(x float64) float64 { return x / radiansPerDegree }
func toRadians(x float64) float64 { return float64(x * radiansPerDegree) }

func sinUpTo30(x float64) float64 { return sinFloat(toRadians(x)) / sinFloat(toRadians(30)) / 2 }

func cosUpTo60(x float64) float64 {
	return 1 - float64((1-cosFloat(toRadians(x)))/(1-cosFloat(toRadians(60)))/2)
}

// sinCosDegrees returns the sine and the cosine of a finite angle.
func sinCosDegrees(x float64) (sin, cos float64) {
	sinSign, cosSign := 1.0, 1.0
	if x = math.Mod(x, 360); x < 0 {
		x, sinSign = -x, -1
	}
	if x > 180 {
		x, sinSign = 360-x, -sinSign
	}
	if x > 90 {
		x, cosSign = 180-x, -1
	}
	if x <= 30 {
		sin = sinUpTo30(x)
	} else {
		sin = cosUpTo60(90 - x)
	}
	if x <= 60 {
		cos = cosUpTo60(x)
	} else {
		cos = sinUpTo30(90 - x)
	}
	return sinSign * sin, cosSign * cos
}

func sinDegrees(x float64) float64 { sin, _ := sinCosDegrees(x); return sin }
func cosDegrees(x float64) float64 { _, cos := sinCosDegrees(x); return cos }

func tanDegrees(x float64) float64 {
	sin, cos := sinCosDegrees(x)
	sin45, cos45 := sinCosDegrees(45)
	return withoutNegativeZero(sin / cos / (sin45 / cos45))
}

func cotDegrees(x float64) float64 {
	sin, cos := sinCosDegrees(x)
	sin45, cos45 := sinCosDegrees(45)
	return withoutNegativeZero(cos / sin / (cos45 / sin45))
}

func withoutNegativeZero(x float64) float64 {
	if x == 0 {
		return 0
	}
	return x
}

func asinDegrees(x float64) float64 {
	switch {
	case x < 0:
		return -asinDegrees(-x)
	case x <= 0.5:
		return float64(asinFloat(x) / asinFloat(0.5) * 30)
	}
	return 90 - acosDegrees(x)
}

func acosDegrees(x float64) float64 {
	if x <= 0.5 {
		return 90 - asinDegrees(x)
	}
	return float64(acosFloat(x) / acosFloat(0.5) * 60)
}

// arcDegrees converts the result of atan or atan2, so that atand(1) is exactly 45.
func arcDegrees(radians float64) float64 { return float64(radians / atanFloat(1) * 45) }
