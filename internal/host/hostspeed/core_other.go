//go:build !linux

package hostspeed

import "time"

// firstCoreTimer returns a function that returns the wall time of fn. Only Linux can choose a core.
func firstCoreTimer() func(fn func()) time.Duration {
	return func(fn func()) time.Duration {
		began := time.Now()
		fn()
		return time.Since(began)
	}
}
