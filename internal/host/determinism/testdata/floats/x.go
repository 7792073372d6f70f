// Claim: approximated functions of floats are reported, also as methods and where they are only
// mentioned, and so are products in sums. Exact functions, uniform draws, rounded products and
// products of integers or constants are not.
package floats

import (
	"math"
	"math/rand/v2"
)

func approximated(r *rand.Rand, x float64) {
	_ = math.Log2(x)               // want "math.Log2 gives other bits"
	_ = math.Exp                   // want "math.Exp gives other bits"
	_ = r.NormFloat64()            // want "rand.NormFloat64 gives other bits"
	_ = rand.NewZipf(r, 2, 1, 100) // want "rand.NewZipf gives other bits"
}

func exact(r *rand.Rand, x float64) float64 {
	return math.FMA(math.Sqrt(x), math.Floor(x), math.Mod(r.Float64(), x))
}

func products(x, y float64, f float32, n int) {
	_ = x*y + 1      // want "write float64.x . y."
	_ = 1 - -(f * f) // want "write float32.f . f."
	x -= 3 * y       // want "write float64.3 . y."

	_ = float64(x*y) + 1
	_ = x + 2*math.Pi
	_ = (x + 1) * y
	_ = n*n + 1
}
